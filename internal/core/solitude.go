package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// solitude is the state of a node that no other one has answered for a long
// time. Either all others failed, or it is cut off. Its users have to know that
// they are alone, so it declares all members failed. But only to them; see
// contact.go. So the node still looks for the members, and tells no other node
// what it decided alone. Otherwise a node that was cut off from 1,000 members
// would accuse all of them when it returns, and each would have to refute that.
//
// After the first answer, a roll call settles each member: it returns, or the
// verdict becomes that of its row.
type solitude struct {
	alone bool
	since time.Duration
	// askedAt is the time of the first ping since the last message from a member,
	// or 0.
	askedAt time.Duration
	// Until outlivedUntil, this node takes itself for the last of a small cluster,
	// which a new process has just joined.
	outlivedUntil time.Duration
}

// maxOutlived is the maximum number of other members of such a cluster.
const maxOutlived = 3

// keepVerdict makes the private verdict about a member that of its row, since the member
// was silent for long and does not respond now either. Others are not told: if they know
// it, they know better. Only those that join the last member of a cluster cannot know.
func (m *Machine) keepVerdict(ref wire.Ref) {
	u := wire.Update{Member: m.table.member(ref), From: m.cfg.Name, Cause: wire.Silent}
	u.State = wire.Failed
	u.Age = m.outlivedFor(ref)
	m.setState(ref, &u, protocol.Expired, u.Age > 0)
}

// outlivedFor returns the age of a private verdict that the members which have
// just joined cannot know of, and otherwise 0.
func (m *Machine) outlivedFor(ref wire.Ref) uint32 {
	if m.now >= m.solitude.outlivedUntil || !m.table.unsettled(ref) {
		return 0
	}
	return age(min(m.now-m.solitude.since, m.ForgetAfter/2))
}

// startSolitude declares all members failed to the users of this node, when it
// has been isolated for long enough.
func (m *Machine) startSolitude() {
	if m.solitude.alone {
		m.forgetInSolitude()
		return
	}
	reason, alone := m.isAlone()
	if !alone {
		return
	}
	m.solitude.alone, m.solitude.since = true, m.now
	for ref := range m.table.refs() {
		if s := m.suspicions.of(ref); s != nil && s.departed { // it was said to have left, and has not denied that
			m.markFailed(s)
		} else if m.table.peer(ref) {
			m.show(ref, wire.Failed, reason)
		}
	}
}

// forgetInSolitude forgets the members that were given up ForgetAfter ago, under
// the rule NoReconnects. Otherwise the first answer would show all of them to
// the users again, also those that have gone since.
func (m *Machine) forgetInSolitude() {
	if !m.NoReconnects {
		return
	}
	for ref := range m.table.refs() {
		if m.table.unsettled(ref) && m.now-max(m.solitude.since, m.table.changed[ref]) >= m.ForgetAfter {
			m.keepVerdict(ref)
			m.forget(ref)
		}
	}
}

// leaveSolitude ends the solitude, because an answer has arrived. The only
// other member is told that this node declared it failed: it may have been
// paused, and then does not know. With more members, it was this node that the
// others missed.
func (m *Machine) leaveSolitude() {
	sender, alone := m.in.from, m.solitude.alone
	m.solitude.alone, m.solitude.askedAt = false, 0
	if alone && sender == wire.Self && m.table.privatelyFailed <= maxOutlived {
		m.solitude.outlivedUntil = m.now + solitudePeriods*m.ProbeInterval
	}
	if !alone || sender == wire.Self { // a new process says nothing about the others
		return
	}
	if m.table.peers() == 1 {
		m.oweVerdict(sender, m.table.row(sender).incarnation, true)
	}
	for ref := range m.table.refs() {
		if m.TrustedReturns && ref != sender && m.table.unsettled(ref) && !m.table.row(ref).refuses {
			m.show(ref, wire.Suspect, protocol.ProbeFailed)
		}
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
