package main

import (
	"cmp"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

const (
	// mostJoining is the maximum size of a cluster that forms by joins. Each join
	// makes all others hear of a member, which takes 5 µs for each pair.
	mostJoining = 2000
	// mostRestarting is the maximum size of a cluster of which a part restarts. In
	// larger ones, the lists for those nodes do not fit beside the tables.
	mostRestarting = 10_000
	// memoryLimit is the memory limit of the runtime. The tables of 20,000 nodes take
	// 13 GiB. Near the limit the garbage collector runs more often.
	memoryLimit = 14_500 << 20
	// settling is the time after which the news of the joins has ended, and all nodes
	// have compared their lists for the first time.
	settling = 50 * time.Second
	// formTime is the maximum time until all simulated nodes see all.
	formTime = 10 * time.Minute
)

// simulate measures the cost of a node without sockets, goroutines and clocks,
// which is that of the protocol alone. Then it calculates the limits of larger
// clusters.
func simulate(r *report.Report, o *report.Options, most int, idle time.Duration) {
	debug.SetMemoryLimit(memoryLimit)
	r.Title("the same in the simulator: one goroutine, virtual time")
	r.Note("50-100 µs one way, no loss. Up to %d nodes join through one seed, one every 10 ms. More get the list of all as one message, as from a", mostJoining)
	r.Note("join, since joins one by one would take half an hour. All are idle until each has compared its list with another one. Then 1 %% restart,")
	r.Note("one every 10 ms, and a host vanishes. CPU and peak memory are those of this process. A real node tells the heap for its members.")
	sizes := slices.DeleteFunc([]int{128, 500, 1000, 2000, 5000, 10_000, 20_000}, func(n int) bool { return n > most })
	var last costs
	for n := range progress.Parts(r.Progress, sizes, simulationTime) {
		r.Progress.Now("%d simulated nodes", n)
		c := simulateOne(r, o.Seed, n, cmp.Or(idle, syncInterval(n)))
		if n > mostRestarting {
			c.restartBytes = last.restartBytes
		}
		last = c
		r.Flush()
	}
	r.Progress.Now("deployments")
	deployments(r, o)
	r.Progress.Now("%d members", beyond)
	calculate(r, &last)
	r.Flush()
}

// simulationTime is the usual time of a simulation. All nodes hear of all others.
func simulationTime(n int) time.Duration {
	if n > mostJoining {
		return time.Duration(n*n) * time.Microsecond
	}
	return time.Duration(n*n) * 5 * time.Microsecond
}

// costs are measured costs, for the calculation of others.
type costs struct {
	nodes        int
	restartBytes float64       // that each node sends for each that restarts
	restarted    time.Duration // until all knew those that restarted
	vanished     time.Duration // until all knew that a host vanished
}

// watcher counts the events of a cluster.
type watcher struct {
	gone       string            // the name of the node that vanished
	epochs     map[string]uint64 // of the nodes that restart
	suspicions int               // of others
	told       int               // events about one of them
}

func (w *watcher) see(observer *sim.Node, e *core.Event) {
	if e.Kind != core.Changed {
		return
	}
	epoch, restarts := w.epochs[e.After.Name]
	_, itself := w.epochs[observer.Name]
	switch {
	case e.After.State == wire.Suspect && e.After.Name != w.gone && !restarts:
		w.suspicions++
	case e.After.State == wire.Failed && e.After.Name == w.gone,
		restarts && !itself && e.After.State == wire.Alive && e.After.Epoch == epoch && e.Before.Epoch != epoch:
		w.told++
	}
}

func simulateOne(r *report.Report, seed uint64, n int, idle time.Duration) costs {
	add := r.Adder("scale", fmt.Sprintf("simulator, n=%d", n))
	c := costs{nodes: n}
	heap, began := gauge.HeapBytes(), gauge.CPU()
	s := newSimulation(seed)
	w := &watcher{}
	s.OnEvent = w.see
	if !form(s, n, n <= mostJoining) {
		r.Note("%d nodes do not see each other within %v", n, formTime)
		return c
	}
	if n <= mostJoining {
		add("all see all after", s.Now().Seconds(), "s")
	}
	add("CPU of forming", (gauge.CPU() - began).Seconds(), "s")

	s.Run(s.Now() + settling)
	packets, bytes := sent(s)
	began = gauge.CPU()
	s.Run(s.Now() + idle)
	used := gauge.CPU() - began
	morePackets, moreBytes := sent(s)
	perNode := idle.Seconds() * float64(n)
	bytesPerSecond := float64(moreBytes-bytes) / perNode
	add("idle CPU per node", used.Seconds()*1e6/perNode, "µs/s")
	add("idle packets per node", float64(morePackets-packets)/perNode, "/s")
	add("idle bytes per node", bytesPerSecond, "B/s")
	if used > 0 { // the clock of CPU time may be too coarse for a few nodes
		add("times real time", idle.Seconds()/used.Seconds(), "")
	}
	rows := float64(gauge.HeapBytes()-heap) / float64(n)
	add("heap per node", rows/1024, "KiB")
	add("heap per row of a table", rows/float64(n), "B")

	if again := n / 100; again > 0 && n <= mostRestarting {
		at := s.Now()
		_, bytes = sent(s)
		c.restarted = restart(s, w, again)
		s.Run(s.Now() + 10*time.Second) // until the news has ended
		_, moreBytes = sent(s)
		c.restartBytes = (float64(moreBytes-bytes)/float64(n) - bytesPerSecond*(s.Now()-at).Seconds()) / float64(again)
		add("1 % restart, known to all", c.restarted.Seconds(), "s")
		add("bytes per node for each restart", c.restartBytes, "B")
	}
	c.vanished = vanish(s, w, n/4)
	add("a host vanishes, known to all", c.vanished.Seconds(), "s")
	add("suspicions", float64(w.suspicions), "")
	add("peak memory of the process", gauge.PeakBytes()/1e9, "GB")
	if real, err := gauge.HeapOfMembers(n, 0); err == nil {
		add("heap of a real node for its members", real/1e6, "MB")
	}
	return c
}

// syncInterval returns the time between two comparisons of lists by a node among n.
func syncInterval(n int) time.Duration {
	return core.LAN().SyncInterval * time.Duration(max(bits.Len(uint(n-1))-4, 1))
}

func newSimulation(seed uint64) *sim.Sim {
	s := sim.New(seed)
	s.Net.Delay = func(rng *rand.Rand) time.Duration { return time.Duration(50_000 + rng.IntN(50_000)) }
	return s
}

// form starts nodes that join one after the other, or else know each other from the
// start. It reports whether all see all in time.
func form(s *sim.Sim, n int, join bool) bool {
	for i := range n {
		node := s.Start(fmt.Sprintf("m%05d", i))
		if !join {
			continue
		}
		if i > 0 {
			s.Join(node, "m00000")
		}
		s.Run(s.Now() + 10*time.Millisecond)
	}
	if !join {
		s.Introduce(s.Nodes())
	}
	for end := s.Now() + formTime; s.Now() < end; s.Run(s.Now() + 100*time.Millisecond) {
		if !slices.ContainsFunc(s.Nodes(), func(node *sim.Node) bool { return node.M.Len() != n }) {
			return true
		}
	}
	return false
}

// seeds is the number of nodes through which others join again.
const seeds = 10

// restart restarts some nodes, and returns the time from the last start until all
// others know, or the maximum for that. The nodes run long enough for all to be alive.
func restart(s *sim.Sim, w *watcher, again int) time.Duration {
	w.epochs, w.told = make(map[string]uint64), 0
	nodes := s.Nodes()
	for i := range again {
		node := nodes[len(nodes)-1-i]
		s.Crash(node)
		w.epochs[node.Name] = s.Start(node.Name).M.Local().Epoch
		s.Join(node, nodes[i%seeds].Name)
		s.Run(s.Now() + 10*time.Millisecond)
	}
	began := s.Now()
	s.RunUntil(began+formTime, func() bool { return w.told >= again*(len(nodes)-again) })
	return s.Now() - began
}

// vanish ends a node and its host, and returns the time until all others know, or the maximum for that.
func vanish(s *sim.Sim, w *watcher, index int) time.Duration {
	victim, began := s.Nodes()[index], s.Now()
	w.gone, w.told = victim.Name, 0
	s.Vanish(victim)
	s.RunUntil(began+time.Minute, func() bool { return w.told >= len(s.Nodes())-1 })
	return s.Now() - began
}

// sent returns the traffic of all nodes so far.
func sent(s *sim.Sim) (packets, bytes uint64) {
	for _, node := range s.Nodes() {
		packets += node.Sent.Packets + node.Sent.Streams
		bytes += node.Sent.PacketBytes + node.Sent.StreamBytes
	}
	return packets, bytes
}
