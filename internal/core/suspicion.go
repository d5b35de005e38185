package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// suspicion is the time in which a suspect can refute (SWIM 4.2). It becomes
// shorter when other accusers confirm it (Lifeguard, LHA-Suspicion). It belongs
// to one epoch and incarnation of the member. Otherwise the timer of an earlier
// one could declare a member failed that has returned.
//
// A last call comes shortly before the end: the suspect gets another message,
// and a relay is requested to ping it. At the end the member is declared
// failed, unless doubtAboutVerdict has a reason against that.
type suspicion struct {
	ref wire.Ref
	suspicionLimits
	began    time.Duration
	grace    time.Duration // extra time if this node only heard of the suspicion
	deadline time.Duration // of the next attempt at a verdict
	due      time.Duration // the next step: the last call or the deadline
	accusers []string
	cause    wire.Cause
	departed bool // another member said that it has left
	inCrowd  bool
	admitted bool // the suspect confirms it; see admitSuspicion

	asked       bool          // see askLead
	calledAt    time.Duration // time of the last call, 0 before it
	relayAsked  bool          // the last call used a relay
	callSeq     uint32        // the number of the last call over a stream, or 0
	crowded     bool          // there was no place for that stream
	accepted    bool          // the host of the suspect has accepted it
	missedCalls int           // number of doubts callMissed
	unproven    int           // number of doubts oneAccuser

	heapIndex int
}

// suspicionLimits are Lifeguard's Min, Max and K.
type suspicionLimits struct {
	least, most time.Duration
	needed      int // number of confirmations that shorten the timeout to least
}

// wants reports whether another accuser would shorten the timeout or complete
// the two accusers.
func (s *suspicion) wants(name string) bool {
	return name != "" && !slices.Contains(s.accusers, name) &&
		(len(s.accusers) <= s.needed || s.needed > 0 && s.named() < 2)
}

// named returns the number of accusers. An update from a member list has none.
func (s *suspicion) named() int {
	if s.accusers[0] == "" {
		return len(s.accusers) - 1
	}
	return len(s.accusers)
}

// raiseSuspicion suspects a member, or confirms an existing suspicion.
func (m *Machine) raiseSuspicion(ref wire.Ref, cause wire.Cause) {
	if !m.mayAccuse() {
		return
	}
	if m.table.unsettled(ref) { // the probe may be from before its return; a call decides
		return
	}
	if m.table.row(ref).state == wire.Suspect {
		m.confirm(ref, m.cfg.Name, cause)
		return
	}
	m.stats.SuspicionsRaised++
	u := wire.Update{Member: m.table.member(ref), From: m.cfg.Name, Cause: cause}
	u.State = wire.Suspect
	m.setState(ref, &u, protocol.ProbeFailed, true)
	if !m.FewPackets {
		m.notifySuspect(ref)
	}
}

// startSuspicion starts the timer of a member that has become suspect.
func (m *Machine) startSuspicion(ref wire.Ref, accuser string, cause wire.Cause) {
	if !m.mayJudge() {
		return
	}
	s := m.suspicions.add(ref)
	s.began, s.suspicionLimits, s.cause = m.now, m.suspicionLimits(), cause
	s.accusers, s.admitted = append(s.accusers, accuser), accuser == m.table.name(ref)
	fixed, spread := m.hearsayGrace(accuser)
	s.grace = fixed + m.jitter(spread)
	m.schedule(s, m.endOf(s))
	if accuser != m.cfg.Name && m.relayTimedOut(ref) {
		m.confirm(ref, m.cfg.Name, cause)
	}
}

// suspectDeparture suspects a member that is said to have left. If it
// does not refute that, the suspicion ends with Left instead of Failed. Other
// members get the update as it was received, and decide themselves.
func (m *Machine) suspectDeparture(ref wire.Ref, u *wire.Update, spread bool) {
	claim := *u
	claim.State, claim.From, claim.Age = wire.Suspect, "", 0
	before := m.table.member(ref)
	if wire.Supersedes(&claim.Member, &before) {
		m.setState(ref, &claim, protocol.Announced, false)
	} else if s := m.suspicions.of(ref); s == nil || s.departed || !sameClaim(&claim.Member, &before) {
		m.stats.ClaimsStale++
		return
	} // otherwise the suspicion came from a member list before this update
	if s := m.suspicions.of(ref); s != nil {
		s.departed, s.needed = true, 0
		m.schedule(s, m.endOf(s))
	}
	if spread {
		told := *u
		told.Member = m.table.member(ref)
		told.State, told.From = wire.Left, ""
		m.gossip.disseminate(told)
		m.gossip.hurry()
	}
}

// schedule sets the deadline of a suspicion, and the time of its next step.
func (m *Machine) schedule(s *suspicion, deadline time.Duration) {
	s.deadline, s.due = deadline, deadline
	if s.calledAt == 0 {
		s.due = s.deadline - m.ProbeTimeout
	}
	if lead := m.askLead(s); lead > 0 {
		s.due = s.deadline - lead
	}
	// A confirmation can move the deadline to before now. An overdue timer
	// would count as a pause.
	s.due = max(s.due, m.now)
	m.suspicions.fix(s)
}

// confirm adds an accuser with the same epoch and incarnation of the suspect.
// The first K are gossiped with the accuser's name (Lifeguard IV-B), and so is
// one that has found another cause.
func (m *Machine) confirm(ref wire.Ref, accuser string, cause wire.Cause) {
	s := m.suspicions.of(ref)
	if s != nil && accuser == m.table.name(ref) {
		s.admitted = true
		return
	}
	if s == nil || !m.raiseCause(s, cause) && !s.wants(accuser) {
		m.stats.ClaimsStale++
		return
	}
	if accuser = m.table.keepName(accuser); s.wants(accuser) {
		if accuser == m.cfg.Name {
			s.grace = 0
		}
		s.accusers = append(s.accusers, accuser)
		m.schedule(s, m.endOf(s))
	}
	m.gossip.disseminate(wire.Update{Member: m.table.member(ref), From: accuser, Cause: s.cause})
}

// expireSuspicions takes the next step of the suspicions that are due.
func (m *Machine) expireSuspicions() {
	for s := m.suspicions.due(m.now); s != nil; s = m.suspicions.due(m.now) {
		switch doubt := m.doubtAboutVerdict(s); doubt {
		case noVerdictDoubt:
			m.markFailed(s)
		case notAsked:
			m.askHost(s)
		case notCalled:
			m.lastCall(s)
		default:
			m.postpone(s, doubt)
		}
	}
}

// postpone acts on a doubt about a verdict.
func (m *Machine) postpone(s *suspicion, doubt verdictDoubt) {
	m.stats.VerdictsPostponed++
	switch doubt {
	case congested:
		s.calledAt, s.asked, s.inCrowd = 0, true, m.inCrowd(s)
		m.schedule(s, m.heldUntil(s)+m.ProbeTimeout+m.jitter(m.refutationTime()))
		return
	case paused:
		m.confirm(s.ref, m.cfg.Name, wire.Paused)
		return
	case heardNothing:
		if s.relayAsked { // without a request, there was no response to miss
			m.health.NoteDeaf()
		}
	case callMissed:
		s.missedCalls++
	case oneAccuser:
		s.unproven++
		m.seekAccuser(s)
	}
	m.lastCall(s)
}

// seekAccuser helps two members to agree that each hold a suspicion of their
// own, or one that the other raised. Gossip ends after a number of packets, and
// if many members failed, all of them may have gone to those.
func (m *Machine) seekAccuser(s *suspicion) {
	if slices.Contains(s.accusers, m.cfg.Name) {
		m.gossip.disseminate(wire.Update{Member: m.table.member(s.ref), From: m.cfg.Name, Cause: s.cause})
		return
	}
	if m.probesForProof(s) {
		m.probeNow(s.ref)
	}
}

// lastCall sends the suspicion to the suspect again. An accuser also requests a
// ping from a relay. The relay may reach the suspect where this node does not,
// or become the second accuser, and its response shows that packets arrive
// here. A node that only heard of the suspicion uses a relay from the second
// time on, because usually the failure arrives by gossip before.
func (m *Machine) lastCall(s *suspicion) {
	first := s.calledAt == 0 || m.health.PausedSince(s.calledAt)
	s.relayAsked = s.calledAt != 0 || s.grace == 0
	s.calledAt, s.callSeq, s.crowded, s.accepted = m.now, 0, false, false
	if m.FewPackets {
		m.callSparingly(s, first)
		m.schedule(s, max(s.deadline, m.now+m.lastCallTimeout(s)))
		return
	}
	m.notifySuspect(s.ref)
	if s.relayAsked && m.triesStreams() || m.seeksCause(s) {
		s.callSeq = m.nextSeq()
		m.pingStream(s.ref, s.callSeq)
	}
	m.schedule(s, max(s.deadline, m.now+m.lastCallTimeout(s)))
	if !s.relayAsked {
		return
	}
	for _, ref := range m.pickRelays(1, s.ref) {
		// This node may reach only few members, and not the witness.
		if heard := m.health.LastSender(); s.unproven > 0 && s.unproven%2 == 0 && heard != s.ref && m.table.peer(heard) {
			ref = heard
		}
		if m.blocksPackets(ref) {
			m.out.addUpdate(m.pingStream(ref, m.nextSeq()), m.claim(s.ref))
			continue
		}
		msg := m.out.newPacketFor(ref, protocol.PingReq)
		msg.Seq, msg.Target = m.nextSeq(), m.table.name(s.ref)
		m.gossip.piggyback(msg)
	}
}

// notifySuspect sends the suspicion directly to the suspect, so that it can
// refute within a round trip. Gossip may reach it last.
func (m *Machine) notifySuspect(ref wire.Ref) {
	if !m.out.addUpdate(m.out.newPacketFor(ref, protocol.Gossip), m.claim(ref)) {
		m.out.retract()
	}
}

func (m *Machine) markFailed(s *suspicion) {
	m.stats.SuspicionsExpired++
	u := wire.Update{Member: m.table.member(s.ref), From: m.cfg.Name, Cause: max(s.cause, wire.Silent)}
	u.State = wire.Failed
	if s.departed {
		u.State, u.From, u.Cause = wire.Left, "", 0
		m.setState(s.ref, &u, protocol.Announced, true)
		return
	}
	if u.Cause == wire.Ended { // when the suspicion began; see checkTime
		u.Age = age(m.now - s.began)
	}
	m.setState(s.ref, &u, failureReason(u.Cause), true)
}
