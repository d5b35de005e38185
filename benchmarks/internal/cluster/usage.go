package cluster

import (
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim"
)

// Usage is the use of resources by the process and all nodes since they
// started.
type Usage struct {
	At             time.Time
	CPU            time.Duration
	Allocated      uint64 // bytes, in all
	Packets, Bytes uint64 // sent
	Stalls         uint64 // noticed by the nodes
}

// Usage returns the current totals.
func (c *Cluster) Usage() Usage {
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	u := Usage{At: time.Now(), CPU: CPU(), Allocated: mem.TotalAlloc}
	for _, s := range Stats(c.Nodes) {
		u.Packets += s.PacketsOut
		u.Bytes += s.PacketBytesOut + s.StreamBytesOut
		u.Stalls += s.Stalls
	}
	return u
}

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

// Share returns the share of all processors that the process used between
// before and u, in percent. It is 0 if no time has passed.
func (u *Usage) Share(before *Usage) float64 {
	elapsed := u.At.Sub(before.At)
	if elapsed <= 0 {
		return 0
	}
	return 100 * float64(u.CPU-before.CPU) / (float64(elapsed) * float64(runtime.NumCPU()))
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

// Running returns the nodes that have not ended.
func (c *Cluster) Running() (nodes []*swim.Node) {
	for _, n := range c.Nodes {
		if _, ended := c.gone.Load(n.Local().Name); !ended {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
