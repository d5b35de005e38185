package testenv

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"testing"
)

// Long skips the rest of t with -short. The first line of a test that takes
// more than a moment calls it.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("left out by -short")
	}
}

// Sequential is Long for a test with one goroutine. It also skips t with the
// race detector, which would slow it tenfold and find nothing.
func Sequential(t testing.TB) {
	t.Helper()
	Long(t)
	if DetectsRaces {
		t.Skip("has no goroutines for the race detector")
	}
}

// Slow skips the rest of t below SWIM_TESTS=ci. It is for a test that takes more
// than 0.2 s, and has no smaller sample.
func Slow(t testing.TB) {
	t.Helper()
	if sampled() {
		t.Skip("runs with SWIM_TESTS=ci")
	}
}

// Exhaustive skips the rest of t below SWIM_TESTS=all. It is for statistics and
// large sizes, and for tests that a stall of the machine can fail.
func Exhaustive(t testing.TB) {
	t.Helper()
	if !All() {
		t.Skip("runs with SWIM_TESTS=all")
	}
}

// Sample returns the cases of a test, or only the first below SWIM_TESTS=ci.
func Sample[Case any](cases []Case) []Case {
	if sampled() {
		return cases[:1]
	}
	return cases
}

// SampleByName is Sample for a map, whose sample is the case with that name.
func SampleByName[Case any](name string, cases map[string]Case) map[string]Case {
	sample, ok := cases[name]
	if !ok {
		panic(fmt.Sprintf("there is no case %q; name another sample", name))
	}
	if sampled() {
		return map[string]Case{name: sample}
	}
	return cases
}

// Seeds returns the seeds of a test that has to hold for any seed: one, or the
// number for SWIM_TESTS=ci or all. They count up from [FirstSeed].
func Seeds(ci, all int) []uint64 {
	seeds := make([]uint64, Rounds(ci, all))
	for i := range seeds {
		seeds[i] = FirstSeed() + uint64(i)
	}
	return Sample(seeds)
}

// FirstSeed returns SWIM_SEED if that is a number, and otherwise 0.
func FirstSeed() uint64 {
	seed, _ := strconv.ParseUint(os.Getenv("SWIM_SEED"), 10, 62) // Seed takes any text
	return seed
}

// Rounds returns the number of repetitions of a test: usual, or all of them with
// SWIM_TESTS=all.
func Rounds(usual, all int) int {
	if All() {
		return all
	}
	return usual
}

// All reports whether SWIM_TESTS=all is set.
func All() bool { return level() == "all" }

func sampled() bool {
	run := flag.Lookup("test.run")
	return level() == "" && (run == nil || run.Value.String() == "")
}

// level reads the variable in each call, so that go test notes it in the key
// of a cached result. A misspelt level would silently test less.
func level() string {
	value := os.Getenv("SWIM_TESTS")
	if value != "" && value != "ci" && value != "all" {
		panic(fmt.Sprintf("SWIM_TESTS is %q; use ci or all, or unset it", value))
	}
	return value
}
