package transport

import (
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/internal/testhook"
)

// Faults describes how a link treats packets. The zero value is a perfect link.
// Values outside their range are replaced by the nearest one. Streams are only
// delayed, and opening one takes a delay in each direction.
type Faults struct {
	// Loss, Duplicate and Reorder are probabilities from 0 to 1. Duplicated
	// packets arrive twice, each with its own delay. Reordered ones take 10
	// ms longer, so that later packets overtake them.
	Loss, Duplicate, Reorder float64
	// MinDelay and MaxDelay are the bounds of the time that a packet takes,
	// up to a day. All times between them are equally likely. Packets with
	// equal delays stay in order.
	MinDelay, MaxDelay time.Duration
}

// reorderDelay is the additional delay of reordered packets.
const reorderDelay = 10 * time.Millisecond

// maxFaultDelay is the maximum delay.
const maxFaultDelay = 24 * time.Hour

// valid returns f with all values in their range.
func (f Faults) valid() Faults {
	for _, p := range []*float64{&f.Loss, &f.Duplicate, &f.Reorder} {
		if !(*p > 0) { // NaN too
			*p = 0
		}
		*p = min(*p, 1)
	}
	f.MinDelay = min(max(f.MinDelay, 0), maxFaultDelay)
	f.MaxDelay = min(max(f.MaxDelay, f.MinDelay), maxFaultDelay)
	return f
}

// delay returns a random delay. As in all decisions, it only uses rng if there
// is a choice, so that a fault of one link hardly changes the others.
func (f *Faults) delay(rng *rand.Rand) time.Duration {
	if f.MaxDelay == f.MinDelay {
		return f.MinDelay
	}
	return f.MinDelay + time.Duration(rng.Int64N(int64(f.MaxDelay-f.MinDelay)+1))
}

func chance(rng *rand.Rand, p float64) bool { return p > 0 && rng.Float64() < p }

// link is one direction between two endpoints.
type link struct{ from, to string }

// faultTable has all faults and cuts of a network.
type faultTable struct {
	rest     Faults // of links without faults of their own
	links    map[link]Faults
	cuts     map[link]struct{}
	isolated map[string]struct{}
}

// of returns the faults of a link. Packets of an endpoint to itself have none.
func (t *faultTable) of(from, to string) Faults {
	if from == to {
		return Faults{}
	}
	if len(t.links) > 0 {
		if f, ok := t.links[link{from, to}]; ok {
			return f
		}
	}
	return t.rest
}

func (t *faultTable) cut(from, to string) bool {
	if from == to {
		return false
	}
	if len(t.isolated) > 0 {
		if _, ok := t.isolated[from]; ok {
			return true
		}
		if _, ok := t.isolated[to]; ok {
			return true
		}
	}
	if len(t.cuts) > 0 {
		_, ok := t.cuts[link{from, to}]
		return ok
	}
	return false
}

// SetFaults sets the faults of all links, except those with faults of their
// own.
func (n *MemoryNetwork) SetFaults(f Faults) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults.rest = f.valid()
}

// Faults returns the faults that SetFaults has set.
func (n *MemoryNetwork) Faults() Faults {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.faults.rest
}

// SetLinkFaults sets the faults of one direction between two addresses.
func (n *MemoryNetwork) SetLinkFaults(from, to string, f Faults) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.faults.links == nil {
		n.faults.links = make(map[link]Faults)
	}
	n.faults.links[link{from, to}] = f.valid()
}

// Cut drops everything that the addresses in from send to those in to, and
// packets that would arrive there, until Heal is called. An address can always
// reach itself.
//
// Streams survive: they continue after Heal. DialStream waits while one
// direction is cut.
func (n *MemoryNetwork) Cut(from, to []string) {
	n.change(func(t *faultTable) { t.cutAll(from, to) })
}

// Partition cuts the network between the given sides, in both directions. It
// does not affect addresses that are on no side.
func (n *MemoryNetwork) Partition(sides ...[]string) {
	n.change(func(t *faultTable) {
		for i, a := range sides {
			for _, b := range sides[i+1:] {
				t.cutAll(a, b)
				t.cutAll(b, a)
			}
		}
	})
}

func (t *faultTable) cutAll(from, to []string) {
	if t.cuts == nil {
		t.cuts = make(map[link]struct{})
	}
	for _, a := range from {
		for _, b := range to {
			t.cuts[link{a, b}] = struct{}{}
		}
	}
}

// Isolate cuts the given addresses off from all others, in both directions.
func (n *MemoryNetwork) Isolate(addrs ...string) {
	n.change(func(t *faultTable) {
		if t.isolated == nil {
			t.isolated = make(map[string]struct{})
		}
		for _, a := range addrs {
			t.isolated[a] = struct{}{}
		}
	})
}

// Heal undoes Cut, Partition and Isolate.
func (n *MemoryNetwork) Heal() {
	n.change(func(t *faultTable) {
		clear(t.cuts)
		clear(t.isolated)
	})
}

func init() {
	testhook.Cut = func(network any, a, b string) bool {
		n := network.(*MemoryNetwork)
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.faults.cut(a, b) || n.faults.cut(b, a)
	}
}

// change changes the cuts. It first delivers the data of streams that has
// arrived, and then wakes all waiting calls.
func (n *MemoryNetwork) change(apply func(*faultTable)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	for p := range n.pipes {
		p.settle(now)
	}
	apply(&n.faults)
	for p := range n.pipes {
		p.moved.Broadcast()
	}
	n.wakeDials()
}
