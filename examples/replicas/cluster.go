//go:build unix

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

const (
	size    = 5
	values  = 50
	readers = 4
	// maxStale is the time for which a value may be stale. It is far longer than
	// the others need to declare a node failed, and shorter than the pause.
	maxStale = 20 * time.Second
)

// process is the process of a node.
type process struct {
	cmd       *exec.Cmd
	addr, url string
	stopped   bool
}

// cluster has the processes of all nodes and the results of their checks.
type cluster struct {
	database *database
	mu       sync.Mutex
	nodes    [size]*process
	written  int
	reads    int
	worst    time.Duration // the greatest staleness of a value that was read
	misses   int           // reads of the database until the last report
}

// startAll fills the database and starts all nodes.
func (c *cluster) startAll(ctx context.Context) (err error) {
	if c.database, err = newDatabase(); err != nil {
		return err
	}
	for i := range values {
		c.database.write(key(i), c.next())
	}
	// Nodes are ready when there are three, so first start all, then wait.
	var pending []func() error
	for i := range size {
		ready, err := c.start(ctx, i)
		if err != nil {
			return err
		}
		pending = append(pending, ready)
	}
	for _, ready := range pending {
		if err := ready(); err != nil {
			return err
		}
	}
	return nil
}

// start runs this program again as a node. The function that it returns waits
// until the node takes requests.
func (c *cluster) start(ctx context.Context, i int) (ready func() error, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	name := fmt.Sprint("node-", i+1)
	args := []string{"node", name, c.database.url}
	for _, p := range c.running() {
		args = append(args, p.addr)
	}
	p := &process{cmd: exec.CommandContext(ctx, program, args...)}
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
	lines := bufio.NewScanner(stdout)
	read := func() (string, error) {
		if !lines.Scan() {
			return "", fmt.Errorf("%s ended: %w", name, p.cmd.Wait())
		}
		return lines.Text(), nil
	}
	if p.addr, err = read(); err != nil {
		return nil, err
	}
	c.mu.Lock()
	c.nodes[i] = p
	c.mu.Unlock()
	return func() error {
		url, err := read()
		c.mu.Lock()
		defer c.mu.Unlock()
		p.url = url
		return err
	}, nil
}

func (c *cluster) restart(ctx context.Context, i int) error {
	ready, err := c.start(ctx, i)
	if err != nil {
		return err
	}
	return ready()
}

// running returns the nodes that have a process which is not stopped.
func (c *cluster) running() (running []process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.nodes {
		if p != nil && !p.stopped {
			running = append(running, *p)
		}
	}
	return running
}

// interrupt has node i write a value, and sends it a signal as soon as the
// database has written.
func (c *cluster) interrupt(ctx context.Context, i int, signal os.Signal) error {
	p, value, sent := c.nodes[i], c.next(), make(chan error, 1)
	c.database.mu.Lock()
	c.database.committed[value] = func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		p.stopped = true
		sent <- p.cmd.Process.Signal(signal)
	}
	c.database.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, maxStale)
	defer cancel()
	go request(ctx, http.MethodPut, p.url+"/values/"+key(0), value) // never responds
	select {
	case err := <-sent:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// resume lets a stopped node continue. Its very first answer may have no value
// that was replaced while it was stopped.
func (c *cluster) resume(ctx context.Context, i int) error {
	p, began := c.nodes[i], time.Now()
	if err := p.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		return err
	}
	stale, err := c.stalest(ctx, p.url)
	if err == nil && stale > time.Since(began)+maxPause {
		err = fmt.Errorf("it has a value that was replaced %v ago", stale)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p.stopped = false
	return err
}

// terminate asks a node to leave, and waits until its process has ended.
func (c *cluster) terminate(i int) error {
	c.mu.Lock()
	p := c.nodes[i]
	p.stopped = true
	c.mu.Unlock()
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return p.cmd.Wait()
}

// end kills all nodes.
func (c *cluster) end() {
	for _, p := range c.nodes {
		if p != nil {
			_ = p.cmd.Process.Kill()
			_ = p.cmd.Wait()
		}
	}
}

// next returns a value that was never written.
func (c *cluster) next() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.written++
	return fmt.Sprint("version ", c.written)
}

// load reads and writes random values through random nodes until ctx ends. Only
// interrupt writes the first value: the next write would correct stale copies.
func (c *cluster) load(ctx context.Context) {
	random := func(first int) string {
		nodes := c.running()
		return nodes[rand.IntN(len(nodes))].url + "/values/" + key(first+rand.IntN(values-first))
	}
	for range readers {
		go func() {
			for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
				began := time.Now()
				if value, err := request(ctx, http.MethodGet, random(0), ""); err == nil {
					c.note(c.database.staleness(value, began))
				}
			}
		}()
	}
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		_, _ = request(ctx, http.MethodPut, random(1), c.next()) // fails while a node starts or ends
	}
}

func (c *cluster) note(stale time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads++
	c.worst = max(c.worst, stale)
}

// settle waits until no node keeps a value that was replaced more than a second
// ago.
func (c *cluster) settle(ctx context.Context) error {
	for began := time.Now(); ; {
		var worst time.Duration
		for _, p := range c.running() {
			stale, err := c.stalest(ctx, p.url)
			if err != nil {
				return err
			}
			worst = max(worst, stale)
		}
		if worst < time.Second {
			return nil
		}
		if time.Since(began) > maxStale {
			return fmt.Errorf("a node keeps a value that was replaced %v ago", worst)
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// stalest returns how long ago the stalest copy of a node was replaced.
func (c *cluster) stalest(ctx context.Context, node string) (worst time.Duration, err error) {
	began := time.Now()
	text, err := request(ctx, http.MethodGet, node+"/copies", "")
	if err != nil {
		return 0, err
	}
	var kept map[string]string
	if err := json.Unmarshal([]byte(text), &kept); err != nil {
		return 0, err
	}
	for _, value := range kept {
		worst = max(worst, c.database.staleness(value, began))
	}
	return worst, nil
}

// report describes the reads since the last report.
func (c *cluster) report(step string) string {
	c.database.mu.Lock()
	misses := c.database.reads
	c.database.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := 100 * (1 - float64(misses-c.misses)/float64(max(1, c.reads)))
	text := fmt.Sprintf("%-42s %5d reads, %2.0f %% from copies, stale for at most %5.0f ms",
		step, c.reads, cached, 1000*c.worst.Seconds())
	c.misses, c.reads, c.worst = misses, 0, 0
	return text
}
