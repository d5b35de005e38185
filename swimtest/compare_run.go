package swimtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
)

// A run is one cluster of one variant. Unless a layer panics, it ends with a
// result, and leaves the test running.

const (
	// frozenLimit is the maximum real time for which a bubble makes no
	// progress. A step takes milliseconds.
	frozenLimit = 5 * time.Second
	// joinLimit is the maximum duration of a join, and stuckLimit that of any
	// call into a node, on the clock of the run.
	joinLimit, stuckLimit = 20 * time.Second, 30 * time.Second
	// blockedLimit is the maximum real time for which the protocol of a node
	// stands still. Its peers have declared it failed by then.
	blockedLimit = 5 * time.Second
	// stuckChecks is the number of looks at the progress within a limit. A
	// pause of the whole process counts as one.
	stuckChecks = 20
)

// runResult is the outcome of a run.
type runResult struct {
	report  Report
	notes   []string
	failure string // set if there is no report
	stuck   bool   // goroutines of the run were abandoned
}

// runFailure is the value of the panic that ends a run early.
type runFailure string

// runTB stands in for the test, so that a failure ends only the run, and the
// warnings of its nodes do not bury the table.
type runTB struct {
	testing.TB
	joinLimit time.Duration
	cleanups  []func()
	warning   atomic.Pointer[string] // the first one
}

func (r *runTB) Helper()           {}
func (r *runTB) Cleanup(f func())  { r.cleanups = append(r.cleanups, f) }
func (r *runTB) Fatal(args ...any) { panic(runFailure(fmt.Sprint(args...))) }

func (r *runTB) Fatalf(format string, args ...any) { r.Fatal(fmt.Sprintf(format, args...)) }

// Context returns the context for one join.
func (r *runTB) Context() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), r.joinLimit)
	r.Cleanup(cancel)
	return ctx
}

func (r *runTB) Log(args ...any) {
	_, record, _ := strings.Cut(fmt.Sprint(args...), " ") // without its time
	r.warning.CompareAndSwap(nil, &record)
}

// warnings returns the first record that a node has logged, if any.
func (r *runTB) warnings() []string {
	if first := r.warning.Load(); first != nil {
		return []string{*first}
	}
	return nil
}

// advancing calls f in a goroutine and reports whether it ended. It abandons f
// if progress has not grown for the given time.
func advancing(progress func() int64, limit time.Duration, f func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	tick := time.NewTicker(limit / stuckChecks)
	defer tick.Stop()
	for still, last := 0, progress(); still < stuckChecks; still++ {
		select {
		case <-done:
			return true
		case <-tick.C:
		}
		if now := progress(); now != last {
			still, last = 0, now
		}
	}
	return false
}

// contained calls f with an empty cluster, and closes its nodes afterwards. It
// returns the reason if f fails, panics or is stuck for the given time.
func contained(t *testing.T, polls *atomic.Int64, limit time.Duration, f func(*Cluster, *runTB) runResult) runResult {
	results := make(chan runResult, 1)
	ended := advancing(polls.Load, limit, func() {
		tb := &runTB{TB: t, joinLimit: joinLimit}
		result := runResult{failure: "the variant ended the test"}
		defer func() {
			switch p := recover().(type) {
			case nil:
			case runFailure:
				result = runResult{failure: string(p), notes: tb.warnings()}
			default:
				result.failure = fmt.Sprint("panic: ", p)
			}
			results <- result
			for _, cleanup := range slices.Backward(tb.cleanups) {
				_ = panicOf(cleanup) // the other nodes still have to be closed
				polls.Add(1)
			}
		}()
		c := emptyCluster(tb, rand.Uint64())
		c.polls = polls
		result = f(c, tb)
	})
	select {
	case result := <-results:
		result.stuck = !ended
		return result
	default:
		return runResult{failure: fmt.Sprintf("a call did not return within %v: a layer blocks", limit), stuck: true}
	}
}

// run measures one cluster of v on the clock of the caller. started, if not nil,
// gets each node and needs room for all.
func (v *contender) run(t *testing.T, n int, polls *atomic.Int64, limit time.Duration, started chan<- *swim.Node) runResult {
	return contained(t, polls, stuckLimit, func(c *Cluster, tb *runTB) runResult {
		c.timeout, c.elsewhere, c.started = limit, v.replaces, started
		c.populate(n, v.configureOn(c))
		warnings := tb.warnings() // later ones follow from the experiments
		report, notes := c.measure()
		return runResult{report: report, notes: append(warnings, notes...)}
	})
}

// runInRealTime abandons the run if the protocol of a node stands still for the
// given time. The run would wait out one limit after another, for over a minute.
func (v *contender) runInRealTime(t *testing.T, n int, blocked time.Duration) runResult {
	started, results := make(chan *swim.Node, n), make(chan runResult, 1)
	go func() { results <- v.run(t, n, new(atomic.Int64), realSchedule.limit, started) }()
	var nodes []*swim.Node
	for tick := time.Tick(blocked / 5); ; {
		select {
		case result := <-results:
			return result
		case node := <-started:
			nodes = append(nodes, node)
		case <-tick:
			if i := slices.IndexFunc(nodes, func(node *swim.Node) bool { return standsStill(node, blocked) }); i >= 0 {
				for _, node := range nodes {
					go node.Close() // that of a blocked node may not return
				}
				failure := fmt.Sprintf("%s stood still for %v: a layer blocks", nodes[i].Local().Name, blocked)
				return runResult{failure: failure, stuck: true}
			}
		}
	}
}

// standsStill reports whether Stats, which waits for the protocol, takes longer
// than limit.
func standsStill(node *swim.Node, limit time.Duration) bool {
	return !advancing(func() int64 { return 0 }, limit, func() { node.Stats() })
}

// runInBubble runs v in virtual time. It reports false if time stands still, and
// then leaves the goroutines of the bubble behind.
func (v *contender) runInBubble(t *testing.T, n int) (runResult, bool) {
	var (
		polls, ticks atomic.Int64 // ticks follows virtual time
		mu           sync.Mutex
		result       *runResult
	)
	now := time.Now().Round(0)
	advancing(func() int64 { return polls.Load() + ticks.Load() }, frozenLimit, func() {
		// Test panics if goroutines of a layer remain at the end.
		_ = panicOf(func() {
			synctest.Test(t, func(bubble *testing.T) {
				// Certificates and tokens of the test are not valid in 2000.
				time.Sleep(time.Until(now))
				go countTicks(bubble.Context(), &ticks)
				r := v.run(t, n, &polls, virtualSchedule(0).limit, nil)
				mu.Lock()
				defer mu.Unlock()
				result = &r
			})
		})
	})
	mu.Lock()
	defer mu.Unlock()
	if result == nil {
		return runResult{}, false
	}
	return *result, true
}

// countTicks adds to ticks as time passes, until ctx ends.
func countTicks(ctx context.Context, ticks *atomic.Int64) {
	for tick := time.Tick(drainPause); ; ticks.Add(1) {
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}
