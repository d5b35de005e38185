package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// cluster is a set of processes, each over one of the two implementations.
type cluster struct {
	dir     string
	flags   []string // of all members
	members []*member
}

// member is one process.
type member struct {
	name, addr string
	over       implementation
	process    *exec.Cmd
	input      io.Writer
	mu         sync.Mutex
	lines      []string // that it has printed
	ended      chan struct{}
}

// patience is the maximum time for a change to reach all members. If gossip misses
// one, it takes some exchanges of lists, which are 30 s apart.
const patience = 3 * time.Minute

// newCluster compiles a member over each implementation.
func newCluster(flags ...string) (*cluster, error) {
	dir, err := os.MkdirTemp("", "conformance")
	if err != nil {
		return nil, err
	}
	c := &cluster{dir: dir, flags: flags}
	for _, i := range both {
		if err := build(".", i, "./member", filepath.Join(dir, i.name), "build"); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

func (c *cluster) close() {
	for _, m := range c.members {
		m.kill()
	}
	_ = os.RemoveAll(c.dir)
}

// start starts a process and joins it to the first member.
func (c *cluster) start(name string, over implementation, addr string, flags ...string) (*member, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	m := &member{name: name, addr: addr, over: over, ended: make(chan struct{})}
	args := append([]string{"-name=" + name, "-bind=" + host, "-port=" + port}, append(c.flags, flags...)...)
	m.process = exec.Command(filepath.Join(c.dir, over.name), args...)
	output, err := m.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if m.input, err = m.process.StdinPipe(); err != nil {
		return nil, err
	}
	if err := m.process.Start(); err != nil {
		return nil, err
	}
	go m.read(output)
	c.members = append(c.members, m)
	if err := await(name+" starts", func() bool { return m.count("ready") > 0 || m.hasEnded() }); err != nil {
		return nil, err
	}
	if m.hasEnded() {
		return nil, fmt.Errorf("%s has ended: %q", name, m.lines)
	}
	if first := c.live()[0]; first != m {
		m.tell("join " + first.addr)
	}
	return m, nil
}

func (m *member) read(output io.Reader) {
	defer close(m.ended)
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		m.mu.Lock()
		m.lines = append(m.lines, lines.Text())
		m.mu.Unlock()
	}
	_ = m.process.Wait()
}

func (m *member) tell(line string) { _, _ = fmt.Fprintln(m.input, line) }

func (m *member) hasEnded() bool {
	select {
	case <-m.ended:
		return true
	default:
		return false
	}
}

func (m *member) kill() {
	_ = m.process.Process.Kill()
	<-m.ended
}

// count returns the number of times that a member has printed a line.
func (m *member) count(line string) (n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.lines {
		if l == line {
			n++
		}
	}
	return n
}

// sees returns the last event about another member, such as "member-join".
func (m *member) sees(name string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, line := range slices.Backward(m.lines) {
		kind, about, _ := strings.Cut(line, " ")
		if about == name && strings.HasPrefix(kind, "member-") && kind != "member-update" {
			return kind
		}
	}
	return ""
}

func (c *cluster) live() (live []*member) {
	for _, m := range c.members {
		if !m.hasEnded() {
			live = append(live, m)
		}
	}
	return live
}

func await(what string, done func() bool) error {
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if done() {
			return nil
		}
	}
	return fmt.Errorf("not within %v: %s", patience, what)
}

// all waits until all live members see an event about a member, and prints the time.
func (c *cluster) all(event string, about *member, since time.Time) error {
	err := await(fmt.Sprintf("all see the %s of %s", event, about.name), func() bool {
		for _, m := range c.live() {
			if m != about && m.sees(about.name) != event {
				return false
			}
		}
		return true
	})
	if err == nil {
		took := time.Since(since).Seconds()
		fmt.Printf("  %-14s %s (%s), known to all after %5.2f s\n", event, about.name, about.over.name, took)
	}
	return err
}

// agree waits until all live members see each other.
func (c *cluster) agree() error {
	return await("all see each other", func() bool {
		for _, m := range c.live() {
			for _, other := range c.live() {
				if m.sees(other.name) != "member-join" {
					return false
				}
			}
		}
		return true
	})
}

// check returns an error if a member reports a failure of one that has not been
// killed, or a conflict.
func (c *cluster) check(killed ...string) error {
	var problems []error
	for _, m := range c.members {
		m.mu.Lock()
		for _, line := range m.lines {
			about, failed := strings.CutPrefix(line, "member-failed ")
			wrong := strings.HasPrefix(line, "conflict") || strings.HasPrefix(line, "error")
			if wrong || failed && !slices.Contains(killed, about) {
				problems = append(problems, fmt.Errorf("%s (%s) says: %s", m.name, m.over.name, line))
			}
		}
		m.mu.Unlock()
	}
	return errors.Join(problems...)
}

// grow starts members until there are n, which choose gives an implementation.
func (c *cluster) grow(n int, choose func(i int) implementation) error {
	began := time.Now()
	for i := range n {
		if _, err := c.start(fmt.Sprintf("m%02d", i), choose(i), hostOf(i)); err != nil {
			return err
		}
	}
	if err := c.agree(); err != nil {
		return err
	}
	fmt.Printf("%d members see each other after %.2f s\n", n, time.Since(began).Seconds())
	return nil
}

// hostOf returns the address of a member. It contains the process ID and not the
// default port, so that other runs and programs on this host do not have it.
func hostOf(i int) string {
	pid := os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d:%d", 128+pid>>8&127, pid&255, i+1, 18000+pid>>15)
}

func alternate(i int) implementation { return both[i%2] }
