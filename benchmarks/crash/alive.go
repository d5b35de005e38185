package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

// situation looks like a crash in some way, but the processes run.
type situation struct {
	name string
	// do creates it and waits until it is over.
	do func(ctx context.Context, b *bench, c *cluster) error
}

// patience is the longest pause that must not fail a member: the default of
// Timing.PauseGrace.
const patience = 5 * time.Second

// stop returns a situation in which a process is stopped for some time. If that is
// long, it may be declared failed, but no other process.
func stop(d time.Duration) situation {
	return situation{fmt.Sprintf("stopped for %v", d), func(ctx context.Context, b *bench, c *cluster) error {
		p := c.running[1+b.rng.IntN(len(c.running)-1)]
		p.signal(syscall.SIGSTOP)
		if d > patience {
			c.remove(p)
		}
		err := c.pass(ctx, d)
		p.signal(syscall.SIGCONT)
		if d > patience {
			err = errors.Join(err, c.pass(ctx, time.Second))
			c.running = append(c.running, p)
		}
		return errors.Join(err, c.complete(ctx))
	}}
}

// longStop is left out with -quick.
var longStop = stop(time.Minute)

var situations = []situation{
	stop(time.Second),
	stop(2 * time.Second),
	stop(5 * time.Second),
	longStop,
	{"no descriptors left", func(ctx context.Context, b *bench, c *cluster) error {
		c.running[2].say("descriptors")
		if err := c.pass(ctx, 5*time.Second); err != nil {
			return err
		}
		victim := c.running[len(c.running)-1] // it may be watched by that process
		_, err := c.crash(ctx, victim, kill)
		return err
	}},
	{"killed and started again at once", func(ctx context.Context, b *bench, c *cluster) error {
		for range b.kills {
			if err := c.restart(ctx, c.running[len(c.running)-1:]); err != nil {
				return err
			}
		}
		return nil
	}},
	{"half killed and started again at once", func(ctx context.Context, b *bench, c *cluster) error {
		return c.restart(ctx, c.running[len(c.running)/2:])
	}},
}

// walls are situations that a firewall creates.
var walls = []situation{
	wall("streams reset once", 0),
	wall("TCP rejected for 10 s", 10*time.Second, "tcp dport PORT reject with tcp reset"),
	wall("TCP and UDP rejected for 1 s", time.Second, "tcp dport PORT reject with tcp reset", "udp dport PORT reject"),
	wall("TCP and UDP rejected for half of the members for 30 s", 30*time.Second,
		"ip saddr { HALF } tcp dport PORT reject with tcp reset", "ip saddr { HALF } udp dport PORT reject"),
	wall("TCP dropped for 10 s", 10*time.Second, "tcp dport PORT drop"),
}

// wall returns a situation in which rules apply to a process for some time, after
// its streams were reset.
func wall(name string, d time.Duration, rules ...string) situation {
	return situation{name, func(ctx context.Context, _ *bench, c *cluster) error {
		p := c.running[len(c.running)/2]
		var half []string
		for _, q := range c.running[len(c.running)/2+1:] {
			half = append(half, q.host)
		}
		var replaced []string
		for _, rule := range rules {
			replaced = append(replaced, strings.ReplaceAll(rule, "HALF", strings.Join(half, ", ")))
		}
		if err := errors.Join(p.block(replaced...), p.resetStreams()); err != nil {
			return err
		}
		return errors.Join(c.pass(ctx, d), unblock())
	}}
}

// restart kills processes and starts others with the same names at once.
func (c *cluster) restart(ctx context.Context, some []*process) error {
	some = append([]*process(nil), some...)
	for _, p := range some {
		c.remove(p)
		kill(p)
	}
	for _, p := range some {
		for _, q := range c.running {
			delete(q.live, p.name) // until it reports the new one
		}
		_ = p.cmd.Wait()
		if _, err := c.start(ctx, p.name); err != nil {
			return err
		}
	}
	if err := c.complete(ctx); err != nil {
		return err
	}
	return c.pass(ctx, 5*time.Second)
}

// alive counts the running processes that others declare failed.
func alive(ctx context.Context, b *bench) error {
	b.Title("Running processes that are declared failed")
	c, err := newCluster(ctx, swimUDP, b.n, b.firewall)
	if err != nil {
		return err
	}
	defer c.end()
	var errs []error
	all := situations
	if b.Quick { // without the longest one
		all = slices.DeleteFunc(slices.Clone(all), func(s situation) bool { return s.name == longStop.name })
	}
	if b.firewall {
		all = append(slices.Clone(all), walls...)
	}
	for _, s := range all {
		if err := b.sometime(ctx, c); err != nil {
			return err
		}
		c.wrong = nil
		if err := errors.Join(s.do(ctx, b, c), c.pass(ctx, 5*time.Second)); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.name, err))
		}
		b.Add(report.Row{Experiment: "alive", Setting: s.name, Metric: "declared failed", Value: float64(len(c.wrong))})
		if len(c.wrong) > 0 {
			errs = append(errs, fmt.Errorf("%s: running processes were declared failed", s.name))
		}
		for _, w := range c.wrong[:min(len(c.wrong), 5)] {
			b.Note("%s: %s", s.name, w)
		}
	}
	return errors.Join(errs...)
}
