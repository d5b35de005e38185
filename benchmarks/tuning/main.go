// Command tuning measures in the simulator the effect and the cost of the
// timing fields, one at a time around the defaults, and the recipes of
// docs/tuning.md in the networks that they are made for. A crash is found by
// probes alone, since the simulated members do not watch each other.
//
//	go run ./tuning                      everything, in about ten minutes
//	go run ./tuning -run RetransmitMult  one field
//	go run ./tuning -run recipes         the recipes
//	go run ./tuning -quick               small clusters and few trials, in about a minute
//	go run ./tuning -docs                only update the tables in docs/ from results/
package main

import (
	"flag"
	"os"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

const ms = time.Millisecond

// bench is the state that all experiments share.
type bench struct {
	*report.Options
	*report.Report
	sizes []int
}

// study is some experiments that run together.
type study struct {
	names       []string      // for -run
	quick, full time.Duration // the time that all of them usually take
	run         func(b *bench)
}

// studies returns them in the order in which they run.
func studies() []study {
	var fields []string
	for _, k := range knobs() {
		fields = append(fields, k.field)
	}
	return []study{
		{fields, 60 * time.Second, 5 * time.Minute, turnKnobs},
		{[]string{"gossip"}, 2 * time.Second, time.Minute, gossipAlone},
		{[]string{"grid"}, 2 * time.Second, time.Minute, lifeguardGrid},
		{[]string{"heal"}, 2 * time.Second, 10 * time.Second, healing},
		{[]string{"return"}, 2 * time.Second, 10 * time.Second, returning},
		{[]string{"recipes"}, 10 * time.Second, time.Minute, recipes},
		{[]string{"zones"}, 2 * time.Second, 10 * time.Second, zones},
		{[]string{"memory"}, time.Second, 5 * time.Second, memory},
	}
}

// takes returns the usual time of those experiments of a study that -run asks for.
func (b *bench) takes(s study) time.Duration {
	wanted := 0
	for _, name := range s.names {
		if b.Wants(name) {
			wanted++
		}
	}
	return pick(b, s.quick, s.full) * time.Duration(wanted) / time.Duration(len(s.names))
}

func main() {
	docs := flag.Bool("docs", false, "only update the tables in docs/ from results/")
	var names []string
	for _, s := range studies() {
		names = append(names, s.names...)
	}
	o := report.Parse(names...)
	if *docs {
		if err := updateDocs(os.DirFS("results"), "../docs"); err != nil {
			report.Exit(err)
		}
		return
	}
	b := &bench{Options: o, Report: report.New(o), sizes: []int{32, 128, 512}}
	if b.Quick {
		b.sizes = []int{32}
	}
	defer b.Progress.Stop()
	for s := range progress.Parts(b.Progress, studies(), b.takes) {
		if b.takes(s) > 0 {
			b.Progress.Now("%s", s.names[0])
			s.run(b)
			b.Flush()
		}
	}
}

// byMembers weights clusters by their size.
func byMembers(n int) time.Duration { return time.Duration(n) }

// pick returns small with -quick and full without.
func pick[T any](b *bench, small, full T) T {
	if b.Quick {
		return small
	}
	return full
}
