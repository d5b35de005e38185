package core

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim/wire"
)

// hearsay holds the verdicts of other nodes while this one checks them. The
// member gets a ping with a suspicion, and its ack refutes both. Otherwise a
// cut that lasted about as long as a suspicion would make members fail on their
// own side when it ends. It has at most one verdict for each row.
type hearsay struct {
	verdicts  map[wire.Ref]verdictCheck
	ends      []checkEnd    // the earliest first
	roundTrip time.Duration // of the last probe, for members that had none
}

type verdictCheck struct {
	wire.Update
	until  time.Duration
	spread bool // others get it once it is believed
}

type checkEnd struct {
	at  time.Duration
	ref wire.Ref
}

func (h *hearsay) deadline() time.Duration {
	if len(h.ends) == 0 {
		return noDeadline
	}
	return h.ends[0].at
}

// checkVerdict starts the check of a verdict that supersedes the row, and
// reports whether it needs one. A short check passes the verdict on at once, so
// that the checks of all nodes overlap.
func (m *Machine) checkVerdict(ref wire.Ref, u *wire.Update, spread bool) bool {
	wait, probe := m.checkTime(ref, u)
	if wait == 0 {
		return false
	}
	h := &m.hearsay
	if v, ok := h.verdicts[ref]; ok && v.Name == u.Name && !wire.Supersedes(&u.Member, &v.Member) {
		m.stats.ClaimsStale++
		return true
	}
	v := verdictCheck{Update: *u, until: m.now + wait, spread: spread && probe}
	id := m.table.row(ref).identity
	if !m.table.row(ref).sameIdentity(u) {
		id = m.table.keepIdentity(identityOf(u))
	}
	v.Name, v.Addr, v.Meta, v.Token, v.From = id.Name, id.Addr, id.Meta, id.Token, m.table.keepName(u.From)
	if h.verdicts == nil {
		h.verdicts = make(map[wire.Ref]verdictCheck)
	}
	h.verdicts[ref] = v
	i, _ := slices.BinarySearchFunc(h.ends, v.until+1, func(e checkEnd, t time.Duration) int { return cmp.Compare(e.at, t) })
	h.ends = slices.Insert(h.ends, i, checkEnd{v.until, ref})

	if !m.spares(ref) {
		m.newPing(ref, m.nextSeq(), m.blocksPackets(ref))
	}
	if probe {
		m.probeNow(ref)
	} else if spread {
		m.gossip.disseminate(v.Update)
		if m.table.row(ref).state != wire.Suspect {
			m.gossip.hurry()
		}
	}
	return true
}

// believeVerdicts applies the verdicts that were not refuted in time.
func (m *Machine) believeVerdicts() {
	h := &m.hearsay
	for h.deadline() <= m.now {
		ref := h.ends[0].ref
		h.ends = h.ends[1:]
		v, ok := h.verdicts[ref]
		if !ok || v.until > m.now {
			continue
		}
		delete(h.verdicts, ref)
		if !m.table.is(ref, v.Name, v.Epoch) || m.doubtsFailure(ref, &v.Update, false) {
			continue
		}
		if known := m.table.member(ref); wire.Supersedes(&v.Member, &known) {
			m.setState(ref, &v.Update, heardReason(&v.Update), v.spread)
		}
	}
	if len(h.ends) == 0 {
		h.verdicts, h.ends = nil, nil
	}
}

// addVerdicts adds to a ping what its target has to hear besides a suspicion: a
// verdict that this node checks, or one that it owes.
func (m *Machine) addVerdicts(ping *wire.Message, ref wire.Ref) {
	r := m.table.row(ref)
	if v, ok := m.hearsay.verdicts[ref]; ok && v.Name == r.identity.Name && (v.Incarnation > r.incarnation || v.Incarnation == r.incarnation && r.state == wire.Alive) {
		v.State = wire.Suspect // a verdict could begin a probation
		m.out.addUpdate(ping, wire.Update{Member: v.Member})
	}
	m.addUntold(ping, ref)
}
