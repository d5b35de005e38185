package main

import (
	"context"
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// paused is the number of processes that are stopped at the same time.
const paused = 2

// pauses counts the reports of failures when processes are stopped for a few
// seconds.
func pauses(ctx context.Context, b *bench) error {
	b.Title("Failures when processes are paused, %d at a time, %d times each", min(paused, b.n-1), b.few())
	return b.each(detect.Transports(detect.Fast), func(library string) error { return b.pausesOf(ctx, library) })
}

func (b *bench) pausesOf(ctx context.Context, library string) error {
	c := b.cluster(library)
	defer c.Kill()
	if err := c.Form(ctx, b.n); err != nil {
		return err
	}
	for _, d := range []time.Duration{time.Second, 3 * time.Second, patience} {
		for range b.few() {
			if err := c.Pause(ctx, paused, d); err != nil {
				return err
			}
		}
		setting := b.setting(library, fmt.Sprintf("paused for %v", d))
		b.Add(report.Row{Experiment: "pause", Setting: setting, Metric: "declared failed", Value: float64(len(c.Mistakes))})
		for _, w := range c.Mistakes[:min(len(c.Mistakes), 5)] {
			b.Note("%s: %s", setting, w)
		}
		c.Mistakes = nil
	}
	return nil
}
