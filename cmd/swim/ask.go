package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/ops/status"
)

func doctorCommand(c *call) func(context.Context, []string) error {
	wait := c.flags.Duration("wait", 3*time.Second, "maximum `time` to wait for the members; a stopped one needs all of it")
	return func(ctx context.Context, args []string) error {
		if err := want(args, 0, 0, "doctor"); err != nil {
			return err
		}
		if *wait <= 0 {
			return usageError{fmt.Sprintf("-wait %s is not positive", *wait)}
		}
		c.allow(6**wait + 10*time.Second) // the agent asks two questions, up to three times
		var r clusterReport
		if err := c.ask(ctx, "/v1/examine?wait="+wait.String(), nil, &r); err != nil {
			return err
		}
		if c.json {
			if err := c.print(&r); err != nil {
				return err
			}
		} else {
			c.printf("%s\n", r.Summary)
			var lines []string
			for _, f := range r.Findings {
				lines = append(lines, row("  "+f.Kind, f.Text), row("  ", "  "+f.Next))
			}
			c.printTable(lines)
		}
		if !r.OK() {
			return errNo
		}
		return nil
	}
}

func joinCommand(c *call) func(context.Context, []string) error {
	return func(ctx context.Context, args []string) error {
		if err := want(args, 1, -1, "join ADDRESS..."); err != nil {
			return err
		}
		if slices.Contains(args, "") {
			c.warn("an empty address is ignored; look for an unset variable")
		}
		return c.do(ctx, "/v1/join", control.Join{Seeds: args})
	}
}

// do sends a request with an empty response.
func (c *call) do(ctx context.Context, path string, body any) error {
	var nothing struct{}
	if err := c.ask(ctx, path, body, &nothing); err != nil || !c.json {
		return err
	}
	return c.print(nothing)
}

func pingCommand(c *call) func(context.Context, []string) error {
	count := c.flags.Int("n", 5, "`number` of pings")
	return func(ctx context.Context, args []string) error {
		if err := want(args, 1, 1, "ping NAME"); err != nil {
			return err
		}
		if *count < 1 {
			return usageError{"-n is less than 1"}
		}
		lost := 0
		for i := range *count {
			if i > 0 {
				select {
				case <-time.After(200 * time.Millisecond):
				case <-ctx.Done():
					return errNo
				}
			}
			var response control.Pong
			switch err := c.ask(ctx, "/v1/ping", control.Ping{Name: args[0]}, &response); {
			case err != nil:
				return err
			case c.json:
				_ = c.print(response)
			case response.Error != "":
				c.printf("%s\n", inFlags(response.Error))
			default:
				c.printf("%s answered after %s\n", args[0], milliseconds(response.RTT))
			}
			if response.Error != "" {
				lost++
			}
		}
		if lost > 0 {
			if !c.json {
				c.printf("%d of %d pings were lost\n", lost, *count)
			}
			return errNo
		}
		return nil
	}
}

func rttCommand(c *call) func(context.Context, []string) error {
	return func(ctx context.Context, args []string) error {
		if err := want(args, 1, 2, "rtt [FROM] TO"); err != nil {
			return err
		}
		if len(args) == 1 {
			var self status.View
			if err := c.ask(ctx, "/v1/info", nil, &self); err != nil {
				return err
			}
			args = []string{self.Name, args[0]}
		}
		const tries = 3
		for range tries {
			var response control.Pong
			switch err := c.ask(ctx, "/v1/ping", control.Ping{From: args[0], Name: args[1]}, &response); {
			case err != nil:
				return err
			case response.Error != "":
				continue
			case c.json:
				return c.print(response)
			}
			c.printf("%s measured %s to %s\n", args[0], milliseconds(response.RTT), args[1])
			return nil
		}
		return fmt.Errorf("swim: %s answered none of %d pings of %s; see swim doctor", args[1], tries, args[0])
	}
}

func tagsCommand(c *call) func(context.Context, []string) error {
	set := make(pairs)
	c.flags.Var(set, "set", "set this tag, as `key=value`; can be given more than once")
	c.flags.Func("delete", "delete the tag with this `key`; can be given more than once", func(key string) error {
		set[key] = ""
		return nil
	})
	return func(ctx context.Context, args []string) error {
		if err := want(args, 0, 0, "tags [-set key=value] [-delete key]"); err != nil {
			return err
		}
		now := make(map[string]string)
		if err := c.ask(ctx, "/v1/tags", control.Tags{Set: set}, &now); err != nil {
			return err
		}
		if c.json {
			return c.print(now)
		}
		for _, key := range slices.Sorted(maps.Keys(now)) {
			c.printf("%s=%s\n", exact(key), exact(now[key]))
		}
		return nil
	}
}
