package main

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/transport"
)

// whole is a cluster of a library's own nodes on a network in memory. It runs
// in virtual time, where nodes need no processor time.
type whole struct {
	t       *testing.T
	library peer.Library
	census  *census
	memory  *transport.MemoryNetwork
	network *peer.Network
	nodes   []peer.Node
	side    []int  // of the cut
	empty   uint64 // the heap without nodes
	calls   sync.WaitGroup
}

// inVirtualTime calls f with an empty cluster, and ends all nodes afterwards.
func inVirtualTime(t *testing.T, library peer.Library, c *census, seed uint64, f func(cluster)) {
	synctest.Test(t, func(t *testing.T) {
		w := &whole{t: t, library: library, census: c, memory: transport.NewMemoryNetwork(seed), empty: settledHeap()}
		w.network = peer.In(w.memory)
		w.memory.SetFaults(transport.Faults{MinDelay: delay, MaxDelay: delay})
		f(w)
		c.end(c.running()...)
		for node := range w.nodes {
			w.kill(node)
		}
		w.calls.Wait()
		w.pass(maxGossip) // memberlist's timers outlast it
	})
}

func (w *whole) start(node, seed int) {
	n, err := w.library.Start(w.t.Context(), nodeName(node), w.network, func(e peer.Event) {
		switch e.Kind {
		case peer.Joined, peer.Failed, peer.Left:
			w.census.report(node, e.Subject, e.Kind == peer.Joined)
		case peer.Suspected:
			w.census.suspect(node, e.Subject)
		}
	})
	if err == nil {
		err = n.SetMeta(w.t.Context(), nodeMeta(node))
	}
	if err != nil {
		w.t.Fatal(err)
	}
	if w.nodes = append(w.nodes, n); seed != node {
		w.join(node, seed)
	}
}

// maxJoins is the maximum number of attempts at a join, a second apart.
const maxJoins = 30

func (w *whole) join(node, seed int) {
	n, addr := w.nodes[node], w.nodes[seed].Addr()
	w.calls.Go(func() {
		for i := 0; i < maxJoins && n.Join(w.t.Context(), addr) != nil; i++ {
			time.Sleep(time.Second)
		}
	})
}

func (w *whole) leave(node int) {
	n := w.nodes[node]
	w.calls.Go(func() {
		ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Second)
		defer cancel()
		_ = n.Leave(ctx) // the census sees the result
		_ = n.Kill()
	})
}

func (w *whole) kill(node int) {
	n := w.nodes[node]
	w.calls.Go(func() { _ = n.Kill() })
}

func (w *whole) vanish(nodes []int) {
	w.memory.Isolate(w.addrs(nodes)...)
	for _, node := range nodes {
		w.kill(node)
	}
}

func (w *whole) cut(side []int) {
	others := slices.DeleteFunc(w.census.running(), func(node int) bool { return slices.Contains(side, node) })
	w.memory.Partition(w.addrs(side), w.addrs(others))
	w.side = side
}

// heal also lets one node join across the cut, since memberlist does not heal by
// itself. Serf does the same for it.
func (w *whole) heal() {
	w.memory.Heal()
	if _, ok := w.library.(*peer.Memberlist); ok {
		w.join(w.side[0], 0)
	}
}

func (w *whole) addrs(nodes []int) (addrs []string) {
	for _, node := range nodes {
		addrs = append(addrs, w.nodes[node].Addr())
	}
	return addrs
}

func (*whole) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *whole) sent() (packets, bytes uint64) {
	c := w.library.Count(w.nodes)
	return c.Packets, c.Bytes
}

func (w *whole) heap(n int) float64 { return (float64(settledHeap()) - float64(w.empty)) / float64(n) }

// settledHeap collects twice, which empties the pools.
func settledHeap() uint64 {
	gauge.HeapBytes()
	return uint64(gauge.HeapBytes())
}
