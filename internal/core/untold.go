package core

import (
	"slices"

	"github.com/swim-go/swim/wire"
)

// untold has the verdicts that members may not have heard, although they have
// returned. One that was paused briefly refutes the suspicion first, and one
// that could not receive returns with any change. Then no member holds it for
// failed any more. Programs drop leases and caches when they were declared
// failed, so each ping repeats the verdict until one is answered, and one of
// those members gets a ping in each period.
type untold []owedVerdict

type owedVerdict struct {
	ref         wire.Ref
	incarnation uint32
	seq         uint32 // of the last ping that had it
}

// maxUntold is the maximum number of those. More members return together after
// a partition, and hear of it from many.
const maxUntold = 64

func (u untold) find(ref wire.Ref) int {
	return slices.IndexFunc(u, func(v owedVerdict) bool { return v.ref == ref })
}

func (u *untold) remove(ref wire.Ref) {
	if i := u.find(ref); i >= 0 {
		*u = slices.Delete(*u, i, i+1)
	}
}

// oweVerdict notes that a member was failed here in an incarnation. urgent
// tells it at once.
func (m *Machine) oweVerdict(ref wire.Ref, incarnation uint32, urgent bool) {
	v := owedVerdict{ref: ref, incarnation: incarnation}
	if m.untold.remove(ref); len(m.untold) < maxUntold {
		m.untold = append(m.untold, v)
	}
	if urgent {
		m.sendUpdate(ref, m.owed(v))
	}
}

func (m *Machine) owed(v owedVerdict) wire.Update {
	u := wire.Update{Member: m.table.member(v.ref), From: m.cfg.Name}
	u.State, u.Incarnation = wire.Failed, v.incarnation
	return u
}

// tellUntold pings the member that has waited longest for its verdict.
func (m *Machine) tellUntold() {
	if len(m.untold) > 0 && !m.health.Isolated() {
		v := m.untold[0]
		m.untold = append(slices.Delete(m.untold, 0, 1), v)
		if !m.spares(v.ref) {
			m.newPing(v.ref, m.nextSeq(), m.blocksPackets(v.ref))
		}
	}
}

// addUntold adds the verdict that its target may not have heard to a ping.
func (m *Machine) addUntold(ping *wire.Message, ref wire.Ref) {
	if i := m.untold.find(ref); i >= 0 {
		if m.untold[i].seq = ping.Seq; !m.out.addUpdate(ping, m.owed(m.untold[i])) {
			m.untold.remove(ref) // it never fits
		}
	}
}

// noteAck reports whether an ack shows that its sender has heard its verdict.
func (u *untold) noteAck(from wire.Ref, seq uint32) bool {
	i := u.find(from)
	told := i >= 0 && (*u)[i].seq == seq
	if told {
		u.remove(from)
	}
	return told
}
