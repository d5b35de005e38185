package swimtest

import (
	"context"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// patience is the maximum time, in real time, for something that should happen
// at once.
const patience = 30 * time.Second

// sentence is one sentence of a contract and the check for it. L is a function
// that makes layers.
//
// A check reports failures to a testing.TB instead of a *testing.T, so that the
// tests of this package can record them and prove that the check finds a broken
// layer.
type sentence[L any] struct {
	// name is the name of the sub-test.
	name string
	// says is the sentence, as it stands in the documentation.
	says string
	// check fails the test if a layer breaks the sentence.
	check func(t testing.TB, layer L)
	// bubble runs the check in virtual time. A call that blocks shows by
	// the time that passes.
	bubble bool
	// broad marks a check that also relies on other sentences, so that it
	// may fail together with any of them.
	broad bool
	// slow marks a check that can take a minute on a busy machine, with the
	// race detector and a layer that uses reflection. TestTransport runs it
	// only once.
	slow bool
}

// run runs one sub-test for each sentence. bind returns the L for a sub-test.
func run[L any](t *testing.T, sentences []sentence[L], bind func(t *testing.T) L) {
	t.Helper()
	for _, s := range sentences {
		t.Run(s.name, func(t *testing.T) {
			if s.bubble {
				synctest.Test(t, func(t *testing.T) { s.judge(t, bind(t)) })
				return
			}
			s.judge(t, bind(t))
		})
	}
}

// runWatched is run for layers whose calls have no timeouts. A check that hangs
// fails and ends the suite, since most others would hang too. Its checks make
// their own bubbles.
func runWatched[L any](t *testing.T, sentences []sentence[L], bind func(t *testing.T) L) {
	t.Helper()
	for _, s := range sentences {
		returned, limit := true, patience
		if s.slow {
			limit *= 6
		}
		t.Run(s.name, func(t *testing.T) { returned = s.judgeWithin(t, limit, bind(t)) })
		if !returned {
			return
		}
	}
}

// judgeWithin is judge, and reports whether the check ended before limit.
func (s *sentence[L]) judgeWithin(t testing.TB, limit time.Duration, layer L) bool {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.judge(t, layer)
	}()
	select {
	case <-done:
		return true
	case <-time.After(limit):
		t.Errorf("a call of the layer did not return within %v; the remaining sub-tests are left out", limit)
		t.Logf("the contract: %q", s.says)
		return false
	}
}

// runInBubble runs f in virtual time. Unlike sentence.bubble, it lets a check make
// its layers first: a goroutine that one starts would outlive the bubble.
func runInBubble(t testing.TB, f func(t testing.TB)) {
	t.Helper()
	if recorder, ok := t.(interface{ inBubble(func(testing.TB)) }); ok {
		recorder.inBubble(f)
		return
	}
	synctest.Test(t.(*testing.T), func(t *testing.T) { safely(t, func() { f(t) }) })
}

// judge runs the check, and quotes the sentence if it fails.
func (s *sentence[L]) judge(t testing.TB, layer L) {
	t.Helper()
	defer func() {
		t.Helper()
		if t.Failed() {
			t.Logf("the contract: %q", s.says)
		}
	}()
	safely(t, func() { s.check(t, layer) })
}

// safely calls f and turns a panic into a failure of t. Without it, a panic
// would end the tests of all other layers and not quote the sentence. Each
// goroutine that calls a layer needs its own safely.
func safely(t testing.TB, f func()) {
	t.Helper()
	defer func() {
		t.Helper()
		if p := recover(); p != nil {
			t.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	f()
}

// spawn runs f in a goroutine of wg.
func spawn(t testing.TB, wg *sync.WaitGroup, f func()) {
	wg.Go(func() { safely(t, f) })
}

// always returns layer for each sub-test.
func always[L any](layer L) func(*testing.T) L {
	return func(*testing.T) L { return layer }
}

// within fails t if f does not return before limit. label names f.
func within(t testing.TB, limit time.Duration, label string, f func()) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		safely(t, f)
	}()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	select {
	case <-done:
	case <-ctx.Done():
		t.Fatalf("%s did not return within %v", label, limit)
	}
}

// wantNoWait fails t if time passes in the bubble while f runs: f blocked.
func wantNoWait(t testing.TB, label string, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if took := time.Since(start); took > 0 {
		t.Errorf("%s blocked for %v", label, took)
	}
}

// valid is the sentence about the method Validate. Only the tests of a layer
// know how to make it invalid, so this checks that a valid one is accepted.
func valid[L any](made func(by L) any) sentence[L] {
	return sentence[L]{
		name: "Validate accepts a valid layer",
		says: "If a layer has a method Validate() error, then Start and Config.Validate call it and return its error.",
		check: func(t testing.TB, layer L) {
			v, ok := made(layer).(interface{ Validate() error })
			if !ok {
				t.Skip("it has no method Validate")
			}
			if err := v.Validate(); err != nil {
				t.Errorf("Validate: %v", err)
			}
		},
	}
}

// panicOf returns the value that f panics with, or nil.
func panicOf(f func()) (p any) {
	defer func() { p = recover() }()
	f()
	return nil
}
