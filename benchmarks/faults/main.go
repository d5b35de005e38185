// Command faults lets members of simulated clusters go in every way, on every kind
// of broken network, and prints how long the others take to agree about it. Each
// cell of the table is the slowest of several cases: one, half, all but two and all
// but one of the members go. In each case Ready, Join and Leave are called as well,
// and no healthy member may be declared failed. A cell in which anything went wrong
// stays empty, and is explained below the table. Sizes that are not run are empty
// too.
//
// Times of 30 s are those of a single survivor, which waits that long because it
// may be the one that is cut off.
//
//	go run ./faults                  all cases, in about ten minutes
//	go run ./faults -quick           clusters of up to ten members, in about ten seconds
//	go run ./faults -only no-route   some cases
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/test/scenario"
)

// quickMembers is the largest cluster with -quick.
const quickMembers = 10

func main() {
	if harness.Role() == workerRole {
		serve()
		return
	}
	only := flag.String("only", "", `run only cases whose text contains this, such as "killed/" or "/udp-blocked/100/"`)
	seeds := flag.Uint64("seeds", 1, "the number of seeds to run, from -seed on")
	o := report.Parse()
	var cases []scenario.Case
	for i := range *seeds {
		cases = append(cases, scenario.Matrix(o.Seed+i)...)
	}
	cases = slices.DeleteFunc(cases, func(c scenario.Case) bool {
		return o.Quick && c.Members > quickMembers || !strings.Contains(c.String(), *only)
	})
	if len(cases) == 0 {
		report.Exit(fmt.Errorf("-only %q matches no case; they look like %v", *only, scenario.Matrix(1)[0]))
	}
	r := report.New(o)
	results, err := run(r.Progress, cases)
	r.Progress.Stop()
	if err != nil {
		report.Exit(err)
	}
	if !show(r, cases, results) {
		os.Exit(1)
	}
}

// units returns the usual time of a case on one processor, in units of unit.
func units(c scenario.Case) int { return 1 + c.Members*c.Members/400 }

const unit = 60 * time.Millisecond

// run runs all cases, the largest first, with one worker for each processor.
func run(line *progress.Line, cases []scenario.Case) ([]scenario.Result, error) {
	order := make([]int, len(cases))
	all := 0
	for i := range order {
		order[i] = i
		all += units(cases[i])
	}
	slices.SortStableFunc(order, func(a, b int) int { return cases[b].Members - cases[a].Members })
	line.Expect(time.Duration(all) * unit / time.Duration(runtime.NumCPU()))
	results, errs := make([]scenario.Result, len(cases)), make([]error, runtime.NumCPU())
	next := make(chan int, len(cases))
	for _, i := range order {
		next <- i
	}
	close(next)
	ended := line.Steps(all)
	var workers sync.WaitGroup
	for i := range errs {
		workers.Go(func() { errs[i] = work(line, cases, results, next, ended) })
	}
	workers.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return results, nil
}

// work runs cases in one worker after another until none are left.
func work(line *progress.Line, cases []scenario.Case, results []scenario.Result, next <-chan int, ended func()) error {
	var w *worker
	for i := range next {
		if w == nil {
			var err error
			if w, err = startWorker(); err != nil {
				return err
			}
		}
		line.Now("%v", cases[i])
		usable := false
		if results[i], usable = w.run(cases[i]); !usable {
			w = nil
		}
		for range units(cases[i]) {
			ended()
		}
	}
	if w != nil {
		w.Kill()
	}
	return nil
}
