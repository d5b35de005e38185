package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// process is one node, as its parent sees it.
type process struct {
	name, host, addr string

	cmd      *exec.Cmd
	stdin    io.WriteCloser
	live     map[string]bool // the members that it reported, without itself
	failed   map[string]line // the last report of the failure of each member
	lastSign int64           // when it last printed that it runs
	used     line            // the last report of its CPU time
}

// told is a line of a process, or the error that ended its output.
type told struct {
	from *process
	line
	err error
}

// cluster is the processes of one library. One goroutine uses it.
type cluster struct {
	library string
	count   int
	hosts   bool // each process has an address of its own
	running []*process
	lines   chan told
	// wrong has the reports that a running process has failed.
	wrong []string
}

const (
	// formTime is the maximum time for a step that is not measured.
	formTime = 2 * time.Minute
	// crashTime is the maximum time until all others know of a crash.
	crashTime = time.Minute
)

func newCluster(ctx context.Context, library string, n int, hosts bool) (*cluster, error) {
	c := &cluster{library: library, hosts: hosts, lines: make(chan told, 1024)}
	for range n {
		if _, err := c.start(ctx, ""); err != nil {
			c.end()
			return nil, err
		}
	}
	if library == bare { // which knows of no members
		return c, nil
	}
	if err := c.complete(ctx); err != nil {
		c.end()
		return nil, err
	}
	return c, nil
}

// start starts a process and lets it join the first one. An empty name means a
// new one.
func (c *cluster) start(ctx context.Context, name string) (*process, error) {
	if name == "" {
		name = fmt.Sprintf("node%03d", c.count)
		c.count++
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{name: name, cmd: exec.Command(self), live: make(map[string]bool), failed: make(map[string]line)}
	host := "127.0.0.1"
	if c.hosts { // name is nodeNNN
		number, err := strconv.Atoi(strings.TrimPrefix(name, "node"))
		if err != nil {
			return nil, err
		}
		host = fmt.Sprintf("127.1.%d.%d", number/250, 1+number%250)
	}
	p.host = host
	p.cmd.Env = append(os.Environ(), workerVariable+"="+name+" "+host+" "+c.library)
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	stdout, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		for lines := json.NewDecoder(stdout); ; {
			t := told{from: p}
			t.err = lines.Decode(&t.line)
			c.lines <- t
			if t.err != nil {
				return
			}
		}
	}()
	if err := c.until(ctx, formTime, name+" listens", func() bool { return p.addr != "" }); err != nil {
		return nil, err
	}
	if len(c.running) > 0 {
		p.say("join " + c.running[0].addr)
	}
	c.running = append(c.running, p)
	return p, nil
}

// say sends a command. If the process has ended, its output says so.
func (p *process) say(command string) { _, _ = fmt.Fprintln(p.stdin, command) }

func (p *process) signal(s syscall.Signal) { _ = p.cmd.Process.Signal(s) }

// remove takes a process out of those that have to know all others.
func (c *cluster) remove(p *process) {
	c.running = slices.DeleteFunc(c.running, func(q *process) bool { return q == p })
}

// complete waits until all know all.
func (c *cluster) complete(ctx context.Context) error {
	return c.until(ctx, formTime, "all know all", func() bool {
		for _, p := range c.running {
			for _, q := range c.running {
				if p != q && !p.live[q.name] {
					return false
				}
			}
		}
		return true
	})
}

// until processes the lines of all processes until holds returns true.
func (c *cluster) until(ctx context.Context, limit time.Duration, what string, holds func() bool) error {
	end := time.NewTimer(limit)
	defer end.Stop()
	for !holds() {
		select {
		case t := <-c.lines:
			if t.err == nil {
				c.note(&t)
			} else if slices.Contains(c.running, t.from) {
				return fmt.Errorf("waiting until %s: the process %s has ended", what, t.from.name)
			}
		case <-end.C:
			return fmt.Errorf("%w: %s", errLate, what)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// pass processes lines for some time.
func (c *cluster) pass(ctx context.Context, d time.Duration) error {
	end := time.Now().Add(d)
	for time.Now().Before(end) && ctx.Err() == nil {
		_ = c.until(ctx, min(time.Until(end), 100*time.Millisecond), "", func() bool { return false })
	}
	return ctx.Err()
}

func (c *cluster) note(t *told) {
	p := t.from
	switch t.Kind {
	case listens:
		p.addr = t.Name
	case runs:
		p.lastSign = t.At
	case used:
		p.used = t.line
	case "joined":
		p.live[t.Name] = true
		delete(p.failed, t.Name)
	case "failed", "left":
		delete(p.live, t.Name)
		p.failed[t.Name] = t.line
		if i := slices.IndexFunc(c.running, func(q *process) bool {
			return q.name == t.Name && (t.Addr == "" || t.Addr == q.addr)
		}); i >= 0 {
			c.wrong = append(c.wrong, fmt.Sprintf("%s about %s: %s", p.name, t.Name, t.Reason))
		}
	}
}

// end ends all processes.
func (c *cluster) end() {
	for _, p := range c.running {
		_ = p.cmd.Process.Kill()
	}
	go func() {
		for range c.lines { // lets the readers end
		}
	}()
	for _, p := range c.running {
		_ = p.cmd.Wait()
	}
}
