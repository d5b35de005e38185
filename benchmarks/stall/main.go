// Command stall runs each node as a process on the loopback interface, first of
// swim and then of github.com/hashicorp/memberlist. It stops some of them with
// SIGSTOP, continues them after a while, and repeats that.
//
// A pause of up to 5 s must fail no member, and a longer one should be known to
// all soon. A stopped node misses all answers, and must not declare others
// failed for that. The command fails if swim reports a failure against these
// rules. Suspicions are no fault: after a pause of more than 5 s, a node shows
// all members as suspect until they answer. memberlist reports none to its user.
//
//	go run ./stall                 32 processes, four stopped for 1, 3, 4, 5 and 20 s, ten times each, in about 18 minutes
//	go run ./stall -run swim       without memberlist
//	go run ./stall -quick          8 processes, one stopped for 4 and 12 s, in about a minute
package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

func main() {
	detect.Serve()
	o := report.Parse(detect.UDP, detect.Memberlist)
	ctx := report.Context()
	const s = time.Second
	plan := plan{nodes: 32, stopped: 4, rounds: 10, stops: []time.Duration{s, 3 * s, 4 * s, 5 * s, 20 * s}}
	if o.Quick {
		plan.nodes, plan.stopped, plan.rounds, plan.stops = 8, 1, 1, []time.Duration{4 * s, 12 * s}
	}
	r := report.New(o)
	var errs []error
	for library := range progress.Parts(r.Progress, []string{detect.UDP, detect.Memberlist}, nil) {
		if o.Wants(library) && ctx.Err() == nil {
			errs = append(errs, plan.run(ctx, r, library, rand.New(rand.NewPCG(o.Seed, 0))))
		}
	}
	r.Progress.Stop()
	if err := errors.Join(errs...); err != nil {
		report.Exit(err)
	}
}

// plan is the size of the cluster and the stops.
type plan struct {
	nodes, stopped, rounds int
	stops                  []time.Duration
}

// grace is the default of Timing.PauseGrace.
const grace = 5 * time.Second

func (p *plan) run(ctx context.Context, r *report.Report, library string, rng *rand.Rand) error {
	r.Title("%s: %d processes, %d of them stopped at a time, %d rounds", library, p.nodes, p.stopped, p.rounds)
	c := &cluster{Cluster: detect.Cluster{Library: library}}
	defer c.Kill()
	if err := c.form(ctx, p.nodes); err != nil {
		return err
	}
	wrong := 0
	takes := func(stop time.Duration) time.Duration { return stop + quiet + time.Second } // the time of one round
	for stop := range progress.Parts(r.Progress, p.stops, takes) {
		r.Progress.Now("%s: %d processes stopped for %v", library, p.stopped, stop)
		ended := r.Progress.Steps(p.rounds)
		var t totals
		for range p.rounds {
			o, err := c.stopSome(ctx, rng.Perm(p.nodes)[:p.stopped], stop)
			if err != nil {
				return err
			}
			t.add(o, p.nodes-p.stopped)
			ended()
		}
		if wrong += t.failures; stop <= grace {
			wrong += t.reports
		}
		t.report(r, library, stop)
	}
	r.Flush()
	if library == detect.UDP && wrong > 0 {
		return fmt.Errorf("%d times a process was declared failed that was stopped for at most %v", wrong, grace)
	}
	return nil
}

// totals are the outcomes of all rounds with one duration.
type totals struct {
	stops, failures, suspicions int
	reports                     int             // of the failure of a stopped process
	known                       []time.Duration // until all that ran had reported one
	back                        []time.Duration
}

func (t *totals) add(o outcome, running int) {
	t.failures += o.failures
	t.suspicions += o.suspicions
	t.back = append(t.back, o.recovered)
	for _, told := range o.told {
		t.stops++
		t.reports += len(told)
		if len(told) == running {
			t.known = append(t.known, slices.Max(slices.Collect(maps.Values(told))))
		}
	}
}

func (t *totals) report(r *report.Report, library string, stop time.Duration) {
	add := r.Adder("stall", fmt.Sprintf("%s, stopped %v", library, stop))
	add("stops", float64(t.stops), "")
	add("failures of stopped processes", float64(t.reports), "")
	add("failures of processes that ran all the time", float64(t.failures), "")
	if library == detect.UDP {
		add("suspicions of processes that ran all the time", float64(t.suspicions), "")
	}
	if stop > grace {
		add("stops known to all", float64(len(t.known)), "")
	}
	if stop > grace && len(t.known) > 0 {
		add("known to all after, median", report.Quantile(t.known, 0.5).Seconds(), "s")
		add("known to all after, longest", report.Quantile(t.known, 1).Seconds(), "s")
	}
	add("all agree again after, median", report.Quantile(t.back, 0.5).Seconds(), "s")
	add("all agree again after, longest", report.Quantile(t.back, 1).Seconds(), "s")
}
