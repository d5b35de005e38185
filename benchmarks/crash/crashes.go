package main

import (
	"context"
	"slices"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// crashes ends processes of each library, one after the other, and starts others
// in their place.
func (b *bench) crashes(ctx context.Context, how string, fault detect.Fault, times int, libraries ...string) error {
	b.Title("Until all others know of a crash: %s, %d times each", how, times)
	return b.each(libraries, func(library string) error { return b.crashesOf(ctx, how, fault, times, library) })
}

func (b *bench) crashesOf(ctx context.Context, how string, fault detect.Fault, times int, library string) error {
	c := b.cluster(library)
	defer c.Kill()
	t, err := c.Trials(ctx, b.n, fault, times)
	if err != nil {
		return err
	}
	add := b.Adder("crash", b.setting(library, how))
	if len(t.All) > 0 {
		add("first member, fastest crash", slices.Min(t.All).Seconds(), "s")
		add("half of the members", report.Quantile(t.All, 0.5).Seconds(), "s")
		add("90 % of the members", report.Quantile(t.All, 0.9).Seconds(), "s")
		add("last member, median crash", report.Quantile(t.Last, 0.5).Seconds(), "s")
		add("last member, slowest crash", slices.Max(t.Last).Seconds(), "s")
	}
	add("members not told in a minute", float64(t.Missing), "")
	add("running processes declared failed", float64(len(c.Mistakes)), "")
	if load, ok := report.Load(); ok {
		add("load average of the machine", load, "")
	}
	for _, w := range c.Mistakes[:min(len(c.Mistakes), 5)] {
		b.Note("%s", w)
	}
	return nil
}
