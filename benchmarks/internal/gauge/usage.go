// Package gauge measures this process and its nodes: CPU time, memory, late
// timers and counters.
package gauge

import (
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim"
)

// Stats returns the Stats of all nodes, asked at the same time. A busy node
// delays its answer, so asking one after the other would mix the numbers of
// different times.
func Stats(nodes []*swim.Node) []swim.Stats {
	stats := make([]swim.Stats, len(nodes))
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() { stats[i] = n.Stats() })
	}
	asking.Wait()
	return stats
}

// CPU returns the CPU time that the process has used.
func CPU() time.Duration {
	var ru syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &ru) // cannot fail for this process
	return time.Duration(ru.Utime.Nano() + ru.Stime.Nano())
}

// Wakeups returns the number of times that a thread of the process has waited.
// Other processes change it less than they change the CPU time.
func Wakeups() uint64 {
	var ru syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &ru) // as in CPU
	return uint64(ru.Nvcsw)
}

// HeapBytes returns the size of the heap after a garbage collection.
func HeapBytes() uint64 {
	runtime.GC()
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return mem.HeapAlloc
}
