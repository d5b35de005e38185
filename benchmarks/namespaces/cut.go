package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// cut takes the carrier from one host for some time.
type cut struct{ length, forgetAfter time.Duration }

func (t cut) String() string {
	return fmt.Sprintf("cut of %v, remembered for %v", t.length, t.forgetAfter)
}

// cuts runs each length with a ForgetAfter that is longer, and one that is
// shorter.
func cuts(ctx context.Context, o *report.Options) ([]report.Row, error) {
	const short, long = 15 * time.Second, time.Minute
	all := []cut{{short, time.Hour}, {short, time.Second}, {long, time.Hour}, {long, time.Second}}
	return together(o, either(o, all[:2], all), func(t cut, c *detect.Cluster, r *rows) error { return t.run(ctx, c, r) })
}

func (t cut) run(ctx context.Context, c *detect.Cluster, r *rows) error {
	seeds := []string{"10.77.0.1", "10.77.0.2", "10.77.0.3"}
	c.Prepare = func(_ *detect.Process, cfg *detect.Config) error {
		cfg.Seeds, cfg.Timing.ForgetAfter = seeds, t.forgetAfter
		return nil
	}
	begin := time.Now()
	if err := c.Form(ctx, len(seeds)); err != nil {
		return err
	}
	r.add("one cluster, by seeds alone, after", time.Since(begin).Seconds(), "s")
	victim := c.Running[c.Rand.IntN(len(seeds))]
	begin = time.Now()
	took, err := c.Lose(ctx, victim, func(p *detect.Process) error { return p.Host.SetPort("down") })
	if err != nil {
		return err
	}
	if len(took) < len(c.Running) || slices.Max(took) > t.length {
		return fmt.Errorf("not all reported the cut while it lasted, but after %v", took)
	}
	r.add("the others hold it for failed after", slices.Max(took).Seconds(), "s")
	if err := c.Pass(ctx, t.length-time.Since(begin)); err != nil {
		return err
	}
	if err := victim.Host.SetPort("up"); err != nil {
		return err
	}
	c.Running = append(c.Running, victim)
	healed, err := c.Agree(ctx, time.Second)
	if err != nil {
		return err
	}
	r.add("one cluster again after", healed.Seconds(), "s")
	// A node that is cut off for long is right to declare the others failed.
	wrong := slices.DeleteFunc(c.Mistakes, func(m detect.Mistake) bool { return m.By == victim.Name || m.About == victim.Name })
	r.add("verdicts on nodes that were reachable", float64(len(wrong)), "")
	_, stats, err := c.Usage(ctx, victim)
	if err != nil {
		return err
	}
	r.add("packets to the one cut off, by UDP", float64(stats.PacketsIn), "")
	r.add("frames to it, by TCP", float64(stats.StreamMessagesIn), "")
	r.add("seeds it asked", float64(stats.SeedsAsked), "")
	if len(wrong) > 0 {
		return fmt.Errorf("reachable nodes were declared failed: %v", wrong)
	}
	return nil
}
