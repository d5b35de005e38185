package route

import (
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// If each node probes the others in an order of its own, a member waits for its next
// probe as long as chance has it: 1 interval on average, and 5 once in a hundred times
// (e^-k of the members wait for more than k intervals). So the failure of one host was
// known after 4 s, and that of another one after 10 s.
//
// Therefore all members form a ring, and every second probe of a node goes to its
// neighbour there. Each member has one node that probes it every two intervals, and
// waits for 0.7 intervals on average and 2 at most, without further messages and without
// a common clock. The other probes go to all members in turn (SWIM section 4.3): they
// also find faults that a neighbour cannot, such as a broken link between two sites.
type successor struct {
	ref      wire.Ref // or wire.Self if it has to be chosen
	position uint64   // of this node
	distance uint64   // from there to the neighbour
	turn     bool     // the last probe went to the neighbour
}

// NextTarget returns the member to probe next, or false if there is none.
func (rt *Router) NextTarget() (wire.Ref, bool) {
	nb := &rt.successor
	// Where packets are blocked, the probes bring the news too, and have to reach many.
	if nb.turn = rt.Cfg.Neighbours && !nb.turn && !rt.health.PacketsBlocked(); nb.turn {
		if ref := nb.find(rt.table); ref != wire.Self {
			return ref, true
		}
	}
	ref, ok := rt.Cfg.Selector.Next(rt.Rand)
	// If only suspects are left, this node may be the one that was cut off.
	for i := 0; ok && i < 2*rt.suspicions.Len() && rt.table.Peer(ref) && rt.suspicions.SkipsProbe(ref); i++ {
		ref, ok = rt.Cfg.Selector.Next(rt.Rand)
	}
	return ref, ok
}

// GossipTargets returns the members for a round of gossip, like pick. Random ones
// alone miss a member now and then, so fresh updates also go round the ring. The
// neighbour is first, because its packet gets the updates that were sent least.
func (rt *Router) GossipTargets(n int, fresh bool) []wire.Ref {
	targets := rt.pickHeard(n, wire.ForGossip, wire.Self)
	if !fresh || !rt.Cfg.RingNews || len(targets) < 2 {
		return targets
	}
	rt.Prefer(targets, rt.successor.find(rt.table), wire.Self)
	return targets
}

// find returns the alive member that follows this node on the ring, or
// wire.Self if there is none.
func (nb *successor) find(t *member.Table) wire.Ref {
	if nb.ref == wire.Self {
		for ref := range t.Refs() {
			nb.consider(t, ref)
		}
	}
	return nb.ref
}

// noteChange follows the change of a member. If the neighbour is suspected or
// gone, only find chooses another one, since that takes a look at all members.
// It waits for the next probe: those that follow may have failed too.
func (nb *successor) noteChange(t *member.Table, ref wire.Ref) {
	switch {
	case nb.ref == wire.Self:
	case ref != nb.ref:
		nb.consider(t, ref)
	case t.Row(ref).State() != wire.Alive:
		nb.ref = wire.Self
	}
}

// consider chooses a member if it is alive, and closer than the best so far.
func (nb *successor) consider(t *member.Table, ref wire.Ref) {
	if t.Row(ref).State() != wire.Alive {
		return
	}
	if distance := protocol.Position(t.Name(ref)) - nb.position; nb.ref == wire.Self || distance < nb.distance {
		nb.ref, nb.distance = ref, distance
	}
}

// Successor returns the neighbour on the ring, or wire.Self if there is none.
func (rt *Router) Successor() wire.Ref { return rt.successor.find(rt.table) }
