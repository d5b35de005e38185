// Command registry measures package registry, and prints each figure beside its
// target. Nodes have the default settings, and values are random bytes, which
// do not compress.
//
//	go run ./registry             everything, in about five minutes
//	go run ./registry -quick      small clusters, for which no target is set
//	go run ./registry -run join   one experiment
//
// The cold start takes several gigabytes, and more than half of the time. Its
// 256 nodes overload a few processors, so it also runs in virtual time, where
// work takes no time.
//
// It ends with status 1 if a copy differs from its owner's table, or is missing
// after two minutes. A missed target is no error, since times depend on the
// machine and its load.
package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// bench is the state that all experiments share.
type bench struct {
	*report.Options
	*report.Report
}

// part is one cluster of an experiment.
type part struct {
	experiment, title string
	nodes             int
	takes             time.Duration // the usual time
	run               func(b *bench, nodes int, add adder) error
}

// adder adds a row. The target is "" if the figure has none.
type adder func(metric string, value float64, unit, target string)

func main() {
	if name := harness.Role(); name != "" {
		work(name, os.Args[1:])
		return
	}
	o := report.Parse("kill", "changes", "idle", "join", "coldstart")
	// Virtual time needs a testing.T, which testing.Main provides.
	testing.Main(func(string, string) (bool, error) { return true, nil }, []testing.InternalTest{{Name: "registry", F: func(t *testing.T) {
		if err := run(t, &bench{o, report.New(o)}); err != nil {
			report.Exit(err)
		}
		os.Exit(0) // before the word PASS
	}}}, nil, nil)
}

// run continues after a part has failed, since the others help to find the
// cause.
func run(t *testing.T, b *bench) (err error) {
	defer b.Progress.Stop()
	realChanges := func(b *bench, nodes int, add adder) error { return changes(b, nodes, listenLossy, add) }
	realStart := func(b *bench, nodes int, add adder) error { return coldStart(b, nodes, nil, add) }
	virtualStart := func(b *bench, nodes int, add adder) (err error) {
		synctest.Test(t, func(*testing.T) { err = coldStart(b, nodes, inMemory(b.Seed), virtual(add)) })
		return err
	}
	parts := slices.DeleteFunc([]part{
		{"kill", "SIGKILL of an owner; a process for each node, loopback, real time", 32, 25 * time.Second, kill},
		{"changes", "1000 new entries a second, 5 % of packets lost; one process, loopback, real time", 64, 20 * time.Second, realChanges},
		{"idle", "idle traffic of a node; one process, loopback, real time", 100, 45 * time.Second, idle},
		{"join", "a join to owners of 1000 entries (100 KB) each; one process, loopback, real time", 100, 10 * time.Second, join},
		{"coldstart", "all start with 100 entries (10 KB) each; in memory, 1 ms of latency, VIRTUAL time", 256, 60 * time.Second, virtualStart},
		{"coldstart", "all start with 100 entries (10 KB) each; one process, loopback, real time", 256, 2 * time.Minute, realStart},
	}, func(p part) bool { return !b.Wants(p.experiment) })
	for p := range progress.Parts(b.Progress, parts, func(p part) time.Duration { return p.takes / pick[time.Duration](b, 10, 1) }) {
		b.Progress.Now("%s", p.experiment)
		b.Title("%s", p.title)
		nodes := pick(b, p.nodes/8, p.nodes)
		failure := p.run(b, nodes, func(metric string, value float64, unit, target string) {
			row := report.Row{Experiment: p.experiment, Setting: fmt.Sprint("n=", nodes), Metric: metric, Value: value, Unit: unit}
			if target != "" && !b.Quick {
				row.Reference, row.Source = target, "target"
			}
			b.Add(row)
		})
		if b.Flush(); failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", p.experiment, failure))
		}
	}
	return err
}

// virtual marks rows, so that saved ones cannot be taken for real time.
func virtual(add adder) adder {
	return func(metric string, value float64, unit, target string) {
		add("virtual time: "+metric, value, unit, target)
	}
}

func pick[T any](b *bench, quick, full T) T {
	if b.Quick {
		return quick
	}
	return full
}
