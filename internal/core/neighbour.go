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
		if nb.ref == wire.Self {
			for ref := range m.table.refs() {
				m.noteNeighbour(ref)
			}
		}
		if nb.ref != wire.Self {
			return nb.ref, true
		}
	}
	return m.cfg.Selector.Next(m.rng)
}

// noteNeighbour chooses the member if it follows this node on the ring more closely
// than the neighbour. If the neighbour itself is suspected or gone, there is none until
// the next probe: the members that follow may have failed with it.
func (m *Machine) noteNeighbour(ref wire.Ref) {
	nb := &m.neighbour
	if !m.cfg.Neighbours || ref == wire.Self {
		return
	}
	if m.table.rows[ref].state != wire.Alive {
		if ref == nb.ref {
			nb.ref = wire.Self
		}
		return
	}
	if distance := protocol.Position(m.table.name(ref)) - nb.position; nb.ref == wire.Self || distance < nb.distance {
		nb.ref, nb.distance = ref, distance
	}
}
