// Command benchmarks prints the headline tables: the time until all members know
// of a failure, and the costs, beside github.com/hashicorp/memberlist. It needs
// no privileges.
//
//	go run .                                  in three to four minutes
//	go run . -quick                           one fault and no pairs, in about 15 s
//	go run . -save results/headline.jsonl     also as rows, for go run ./compare -write
//
// The first table runs 49 nodes at a time, which mostly sleep. For the idle
// costs, six clusters of 32 run side by side, each node in a process of its own.
// The heap of an idle node is the growth of its process, so it includes what a
// library and the runtime allocate once. For joins and news, a cluster is one
// process.
//
// All figures depend on the load of the machine. The commands crash and peers
// measure the same in more situations and sizes.
//
// Where Linux allows it, and ip and nsenter are installed, each node of the
// first table has a network namespace of its own. Otherwise all share loopback,
// where a kill over QUIC is found sooner, and a vanished host may be left out.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/benchmarks/internal/table"
)

// part is a measurement. Parts run one after the other, so that they do not
// disturb each other.
type part struct {
	name  string
	takes time.Duration // usually
	run   func(ctx context.Context, o *report.Options) ([]report.Row, error)
}

var parts = []part{
	{"crashes, vanished hosts and stopped processes", 130 * time.Second, detection},
	{"idle nodes", 50 * time.Second, idle},
	{"joins, broadcasts and metadata", 15 * time.Second, inWorkers(newsJobs)},
	{"pings and lists of members", 10 * time.Second, inWorkers(stepJobs)},
}

func main() {
	detect.Serve()
	o := report.Parse()
	if name, ok := strings.CutPrefix(harness.Role(), jobRole); ok {
		if err := serveJob(name, o); err != nil {
			report.Exit(err)
		}
		return
	}
	detect.EnterNetwork()
	if err := run(report.Context(), o); err != nil {
		report.Exit(err)
	}
}

// run prints the tables, even if a cluster has failed, and returns all errors.
func run(ctx context.Context, o *report.Options) error {
	r := report.New(o)
	system := fmt.Sprintf("%s %s/%s", runtime.Version(), runtime.GOOS, runtime.GOARCH)
	rows := []report.Row{{Experiment: table.Machine, Setting: system, Metric: table.Processors, Value: float64(runtime.NumCPU())}}
	if load, ok := report.Load(); ok {
		rows = append(rows, report.Row{Experiment: table.Machine, Setting: system, Metric: table.Load, Value: load})
	}
	measured, err := measure(ctx, o, r.Progress)
	r.Progress.Stop()
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	var all table.Run
	for _, row := range append(rows, measured...) {
		r.Save(row)
		all.Add(row)
	}
	if lacks := all.Lacks(); err == nil && lacks != nil {
		err = fmt.Errorf("the table lacks rows of %v", lacks)
	}
	if o.JSON {
		return err
	}
	fmt.Print(all.Detection(table.Text))
	if err := hosts(); err != nil {
		fmt.Printf("Measured on loopback: %v.\n", err)
		if err := detect.CanVanish(); err != nil {
			fmt.Printf("A vanished host is left out: %v.\n", err)
		}
	}
	_, printing := fmt.Fprint(os.Stdout, "\n", all.Costs(table.Text))
	return errors.Join(err, printing)
}

// measure runs all parts.
func measure(ctx context.Context, o *report.Options, line *progress.Line) (rows []report.Row, err error) {
	if o.Quick { // only shows that all works, so the parts may disturb each other
		line.Expect(15 * time.Second)
		each, err := progress.Together(parts, func(_ int, p part) ([]report.Row, error) { return p.run(ctx, o) })
		return slices.Concat(each...), err
	}
	for p := range progress.Parts(line, parts, func(p part) time.Duration { return p.takes }) {
		if ctx.Err() != nil {
			break
		}
		line.Now("%s", p.name)
		some, failed := p.run(ctx, o)
		rows, err = append(rows, some...), errors.Join(err, failed)
	}
	return rows, err
}

// pick returns small with -quick and full without.
func pick[T any](o *report.Options, small, full T) T {
	if o.Quick {
		return small
	}
	return full
}
