package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Contact means that another node answers this one. That its packets arrive
// is not enough, and neither is the word of others that it lives.
//
// The rows say what the cluster believes. The users of this node may see a
// worse, private state, which no other node is told: a member is suspect to
// them if it has missed a roll call (rollcall.go), and failed if this node has
// given up all (solitude.go) or doubts its return. Only an answer of the member
// ends that. So Majority can count the members that the users see as alive.

// isAnswer reports whether a message shows that its sender hears this node, and
// did so lately: a paused process responds to old pings, and finds old streams.
func (m *Machine) isAnswer(from Path, msg *wire.Message) bool {
	switch msg.Kind {
	case protocol.Ack, protocol.Nack, protocol.Comparison, protocol.Receipt:
		return !m.in.unvetted && msg.Seq != m.recent.seqs[0] && m.usedSince(m.recent.seqs[0], msg.Seq)
	case protocol.SyncReply, protocol.Refusal:
		return true // a request for a list comes just after another answer, or over a stream
	}
	return from.Stream && m.now >= m.recent.streamsAt // a stream needs both directions
}

// recent tells the requests of the last two to four periods from older ones.
type recent struct {
	seqs       [2]uint32 // the last numbers before those periods, and before the later half
	turnAt     time.Duration
	streamsAt  time.Duration // before, streams may have waited for this process
	streamedAt time.Duration // of the last stream from a member
	closedAt   time.Duration // of the last stream that a paused member has closed, perhaps as it woke
}

// recentPeriods is the length of such a half.
const recentPeriods = 2

func (r *recent) advance(e *env) {
	if e.now >= r.turnAt {
		r.seqs, r.turnAt = [2]uint32{r.seqs[1], e.seq}, e.now+recentPeriods*e.ProbeInterval
	}
}

// notePause makes all that has waited for this process old, if the pause was long.
// Suspects may have returned meanwhile, so they get another last call.
func (m *Machine) notePause(pause time.Duration) {
	if pause < recentPeriods*m.ProbeInterval {
		return
	}
	m.recent.seqs, m.recent.streamsAt = [2]uint32{m.nextSeq(), m.seq}, m.now+m.ProbeTimeout
	for _, s := range m.suspicions.heap {
		if m.now < s.began+solitudePeriods*m.ProbeInterval { // the pauses may never end
			s.calls = lastCalls{}
		}
	}
}

// noteMessage records that a message has arrived from another node.
func (m *Machine) noteMessage(from Path, msg *wire.Message) {
	sender := m.in.from
	m.health.NoteMessage(sender, from.Stream)
	m.table.setRefuses(sender, false)
	m.table.setAwaited(sender, false)
	m.in.direct = msg.Kind == protocol.Sync || msg.Kind == protocol.User
	if m.in.answer = m.isAnswer(from, msg); sender != wire.Self {
		if m.noteContact(sender); from.Stream && m.in.answer {
			m.recent.streamedAt = m.now
		}
	} else if m.in.answer && msg.Kind == protocol.Ack && m.antiEntropy.isRestart(&msg.Sender) {
		m.endIsolation() // otherwise the next process of a member would begin as failed
	} else if ref, live := m.table.findPeer(msg.Sender.Name); live && m.in.replaced && m.solitude.alone {
		m.keepVerdict(ref) // its clock may be behind, and it waits for that verdict to take the name
	}
	if !m.hadContact && (m.in.answer || m.in.direct) {
		m.noteFirstContact()
	}
	switch r := m.table.row(sender); {
	case r.private == 0 || m.solitude.alone:
	case r.private != wire.Failed:
		if m.in.answer && !m.rollCall.has(sender) { // otherwise it may be older than the call
			m.show(sender, 0, protocol.Refuted)
		}
	case m.in.answer && r.state == wire.Alive, msg.Kind == protocol.SyncReply: // a suspect may fail twice, but a join needs its seed
		m.show(sender, 0, protocol.Refuted)
	case msg.Kind == protocol.User: // users get no messages from a failed member
		m.show(sender, wire.Suspect, protocol.ProbeFailed)
	}
}

// noteContact records that the message in hand is from a live member, or has
// just made its sender one. Others are no contact: a rejected process answers
// too, and so does one that has taken over the address of a member.
func (m *Machine) noteContact(ref wire.Ref) {
	m.solitude.askedAt = 0
	if m.in.answer {
		m.contact = ref
		m.endIsolation()
	}
}

// noteFirstContact asks the members that this process has only heard of so far.
// They may have sent to an earlier one at its address, and not hear this one.
func (m *Machine) noteFirstContact() {
	m.hadContact = true
	for ref := range m.table.refs() {
		if ref != m.in.from && !m.TrustedReturns && m.doubt(ref) {
			m.askSoon(ref)
		}
	}
}

// isolate reports that no member answers this node. It cannot know whether the
// network or all other members failed, so it declares none of them failed yet.
func (m *Machine) isolate() {
	if m.health.Isolated() {
		return
	}
	m.out.event(Event{Kind: Isolated, Count: m.table.peers()})
	m.health.NoteIsolated()
	m.rollCall.stop()
	if !m.isLarge() { // otherwise an overload is more likely, and the first answer decides
		m.doubtAll()
	}
}

// endIsolation records an answer. After an isolation it shows that one member
// is back, and the others are asked.
func (m *Machine) endIsolation() {
	isolated := m.health.Isolated()
	if m.health.NoteAnswer(); isolated {
		m.out.event(Event{Kind: Reconnected})
		m.leaveSolitude()
		if m.isLarge() && !m.health.Overloaded() {
			m.doubtAll()
		}
		m.resumeRollCall()
	}
}

// doubtAll shows all alive members as suspect until they answer.
func (m *Machine) doubtAll() {
	for ref := range m.table.refs() {
		m.doubt(ref)
	}
}

// doubt shows a live member as suspect until it answers, and reports whether
// that is new. The refutation of a suspect is no answer.
func (m *Machine) doubt(ref wire.Ref) bool {
	if !m.table.peer(ref) || m.table.row(ref).private != 0 {
		return false
	}
	m.show(ref, wire.Suspect, protocol.ProbeFailed)
	return true
}

// show sets the state that the users see, and reports it.
func (m *Machine) show(ref wire.Ref, s wire.State, reason protocol.Reason) {
	before := m.table.view(ref)
	m.table.setPrivate(ref, s)
	if after := m.table.view(ref); after.State != before.State {
		if after.State == wire.Suspect && s == 0 { // it has answered, but its row says so
			reason = protocol.Accused
		}
		m.out.event(Event{Kind: Changed, Before: before, After: after, Reason: reason, By: m.cfg.Name, Private: true})
		m.messages.noteChange(ref, &before, &after)
		m.reviewDismissal(ref)
	}
}

// privateAfter returns the private state of a member whose row is about to
// become equal to an update. before is the row until now.
func (m *Machine) privateAfter(ref wire.Ref, before *wire.Member, u *wire.Update) wire.State {
	r, returns := m.table.row(ref), before.State == wire.Failed && before.Epoch == u.Epoch
	switch {
	case !protocol.Live(u.State):
		return 0
	case m.solitude.alone, r.private == wire.Failed && u.State == wire.Suspect: // a suspicion is no sign of life
		return wire.Failed
	case m.TrustedReturns, m.in.answer && m.in.sender == u.Name && (m.in.newcomer || r.private == 0):
		return 0
	case r.private != 0 && before.Epoch == u.Epoch:
		return r.private
	case r.present() == 1, !m.needsAnswer(before.State != 0, u) && (!returns || m.isLarge()): // a refutation can outlast its process
		return 0
	case before.State == 0, returns: // users do not list it yet
		return wire.Failed
	case u.State == wire.Alive:
		return wire.Suspect
	}
	return 0
}

// needsAnswer reports whether a member that joins or returns has to answer
// before it counts. Where a cut is in one direction, news still comes from the
// other side. A node that has nearly all members saves those packets, since one
// more decides no majority. A member that has to answer is passed on with a
// Cause.
func (m *Machine) needsAnswer(known bool, u *wire.Update) bool {
	vouched := m.in.answer || m.in.from != wire.Self && m.table.row(m.in.from).present() == 1
	unanswered := u.State == wire.Alive && u.Cause != 0
	switch {
	case m.isLarge() && !known: // if many join at once, each node would ask them all
		return unanswered && m.in.answer
	case m.health.Isolated(), !known && unanswered:
		return true
	case m.now < m.recent.streamsAt && !m.in.answer: // the message may be as old as the pause
		return true
	case !known && !vouched && !m.in.direct && (u.Name != m.in.sender && m.hadContact || m.antiEntropy.isJoining()):
		// Those that knew an earlier process at this address send to it, whether
		// they hear it or not, and it cannot miss members that it never had.
		return true
	case m.table.inMinority() && (known || !m.in.answer):
		return true
	}
	return m.table.missesQuarter() && (unanswered || !vouched || m.in.direct) // a request may have waited for its stream
}

// noteVouched lists a member that users have never seen, if another report of
// it needs no answer. So it is there when a join returns.
func (m *Machine) noteVouched(ref wire.Ref, u *wire.Update) {
	if m.table.row(ref).flags.has(unseen) && u.State == wire.Alive && m.in.answer && !m.needsAnswer(false, u) {
		m.show(ref, 0, protocol.Announced)
	}
}
