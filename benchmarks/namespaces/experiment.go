package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// healLimit is the maximum time until the cluster is whole again after the
// cable is plugged in.
const healLimit = time.Minute

// experiment runs in the lab. It cuts off a host for different times, each with
// a ForgetAfter that is longer than the cut and one that is shorter.
func experiment(ctx context.Context, o *report.Options) error {
	cuts := []time.Duration{15 * time.Second, time.Minute}
	if o.Quick {
		cuts = cuts[:1]
	}
	r := report.New(o)
	r.Title("%d hosts in network namespaces; the cable of one is pulled out and plugged in again", hosts)
	rng := rand.New(rand.NewPCG(o.Seed, 0))
	defer r.Progress.Stop()
	takes := func(cut time.Duration) time.Duration { return 2 * (cut + 5*time.Second) }
	wrong := 0
	for cut := range progress.Parts(r.Progress, cuts, takes) {
		for forgetAfter := range progress.Parts(r.Progress, []time.Duration{time.Hour, time.Second}, nil) {
			r.Progress.Now("a cut of %v, with members remembered for %v", cut, forgetAfter)
			t := trial{cut: cut, forgetAfter: forgetAfter, victim: rng.IntN(hosts)}
			if err := t.run(ctx); err != nil {
				return fmt.Errorf("cut of %v, forgotten after %v: %w", cut, forgetAfter, err)
			}
			t.report(r)
			wrong += t.wrong
		}
	}
	r.Flush()
	if wrong > 0 {
		return fmt.Errorf("%d times a node that was reachable was declared failed", wrong)
	}
	return nil
}

// trial is one cut and its results.
type trial struct {
	cut, forgetAfter time.Duration
	victim           int

	formed, detected, healed time.Duration
	wrong                    int // failures of nodes that the reporting node could reach
	stats                    *swim.Stats
}

func (t *trial) run(ctx context.Context) (err error) {
	l := new(lab)
	defer l.remove()
	if err := l.build(t.forgetAfter); err != nil {
		return err
	}
	if t.formed, err = l.timeUntil(ctx, healLimit, "the cluster forms", l.allLive); err != nil {
		return err
	}
	cut := l.hosts[t.victim].name
	if err := setCable(t.victim, "down"); err != nil {
		return err
	}
	begin := time.Now()
	t.detected, err = l.timeUntil(ctx, t.cut, "the others declare "+cut+" failed", func() bool {
		for _, p := range l.hosts {
			if p.name != cut && p.view[cut] != swim.EventFailed {
				return false
			}
		}
		return true
	})
	if err != nil {
		return err
	}
	if err := l.Pass(ctx, t.cut-time.Since(begin)); err != nil {
		return err
	}
	if err := setCable(t.victim, "up"); err != nil {
		return err
	}
	if t.healed, err = l.timeUntil(ctx, healLimit, "the cluster is whole again", l.allLive); err != nil {
		return err
	}
	if err := l.stop(ctx); err != nil {
		return err
	}
	for _, s := range l.heard {
		// A node that is cut off for long is right to declare the others failed.
		if s.kind == swim.EventFailed && s.by != cut && s.name != cut {
			t.wrong++
		}
	}
	t.stats = l.hosts[t.victim].stats
	return nil
}

func (t *trial) report(r *report.Report) {
	setting := fmt.Sprintf("cut of %v, remembered for %v", t.cut, t.forgetAfter)
	add := r.Adder("namespaces", setting)
	add("one cluster, by seeds alone, after", t.formed.Seconds(), "s")
	add("the others hold it for failed after", t.detected.Seconds(), "s")
	add("one cluster again after", t.healed.Seconds(), "s")
	add("verdicts on nodes that were reachable", float64(t.wrong), "")
	if s := t.stats; s != nil {
		add("packets to the one cut off, by UDP", float64(s.PacketsIn), "")
		add("frames to it, by TCP", float64(s.StreamMessagesIn), "")
		add("seeds it asked", float64(s.SeedsAsked), "")
	}
}
