package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// setup is what stands before each node, and the faults that no member may fail
// for.
type setup struct {
	name string
	// prepare is called before each process starts. Optional.
	prepare func(t *trial, p *detect.Process, cfg *detect.Config) error
	faults  []fault
	// steady demands that Majority stays true during the faults.
	steady bool
	// hidesPackets reports that a proxy carries UDP too, so that nodes with both
	// UDP and TCP need Timing.DisableCrashDetection.
	hidesPackets bool
}

// fault disturbs a cluster, and returns when the disturbance has ended.
type fault struct {
	name string
	do   func(ctx context.Context, t *trial) error
}

var longPause = fault{"a pause of 4.8 s", func(ctx context.Context, t *trial) error {
	return t.Pause(ctx, 1, 4800*time.Millisecond)
}}

var pause = setup{name: "direct", faults: slices.Repeat([]fault{longPause}, 4)}

// trial is one cluster in a setup.
type trial struct {
	*setup
	library string
	size    int
	// byProbes sets Timing.DisableCrashDetection. A trial that lacks it against
	// the advice of the docs is unadvised: it only counts its false failures.
	byProbes, unadvised bool

	*detect.Cluster
	dir     string // for the files of the proxies
	proxies map[*detect.Process]*nginx
	remark  string // about the last fault, for errors
	// trackers are the hosts that track connections.
	trackers []*detect.Host
}

func (t *trial) String() string {
	name := fmt.Sprintf("%s, %s, n=%d", t.name, t.library, t.size)
	if t.byProbes {
		return name + ", DisableCrashDetection"
	} else if t.unadvised {
		return name + ", against advice"
	}
	return name
}

func (s *setup) run(ctx context.Context, o *report.Options) ([]report.Row, error) {
	dir, err := os.MkdirTemp("", "namespaces")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var trials []*trial
	for _, size := range []int{2, 5} {
		for _, library := range detect.Transports() {
			hidden := s.hidesPackets && (library == detect.UDP || library == detect.QUICAndTCP)
			trials = append(trials, &trial{setup: s, library: library, size: size, dir: dir, byProbes: hidden})
			if hidden {
				trials = append(trials, &trial{setup: s, library: library, size: size, dir: dir, unadvised: true})
			}
		}
	}
	return together(o, trials, func(t *trial, c *detect.Cluster, r *rows) error {
		t.Cluster, t.proxies = c, make(map[*detect.Process]*nginx)
		return t.run(ctx, either(o, s.faults[:1], s.faults), r)
	})
}

// quiet is the time for which all must see all before the next fault.
const quiet = 2 * time.Second

func (t *trial) run(ctx context.Context, faults []fault, r *rows) error {
	t.Library = t.library
	t.Prepare = func(p *detect.Process, cfg *detect.Config) error {
		cfg.Majority, cfg.Timing.DisableCrashDetection = t.size, t.byProbes
		if t.prepare == nil {
			return nil
		}
		return t.prepare(t, p, cfg)
	}
	if err := t.Form(ctx, t.size); err != nil {
		return err
	}
	if _, err := t.Agree(ctx, quiet); err != nil {
		return err
	}
	lines := make(map[string]int)
	t.Line = func(_ *detect.Process, kind, _ string) { lines[kind]++ }
	var errs []error
	for i, f := range append(slices.Clone(faults), longPause) {
		if i == len(faults) { // a paused process may lose the majority
			r.add("suspicions", float64(lines["suspected"]), "")
			r.add("losses of Majority", float64(lines[detect.Minority]), "")
			if t.steady && lines[detect.Minority] > 0 {
				errs = append(errs, fmt.Errorf("Node.Majority turned false %d times", lines[detect.Minority]))
			}
		}
		before := len(t.Mistakes)
		t.remark = ""
		err := f.do(ctx, t)
		if err == nil {
			_, err = t.Agree(ctx, quiet)
		}
		if len(t.Mistakes) > before && !t.unadvised {
			errs = append(errs, fmt.Errorf("false failures after %s%s: %v", f.name, t.remark, t.Mistakes[before:]))
		}
		if err != nil {
			return errors.Join(append(errs, fmt.Errorf("%s: %w", f.name, err))...)
		}
	}
	before := len(t.Mistakes)
	if err := t.Sometime(ctx); err != nil {
		return errors.Join(append(errs, err)...)
	}
	took, err := t.Fail(ctx, t.Running[t.Rand.IntN(t.size)], detect.Kill)
	r.add("false failures", float64(len(t.Mistakes)), "")
	if len(t.Mistakes) > before {
		errs = append(errs, fmt.Errorf("false failures after the kill: %v", t.Mistakes[before:]))
	}
	if len(took) == t.size-1 {
		r.add("all know of a kill after", slices.Max(took).Seconds(), "s")
	} else if err == nil {
		err = fmt.Errorf("only %d members reported the kill in a minute", len(took))
	}
	return errors.Join(append(errs, err)...)
}
