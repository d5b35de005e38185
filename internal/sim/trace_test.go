package sim

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"reflect"
	"testing"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/test/testenv"
)

// The trace is a checksum of all outputs of all Machines in a run with random
// faults and commands. A change that only moves code keeps it. The command
// trace in the module tools compares it between two commits.
//
// That command copies the files trace*_test.go into the older commit, so they
// use only the exported API of package core.

var (
	sumsFlag  = flag.String("sums", "", "TestTrace writes the checksum of each seed to this `file`")
	stepsFlag = flag.String("steps", "", "TestTrace writes each input and its outputs to this `file`; use it with -seed")
)

// traceSeeds is the number of runs in the whole trace.
const traceSeeds = 600

// TestTrace writes the trace. It checks nothing by itself.
func TestTrace(t *testing.T) {
	if *sumsFlag == "" && *stepsFlag == "" {
		t.Skip("runs with -sums or -steps; see tools/trace")
	}
	sums, steps := traceFile(t, *sumsFlag), traceFile(t, *stepsFlag)
	eachSeed(0, traceSeeds, func(seed uint64) {
		returned := false
		defer func() {
			if !returned {
				t.Logf("panic in seed %d", seed)
			}
		}()
		r := runTrace(seed, steps)
		returned = true
		if sums != nil {
			fmt.Fprintf(sums, "seed %d: %d inputs, %x\n", seed, r.inputs, r.sum)
		}
	})
}

// traceFile returns a writer for path, or nil if path is empty.
func traceFile(t *testing.T, path string) io.Writer {
	if path == "" {
		return nil
	}
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriter(f)
	t.Cleanup(func() {
		if err := w.Flush(); err != nil {
			t.Error(err)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return w
}

// The second run writes its steps, which must not change the checksum either.
func TestTraceRepeats(t *testing.T) {
	sums := make(map[uint64]bool)
	for _, seed := range testenv.Seeds(3, 3) {
		first, second := runTrace(seed, nil), runTrace(seed, io.Discard)
		if first.sum != second.sum || first.inputs != second.inputs {
			t.Errorf("seed %d: %d inputs and checksum %x, then %d and %x", seed, first.inputs, first.sum, second.inputs, second.sum)
		}
		if sums[first.sum] {
			t.Errorf("seed %d has the checksum of an earlier seed", seed)
		}
		sums[first.sum] = true
	}
}

func TestTraceUsesEveryMethod(t *testing.T) {
	testenv.Slow(t)
	unused := make(map[string]bool)
	for method := range reflect.TypeFor[*core.Machine]().Methods() {
		unused[method.Name] = true
	}
	for seed := uint64(0); seed < 60 && len(unused) > 0; seed++ {
		used := runTrace(seed, nil).used
		maps.DeleteFunc(unused, func(name string, _ bool) bool { return used[name] })
	}
	for name := range unused {
		t.Errorf("the trace does not call Machine.%s; add an input to traceCommands, or a reader to recorder.readers", name)
	}
}
