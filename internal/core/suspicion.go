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
// one could declare a member failed that has returned (H7).
//
// A last call comes shortly before the end: the suspect gets another message,
// and a relay is requested to ping it. The member is declared failed only if
// this node has received any packet since then and was not paused. A node that
// receives nothing, because it was paused or cut off, suspects all members, and
// would declare all of them failed.
//
// A failure also needs two accusers. A node that loses most of its packets gets
// neither acks nor refutations, so it suspects all members, and would declare a
// healthy one failed from time to time. The second accuser is another member
// whose probe failed, directly or as a relay; see confirmByRelay.
type suspicion struct {
	ref        wire.Ref
	began      time.Duration
	deadline   time.Duration // when the member is declared failed
	calledAt   time.Duration // time of the last call, 0 before it
	due        time.Duration // the next step: the last call or the deadline
	least      time.Duration
	most       time.Duration
	grace      time.Duration // extra time if this node only heard of the suspicion
	needed     int           // number of confirmations that shorten the timeout to least
	accusers   []string
	relayAsked bool   // the last call used a relay
	callSeq    uint32 // the number of the last call over a stream, or 0
	crowded    bool   // there was no place for that stream; see Machine.Crowded
	unproven   int    // number of extensions because there was no second accuser
	paused     int    // number of extensions because this process was paused, or had no place for a stream
	departed   bool   // another member said that it has left
	admitted   bool   // the suspect confirms it; see admitSuspicion
	heapIndex  int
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

// proven reports whether there are two accusers, or one if there is no other
// member.
func (s *suspicion) proven(live int) bool {
	return s.admitted || s.needed == 0 || live <= 2 || s.named() >= 2
}

func (s *suspicion) confirm(name string) {
	s.accusers = append(s.accusers, name)
	s.deadline = s.began + s.timeout() + s.grace
}

// timeout returns Lifeguard's max(Min, Max - (Max-Min)·log(C+1)/log(K+1)). C
// does not include the first accuser.
func (s *suspicion) timeout() time.Duration {
	confirmed := max(len(s.accusers)-1, 0)
	if confirmed >= s.needed {
		return s.least
	}
	share := log2(uint64(confirmed+1)) * 1000 / log2(uint64(s.needed+1))
	return max(s.least, s.most-(s.most-s.least)*time.Duration(share)/1000)
}

func (m *Machine) startSuspicion(ref wire.Ref, accuser string) {
	if !protocol.Live(m.table.self().state) {
		return // a node that has left declares no member failed
	}
	s := m.suspicions.add(ref)
	s.began, s.calledAt, s.relayAsked, s.unproven, s.paused, s.departed = m.now, 0, false, 0, 0, false
	s.callSeq, s.crowded = 0, false
	m.setLimits(s)
	s.accusers, s.admitted = append(s.accusers[:0], accuser), accuser == m.table.name(ref)
	s.grace = m.hearsayGrace(accuser)
	s.deadline = s.began + s.timeout() + s.grace
	m.schedule(s)
	if accuser != m.cfg.Name && m.relayTimedOut(m.table.name(ref)) {
		m.confirm(ref, m.cfg.Name)
	}
}

// setLimits sets the limits of a suspicion to those of the present timing.
func (m *Machine) setLimits(s *suspicion) {
	s.least = m.suspicionTimeout()
	s.most = s.least * time.Duration(max(m.SuspicionMaxMult, 1))
	// Neither the suspect nor the first accuser can confirm. With fewer
	// than K other members, K confirmations would never come.
	s.needed = max(min(m.Confirmations, maxConfirmations, m.table.live-2), 0)
}

// SetFailureTiming changes the timing between two inputs. A pending suspicion
// gets the new limits if they are longer, and another last call before its new
// end. Otherwise it keeps its own, so that no member fails early because of the
// change.
func (m *Machine) SetFailureTiming(t FailureTiming) {
	m.FailureTiming = t
	for _, s := range slices.Clone(m.suspicions.heap) { // schedule changes the order
		if m.suspicionTimeout() <= s.least {
			continue
		}
		m.setLimits(s)
		if end := s.began + s.timeout() + s.grace; end > s.deadline {
			s.deadline, s.calledAt = end, 0
			m.schedule(s)
		}
	}
}

// hearsayGrace returns extra time for nodes that only heard of a suspicion,
// different for each. So the accusers declare the failure first, most others
// receive it by gossip, and only few nodes send a last call.
func (m *Machine) hearsayGrace(accuser string) time.Duration {
	if accuser == m.cfg.Name {
		return 0
	}
	return m.GossipInterval + m.jitter(m.refutationTime()/4)
}

// schedule sets the time of the next step.
func (m *Machine) schedule(s *suspicion) {
	s.due = s.deadline
	if s.calledAt == 0 {
		s.due = s.deadline - m.ProbeTimeout
	}
	// A confirmation can move the deadline to before now. An overdue timer
	// would count as a pause.
	s.due = max(s.due, m.now)
	m.suspicions.fix(s)
}

func (m *Machine) stopSuspicion(ref wire.Ref) {
	m.suspicions.remove(ref)
}

// confirm adds an accuser with the same epoch and incarnation of the suspect.
// The first K are gossiped with the accuser's name (Lifeguard IV-B).
func (m *Machine) confirm(ref wire.Ref, accuser string) {
	s := m.suspicions.of(ref)
	if s != nil && accuser == m.table.name(ref) {
		s.admitted = true
		return
	}
	if s == nil || !s.wants(accuser) {
		m.stats.ClaimsStale++
		return
	}
	accuser = m.table.keepName(accuser)
	if accuser == m.cfg.Name {
		s.grace = 0
	}
	s.confirm(accuser)
	if s.calledAt != 0 { // leave time for the response to the last call
		s.deadline = max(s.deadline, s.calledAt+m.ProbeTimeout)
	}
	m.schedule(s)
	m.gossip.disseminate(wire.Update{Member: m.table.member(ref), From: accuser})
}

// expireSuspicions declares the suspects failed that did not refute in time.
func (m *Machine) expireSuspicions() {
	for {
		s := m.suspicions.first()
		switch {
		case s == nil || s.due > m.now:
			return
		case m.hold(s):
		case s.calledAt == 0:
			m.lastCall(s)
		case !m.health.HeardSince(s.calledAt):
			if s.relayAsked { // without a request, there was no response to miss
				m.health.NoteDeaf()
			}
			m.postpone(s)
		case (m.health.PausedSince(s.calledAt) || s.crowded || m.connecting(s.ref)) && s.paused < maxPaused:
			s.paused++
			m.postpone(s)
		case m.table.peers() == 1 && m.health.LastSender() == s.ref && !s.admitted:
			m.postpone(s) // it does not hear this node, but it lives
		case !s.proven(m.table.live):
			s.unproven++
			m.seekAccuser(s)
			m.postpone(s)
		default:
			m.markFailed(s)
		}
	}
}

// seekAccuser helps two members to agree that each hold a suspicion of their
// own, or one that the other raised. Gossip ends after a number of packets, and
// if many members failed, all of them may have gone to those.
func (m *Machine) seekAccuser(s *suspicion) {
	if slices.Contains(s.accusers, m.cfg.Name) {
		m.gossip.disseminate(wire.Update{Member: m.table.member(s.ref), From: m.cfg.Name})
		return
	}
	if s.unproven <= maxUnproven || m.fewWitnesses() { // later, the probe of the period has to do
		m.check(s.ref)
	}
}

// fewWitnesses reports whether so few members can be a second accuser that this
// node need not save on its requests to them.
func (m *Machine) fewWitnesses() bool {
	return len(m.suspicions.heap) > 1 && m.table.peers()-len(m.suspicions.heap) <= 3
}

func (m *Machine) postpone(s *suspicion) {
	m.stats.VerdictsPostponed++
	m.lastCall(s)
}

// lastCall sends the suspicion to the suspect again. An accuser also requests a
// ping from a relay. The relay may reach the suspect where this node does not,
// or become the second accuser, and its response shows that packets arrive
// here. A node that only heard of the suspicion uses a relay from the second
// time on, because usually the failure arrives by gossip before.
func (m *Machine) lastCall(s *suspicion) {
	s.relayAsked = s.calledAt != 0 || s.grace == 0
	wait := m.ProbeTimeout << min(s.unproven, maxUnproven)
	if m.fewWitnesses() {
		wait = m.ProbeTimeout << min(s.unproven, 1)
	}
	if m.health.Deaf() { // this may last, and should not flood the network
		wait = m.health.Scale(wait)
	}
	s.calledAt, s.callSeq, s.crowded = m.now, 0, false
	s.deadline = max(s.deadline, m.now+wait)
	m.schedule(s)
	m.notifySuspect(s.ref)
	if !s.relayAsked {
		return
	}
	if m.triesStreams() {
		s.callSeq = m.nextSeq()
		m.pingStream(s.ref, s.callSeq)
	}
	for _, ref := range m.pickRelays(1, s.ref) {
		if m.blocksPackets(ref) {
			m.out.addUpdate(m.pingStream(ref, m.nextSeq()), m.claim(s.ref))
			continue
		}
		msg := m.out.newPacketFor(ref, protocol.PingReq)
		msg.Seq, msg.Target = m.nextSeq(), m.table.name(s.ref)
		m.gossip.piggyback(msg)
	}
}

// maxPaused is the maximum number of last calls in a row that a pause makes
// invalid. A process with a small CPU quota is paused in every 100 ms, and
// could never declare a member failed. That many responses are not all lost in
// its pauses.
const maxPaused = 8

// maxUnproven limits the growth of the time between last calls without a second
// accuser.
const maxUnproven = 4

// notifySuspect sends the suspicion directly to the suspect, so that it can
// refute within a round trip. Gossip may reach it last.
func (m *Machine) notifySuspect(ref wire.Ref) {
	if !m.out.addUpdate(m.out.newPacketFor(ref, protocol.Gossip), m.claim(ref)) {
		m.out.retract()
	}
}

func (m *Machine) markFailed(s *suspicion) {
	m.stats.SuspicionsExpired++
	u := wire.Update{Member: m.table.member(s.ref), From: m.cfg.Name}
	u.State = wire.Failed
	if s.departed {
		u.State, u.From = wire.Left, ""
		m.setState(s.ref, &u, protocol.Announced, true)
		return
	}
	m.setState(s.ref, &u, protocol.Expired, true)
}

// suspicionTimeout returns the minimum duration of a suspicion.
func (m *Machine) suspicionTimeout() time.Duration {
	least := m.LeastSuspicion * time.Duration(max(log2(uint64(max(m.table.live, 1))), log2(10))) / time.Duration(log2(10))
	return max(time.Duration(m.SuspicionMult)*m.refutationTime(), least)
}

// refutationTime returns the time that a refutation takes under bad conditions:
// the suspicion and the refutation both spread by gossip, in log2(n) rounds
// together, and some more because of packet loss.
func (m *Machine) refutationTime() time.Duration {
	return m.refutationRound() * time.Duration(log2(uint64(max(m.table.live, 2)))+refutationRounds<<16) >> 16
}

// refutationRounds is the number of rounds that does not depend on the cluster
// size.
const refutationRounds = 5

// refutationRound returns the time of a gossip round, or the protocol period
// without gossip.
func (m *Machine) refutationRound() time.Duration {
	if m.GossipInterval > 0 && m.GossipFanout > 0 {
		return m.GossipInterval
	}
	return m.ProbeInterval
}

const (
	// manySuspects is the number of suspects from which on they wait.
	manySuspects = 4
	// A suspicion waits until it is heldPeriods and heldDelays times the delay
	// old. Failures have to be found in a cluster that is always overloaded, too.
	heldPeriods = 10
	heldDelays  = 25
)

// hold delays the next step of a suspicion during a congestion, and reports whether
// it did.
func (m *Machine) hold(s *suspicion) bool {
	until, delay := m.health.Congestion()
	until = min(until, s.began+heldPeriods*m.ProbeInterval+heldDelays*delay)
	if m.now >= until || len(m.suspicions.heap) < manySuspects || m.table.rows[s.ref].refuses {
		return false
	}
	m.stats.VerdictsPostponed++
	s.calledAt, s.deadline = 0, until+m.ProbeTimeout+m.jitter(m.refutationTime())
	m.schedule(s)
	return true
}
