// Command upgrade replaces the processes of a running cluster one after another by
// those of this version, and back. Meanwhile each process sends a broadcast. No
// member may be reported as failed, and no broadcast may be lost.
//
//	go run ./upgrade                  from the newest tag
//	go run ./upgrade -from e29c742    from a commit, in about 10 seconds
package main

import (
	"bufio"
	"errors"
	"flag"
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

func main() {
	from := flag.String("from", "", "the commit of the previous version; default: the newest tag")
	nodes := flag.Int("nodes", 5, "the number of processes")
	flag.Parse()
	if err := run(*from, max(*nodes, 2)); err != nil {
		fmt.Println("FAILED:", err)
		os.Exit(1)
	}
}

func run(from string, nodes int) error {
	dir, err := os.MkdirTemp("", "upgrade")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if from == "" {
		if from, err = command(".", "git", "describe", "--tags", "--abbrev=0", "--match=v*"); err != nil {
			return fmt.Errorf("there is no tag, so -from has to name a commit: %w", err)
		}
	}
	before, after := filepath.Join(dir, "before"), filepath.Join(dir, "after")
	if _, err := command(".", "go", "build", "-o", after, "./upgrade/node"); err != nil {
		return err
	}
	if err := buildAt(from, dir, before); err != nil {
		return err
	}
	c := cluster{processes: make([]*process, nodes)}
	defer c.kill()
	if c.addrs, err = freeAddrs(nodes); err != nil {
		return err
	}
	fmt.Printf("%d processes of %s\n", nodes, from)
	for i := range nodes {
		if err := c.start(i, before); err != nil {
			return err
		}
	}
	for _, step := range []struct{ to, program string }{{"this version", after}, {from, before}} {
		began := time.Now()
		for i := range nodes {
			if err := c.replace(i, step.program); err != nil {
				return err
			}
		}
		fmt.Printf("replaced one after another by %s in %.1f s\n", step.to, time.Since(began).Seconds())
	}
	failed := 0
	for _, p := range c.all {
		failed += p.count("failed ")
	}
	fmt.Printf("%d broadcasts reached all processes; members reported as failed: %d\n", c.broadcasts, failed)
	if failed > 0 {
		return errors.New("processes that left or run were reported as failed")
	}
	return nil
}

func command(dir string, args ...string) (string, error) {
	c := exec.Command(args[0], args[1:]...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// buildAt compiles the node with the sources of a commit.
func buildAt(commit, dir, out string) error {
	source := filepath.Join(dir, "source")
	root, err := command(".", "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(source, "upgradenode"), 0o755); err != nil {
		return err
	}
	archive := filepath.Join(dir, "source.tar")
	if _, err := command(root, "git", "archive", "-o", archive, commit); err != nil {
		return err
	}
	if _, err := command(source, "tar", "-xf", archive); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(source, "upgradenode"), os.DirFS("upgrade/node")); err != nil {
		return err
	}
	_, err = command(source, "go", "build", "-o", out, "./upgradenode")
	return err
}

// freeAddrs returns addresses with free ports.
func freeAddrs(n int) (addrs []string, err error) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		addrs = append(addrs, l.Addr().String())
	}
	return addrs, nil
}

// cluster is the processes that run now, and all that have run.
type cluster struct {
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

// start starts a process and waits until all see it.
func (c *cluster) start(i int, program string) error {
	p := &process{name: fmt.Sprint("node-", i), ended: make(chan struct{})}
	p.cmd = exec.Command(program, append([]string{p.name, c.addrs[i]}, c.addrs...)...)
	output, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if p.input, err = p.cmd.StdinPipe(); err != nil {
		return err
	}
	if err := p.cmd.Start(); err != nil {
		return err
	}
	go p.read(output)
	c.processes[i], c.all = p, append(c.all, p)
	return c.await(p.name+" is a member", func(other *process) bool {
		return other == p && p.count("started") == 1 || other != p && other.last(p.name) == "joined" && p.last(other.name) == "joined"
	})
}

// replace lets a process leave, starts another program in its place, and sends a
// broadcast from there.
func (c *cluster) replace(i int, program string) error {
	old := c.processes[i]
	_ = old.input.Close()
	select {
	case <-old.ended:
	case <-time.After(patience):
		return fmt.Errorf("%s does not leave", old.name)
	}
	c.processes[i] = nil
	if err := c.await(old.name+" has left", func(p *process) bool { return p.last(old.name) == "left" }); err != nil {
		return err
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

func (c *cluster) kill() {
	for _, p := range c.all {
		_ = p.cmd.Process.Kill()
		<-p.ended
	}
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

// count returns the number of lines with a prefix.
func (p *process) count(prefix string) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, line := range p.lines {
		if strings.HasPrefix(line, prefix) {
			n++
		}
	}
	return n
}

// last returns the latest event about a member, other than updates and suspicions.
func (p *process) last(name string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, line := range slices.Backward(p.lines) {
		kind, about, _ := strings.Cut(line, " ")
		if about == name && slices.Contains([]string{"joined", "left", "failed"}, kind) {
			return kind
		}
	}
	return ""
}
