package sim

import (
	"cmp"
	"flag"
	"fmt"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

var (
	seedFlag  = flag.Int64("seed", -1, "run the seeded tests with this seed alone")
	seedsFlag = flag.Uint64("seeds", 0, "run the seeded tests with so many seeds, rather than with their usual number")
)

// eachSeed calls run with the seeds of a test and returns their number.
func eachSeed(first uint64, usual int, run func(seed uint64)) uint64 {
	if *seedFlag >= 0 {
		run(uint64(*seedFlag))
		return 1
	}
	count := cmp.Or(*seedsFlag, uint64(usual))
	for i := range count {
		run(first + i)
	}
	return count
}

// replay returns the command that repeats a run of a test.
func replay(t *testing.T, seed uint64) string {
	return fmt.Sprintf("seed %d; replay with: go test ./internal/sim -run '^%s$' -seed %d", seed, t.Name(), seed)
}

// TestChaos runs random clusters through random faults. The command chaos in
// benchmarks runs any number of seeds.
func TestChaos(t *testing.T) {
	testenv.Long(t)
	transitions := 0
	seeds := eachSeed(testenv.FirstSeed(), len(testenv.Seeds(12, 60)), func(seed uint64) {
		n, err := Chaos(seed)
		if err != nil {
			t.Fatalf("%v\n%s", err, replay(t, seed))
		}
		transitions += n
	})
	if uint64(transitions) < seeds*500 && seeds > 1 {
		t.Errorf("%d changes of belief in all: the faults do nothing", transitions)
	}
}
