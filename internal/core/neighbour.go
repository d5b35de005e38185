package core

import (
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
type neighbour struct {
	ref      wire.Ref // or wire.Self if it has to be chosen
	position uint64   // of this node
	distance uint64   // from there to the neighbour
	turn     bool     // the last probe went to the neighbour
}

// nextTarget returns the member to probe next, or false if there is none.
func (m *Machine) nextTarget() (wire.Ref, bool) {
	nb := &m.neighbour
	// Where packets are blocked, the probes bring the news too, and have to reach many.
	if nb.turn = m.cfg.Neighbours && !nb.turn && !m.health.PacketsBlocked(); nb.turn {
		if ref := nb.find(&m.table); ref != wire.Self {
			return ref, true
		}
	}
	ref, ok := m.cfg.Selector.Next(m.rng)
	// If only suspects are left, this node may be the one that was cut off.
	for i := 0; ok && i < 2*len(m.suspicions.heap) && m.table.peer(ref) && m.sparesSuspect(ref); i++ {
		ref, ok = m.cfg.Selector.Next(m.rng)
	}
	return ref, ok
}

// gossipTargets returns the members for a round of gossip, like pick. Random ones
// alone miss a member now and then, so fresh updates also go round the ring. The
// neighbour is first, because its packet gets the updates that were sent least.
func (m *Machine) gossipTargets(n int, fresh bool) []wire.Ref {
	targets := m.pickHeard(n, wire.ForGossip, wire.Self)
	if !fresh || !m.cfg.RingNews || len(targets) < 2 {
		return targets
	}
	m.prefer(targets, m.neighbour.find(&m.table), wire.Self)
	return targets
}

// find returns the alive member that follows this node on the ring, or
// wire.Self if there is none.
func (nb *neighbour) find(t *table) wire.Ref {
	if nb.ref == wire.Self {
		for ref := range t.refs() {
			nb.consider(t, ref)
		}
	}
	return nb.ref
}

// noteChange follows the change of a member. If the neighbour is suspected or
// gone, only find chooses another one, since that takes a look at all members.
// It waits for the next probe: those that follow may have failed too.
func (nb *neighbour) noteChange(t *table, ref wire.Ref) {
	switch {
	case nb.ref == wire.Self:
	case ref != nb.ref:
		nb.consider(t, ref)
	case t.rows[ref].state != wire.Alive:
		nb.ref = wire.Self
	}
}

// consider chooses a member if it is alive, and closer than the best so far.
func (nb *neighbour) consider(t *table, ref wire.Ref) {
	if t.rows[ref].state != wire.Alive {
		return
	}
	if distance := protocol.Position(t.name(ref)) - nb.position; nb.ref == wire.Self || distance < nb.distance {
		nb.ref, nb.distance = ref, distance
	}
}
