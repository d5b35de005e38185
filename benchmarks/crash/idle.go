package main

import (
	"context"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

const (
	// idleSettling is the time until the news of all joins has ended.
	idleSettling = 15 * time.Second
	idleWindow   = 20 * time.Second
)

// idle measures the CPU of processes in a cluster in which nothing changes.
func idle(ctx context.Context, b *bench) error {
	b.Title("What an idle process costs")
	b.Note("CPU of all processes for %v, %v after all see all. Bare sockets send a ping a second and answer it, which is the least that", idleWindow, idleSettling)
	b.Note("any failure detector costs here.")
	for _, library := range []string{swimUDP, memberlist, bare} {
		if b.library != "" && b.library != library {
			continue
		}
		if err := b.idleOf(ctx, library); err != nil {
			return err
		}
		b.Flush()
	}
	return nil
}

func (b *bench) idleOf(ctx context.Context, library string) error {
	c, err := newCluster(ctx, library, b.n, false)
	if err != nil {
		return err
	}
	defer c.end()
	if err := c.pass(ctx, idleSettling); err != nil {
		return err
	}
	before, err := c.usage(ctx)
	if err != nil {
		return err
	}
	if err := c.pass(ctx, idleWindow); err != nil {
		return err
	}
	after, err := c.usage(ctx)
	if err != nil {
		return err
	}
	perSecond := (after - before).Seconds() * 1000 / idleWindow.Seconds() / float64(len(c.running))
	b.Add(report.Row{Experiment: "crash", Setting: library + ", idle", Metric: "CPU of a process", Value: perSecond, Unit: "ms/s"})
	return nil
}

// usage returns the CPU time that all processes have used.
func (c *cluster) usage(ctx context.Context) (sum time.Duration, err error) {
	for _, p := range c.running {
		before := p.used.At
		p.say("usage")
		if err := c.until(ctx, formTime, p.name+" reports its CPU time", func() bool { return p.used.At > before }); err != nil {
			return 0, err
		}
		sum += p.used.CPU
	}
	return sum, nil
}
