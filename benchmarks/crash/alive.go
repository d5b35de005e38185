package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// situation looks like a crash in some way, but the processes run.
type situation struct {
	name string
	// do creates it and waits until it is over.
	do func(ctx context.Context, b *bench, c *detect.Cluster) error
}

// patience is the longest pause that must not fail a member: the default of
// Timing.PauseGrace.
const patience = 5 * time.Second

// stop returns a situation in which a process is stopped for some time. If that is
// long, it may be declared failed, but no other process.
func stop(d time.Duration) situation {
	return situation{fmt.Sprintf("stopped for %v", d), func(ctx context.Context, b *bench, c *detect.Cluster) error {
		p := c.Running[1+b.rng.IntN(len(c.Running)-1)]
		p.Signal(syscall.SIGSTOP)
		if d > patience {
			c.Remove(p)
		}
		err := c.Pass(ctx, d)
		p.Signal(syscall.SIGCONT)
		if d > patience {
			err = errors.Join(err, c.Pass(ctx, time.Second))
			c.Running = append(c.Running, p)
		}
		return errors.Join(err, c.Complete(ctx))
	}}
}

// longStop is left out with -quick.
var longStop = stop(time.Minute)

var situations = []situation{
	stop(time.Second),
	stop(2 * time.Second),
	stop(5 * time.Second),
	longStop,
	{"no descriptors left", func(ctx context.Context, b *bench, c *detect.Cluster) error {
		c.Running[min(2, b.n-2)].Say("descriptors")
		if err := c.Pass(ctx, 5*time.Second); err != nil {
			return err
		}
		victim := c.Running[len(c.Running)-1] // it may be watched by that process
		if _, err := c.Fail(ctx, victim, detect.Kill); err != nil || b.n > 2 {
			return err
		}
		c.Running[0].Kill() // it could not accept a successor of the victim
		c.Running = nil
		return c.Form(ctx, b.n)
	}},
	{"killed and started again at once", func(ctx context.Context, b *bench, c *detect.Cluster) error {
		for range b.kills {
			if err := restart(ctx, c, c.Running[len(c.Running)-1:]); err != nil {
				return err
			}
		}
		return nil
	}},
	{"half killed and started again at once", func(ctx context.Context, b *bench, c *detect.Cluster) error {
		return restart(ctx, c, c.Running[len(c.Running)/2:])
	}},
}

const halfWall = "TCP and UDP rejected for half of the members for 30 s"

// walls are situations that a firewall creates.
var walls = []situation{
	wall("streams reset once", 0),
	wall("TCP rejected for 10 s", 10*time.Second, "tcp dport PORT reject with tcp reset"),
	wall("TCP and UDP rejected for 1 s", time.Second, "tcp dport PORT reject with tcp reset", "udp dport PORT reject"),
	wall(halfWall, 30*time.Second,
		"ip saddr { HALF } tcp dport PORT reject with tcp reset", "ip saddr { HALF } udp dport PORT reject"),
	wall("TCP dropped for 10 s", 10*time.Second, "tcp dport PORT drop"),
}

// wall returns a situation in which rules apply to a process for some time, after
// its streams were reset.
func wall(name string, d time.Duration, rules ...string) situation {
	return situation{name, func(ctx context.Context, _ *bench, c *detect.Cluster) error {
		p := c.Running[len(c.Running)/2]
		var half []string
		for _, q := range c.Running[len(c.Running)/2+1:] {
			half = append(half, q.IP)
		}
		var replaced []string
		for _, rule := range rules {
			replaced = append(replaced, strings.ReplaceAll(rule, "HALF", strings.Join(half, ", ")))
		}
		if err := errors.Join(block(p, replaced...), resetStreams(p)); err != nil {
			return err
		}
		return errors.Join(c.Pass(ctx, d), unblock())
	}}
}

// restart replaces processes by others with the same names, and lets 5 s pass.
func restart(ctx context.Context, c *detect.Cluster, some []*detect.Process) error {
	if err := c.Restart(ctx, some); err != nil {
		return err
	}
	return c.Pass(ctx, 5*time.Second)
}

// alive counts the running processes that others declare failed.
func alive(ctx context.Context, b *bench) error {
	b.Title("Running processes that are declared failed")
	c := b.cluster(detect.UDP)
	c.Addresses = b.firewall
	defer c.Kill()
	if err := c.Form(ctx, b.n); err != nil {
		return err
	}
	var errs []error
	all := situations
	if b.Quick { // without the longest one
		all = slices.DeleteFunc(slices.Clone(all), func(s situation) bool { return s.name == longStop.name })
	}
	if b.firewall {
		all = append(slices.Clone(all), walls...)
	}
	if b.n == 2 { // to which that is a cut
		all = slices.DeleteFunc(slices.Clone(all), func(s situation) bool { return s.name == halfWall })
	}
	for _, s := range all {
		if err := c.Sometime(ctx); err != nil {
			return err
		}
		c.Mistakes = nil
		if err := errors.Join(s.do(ctx, b, c), c.Pass(ctx, 5*time.Second)); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.name, err))
		}
		b.Add(report.Row{Experiment: "alive", Setting: s.name, Metric: "declared failed", Value: float64(len(c.Mistakes))})
		if len(c.Mistakes) > 0 {
			errs = append(errs, fmt.Errorf("%s: running processes were declared failed", s.name))
		}
		for _, w := range c.Mistakes[:min(len(c.Mistakes), 5)] {
			b.Note("%s: %s", s.name, w)
		}
	}
	return errors.Join(errs...)
}
