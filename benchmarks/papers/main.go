// Command papers repeats the experiments of the SWIM, Lifeguard and Rapid papers in the
// simulator. It runs the protocol of the papers (package reference) and swim with its
// defaults, and prints the published figures beside the measured ones. The notes above
// each table name the differences from the conditions of the paper.
//
//	go run ./papers                     everything, with one repetition of each grid, in about 40 minutes
//	go run ./papers -reps 10 -run E8    the paper's number of repetitions
//	go run ./papers -run E7 -recv 1ms   with this cost of each message at its receiver
//	go run ./papers -own -run E7,E8,E9  swim alone, to try a change of the protocol
//	go run ./papers -largest 2000       without the clusters that need gigabytes
//	go run ./papers -largest 20000 -run E20
//	                                    the load by size, with 16 GB of memory
//	go run ./papers -quick              small grids and clusters, in about two minutes
package main

import (
	"flag"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// bench has the options and the report of all experiments.
type bench struct {
	*report.Options
	*report.Report
	reps, thin, largest int
	own                 bool
	receive             time.Duration
}

// family is a group of experiments that share runs.
type family struct {
	names       []string
	quick, full time.Duration // the time that it usually takes
	run         func(b *bench)
}

// families are run in this order.
var families = []family{
	{[]string{"E8"}, 2 * time.Second, 15 * time.Second, detectionGrid},
	{[]string{"E7", "E9"}, 35 * time.Second, 9 * time.Minute, accuracyGrid},
	{[]string{"E10"}, 15 * time.Second, 11 * time.Minute, alphaBeta},
	{[]string{"E1"}, time.Second, 30 * time.Second, swimLoad},
	{[]string{"E2"}, time.Second, 90 * time.Second, swimDetection},
	{[]string{"E3"}, time.Second, 2 * time.Second, swimInfection},
	{[]string{"E4"}, time.Second, 2 * time.Second, swimLoss},
	{[]string{"E5"}, time.Second, 5 * time.Second, swimMistakes},
	{[]string{"E6"}, time.Second, time.Second, swimRoundRobin},
	{[]string{"E12"}, time.Second, 2 * time.Minute, bootstrap},
	{[]string{"E13"}, time.Second, 6 * time.Second, crashes},
	{[]string{"E14", "E15"}, 2 * time.Second, time.Minute, faultyInput},
	{[]string{"E16"}, time.Second, time.Second, sensitivity},
	{[]string{"E17"}, 6 * time.Second, 2 * time.Minute, partition},
	{[]string{"restart"}, 2 * time.Second, 2 * time.Minute, restart},
	{[]string{"E18"}, 2 * time.Second, 20 * time.Second, antiEntropy},
	{[]string{"E19"}, 2 * time.Second, 5 * time.Second, hazards},
	{[]string{"E20"}, 2 * time.Second, 2 * time.Minute, scaling},
}

// takes returns the usual time of a family, 0 if -run asks for none of it.
func (b *bench) takes(f family) time.Duration {
	if !slices.ContainsFunc(f.names, b.Wants) {
		return 0
	}
	return pick(b, f.quick, f.full)
}

// memoryLimit returns the memory limit of the runtime, enough for the largest
// cluster. Near it the garbage collector runs more often.
func memoryLimit(largest int) int64 {
	if largest > 10000 {
		return 15 << 30
	}
	return 7 << 30
}

func main() {
	reps := flag.Int("reps", 1, "repetitions of each point of Lifeguard's grids; the paper has 10")
	thin := flag.Int("thin", 1, "take only each such interval of Lifeguard's Interval grid, and 1/thin of the time")
	own := flag.Bool("own", false, "run only swim in Lifeguard's grids, not the configurations of the paper")
	largest := flag.Int("largest", 10000, "the largest cluster of E1, E2 and E20")
	receive := flag.Duration("recv", 200*time.Microsecond, "what each message costs its receiver in E7's second table")
	var names []string
	for _, f := range families {
		names = append(names, f.names...)
	}
	o := report.Parse(names...)
	debug.SetMemoryLimit(memoryLimit(*largest))
	b := &bench{Options: o, Report: report.New(o), reps: max(*reps, 1), thin: max(*thin, 1), largest: *largest, own: *own, receive: *receive}
	defer b.Progress.Stop()
	for f := range progress.Parts(b.Progress, families, b.takes) {
		if b.takes(f) > 0 {
			b.Progress.Now("%s", strings.Join(f.names, ", "))
			f.run(b)
			b.Flush()
		}
	}
}

// pick returns small with -quick and full without.
func pick[T any](b *bench, small, full T) T {
	if b.Quick {
		return small
	}
	return full
}
