// Package effort sets how much the tests do: the short ones with go test
// -short, most by default, and all with all of their repetitions if
// SWIM_TESTS=all is set, as .ci/run does.
package effort

import (
	"os"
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

// Exhaustive skips the rest of t unless SWIM_TESTS=all is set. It is for slow tests
// of statistics and large sizes, and those that wait in real time.
func Exhaustive(t testing.TB) {
	t.Helper()
	if !All() {
		t.Skip("runs with SWIM_TESTS=all")
	}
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
func All() bool { return os.Getenv("SWIM_TESTS") == "all" }
