package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// solitude is the state of a node that has heard no other one for a long time.
// Either all others failed, or it is cut off. Its users have to know that they
// are alone, so it declares all members failed. But only to them: the rows keep
// their states, and private has what the users see. So the node still looks for
// the members, and tells no other node what it decided alone. Otherwise a node
// that was cut off from 1,000 members would accuse all of them when it returns,
// and each would have to refute that.
//
// With the first packet, those members become suspect, and soon after, they get
// the states of their rows again. From then on the usual probes, gossip and
// comparisons apply. Those whose ports refuse connections stay failed until they
// respond: most likely their processes have ended. So do all, if the packet comes from
// a new process.
type solitude struct {
	alone bool
	endAt time.Duration // the time at which the private suspicions end, or 0
	// outdated reports that the silence was longer than ForgetAfter. Other
	// members may have forgotten some that are listed here.
	outdated bool
	// refused reports that some stay failed because their ports refuse
	// connections.
	refused bool
}

// returnPeriods is the number of periods for which the members are suspect
// after the first packet.
const returnPeriods = 2

func (s *solitude) deadline() time.Duration {
	if s.endAt == 0 {
		return noDeadline
	}
	return s.endAt
}

// setIsolated records whether this node is isolated, and reports when it
// becomes so. It cannot know whether the network or all other members failed.
// So it declares none of them failed for long.
func (m *Machine) setIsolated(isolated bool) {
	if isolated && !m.health.Isolated() {
		m.out.event(Event{Kind: Isolated, Count: m.table.peers()})
	}
	m.health.SetIsolated(isolated)
}

// keepVerdict makes the private verdict about a member that of its row, since the member
// was silent for long and does not respond now either. Others are not told: if they know
// it, they know better.
func (m *Machine) keepVerdict(ref wire.Ref) {
	u := wire.Update{Member: m.table.member(ref), From: m.cfg.Name}
	u.State = wire.Failed
	m.setState(ref, &u, protocol.Expired, false)
}

// show sets the state that the users see, and reports it.
func (m *Machine) show(ref wire.Ref, s wire.State, reason protocol.Reason) {
	before := m.table.view(ref)
	m.table.setPrivate(ref, s)
	if after := m.table.view(ref); after.State != before.State {
		m.out.event(Event{Kind: Changed, Before: before, After: after, Reason: reason, By: m.cfg.Name, Private: true})
		m.messages.noteChange(ref, &before, &after)
	}
}

// startSolitude declares all members failed to the users of this node, when it
// has been isolated for long enough.
func (m *Machine) startSolitude() {
	if m.solitude.alone {
		return
	}
	reason, alone := m.isAlone()
	if !alone {
		return
	}
	m.solitude.alone, m.solitude.endAt = true, 0
	for ref := range m.table.refs() {
		if m.table.peer(ref) {
			m.show(ref, wire.Failed, reason)
		}
	}
}

// leaveSolitude shows the members as suspect again, because a packet has
// arrived. Its sender is alive.
func (m *Machine) leaveSolitude(silence time.Duration) {
	if m.solitude.alone {
		m.solitude.alone, m.solitude.endAt = false, m.now+returnPeriods*m.ProbeInterval
		m.admitVerdict()
		m.solitude.outdated, m.solitude.refused = silence > m.ForgetAfter, false
		known := m.table.row(m.health.LastSender()).private != 0 // a new process says nothing about the others
		for ref := range m.table.refs() {
			switch r := m.table.row(ref); {
			case r.private == 0:
			case r.refuses || !known:
				m.solitude.refused, m.solitude.endAt = true, m.now
			default:
				m.show(ref, wire.Suspect, protocol.ProbeFailed)
			}
		}
	}
	if m.solitude.endAt != 0 && m.table.row(m.health.LastSender()).private != 0 {
		m.show(m.health.LastSender(), 0, protocol.Refuted)
	}
}

// admitVerdict tells the only other member that this node declared it failed.
// It may have been paused, and then does not know. With more members, it was
// this node that the others missed.
func (m *Machine) admitVerdict() {
	if ref := m.in.from; ref != wire.Self && m.table.peers() == 1 {
		m.tellVerdict(ref, m.table.row(ref).incarnation)
	}
}

// endSolitude shows the states of the rows again. If they are outdated, or ports
// refused connections, it probes the members first. Each response, or a failure,
// settles one. A node that has left sends no probes.
func (m *Machine) endSolitude() {
	if m.now < m.solitude.deadline() {
		return
	}
	if (m.solitude.outdated || m.solitude.refused) && m.table.self().state != wire.Alive {
		m.solitude.endAt = 0 // the verdicts stay
		return
	}
	if (m.solitude.outdated || m.solitude.refused) && m.probePrivate() {
		m.solitude.endAt = m.now + returnPeriods*m.ProbeInterval
		return
	}
	m.solitude.endAt = 0
	for ref := range m.table.refs() {
		if m.table.row(ref).private != 0 {
			m.show(ref, 0, protocol.Refuted)
		}
	}
}

// probePrivate probes the members that are still suspect to the users alone,
// and reports whether there are any.
func (m *Machine) probePrivate() (remain bool) {
	for ref := range m.table.refs() {
		if m.table.row(ref).private != 0 && m.table.peer(ref) {
			m.probeNow(ref)
			remain = true
		}
	}
	return remain
}

// noteDigest passes the digest from a ping or an ack on. If another member has
// the same view, that of this node is not outdated.
func (m *Machine) noteDigest(of wire.Ref, digest uint32) {
	if m.antiEntropy.noteDigest(of, digest) {
		m.solitude.outdated = false
	}
}

// present returns the number of members that need to know of the departure. After a
// time alone, those that have not responded yet are most likely gone.
func (m *Machine) present() int {
	if m.solitude.alone {
		return m.table.peers()
	}
	return m.table.peers() - m.table.privatelyFailed
}
