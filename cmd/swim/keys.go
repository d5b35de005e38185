package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/security"
)

const keysUsage = "keys generate|status|rotate|reload"

func keysCommand(c *call) func(context.Context, []string) error {
	without := c.flags.String("without", "", "rotate although these failed `members`, with commas between, will be locked out")
	return func(ctx context.Context, args []string) error {
		if err := want(args, 1, 1, keysUsage); err != nil {
			return err
		}
		switch args[0] {
		case "generate":
			c.printf("%s\n", security.GenerateKey().Secret())
			return nil
		case "status":
			return c.keyStatus(ctx)
		case "rotate", "reload":
			request := control.Keys{Do: args[0]}
			if *without != "" {
				request.Without = strings.Split(*without, ",")
			}
			return stream(ctx, c, "/v1/keys", request, func(p *control.KeyStep) error {
				if p.Error != "" {
					return errors.New(p.Error)
				}
				if c.json {
					return c.print(p)
				}
				noun := "members"
				if p.Members == 1 {
					noun = "member"
				}
				c.printf("%-7s %s  %d %s\n", p.Step, p.Key, p.Members, noun)
				return nil
			})
		}
		return usageError{"usage: swim " + keysUsage}
	}
}

// keyStatus prints the keys of all members, the primary first.
func (c *call) keyStatus(ctx context.Context) error {
	var r status.Report
	if err := c.ask(ctx, "/v1/cluster", nil, &r); err != nil {
		return err
	}
	members := make(map[string][]string)
	var rings []string
	for _, v := range r.Views {
		ring := strings.Join(v.Keys, " ")
		if ring == "" {
			ring = "no keys"
		}
		if members[ring] == nil {
			rings = append(rings, ring)
		}
		members[ring] = append(members[ring], v.Name)
	}
	if c.json {
		if err := c.print(members); err != nil {
			return err
		}
	} else {
		for _, ring := range rings {
			c.printf("%s: %s\n", ring, strings.Join(members[ring], ", "))
		}
	}
	if missing := append(r.Silent, r.Mute...); len(missing) > 0 {
		return fmt.Errorf("swim: no answer from %s", strings.Join(missing, ", "))
	}
	if len(rings) > 1 {
		return errNo
	}
	return nil
}
