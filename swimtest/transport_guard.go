package swimtest

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

const (
	// waitLimit is the maximum time for something that a transport should do
	// at once, and checkLimit that for a whole check. They are long for the
	// sake of busy machines, and cost nothing if the transport works.
	waitLimit  = 15 * time.Second
	checkLimit = 25 * time.Second
	// failedCloseLimit is the maximum time to clean up after a failure.
	failedCloseLimit = time.Second
)

// guarded gives each check a guard, and closes its transports.
func guarded(sentences []sentence[network]) []sentence[network] {
	for i, s := range sentences {
		sentences[i].check = func(t testing.TB, listen network) {
			t.Helper()
			g := &guard{TB: t, over: make(chan struct{})}
			defer g.end()
			g.supervise(s.check, listen)
		}
	}
	return sentences
}

// guard is the testing.TB of a check that runs in a goroutine of its own, so
// that the test ends even if a call of a transport never returns. Any goroutine
// may call its methods, also after the end of the test.
type guard struct {
	testing.TB
	over chan struct{} // closed under mu

	mu       sync.Mutex
	cleanups []func()
	skipped  string // the reason
}

// supervise waits for a check. It calls listen for it, which may end the test
// and so needs the test's goroutine.
func (g *guard) supervise(check func(testing.TB, network), listen network) {
	g.Helper()
	wanted, made, done := make(chan struct{}), make(chan swim.Transport, 1), make(chan struct{})
	go func() {
		defer close(done)
		g.run(check, func() swim.Transport {
			select {
			case wanted <- struct{}{}:
			case <-g.over:
			}
			select {
			case tr := <-made:
				return tr
			case <-g.over:
				runtime.Goexit()
				return nil
			}
		})
	}()
	late := time.NewTimer(checkLimit)
	defer late.Stop()
	for {
		select {
		case <-wanted:
			tr := listen()
			g.Cleanup(func() { _ = tr.Close() }) // the sub-tests about Close check its result
			made <- tr
		case <-late.C:
			g.Errorf("the check has not ended within %v; it waits here:\n%s", checkLimit, stacksWith("swimtest.(*guard).run("))
			return
		case <-done:
			return
		}
	}
}

// run marks the goroutine of a check in a dump of all stacks.
func (g *guard) run(check func(testing.TB, network), listen network) {
	safely(g, func() { check(g, listen) })
}

// stacksWith returns the stacks of the goroutines that have called a function.
func stacksWith(function string) string {
	dump := make([]byte, 1<<20)
	var found strings.Builder
	for stack := range strings.SplitAfterSeq(string(dump[:runtime.Stack(dump, true)]), "\n\n") {
		if strings.Contains(stack, function) {
			found.WriteString(stack)
		}
	}
	return found.String()
}

// end runs all cleanups at the same time, since the Close of a stream may wait
// for that of its peer.
func (g *guard) end() {
	g.Helper()
	var closing sync.WaitGroup
	g.mu.Lock()
	for _, f := range g.cleanups {
		spawn(g, &closing, f)
	}
	skipped := g.skipped
	g.mu.Unlock()
	limit := waitLimit
	if g.Failed() {
		limit = failedCloseLimit
	}
	select {
	case <-begin(g, func() error { closing.Wait(); return nil }):
	case <-time.After(limit):
		g.Errorf("Close of a transport or a stream did not return within %v", limit)
	}
	g.mu.Lock()
	close(g.over)
	g.mu.Unlock()
	if skipped != "" {
		g.TB.Skip(skipped)
	}
}

func (g *guard) report(to func(...any), text string) {
	g.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	select {
	case <-g.over: // the test would panic
	default:
		to(text)
	}
}

func (g *guard) Cleanup(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cleanups = append(g.cleanups, f)
}

func (g *guard) Log(args ...any)   { g.Helper(); g.report(g.TB.Log, fmt.Sprint(args...)) }
func (g *guard) Error(args ...any) { g.Helper(); g.report(g.TB.Error, fmt.Sprint(args...)) }
func (g *guard) Fatal(args ...any) { g.Helper(); g.Error(args...); runtime.Goexit() }

func (g *guard) Logf(format string, args ...any) { g.Helper(); g.Log(fmt.Sprintf(format, args...)) }

func (g *guard) Errorf(format string, args ...any) { g.Helper(); g.Error(fmt.Sprintf(format, args...)) }

func (g *guard) Fatalf(format string, args ...any) { g.Helper(); g.Fatal(fmt.Sprintf(format, args...)) }

func (g *guard) Skip(args ...any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.skipped = fmt.Sprint(args...)
	runtime.Goexit()
}

// pending is the result of a call that may still block.
type pending <-chan error

// begin calls f in a goroutine.
func begin(t testing.TB, f func() error) pending {
	result := make(chan error, 1)
	go func() {
		defer close(result)
		safely(t, func() { result <- f() })
	}()
	return result
}

// wait returns the result, and fails t if there is none in time. label names
// the call.
func (p pending) wait(t testing.TB, label string) (err error) {
	t.Helper()
	select {
	case err = <-p:
	case <-time.After(waitLimit):
		t.Fatalf("%s did not return within %v", label, waitLimit)
	}
	return err
}

// stillBlocks fails t if the call returns within d.
func (p pending) stillBlocks(t testing.TB, label string, d time.Duration) {
	t.Helper()
	time.Sleep(d)
	select {
	case err := <-p:
		t.Fatalf("%s returned (error: %v), want it to wait", label, err)
	default:
	}
}

// becomesTrue reports whether condition holds within waitLimit.
func becomesTrue(condition func() bool) bool {
	for end := time.Now().Add(waitLimit); !condition(); time.Sleep(resend / 4) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}
