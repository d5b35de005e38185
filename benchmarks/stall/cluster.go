package main

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
)

// cluster is all processes, and their reports about each other.
type cluster struct {
	detect.Cluster
	stopped map[string]bool // now, or until a moment ago
	began   time.Time       // when they were stopped
	o       outcome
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
	c.Line = c.record
	if err := c.Form(ctx, n); err != nil {
		return err
	}
	if _, err := c.Agree(ctx, quiet); err != nil {
		return fmt.Errorf("the cluster does not form: %w", err)
	}
	return nil
}

// record applies an event that p reports.
func (c *cluster) record(p *detect.Process, kind, member string) {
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
	c.o.recovered, err = c.Agree(ctx, quiet)
	return c.o, err
}

// quiet is the time for which all must see all before the next round.
const quiet = 3 * time.Second
