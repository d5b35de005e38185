package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

const outageGrace, outageLength = 5 * time.Second, 4800 * time.Millisecond

// outage is a cluster with Timing.OutageGrace, whose hosts lose their carrier.
type outage struct {
	library     string
	size, count int
}

func (t outage) String() string { return fmt.Sprintf("outage, %s, n=%d", t.library, t.size) }

func outages(ctx context.Context, o *report.Options) ([]report.Row, error) {
	var all []outage
	for _, size := range []int{2, 5} {
		for _, library := range detect.Transports() {
			all = append(all, outage{library, size, either(o, 2, 20)})
		}
	}
	return together(o, all, func(t outage, c *detect.Cluster, r *rows) error { return t.run(ctx, c, r) })
}

func (t outage) run(ctx context.Context, c *detect.Cluster, r *rows) error {
	c.Library = t.library
	c.Prepare = func(_ *detect.Process, cfg *detect.Config) error {
		cfg.Timing.OutageGrace = outageGrace
		return nil
	}
	if err := c.Form(ctx, t.size); err != nil {
		return err
	}
	var longest time.Duration // a busy machine plugs the cable in late
	for range t.count {
		victim, err := nextVictim(ctx, c)
		if err != nil {
			return err
		}
		begin := time.Now()
		err = errors.Join(unplug(victim), c.Pass(ctx, outageLength-time.Since(begin)), victim.Host.SetPort("up"))
		if err != nil {
			return err
		}
		longest = max(longest, time.Since(begin))
	}
	r.add("longest outage", longest.Seconds(), "s")
	err := t.measureLosses(ctx, c, r)
	r.add("false failures", float64(len(c.Mistakes)), "")
	if len(c.Mistakes) > 0 {
		err = errors.Join(err, fmt.Errorf("false failures: %v", c.Mistakes))
	}
	return err
}

// measureLosses measures the time until all know of a kill, and of a vanished
// host.
func (t outage) measureLosses(ctx context.Context, c *detect.Cluster, r *rows) error {
	vanish := func(p *detect.Process) error { return errors.Join(unplug(p), detect.Kill(p)) }
	for _, loss := range []struct {
		name string
		do   detect.Fault
	}{{"kill", detect.Kill}, {"vanished host", vanish}} {
		if err := c.Form(ctx, t.size); err != nil {
			return err
		}
		victim, err := nextVictim(ctx, c)
		if err != nil {
			return err
		}
		took, err := c.Lose(ctx, victim, loss.do)
		if err != nil {
			return err
		}
		if len(took) < t.size-1 {
			return fmt.Errorf("only %d members reported the %s", len(took), loss.name)
		}
		r.add(loss.name, slices.Max(took).Seconds(), "s")
	}
	return nil
}

// nextVictim waits until the cluster is calm, and returns a random process at a
// random time.
func nextVictim(ctx context.Context, c *detect.Cluster) (*detect.Process, error) {
	_, err := c.Agree(ctx, quiet)
	return c.Running[c.Rand.IntN(len(c.Running))], errors.Join(err, c.Sometime(ctx))
}

func unplug(p *detect.Process) error { return p.Host.SetPort("down") }
