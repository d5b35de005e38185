package main

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

// paused is the number of processes that are stopped at the same time.
const paused = 2

// pauses counts the reports of failures when processes are stopped for a few
// seconds.
func pauses(ctx context.Context, b *bench) error {
	b.Title("Failures when %d processes are paused, %d times each", paused, b.few())
	return b.each([]string{swimUDP, swimTCP, swimTLS, swimQUIC, swimFast}, func(library string) error { return b.pausesOf(ctx, library) })
}

func (b *bench) pausesOf(ctx context.Context, library string) error {
	c, err := newCluster(ctx, library, b.n, false)
	if err != nil {
		return err
	}
	defer c.end()
	for _, d := range []time.Duration{time.Second, 3 * time.Second, patience} {
		for range b.few() {
			if err := b.pauseSome(ctx, c, d); err != nil {
				return err
			}
		}
		setting := b.setting(library, fmt.Sprintf("paused for %v", d))
		b.Add(report.Row{Experiment: "pause", Setting: setting, Metric: "declared failed", Value: float64(len(c.wrong))})
		for _, w := range c.wrong[:min(len(c.wrong), 5)] {
			b.Note("%s: %s", setting, w)
		}
		c.wrong = nil
	}
	return nil
}

// pauseSome stops processes for d, and waits until all know all.
func (b *bench) pauseSome(ctx context.Context, c *cluster, d time.Duration) error {
	if err := b.sometime(ctx, c); err != nil {
		return err
	}
	some := b.rng.Perm(len(c.running))[:paused]
	for _, i := range some {
		freeze(c.running[i])
	}
	err := c.pass(ctx, d)
	for _, i := range some {
		c.running[i].signal(syscall.SIGCONT)
	}
	if err != nil {
		return err
	}
	if err := c.pass(ctx, 2*time.Second); err != nil {
		return err
	}
	return c.complete(ctx)
}
