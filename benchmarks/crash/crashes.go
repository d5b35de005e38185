package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

// kill ends a process by SIGKILL.
func kill(p *process) { p.signal(syscall.SIGKILL) }

// freeze stops a process, so that only its kernel responds.
func freeze(p *process) { p.signal(syscall.SIGSTOP) }

// vanish ends a process whose host is gone, so that its kernel tells nobody.
func vanish(p *process) {
	if err := p.block("th dport PORT drop", "th sport PORT drop"); err != nil {
		report.Exit(err)
	}
	kill(p)
}

// command returns a function that lets a process end itself.
func command(text string) func(*process) { return func(p *process) { p.say(text) } }

// crashes ends processes of each library, one after the other, and starts others
// in their place.
func (b *bench) crashes(ctx context.Context, how string, end func(*process), times int, libraries ...string) error {
	b.Title("Until all others know of a crash: %s, %d times each", how, times)
	return b.each(libraries, func(library string) error { return b.crashesOf(ctx, how, end, times, library) })
}

func (b *bench) crashesOf(ctx context.Context, how string, end func(*process), times int, library string) error {
	c, err := newCluster(ctx, library, b.n, false)
	if err != nil {
		return err
	}
	defer c.end()
	var all, last []time.Duration
	missing := 0
	for range times {
		if err := b.sometime(ctx, c); err != nil {
			return err
		}
		victim := c.running[b.rng.IntN(len(c.running))]
		took, err := c.crash(ctx, victim, end)
		if err != nil {
			return err
		}
		missing += len(c.running) - len(took)
		if all = append(all, took...); len(took) > 0 {
			last = append(last, slices.Max(took))
		}
		if b.firewall {
			if err := unblock(); err != nil {
				return err
			}
		}
		if _, err := c.start(ctx, ""); err != nil {
			return err
		}
		if err := c.complete(ctx); err != nil {
			return err
		}
	}
	add := func(metric string, value float64, unit string) {
		b.Add(report.Row{Experiment: "crash", Setting: b.setting(library, how), Metric: metric, Value: value, Unit: unit})
	}
	if len(all) > 0 {
		add("first member, fastest crash", slices.Min(all).Seconds(), "s")
		add("half of the members", report.Quantile(all, 0.5).Seconds(), "s")
		add("90 % of the members", report.Quantile(all, 0.9).Seconds(), "s")
		add("last member, median crash", report.Quantile(last, 0.5).Seconds(), "s")
		add("last member, slowest crash", slices.Max(last).Seconds(), "s")
	}
	add("members not told in a minute", float64(missing), "")
	add("running processes declared failed", float64(len(c.wrong)), "")
	if load, ok := loadAverage(); ok {
		add("load average of the machine", load, "")
	}
	for _, w := range c.wrong[:min(len(c.wrong), 5)] {
		b.Note("%s", w)
	}
	return nil
}

// loadAverage returns the number of processes that ran or waited for a processor
// in the last minute, where the system tells it.
func loadAverage() (load float64, ok bool) {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return 0, false
	}
	_, err = fmt.Sscan(string(text), &load)
	return load, err == nil
}

// crash ends a process and returns the times until the others reported it.
func (c *cluster) crash(ctx context.Context, victim *process, end func(*process)) ([]time.Duration, error) {
	c.remove(victim)
	began := time.Now().UnixNano()
	end(victim)
	err := c.until(ctx, crashTime, "all know of the crash", func() bool {
		for _, p := range c.running {
			if _, ok := p.failed[victim.name]; !ok {
				return false
			}
		}
		return true
	})
	if err != nil && !errors.Is(err, errLate) {
		return nil, err
	}
	kill(victim) // it exists if it was stopped, or only closed its node
	_ = victim.cmd.Wait()
	began = max(began, victim.lastSign) // out of memory takes a while
	var took []time.Duration
	for _, p := range c.running {
		if l, ok := p.failed[victim.name]; ok {
			took = append(took, time.Duration(l.At-began))
		}
	}
	return took, nil
}
