// Command chaos runs simulated clusters with random faults, each from a seed.
// Checks run after every transition, and in the end, without faults, all nodes
// must agree. A failure prints the command that repeats it.
//
//	go run ./chaos                        2000 seeds, in about two minutes
//	go run ./chaos -quick                 200 seeds, in about ten seconds
//	go run ./chaos -seed 7 -seeds 10000   10,000 seeds from 7 on
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/sim"
)

func main() {
	seeds := flag.Uint64("seeds", 0, "`number` of seeds to run, from -seed on; by default 2000, or 200 with -quick")
	o := report.Parse()
	if *seeds == 0 {
		*seeds = 2000
		if o.Quick {
			*seeds = 200
		}
	}
	if failed := run(report.New(o), o.Seed, *seeds); failed > 0 {
		os.Exit(1)
	}
}

// maxShown is the maximum number of failures that are printed.
const maxShown = 10

// seedTime is the usual time of one seed on a single processor.
const seedTime = 90 * time.Millisecond

// run runs the seeds on all processors and returns the number of those that failed.
func run(r *report.Report, first, seeds uint64) uint64 {
	defer r.Progress.Stop()
	r.Progress.Expect(time.Duration(seeds) * seedTime / time.Duration(runtime.NumCPU()))
	r.Progress.Now("seeds %d to %d", first, first+seeds-1)
	errs := r.Progress.Above(os.Stderr)
	var judged, fails atomic.Uint64
	begin := time.Now()
	progress.Parallel(r.Progress, int(seeds), func(i int) {
		seed := first + uint64(i)
		n, err := sim.Chaos(seed)
		judged.Add(uint64(n))
		if err != nil && fails.Add(1) <= maxShown {
			fmt.Fprintf(errs, "seed %d: %v\nreplay with: go run ./chaos -seed %d -seeds 1\n", seed, err, seed)
		}
	})
	r.Title("chaos, seeds %d to %d", first, first+seeds-1)
	add := r.Adder("chaos", fmt.Sprintf("%d seeds", seeds))
	add("runs", float64(seeds), "")
	add("changes of belief judged", float64(judged.Load()), "")
	add("runs with a violation or without agreement", float64(fails.Load()), "")
	add("time", time.Since(begin).Seconds(), "s")
	r.Flush()
	return fails.Load()
}
