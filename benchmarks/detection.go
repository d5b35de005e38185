package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/benchmarks/internal/table"
)

// row is a row of the table of detection times.
type row struct {
	library   string
	processes int
}

// names has the libraries that the table calls by another name.
var names = map[string]string{detect.UDP: "swim over UDP", detect.OverSwim: "memberlist's API over swim"}

func (r row) String() string {
	name := cmp.Or(names[r.library], r.library)
	if r.processes == 2 {
		return name + table.Pair
	}
	return name
}

// processes is the size of the clusters other than pairs.
const processes = 5

// hosts returns an error if the processes have to share loopback.
var hosts = sync.OnceValue(detect.CanHaveHosts)

// fault is a column of that table.
type fault struct {
	name string
	do   detect.Fault
}

// plan is the conditions of the table. Each row has one cluster, since more
// at a time would load a small machine and so change the times.
type plan struct {
	faults []fault
	trials int
	pause  time.Duration
	// formed lets faults wait for all clusters, since starting them takes all
	// processors.
	formed sync.WaitGroup
}

// pauses is the number of pauses of one process, before any fails. All
// libraries should tolerate the pause, so the count of mistakes only shows that
// no time of the table is gained by hasty verdicts.
const pauses = 2

// detection measures the time until all know of a fault.
func detection(ctx context.Context, o *report.Options) ([]report.Row, error) {
	// The row of memberlist's API has the defaults of the replace line.
	if err := errors.Join(os.Unsetenv("SWIM_WATCH"), os.Unsetenv("SWIM_HEAL")); err != nil {
		return nil, err
	}
	p := &plan{
		faults: []fault{{table.Crash, detect.Kill}, {table.Stopped, detect.Freeze}},
		trials: pick(o, 1, 5), pause: pick(o, time.Second, 4*time.Second),
	}
	if hosts() == nil || detect.CanVanish() == nil {
		p.faults = append(p.faults, fault{table.Vanished, detect.Vanish})
	}
	if o.Quick { // which has time for only one
		p.faults = p.faults[len(p.faults)-1:]
	}
	var all []row
	for _, n := range pick(o, []int{processes}, []int{processes, 2}) {
		for _, library := range detect.Transports(detect.OverSwim, detect.Memberlist) {
			all = append(all, row{library, n})
		}
	}
	p.formed.Add(len(all))
	rows, err := progress.Together(all, func(i int, r row) ([]report.Row, error) {
		c := &detect.Cluster{Library: r.library, Hosts: hosts() == nil, Rand: rand.New(rand.NewPCG(o.Seed, uint64(i))), Settle: time.Second}
		defer c.Kill()
		rows, err := p.measure(ctx, c, r)
		if err != nil {
			err = fmt.Errorf("%v: %w", r, err)
		}
		return rows, err
	})
	return append(slices.Concat(rows...),
		detectionRow(table.Conditions, table.Processes, processes, ""),
		detectionRow(table.Conditions, table.Hosts, map[bool]float64{true: 1}[hosts() == nil], ""),
		detectionRow(table.Conditions, table.Trials, float64(p.trials), ""),
		detectionRow(table.Conditions, table.Pauses, pauses, ""),
		detectionRow(table.Conditions, table.Pause, p.pause.Seconds(), "s"),
	), err
}

func detectionRow(setting, metric string, value float64, unit string) report.Row {
	return report.Row{Experiment: table.Detection, Setting: setting, Metric: metric, Value: value, Unit: unit}
}

// measure returns the values of one row, up to its first error.
func (p *plan) measure(ctx context.Context, c *detect.Cluster, r row) (rows []report.Row, err error) {
	name := r.String()
	err = c.Form(ctx, r.processes)
	p.formed.Done()
	if err != nil {
		return nil, err
	}
	p.formed.Wait()
	for range pauses {
		if err := c.Pause(ctx, 1, p.pause); err != nil {
			return nil, err
		}
	}
	for _, f := range p.faults {
		t, err := c.Trials(ctx, r.processes, f.do, p.trials)
		if err == nil && t.Missing > 0 {
			err = fmt.Errorf("%d members were not told in a minute", t.Missing)
		}
		if err != nil {
			return rows, fmt.Errorf("%s: %w", f.name, err)
		}
		rows = append(rows, detectionRow(name, f.name, report.Quantile(t.Last, 0.5).Seconds(), "s"),
			detectionRow(name, f.name+table.Slowest, slices.Max(t.Last).Seconds(), "s"))
	}
	wronged := make(map[string]bool)
	for _, m := range c.Mistakes {
		wronged[m.About] = true
		fmt.Fprintf(os.Stderr, "%s: wrongly failed: %v\n", name, m)
	}
	return append(rows, detectionRow(name, table.Mistakes, float64(len(wronged)), "")), nil
}
