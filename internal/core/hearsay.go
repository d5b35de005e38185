package core

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim/wire"
)

// hearsay holds the accusations of other nodes while this one checks them: most
// verdicts, and suspicions that come by the dozen. The member gets a ping with a
// suspicion, and its ack refutes both. Otherwise the end of a cut would make all
// members suspect or failed on their own side. It has at most one accusation for
// each row.
type hearsay struct {
	checked   map[wire.Ref]accusation
	ends      []checkEnd    // the earliest first
	roundTrip time.Duration // of the last probe, for members that had none
}

type accusation struct {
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

// checkAccusation starts the check of an update that supersedes the row, and
// reports whether it needs one. The short check of a verdict passes it on at
// once, so that the checks of all nodes overlap.
func (m *Machine) checkAccusation(ref wire.Ref, u *wire.Update, fromList, spread bool) bool {
	wait, probe := m.checkTime(ref, u, fromList)
	if wait == 0 {
		return false
	}
	if u.State == wire.Suspect && probe && len(m.probes.extra) >= maxExtraProbes {
		return true // other nodes check other members, and the next comparison brings it again
	}
	h, passes := &m.hearsay, !probe && u.State == wire.Failed
	if v, ok := h.checked[ref]; ok && v.Name == u.Name && !wire.Supersedes(&u.Member, &v.Member) {
		m.stats.ClaimsStale++
		return true
	}
	v := accusation{Update: *u, until: m.now + wait, spread: spread && !passes}
	id := m.table.row(ref).identity
	if !m.table.row(ref).sameIdentity(u) {
		id = m.table.keepIdentity(identityOf(u))
	}
	v.Name, v.Addr, v.Meta, v.Token, v.From = id.Name, id.Addr, id.Meta, id.Token, m.table.keepName(u.From)
	if h.checked == nil {
		h.checked = make(map[wire.Ref]accusation)
	}
	h.checked[ref] = v
	i, _ := slices.BinarySearchFunc(h.ends, v.until+1, func(e checkEnd, t time.Duration) int { return cmp.Compare(e.at, t) })
	h.ends = slices.Insert(h.ends, i, checkEnd{v.until, ref})

	if !m.spares(ref) {
		m.newPing(ref, m.nextSeq(), m.blocksPackets(ref))
	}
	if probe {
		m.probeNow(ref)
	} else if spread && passes {
		m.gossip.disseminate(v.Update)
		if m.table.row(ref).state != wire.Suspect {
			m.gossip.hurry()
		}
	}
	return true
}

// believeAccusations applies the accusations that were not refuted in time.
func (m *Machine) believeAccusations() {
	h := &m.hearsay
	for h.deadline() <= m.now {
		ref := h.ends[0].ref
		h.ends = h.ends[1:]
		v, ok := h.checked[ref]
		if !ok || v.until > m.now {
			continue
		}
		delete(h.checked, ref)
		if !m.table.is(ref, v.Name, v.Epoch) || m.doubtsFailure(ref, &v.Update, false) {
			continue
		}
		if known := m.table.member(ref); wire.Supersedes(&v.Member, &known) {
			m.setState(ref, &v.Update, heardReason(&v.Update), v.spread)
		}
	}
	if len(h.ends) == 0 {
		h.checked, h.ends = nil, nil
	}
}

// addVerdicts adds to a ping what its target has to hear besides a suspicion: an
// accusation that this node checks, or a verdict that it owes.
func (m *Machine) addVerdicts(ping *wire.Message, ref wire.Ref) {
	r := m.table.row(ref)
	if v, ok := m.hearsay.checked[ref]; ok && v.Name == r.identity.Name && (v.Incarnation > r.incarnation || v.Incarnation == r.incarnation && r.state == wire.Alive) {
		v.State = wire.Suspect // a verdict could begin a probation
		m.out.addUpdate(ping, wire.Update{Member: v.Member})
	}
	m.addUntold(ping, ref)
}
