package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A process that restarts may have no member to join, for example because all
// others joined through it. It knows no member until another one contacts it.

// isRestart reports whether only an earlier process of the sender is known.
func (m *Machine) isRestart(s *wire.Sender) bool {
	ref, ok := m.table.find(s.Name)
	return ok && m.table.rows[ref].identity.Epoch < s.Epoch
}

// welcomeBack compares the member lists with a restarted member at once, unless
// it has just asked for ours itself.
//
// The source address of a packet may be forged, unless it is the response to a
// ping. So this comparison gives way to any other one. It replaces another one
// too: that may be with the process that has ended, and would wait for it.
func (m *Machine) welcomeBack(from Path, msg *wire.Message) {
	c := &m.comparison
	if m.table.self().state != wire.Alive || c.pending(m.now) && c.restarted {
		return
	}
	ref, ok := m.table.find(msg.Sender.Name)
	if !ok { // an update in this message has taken its place in a full table
		return
	}
	next := comparison{name: m.table.name(ref), addr: from.Addr, restarted: true}
	switch msg.Kind {
	case protocol.Sync, protocol.SyncReply, protocol.Compare, protocol.Comparison:
		return
	case protocol.Ack:
	default:
		next.unproven = !from.Stream
		if from.Stream { // its address is only valid for the response
			next.addr = m.table.addr(ref)
		}
	}
	if from.Stream {
		next.route = overStreams
	}
	*c = next
	m.requestBuckets()
}

// welcomeAgain repeats a comparison with a restarted member that gave way to another
// one. There may be no further message between the two: if the process before it has
// left, no member pings its address.
func (m *Machine) welcomeAgain() {
	d := m.displaced
	if !d.restarted || m.comparison.pending(m.now) || m.table.self().state != wire.Alive {
		return
	}
	m.comparison = comparison{name: d.name, addr: d.addr, route: d.route, restarted: true, unproven: d.unproven}
	m.displaced = comparison{}
	m.requestBuckets()
}
