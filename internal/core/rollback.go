package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A virtual machine that is rolled back to a memory snapshot goes on with an epoch
// and numbers that it has used before, and the members would take its messages for
// repetitions. It cannot know that, but they can: each remembers the latest request
// number of a process, and adds it to the response if a request has an earlier one.
// Usually the request was overtaken. If the number is one that the node has yet to
// use, it begins another epoch, as if it was restarted.

// maxLostSeqs is the greatest distance at which a number counts as a later one.
// Numbers wrap around.
const maxLostSeqs = 1 << 26

func isLater(seq, than uint32) bool {
	return seq != than && (seq-than)%protocol.FirstWatchSeq < maxLostSeqs
}

// requests has the latest request number of each member by its Ref, or 0.
type requests []uint32

func (q requests) forget(ref wire.Ref) {
	if int(ref) < len(q) {
		q[ref] = 0
	}
}

// noteRequest records the number of a member's request.
func (m *Machine) noteRequest(msg *wire.Message) {
	if msg.Kind != protocol.Ping && msg.Kind != protocol.Sync && msg.Kind != protocol.User || msg.Seq == 0 || msg.Seq >= protocol.FirstWatchSeq {
		return
	}
	ref, ok := m.table.find(msg.Sender.Name)
	if !ok || m.table.row(ref).identity.Epoch != msg.Sender.Epoch || !m.cfg.Rollbacks {
		return
	}
	if more := len(m.table.rows) - len(m.requests); more > 0 {
		m.requests = append(m.requests, make(requests, more)...)
	}
	if latest := m.requests[ref]; latest != 0 && isLater(latest, msg.Seq) {
		m.in.overtaken = latest
	} else {
		m.requests[ref] = msg.Seq
	}
}

// noteResponse begins another epoch if a response shows that the member has seen
// the future of this one.
func (r *refutation) noteResponse(msg *wire.Message) {
	if msg.Kind != protocol.Ack && msg.Kind != protocol.SyncReply && msg.Kind != protocol.Receipt {
		return
	}
	if latest := protocol.LatestSeq(msg); latest != 0 && isLater(latest, r.seq) && r.usedSince(r.epochSeq, msg.Seq) {
		r.leaveFuture(r.table.epoch())
	}
}

// rollbackStep is the distance to the epoch after a rollback. No restart takes such a
// step, so a process that is rolled back again knows that epoch as its own. It does for
// maxRollbacks of them.
const rollbackStep, maxRollbacks = 1 << 24, 1 << 10

// isOwnFuture reports whether this process has taken a later epoch before a rollback.
func (r *refutation) isOwnFuture(u *wire.Update) bool {
	lead := u.Epoch - r.table.epoch()
	return r.cfg.Rollbacks && u.Addr == r.table.addr(wire.Self) && lead%rollbackStep == 0 && lead/rollbackStep <= maxRollbacks
}

// leaveFuture begins the epoch after one in which this process has been further. The
// sender of the evidence is told at once, since this node is about to talk to it.
func (r *refutation) leaveFuture(epoch uint64) {
	if r.table.self().state == wire.Left {
		return
	}
	by := r.table.keepName(r.in.sender)
	r.out.event(Event{Kind: RolledBack, By: by})
	r.announceEpoch(epoch + rollbackStep)
	r.out.event(Event{Kind: DeclaredFailed, By: by}) // as all members do with a replaced process
	if ref, ok := r.table.find(by); ok {
		r.out.addUpdate(r.out.newPacketFor(ref, protocol.Gossip), r.claim())
	}
}
