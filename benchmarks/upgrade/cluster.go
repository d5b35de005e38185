package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// freeAddrs returns addresses with free ports. They are below the ephemeral
// range of Linux and macOS, so that no outgoing connection takes one while its
// process is replaced.
func freeAddrs(n int) (addrs []string, err error) {
	for _, offset := range rand.Perm(10000) {
		addr := fmt.Sprint("127.0.0.1:", 20000+offset)
		if err = tryListen(addr); err != nil {
			continue
		}
		if addrs = append(addrs, addr); len(addrs) == n {
			return addrs, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("fewer than %d free ports", n), err)
}

func tryListen(addr string) error {
	streams, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	defer streams.Close()
	packets, err := net.ListenPacket("udp", addr)
	if err != nil {
		return err
	}
	return packets.Close()
}

// cluster is the processes that run now, and all that have run.
type cluster struct {
	dir        string // for the snapshots and the key file
	sealed     bool
	addrs      []string
	processes  []*process
	all        []*process
	broadcasts int
}

type process struct {
	name  string
	input io.WriteCloser
	cmd   *exec.Cmd
	ended chan struct{}
	mu    sync.Mutex
	lines []string
}

// launch starts a process.
func (c *cluster) launch(name, program string, args ...string) (*process, error) {
	p := &process{name: name, ended: make(chan struct{})}
	p.cmd = exec.Command(program, append([]string{"-name", name}, args...)...)
	output, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.cmd.Stderr = p.cmd.Stdout
	if p.input, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	go p.read(output)
	c.all = append(c.all, p)
	return p, nil
}

// start starts member i and waits until it exchanges packets with all others.
func (c *cluster) start(i int, program string, seeds ...string) error {
	name := fmt.Sprint("node-", i)
	args := []string{"-bind", c.addrs[i], "-snapshot", filepath.Join(c.dir, name)}
	if c.sealed {
		args = append(args, "-keys", filepath.Join(c.dir, "keys"))
	}
	p, err := c.launch(name, program, append(args, seeds...)...)
	if err != nil {
		return err
	}
	c.processes[i] = p
	return c.await(name+" is a member and exchanges packets", func(other *process) bool {
		if other == p {
			return p.count("started "+name) == 1
		}
		return p.sees(other) && other.sees(p)
	})
}

// checkSealed lets a node without the key try to join each process.
func (c *cluster) checkSealed(program string) error {
	for i, target := range c.processes {
		p, err := c.launch("keyless", program, c.addrs[i])
		if err != nil {
			return err
		}
		err = c.await(target.name+" drops plain text", func(*process) bool {
			return target.count("dropped unsealed") > 0 || target.last(p.name) != ""
		})
		p.kill()
		if err != nil {
			return err
		}
		if target.last(p.name) != "" {
			return fmt.Errorf("%s admitted a node without the key", target.name)
		}
	}
	return nil
}

// replace lets a process leave, starts another program in its place, and sends a
// broadcast from there.
func (c *cluster) replace(i int, program string) error {
	old := c.processes[i]
	if _, err := fmt.Fprintln(old.input, "leave"); err != nil {
		return err
	}
	c.processes[i] = nil
	if err := c.await(old.name+" has left", func(p *process) bool { return p.last(old.name) == "left" }); err != nil {
		return err
	}
	// The process ends only now. Leave does not wait for all members, and on a
	// busy machine one of them can notice the exit first and report a failure.
	_ = old.input.Close()
	select {
	case <-old.ended:
	case <-time.After(patience):
		return fmt.Errorf("%s does not end", old.name)
	}
	if err := c.start(i, program); err != nil {
		return err
	}
	c.broadcasts++
	text := fmt.Sprint("broadcast-", c.broadcasts)
	if _, err := fmt.Fprintln(c.processes[i].input, text); err != nil {
		return err
	}
	return c.await(text+" arrives", func(p *process) bool { return p == c.processes[i] || p.count("received "+text) == 1 })
}

// patience is the maximum time for a step.
const patience = time.Minute

// await waits until a condition holds for all processes.
func (c *cluster) await(what string, holds func(*process) bool) error {
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if !slices.ContainsFunc(c.processes, func(p *process) bool { return p != nil && !holds(p) }) {
			return nil
		}
	}
	return fmt.Errorf("not within %v: %s", patience, what)
}

// printOutput prints the events and logs of all processes.
func (c *cluster) printOutput() {
	for _, p := range c.all {
		for _, line := range p.output() {
			if !strings.HasPrefix(line, "packet ") {
				fmt.Printf("  %s (%s): %s\n", p.name, filepath.Base(p.cmd.Path), line)
			}
		}
	}
}

func (c *cluster) kill() {
	for _, p := range c.all {
		p.kill()
	}
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.ended
}

func (p *process) read(output io.Reader) {
	defer close(p.ended)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		p.mu.Lock()
		p.lines = append(p.lines, lines.Text())
		p.mu.Unlock()
	}
	_ = p.cmd.Wait()
}

// output returns the lines so far. They are only appended to.
func (p *process) output() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lines
}

// count returns the number of times that p has printed a line.
func (p *process) count(line string) (n int) {
	for _, printed := range p.output() {
		if printed == line {
			n++
		}
	}
	return n
}

// sees reports whether p has other as a member, and has a packet from it.
func (p *process) sees(other *process) bool {
	return p.last(other.name) == "joined" && p.count(fmt.Sprint("packet ", other.cmd.Process.Pid)) > 0
}

// last returns the latest event about a member, other than updates and suspicions.
func (p *process) last(name string) string {
	for _, line := range slices.Backward(p.output()) {
		kind, about, _ := strings.Cut(line, " ")
		if about == name && slices.Contains([]string{"joined", "left", "failed"}, kind) {
			return kind
		}
	}
	return ""
}
