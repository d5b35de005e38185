package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// ladder searches for the largest cluster without a false suspicion. It doubles
// the size until there is one, or until the processors are busy.
type ladder struct {
	transport   string             // the name
	network     func() peer.Listen // returns a new network
	least, most int                // numbers of nodes
	idle, limit time.Duration
}

const (
	// exhausted is the maximum share of all processors that an idle cluster may
	// use, in percent, and tooLate the maximum for the 99th percentile of timer
	// delays. Above either, the run would measure the scheduler.
	exhausted = 80
	tooLate   = 100 * time.Millisecond
)

func (l *ladder) climb(ctx context.Context, r *report.Report) error {
	r.Title("the largest cluster in one process, %s, defaults of LAN", l.transport)
	r.Note("All nodes join through one seed at the same time, are idle for %v, and lose one of them. Suspicions are those of running nodes,", l.idle)
	r.Note("reported by any other from the first join on. The search ends at the first size with one.")
	ctx, cancel := context.WithTimeout(ctx, l.limit)
	defer cancel()
	largest, why := 0, fmt.Sprintf("%d nodes are the maximum of this run", l.most)
	var sizes []int
	for n := l.least; n <= l.most; n *= 2 {
		sizes = append(sizes, n)
	}
	for n := range progress.Parts(r.Progress, sizes, nil) {
		r.Progress.Now("%d nodes, %s", n, l.transport)
		wrong, err := l.rung(ctx, r, n)
		r.Flush()
		switch {
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			wrong = fmt.Sprintf("%d nodes were not through within -limit %v", n, l.limit)
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			wrong = fmt.Sprintf("%d nodes: %v", n, err)
		case wrong != "":
			wrong = fmt.Sprintf("%d nodes: %s", n, wrong)
		}
		if wrong != "" {
			why = wrong
			break
		}
		largest = n
	}
	r.Add(report.Row{Experiment: "scale", Setting: "largest, " + l.transport, Metric: "nodes without a false suspicion", Value: float64(largest)})
	r.Note("The search ended: %s.", why)
	return nil
}

// rung runs one size, and returns the reason if it is too large.
func (l *ladder) rung(ctx context.Context, r *report.Report, n int) (string, error) {
	add := r.Adder("scale", fmt.Sprintf("largest, %s, n=%d", l.transport, n))
	heap := gauge.HeapBytes()
	c, err := peer.Start(ctx, &peer.Swim{Listen: l.network()}, peer.Loopback(), n)
	if err != nil {
		return "", err
	}
	defer c.Close()

	forming := begin(c)
	formed, err := c.JoinAll(ctx, patience)
	strain := forming.end(c, add, "while joining")
	if formed.Joined > 0 {
		add("joins at full speed", formed.Joined.Seconds(), "s")
	}
	if err != nil {
		return "", fmt.Errorf("while joining, with %d suspicions and %d failures of nodes that run, and timers %v late: %w",
			c.Suspicions(), c.Failures(), strain.late, err)
	}
	add("all see all after", formed.Settled.Seconds(), "s")

	resting := begin(c)
	_ = peer.Wait(ctx, l.idle) // climb looks at ctx
	strain = resting.end(c, add, "while idle")

	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_, last, err := peer.Known(c.Kill(waiting, n/4))
	if err == nil {
		add("kill, known to all", last.Seconds(), "s")
	}
	add("suspicions", float64(c.Suspicions()), "")
	add("failures of nodes that run", float64(c.Failures()), "")
	add("heap per node", float64(gauge.HeapBytes()-heap)/1024/float64(n), "KiB")
	return stain(c.Suspicions(), c.Failures(), strain), err
}

// stain returns the reason why a size is too large, or nothing.
func stain(suspicions, failures int64, idle strain) string {
	switch {
	case suspicions > 0 || failures > 0:
		return fmt.Sprintf("%d suspicions and %d failures of nodes that run", suspicions, failures)
	case idle.share > exhausted:
		return fmt.Sprintf("idle, they take %.0f %% of all processors", idle.share)
	case idle.late > tooLate:
		return fmt.Sprintf("idle, one timer in a hundred is %v late", idle.late)
	}
	return ""
}

// phase is a part of a run, with the use of resources at its beginning.
type phase struct {
	before     peer.Usage
	suspicions int64
	canary     *gauge.Canary
}

func begin(c *peer.Cluster) phase {
	return phase{c.Usage(), c.Suspicions(), gauge.StartCanary()}
}

// strain is the share of all processors that the process used, in percent, and
// the 99th percentile of timer delays.
type strain struct {
	share float64
	late  time.Duration
}

func (p *phase) end(c *peer.Cluster, add func(metric string, value float64, unit string), when string) strain {
	rarely, most := p.canary.Stop()
	after := c.Usage()
	spent := after.Since(&p.before)
	s := strain{spent.Share(), rarely.Round(100 * time.Microsecond)}
	add("CPU of all processors "+when, s.share, "%")
	// One percent of a processor is 10 ms/s.
	add("CPU per node "+when, 10*s.share*float64(runtime.NumCPU())/float64(len(c.Nodes)), "ms/s")
	add("timers late "+when+", 99 %", float64(rarely)/1e6, "ms")
	add("timers late "+when+", longest", float64(most)/1e6, "ms")
	add("stalls noticed "+when, float64(spent.Stalls), "")
	add("suspicions "+when, float64(c.Suspicions()-p.suspicions), "")
	return s
}
