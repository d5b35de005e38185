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
// Therefore all members form a ring, and every second probe of a node goes to
// its successor there. Each member has one node that probes it every two
// intervals, and waits for 0.7 intervals on average and 2 at most, without
// further messages and without a common clock. The other probes go to all
// members in turn (SWIM section 4.3): they also find faults that the ring
// cannot, such as a broken link between two sites.
type successor struct {
	ref      wire.Ref // or wire.Self if it has to be chosen
	position uint64   // of this node
	distance uint64   // from there to the successor
	turn     bool     // the last probe went to the successor
}

// NextTarget returns the member to probe next, or false if there is none.
func (rt *Router) NextTarget() (wire.Ref, bool) {
	s := &rt.successor
	// Where packets are blocked, the probes bring the news too, and have to reach many.
	s.turn = rt.Cfg.Neighbours && !s.turn && !rt.health.PacketsBlocked()
	if s.turn {
		if ref := s.find(rt.table); ref != wire.Self {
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

// GossipTargets returns the members for a round of gossip, like Pick. Random
// ones alone miss a member now and then, so fresh updates also go round the
// ring. The ring successor is first, because its packet gets the updates that
// were sent least.
func (rt *Router) GossipTargets(n int, fresh bool) []wire.Ref {
	targets := rt.pickHeard(n, wire.ForGossip, wire.Self)
	if !fresh || !rt.Cfg.RingNews || len(targets) < 2 {
		return targets
	}
	next := rt.successor.find(rt.table)
	rt.Prefer(targets, next, wire.Self)
	if rt.table.LocallyFailed(next) { // it is likely gone, and would break the ring
		rt.Prefer(targets, rt.successor.findSeenAlive(rt.table), wire.Self)
	}
	return targets
}

// findSeenAlive is find among the members that the users see as alive.
func (s *successor) findSeenAlive(t *member.Table) wire.Ref {
	seen := successor{position: s.position}
	for ref := range t.Refs() {
		if t.Row(ref).SeenAlive() {
			seen.consider(t, ref)
		}
	}
	return seen.ref
}

// find returns the alive member that follows this node on the ring, or
// wire.Self if there is none.
func (s *successor) find(t *member.Table) wire.Ref {
	if s.ref == wire.Self {
		for ref := range t.Refs() {
			s.consider(t, ref)
		}
	}
	return s.ref
}

// noteChange follows the change of a member. If the successor is suspected or
// gone, only find chooses another one, since that takes a look at all members.
// It waits for the next probe: those that follow may have failed too.
func (s *successor) noteChange(t *member.Table, ref wire.Ref) {
	switch {
	case s.ref == wire.Self:
	case ref != s.ref:
		s.consider(t, ref)
	case t.Row(ref).State() != wire.Alive:
		s.ref = wire.Self
	}
}

// consider chooses a member if it is alive, and closer than the best so far.
func (s *successor) consider(t *member.Table, ref wire.Ref) {
	if t.Row(ref).State() != wire.Alive {
		return
	}
	if distance := protocol.Position(t.Name(ref)) - s.position; s.ref == wire.Self || distance < s.distance {
		s.ref, s.distance = ref, distance
	}
}

// Successor returns the ring successor, or wire.Self if there is none.
func (rt *Router) Successor() wire.Ref { return rt.successor.find(rt.table) }
