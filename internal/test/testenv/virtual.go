package testenv

import (
	cryptorand "crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

const variable = "SWIM_SEED"

// Virtual runs f in virtual time, as synctest.Test does, with nodes that choose
// the same in each run. Each call in a test is the next sample, so the cases of
// a map need sub-tests. t must not be a parallel test: this changes the process.
func Virtual(t *testing.T, f func(*testing.T)) {
	t.Helper()
	VirtualWith(t, fmt.Sprint(Seed(t)), f)
}

// VirtualWith is Virtual with a seed in place of SWIM_SEED and the name of the test.
func VirtualWith(t *testing.T, seed string, f func(*testing.T)) {
	t.Helper()
	t.Setenv(variable, os.Getenv(variable)) // panics in a parallel test
	defer func(system io.Reader) { cryptorand.Reader = system }(cryptorand.Reader)
	cryptorand.Reader = &source{stream: rand.NewChaCha8(sha256.Sum256([]byte(seed)))}
	// On one processor goroutines take turns, which also costs less. The race
	// detector shuffles them in any case; beyond the samples it gets all
	// processors, to try more orders.
	if !DetectsRaces || sampled() {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	}
	synctest.Test(t, f)
}

// draws has the number of seeds that each running test has drawn.
var draws = struct {
	sync.Mutex
	by map[*testing.T]int
}{by: make(map[*testing.T]int)}

// Seed returns the next seed of a test. If the test fails, it logs the command
// that gives the same seeds.
func Seed(t *testing.T) uint64 {
	t.Helper()
	draws.Lock()
	defer draws.Unlock()
	salt := os.Getenv(variable)
	if draws.by[t]++; draws.by[t] == 1 {
		t.Cleanup(func() {
			t.Helper()
			if t.Failed() {
				t.Log("replay: " + replay(salt, t.Name()))
			}
			draws.Lock()
			defer draws.Unlock()
			delete(draws.by, t)
		})
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d", salt, t.Name(), draws.by[t]))
	return binary.LittleEndian.Uint64(sum[:])
}

// replay returns the shell command that runs one test again.
func replay(salt, test string) string {
	dir, _ := os.Getwd() // that of the package
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
	return fmt.Sprintf("%s=%s SWIM_TESTS=all go test -C %s -count 10 -run %s", variable, quote(salt), quote(dir), quote(pattern))
}

func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// source stands in for crypto/rand. Package testing/cryptotest has the same, but
// only for test binaries, and the fault matrix also runs as a program.
type source struct {
	mu     sync.Mutex
	stream *rand.ChaCha8
}

func (s *source) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stream.Read(p)
}
