package core

import "github.com/swim-go/swim/wire"

// untold has the verdicts that members may not have heard, although they have
// returned. One that was paused briefly refutes the suspicion first, and one that
// could not receive returns with any change. Then no member holds it for failed
// any more. Programs drop leases and caches when they were declared failed, so
// each ping repeats the verdict until one is answered.
type untold map[wire.Ref]owedVerdict

type owedVerdict struct {
	incarnation uint32
	seq         uint32 // of the last ping that had it
}

// maxUntold is the maximum number of those. More members return together after a
// partition, and hear of it from many.
const maxUntold = 256

// oweVerdict notes that a member was failed here in an incarnation. urgent tells
// it at once, and not with its next probe.
func (m *Machine) oweVerdict(ref wire.Ref, incarnation uint32, urgent bool) {
	if m.untold == nil {
		m.untold = make(untold)
	}
	v := owedVerdict{incarnation: incarnation}
	if _, has := m.untold[ref]; has || len(m.untold) < maxUntold {
		m.untold[ref] = v
	}
	if urgent {
		m.sendUpdate(ref, m.owed(ref, v))
	}
}

func (m *Machine) owed(ref wire.Ref, v owedVerdict) wire.Update {
	u := wire.Update{Member: m.table.member(ref), From: m.cfg.Name}
	u.State, u.Incarnation = wire.Failed, v.incarnation
	return u
}

// addUntold adds the verdict that its target may not have heard to a ping.
func (m *Machine) addUntold(ping *wire.Message, ref wire.Ref) {
	if v, ok := m.untold[ref]; ok && m.out.addUpdate(ping, m.owed(ref, v)) {
		v.seq = ping.Seq
		m.untold[ref] = v
	}
}

func (u untold) noteAck(from wire.Ref, seq uint32) {
	if v, ok := u[from]; ok && v.seq == seq {
		delete(u, from)
	}
}
