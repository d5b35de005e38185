package swimtest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/swim-go/swim/internal/test/testenv"
)

// broken is a layer with one fault that the suite has to find.
type broken[L any] struct {
	fault string
	// sentence is the sub-test that has to fail, and also has others that
	// fail with it. Those in perhaps may fail or not, and so may broad ones.
	// No other may fail.
	sentence string
	also     []string
	perhaps  []string
	// races is a sub-test that is left out: the race detector would fail it.
	races string
	bind  func(t *testing.T) L
}

// catches fails t if a broken layer passes its sentence or fails another, and
// if a sentence finds no broken layer. That no other sentence fails is only
// checked with all repetitions. inBubble runs all checks in virtual
// time, in which timeouts cost nothing.
func catches[L any](t *testing.T, sentences []sentence[L], inBubble bool, all []broken[L]) {
	t.Helper()
	caught := make(map[string]bool)
	for _, b := range all {
		caught[b.sentence] = true
	}
	for _, b := range testenv.Sample(all) {
		t.Run(b.fault, func(t *testing.T) {
			for _, s := range sentences {
				want := s.name == b.sentence || slices.Contains(b.also, s.name)
				if !want && (s.broad || s.name == b.races || !testenv.All()) {
					continue
				}
				t.Run(s.name, func(t *testing.T) {
					w := new(witness)
					judge := func(t *testing.T) { observe(w, t, &s, b.bind) }
					if s.bubble || inBubble {
						synctest.Test(t, judge)
					} else {
						judge(t)
					}
					if w.Failed() != want && !slices.Contains(b.perhaps, s.name) {
						t.Errorf("failed: %v, want %v; it said:\n%s", w.Failed(), want, w.said())
					}
					if w.Failed() && s.name == b.sentence && !strings.Contains(w.said(), fmt.Sprintf("%q", s.says)) {
						t.Errorf("the failure does not quote the contract:\n%s", w.said())
					}
				})
			}
		})
	}
	for _, s := range sentences {
		if !caught[s.name] {
			t.Errorf("no broken layer is caught by %q", s.name)
		}
	}
	for name := range caught {
		if !slices.ContainsFunc(sentences, func(s sentence[L]) bool { return s.name == name }) {
			t.Errorf("there is no sentence %q", name)
		}
	}
}

// witness is a testing.TB that records failures instead of failing.
type witness struct {
	testing.TB
	mu     sync.Mutex
	failed bool
	lines  []string
}

// observe runs a check in a goroutine, which Fatalf may end, and records its
// result.
func observe[L any](w *witness, t *testing.T, s *sentence[L], bind func(*testing.T) L) {
	w.TB = t
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if p := recover(); p != nil {
				w.Errorf("the check panicked: %v", p)
			}
		}()
		s.judge(w, bind(t))
	}()
	<-done
}

func (w *witness) note(failed bool, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failed = w.failed || failed
	w.lines = append(w.lines, line)
}

func (w *witness) said() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.lines, "\n")
}

// runInBubble runs f in a bubble, with a witness whose result becomes that of w.
func (w *witness) inBubble(f func(testing.TB)) {
	inner := new(witness)
	synctest.Test(w.TB.(*testing.T), func(t *testing.T) {
		inner.TB = t
		var wg sync.WaitGroup
		spawn(inner, &wg, func() { f(inner) })
		wg.Wait()
	})
	w.note(inner.Failed(), inner.said())
}

func (w *witness) Helper() {}

func (w *witness) Failed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failed
}

func (w *witness) Log(args ...any)                   { w.note(false, fmt.Sprint(args...)) }
func (w *witness) Logf(format string, args ...any)   { w.note(false, fmt.Sprintf(format, args...)) }
func (w *witness) Error(args ...any)                 { w.note(true, fmt.Sprint(args...)) }
func (w *witness) Errorf(format string, args ...any) { w.note(true, fmt.Sprintf(format, args...)) }

func (w *witness) Skip(args ...any) {
	w.note(false, fmt.Sprint(args...))
	runtime.Goexit()
}

func (w *witness) Fatal(args ...any) {
	w.note(true, fmt.Sprint(args...))
	runtime.Goexit()
}

func (w *witness) Fatalf(format string, args ...any) {
	w.note(true, fmt.Sprintf(format, args...))
	runtime.Goexit()
}

// A panic of a layer fails its sub-test, in every goroutine of the suite, and
// does not end the others.
func TestPanicFails(t *testing.T) {
	where := map[string]func(t testing.TB){
		"in the check":    func(testing.TB) { explode() },
		"in a timed call": func(t testing.TB) { within(t, patience, "a layer", explode) },
		"in a goroutine": func(t testing.TB) {
			var wg sync.WaitGroup
			spawn(t, &wg, explode)
			wg.Wait()
		},
	}
	for name, check := range where {
		t.Run(name, func(t *testing.T) {
			w := new(witness)
			s := sentence[int]{name: "It lasts", says: "It does not explode.", check: func(t testing.TB, _ int) { check(t) }}
			observe(w, t, &s, always(0))
			for _, want := range []string{"panic: boom", "swimtest.explode", `"It does not explode."`} {
				if !w.Failed() || !strings.Contains(w.said(), want) {
					t.Errorf("failed: %v, without %s; it said:\n%s", w.Failed(), want, w.said())
				}
			}
		})
	}
}

func explode() { panic("boom") }
