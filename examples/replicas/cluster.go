//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
)

// process is the process of a node.
type process struct {
	name, addr, url string
	cmd             *exec.Cmd
	lines           *bufio.Scanner
}

// cluster has the processes of all nodes.
type cluster struct {
	mu      sync.Mutex
	running []*process
	serving []*process // those that are ready
}

// start starts nodes at the same time, and waits until they are ready.
func (c *cluster) start(ctx context.Context, names ...string) error {
	var started []*process
	for _, name := range names {
		p, err := c.launch(ctx, name)
		if err != nil {
			return err
		}
		started = append(started, p)
	}
	for _, p := range started {
		if err := p.read(&p.url); err != nil {
			return err
		}
		c.mu.Lock()
		c.serving = append(c.serving, p)
		c.mu.Unlock()
	}
	return nil
}

// launch runs this program again as a node, with the others as its seeds.
func (c *cluster) launch(ctx context.Context, name string) (*process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	args := []string{"node", name}
	for _, p := range c.running {
		args = append(args, p.addr)
	}
	p := &process{name: name, cmd: exec.CommandContext(ctx, program, args...)}
	p.cmd.Stderr = os.Stderr
	// Ctrl-C ends this process, which ends the nodes.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := p.cmd.StdinPipe(); err != nil { // a node ends when this is closed
		return nil, err
	}
	stdout, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	p.lines, c.running = bufio.NewScanner(stdout), append(c.running, p)
	return p, p.read(&p.addr)
}

// read reads the next line that a node prints.
func (p *process) read(line *string) error {
	if !p.lines.Scan() {
		return fmt.Errorf("%s has ended: %w", p.name, p.cmd.Wait())
	}
	*line = p.lines.Text()
	return nil
}

func (c *cluster) named(name string) *process {
	return c.running[slices.IndexFunc(c.running, func(p *process) bool { return p.name == name })]
}

// stop sends a signal to nodes, and waits until their processes have ended.
func (c *cluster) stop(signal syscall.Signal, names ...string) (err error) {
	for _, name := range names {
		if err := c.named(name).cmd.Process.Signal(signal); err != nil {
			return err
		}
	}
	for _, name := range names {
		if exit := c.wait(c.named(name)); exit != nil && signal != syscall.SIGKILL {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, exit))
		}
	}
	return err
}

// wait waits until a process has ended, and forgets it.
func (c *cluster) wait(p *process) error {
	err := p.cmd.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	isIt := func(other *process) bool { return other == p }
	c.running, c.serving = slices.DeleteFunc(c.running, isIt), slices.DeleteFunc(c.serving, isIt)
	return err
}

// ready returns the nodes that take requests, including a paused one.
func (c *cluster) ready() []*process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.serving)
}

// end kills all nodes.
func (c *cluster) end() {
	for len(c.running) > 0 {
		p := c.running[0]
		_ = p.cmd.Process.Kill()
		_ = p.cmd.Wait()
		c.running = c.running[1:]
	}
}
