// Package effort sets how much the tests do: the short ones with go test
// -short, all tests by default, and with all of their repetitions if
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
