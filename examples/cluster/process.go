package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim"
)

// process is the process of one node, as its parent sees it.
type process struct {
	name, addr string
	cmd        *exec.Cmd
	stdin      io.WriteCloser
	// members is the list that the node printed last, by name.
	members map[string]swim.Member
}

// cluster is the set of processes. It is used by one goroutine.
type cluster struct {
	name    string
	started []*process
	running []*process // without those that were killed or told to leave
	lists   chan list
}

// list is a list of members that a process printed, or the error that ended its
// output.
type list struct {
	from    *process
	at      time.Time
	members []swim.Member
	err     error
}

func newCluster() *cluster {
	// Each run has its own cluster name, so that two runs at the same time stay
	// apart even if one of them reuses a port of the other.
	return &cluster{name: fmt.Sprintf("example-%d", os.Getpid()), lists: make(chan list)}
}

// start runs this program again as a node and waits until the node listens. The
// process ends when ctx is cancelled or its standard input is closed.
func (c *cluster) start(ctx context.Context, name string) (*process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{name: name, cmd: exec.CommandContext(ctx, program, "node", name, c.name)}
	p.cmd.Stderr = os.Stderr
	stdout, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	c.started = append(c.started, p)
	c.running = append(c.running, p)
	go c.read(p, stdout)
	_, err = c.until(ctx, name+" listens", func() bool {
		p.addr = p.members[name].Addr
		return p.addr != ""
	})
	return p, err
}

// read passes on the lists that a process prints, until its output ends.
func (c *cluster) read(p *process, stdout io.Reader) {
	output := json.NewDecoder(stdout)
	for {
		l := list{from: p}
		l.err = output.Decode(&l.members)
		l.at = time.Now()
		c.lists <- l
		if l.err != nil {
			return
		}
	}
}

func (c *cluster) process(name string) *process {
	i := slices.IndexFunc(c.started, func(p *process) bool { return p.name == name })
	return c.started[i]
}

// count returns the number of members that the node lists in a state.
func (p *process) count(state swim.State) int {
	n := 0
	for _, m := range p.members {
		if m.State == state {
			n++
		}
	}
	return n
}

func (p *process) send(c command) error { return json.NewEncoder(p.stdin).Encode(c) }

// exclude ignores the view of a process from now on, and allows it to end.
func (c *cluster) exclude(p *process) {
	c.running = slices.DeleteFunc(c.running, func(r *process) bool { return r == p })
}

// all waits until a condition holds for all running nodes, and returns the time
// at which the last of them reported it.
func (c *cluster) all(ctx context.Context, what string, holds func(*process) bool) (time.Time, error) {
	return c.until(ctx, "all "+what, func() bool {
		return !slices.ContainsFunc(c.running, func(p *process) bool { return !holds(p) })
	})
}

func (c *cluster) until(ctx context.Context, what string, holds func() bool) (since time.Time, err error) {
	since = time.Now()
	for !holds() {
		select {
		case l := <-c.lists:
			if l.err != nil && slices.Contains(c.running, l.from) {
				return since, fmt.Errorf("the process of %s ended: %w", l.from.name, l.err)
			}
			since = l.at
			l.from.members = make(map[string]swim.Member)
			for _, m := range l.members {
				l.from.members[m.Name] = m
			}
		case <-ctx.Done():
			return since, fmt.Errorf("%w while waiting until %s:\n%s", context.Cause(ctx), what, c.views())
		}
	}
	return since, nil
}

// views returns a table with a row for each member and a column for each
// running node, which has the states that this node lists.
func (c *cluster) views() string {
	var b strings.Builder
	row := func(head string, cell func(*process) string) {
		text := fmt.Sprintf("  %-10s", head)
		for _, p := range c.running {
			text += fmt.Sprintf(" %-10s", cell(p))
		}
		fmt.Fprintln(&b, strings.TrimRight(text, " "))
	}
	row("", func(p *process) string { return "on " + p.name })
	for _, subject := range c.started {
		row(subject.name, func(p *process) string {
			m, ok := p.members[subject.name]
			if !ok {
				return "-"
			}
			return m.State.String()
		})
	}
	return b.String()
}

// end ends all processes that still run and waits for them.
func (c *cluster) end() {
	for _, p := range c.started {
		// A node ends when its standard input is closed. Errors are those of
		// the processes that were killed or have left.
		_ = p.stdin.Close()
		_ = p.cmd.Wait()
	}
}
