package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A process that restarts may have no member to join, for example because all
// others joined through it. It knows no member until another one contacts it.

// isRestart reports whether only an earlier process of the sender is known.
func (a *antiEntropy) isRestart(s *wire.Sender) bool {
	ref, ok := a.table.find(s.Name)
	return ok && a.table.row(ref).identity.Epoch < s.Epoch
}

// welcomeBack compares the member lists with a restarted member at once, unless
// it has just asked for ours itself.
//
// The source address of a packet may be forged, unless it is the response to a
// ping. So this comparison gives way to any other one. It replaces another one
// too: that may be with the process that has ended, and would wait for it.
func (a *antiEntropy) welcomeBack(from Path, msg *wire.Message) {
	c := &a.comparison
	if a.table.self().state != wire.Alive || c.pending(a.now) && c.restarted {
		return
	}
	ref, ok := a.table.find(msg.Sender.Name)
	if !ok { // an update in this message has taken its place in a full table
		return
	}
	next := comparison{name: a.table.name(ref), addr: from.Addr, restarted: true}
	switch msg.Kind {
	case protocol.Sync, protocol.SyncReply, protocol.Compare, protocol.Comparison:
		return
	case protocol.Ack:
	default:
		next.unproven = !from.Stream
		if from.Stream { // its address is only valid for the response
			next.addr = a.table.addr(ref)
		}
	}
	if from.Stream {
		next.route = overStreams
	}
	*c = next
	a.requestBuckets()
}

// welcomeAgain repeats a comparison with a restarted member that gave way to another
// one. There may be no further message between the two: if the process before it has
// left, no member pings its address.
func (a *antiEntropy) welcomeAgain() {
	d := a.displaced
	if !d.restarted || a.comparison.pending(a.now) || a.table.self().state != wire.Alive {
		return
	}
	a.comparison = comparison{name: d.name, addr: d.addr, route: d.route, restarted: true, unproven: d.unproven}
	a.displaced = comparison{}
	a.requestBuckets()
}
