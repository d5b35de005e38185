package peer

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
)

// Usage is the use of resources by the process and all nodes of a cluster so
// far.
type Usage struct {
	At       time.Time
	CPU      time.Duration
	Wakeups  uint64 // of threads
	Garbage  uint64 // bytes allocated, in all
	Mallocs  uint64
	Counts   Counts
	Failures int64
}

// Usage returns the current totals.
func (c *Cluster) Usage() Usage {
	u := UsageOf(c.library, c.Nodes)
	u.Failures = c.Failures()
	return u
}

// UsageOf returns the current totals of a process with these nodes, except for
// Failures.
func UsageOf(l Library, nodes []Node) Usage {
	counts := l.Count(nodes) // first, since counting has a cost too
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return Usage{At: time.Now(), CPU: gauge.CPU(), Wakeups: gauge.Wakeups(), Garbage: mem.TotalAlloc, Mallocs: mem.Mallocs, Counts: counts}
}

// Spent is the difference of two Usages.
type Spent struct {
	Elapsed        time.Duration
	CPU            time.Duration
	Wakeups        uint64
	Garbage        uint64
	Mallocs        uint64
	Packets, Bytes uint64
	Suspicions     uint64
	Stalls         uint64
	Failures       int64
}

// Since returns the difference between before and u.
func (u *Usage) Since(before *Usage) Spent {
	return Spent{
		Elapsed: u.At.Sub(before.At), CPU: u.CPU - before.CPU, Wakeups: u.Wakeups - before.Wakeups,
		Garbage: u.Garbage - before.Garbage, Mallocs: u.Mallocs - before.Mallocs,
		Packets: u.Counts.Packets - before.Counts.Packets, Bytes: u.Counts.Bytes - before.Counts.Bytes,
		Suspicions: u.Counts.Suspicions - before.Counts.Suspicions, Failures: u.Failures - before.Failures,
		Stalls: u.Counts.Stalls - before.Counts.Stalls,
	}
}

// Share returns the share of all processors that the process used, in percent.
// It is 0 if no time has passed.
func (s *Spent) Share() float64 {
	if s.Elapsed <= 0 {
		return 0
	}
	return 100 * float64(s.CPU) / (float64(s.Elapsed) * float64(runtime.NumCPU()))
}

// Stock is the size of the process. A cluster's size is the difference between
// two Stocks.
type Stock struct {
	HeapBytes  uint64
	Goroutines int
}

// TakeStock collects garbage and returns the current Stock. The heap is the
// least after several collections: pools and finalizers need two, and none
// frees the buffer of a packet that arrives while it runs.
func TakeStock() Stock {
	heap := gauge.HeapBytes()
	for range 3 {
		heap = min(heap, gauge.HeapBytes())
	}
	return Stock{heap, runtime.NumGoroutine()}
}

// afterwards is the time by which goroutines may outlive their node: a running
// probe of memberlist ends with its period of up to 9 s, and a stream within 10
// s.
const afterwards = 15 * time.Second

// Rest waits until the goroutines of earlier clusters have ended, so that they
// do not affect the next measurement. Call it once before the first cluster
// starts.
func Rest(ctx context.Context) {
	for range afterwards / restStep {
		if runtime.NumGoroutine() <= before() || Wait(ctx, restStep) != nil {
			return
		}
	}
}

const restStep = 100 * time.Millisecond

// before returns the number of goroutines at the first Rest.
var before = sync.OnceValue(runtime.NumGoroutine)
