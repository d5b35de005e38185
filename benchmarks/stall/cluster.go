package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/harness"
)

// cluster is all processes, and their reports about each other.
type cluster struct {
	detect.Cluster
	suspects map[[2]string]bool // by the names of observer and member; includes the failed
	stopped  map[string]bool    // now, or until a moment ago
	began    time.Time          // when they were stopped
	o        outcome
}

// outcome has the reports of one round.
type outcome struct {
	failures, suspicions int // of processes that ran all the time
	// told has the time until each process that ran reported the failure of a
	// stopped one, by the name of that one and then by its own.
	told      map[string]map[string]time.Duration
	recovered time.Duration
}

// form starts n processes, and waits until they are one cluster.
func (c *cluster) form(ctx context.Context, n int) error {
	c.suspects, c.Line = make(map[[2]string]bool), c.record
	if err := c.Form(ctx, n); err != nil {
		return err
	}
	if _, err := c.agree(ctx); err != nil {
		return fmt.Errorf("the cluster does not form: %w", err)
	}
	return nil
}

// record applies an event that p reports.
func (c *cluster) record(p *detect.Process, kind, member string) {
	switch kind {
	case "joined", "recovered":
		delete(c.suspects, [2]string{p.Name, member})
	case "suspected", "failed", "left":
		c.suspects[[2]string{p.Name, member}] = true
	}
	switch stopped := c.stopped[member]; {
	case stopped && kind == "failed" && !c.stopped[p.Name]:
		c.o.told[member][p.Name] = cmp.Or(c.o.told[member][p.Name], time.Since(c.began))
	case !stopped && kind == "failed":
		c.o.failures++
	case !stopped && kind == "suspected":
		c.o.suspicions++
	}
}

// stopSome stops processes for d, continues them, and waits until all processes
// see all again.
func (c *cluster) stopSome(ctx context.Context, which []int, d time.Duration) (outcome, error) {
	c.o, c.began = outcome{told: make(map[string]map[string]time.Duration)}, time.Now()
	c.stopped = make(map[string]bool)
	for _, i := range which {
		p := c.Running[i]
		c.stopped[p.Name], c.o.told[p.Name] = true, make(map[string]time.Duration)
		p.Signal(syscall.SIGSTOP)
	}
	err := c.Pass(ctx, d)
	if err != nil {
		return outcome{}, err
	}
	for _, i := range which {
		c.Running[i].Signal(syscall.SIGCONT)
	}
	c.o.recovered, err = c.agree(ctx)
	return c.o, err
}

// quiet is the time for which all must see all before agree returns.
const quiet = 3 * time.Second

// agree waits until every process has seen all as live for quiet, and returns
// the time until that began.
func (c *cluster) agree(ctx context.Context) (time.Duration, error) {
	begin := time.Now()
	for {
		if err := c.Until(ctx, recovery-time.Since(begin), "all agree", func() bool { return c.missing() == "" }); err != nil {
			return 0, fmt.Errorf("%s: %w", c.missing(), err)
		}
		took := time.Since(begin)
		err := c.Until(ctx, quiet, "the agreement has lasted", func() bool { return c.missing() != "" })
		if errors.Is(err, harness.ErrLate) { // it has not ended
			return took, nil
		} else if err != nil {
			return 0, err
		}
	}
}

// missing describes a process that does not see all as live, or returns "".
func (c *cluster) missing() string {
	for pair := range c.suspects {
		return pair[0] + " misses " + pair[1]
	}
	return ""
}
