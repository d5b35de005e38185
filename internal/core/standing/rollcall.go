package standing

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/request"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A roll call is a ping that asks: do you list me? A member that does not
// responds with a nack. The releases always ack, but add their verdict if they
// have one.
//
// A verdict alone ends no majority: when a partition heals, the minority's
// verdicts reach all members of the majority. So the node first presents its
// refutation to that one member. Only if a member changes its answer are the
// others asked too. But no majority begins with a verdict either: a member that
// comes back into contact with one counts only after it has been asked.

// rollCall has the answers, and the schedule for further questions.
type rollCall struct {
	// denying has the members whose last answer was no. They are rows of the
	// table, which limits their number. It is nil until it is needed.
	denying map[wire.Ref]bool

	// These report that a member has changed its answer to no, or to yes, since
	// the last round. Others have probably done the same.
	expectNo, expectYes bool

	cursor    wire.Ref      // the member that a round has asked last
	next      time.Duration // of the next round, or step.NoDeadline
	calmUntil time.Duration // the earliest time for a call between rounds
}

const (
	// maxCalls is the maximum number of members with the same last answer that
	// are asked in a round.
	maxCalls = member.LargeCluster
	// quickRounds is the maximum number of rounds in a ProbeTimeout. A large
	// cluster has one.
	quickRounds = 5
	// youngPeriods is the age up to which members may not have heard of this
	// process yet. In a large cluster it is stormPeriods: if all join at once,
	// each node would ask all others.
	youngPeriods, stormPeriods = 2, 30
)

// Deny responds to a roll call whose sender this node does not list as live, and
// reports whether it did.
func (t *Tracker) Deny(from step.Path, msg *wire.Message) bool {
	if !protocol.IsRollCall(msg) {
		return false
	}
	ref, live := t.table.FindPeer(msg.Sender.Name)
	if live && t.table.Is(ref, msg.Sender.Name, msg.Sender.Epoch) && !t.table.LocallyFailed(ref) {
		return false
	}
	nack := t.out.NewResponse(from, protocol.Nack)
	nack.Seq, nack.Target = msg.Seq, t.Cfg.Name
	t.send.AddCorrections(nack, &msg.Sender)
	return true
}

// NoteMessage asks the sender of a message that gives a reason for doubt. counted
// reports that the users saw the sender as alive before the message.
func (t *Tracker) NoteMessage(msg *wire.Message, counted bool) {
	if t.table.NumSeenAlive() > 0 {
		t.stale = false
	}
	t.noteRelayed(msg)
	verdict := t.hasVerdict(msg)
	if !verdict && !t.mayBeUnknown(msg) || t.WholeLists { // memberlist's protocol has no roll calls
		return
	}
	switch ref, live := t.table.FindPeer(msg.Sender.Name); {
	case !live || t.call.denying[ref]:
	case verdict && !counted:
		t.call.record(ref, true)
		t.expect(false)
	case msg.Kind == protocol.Ack && t.Now() >= t.call.calmUntil && t.table.SelfLive():
		t.call.calmUntil = t.Now() + t.ProbeTimeout
		t.ask(ref, t.openRequest(), verdict)
	}
}

// noteRelayed gives the target of a relayed ack the answer of the relay. No roll
// call may reach the target, and the two share their updates.
func (t *Tracker) noteRelayed(msg *wire.Message) {
	if len(t.call.denying) == 0 || msg.Kind != protocol.Ack || !t.table.Peer(t.In.From) {
		return
	}
	if target, live := t.table.FindPeer(msg.Target); live {
		t.call.record(target, t.call.denying[t.In.From])
	}
}

// hasVerdict reports whether a message says that this node is gone or replaced.
func (t *Tracker) hasVerdict(msg *wire.Message) bool {
	return t.refuter.ToldAnything() && slices.ContainsFunc(msg.Updates, func(u wire.Update) bool {
		return u.Name == t.Cfg.Name && (!protocol.Live(u.State) || u.Epoch > t.table.Epoch())
	})
}

// mayBeUnknown reports whether the sender of an ack may have no row for this node.
// Such a member has no verdict either, only another digest.
func (t *Tracker) mayBeUnknown(msg *wire.Message) bool {
	digest := *protocol.ViewDigest(msg)
	if msg.Kind != protocol.Ack || digest <= protocol.NoView || digest == t.send.Digest() {
		return false
	}
	age := (t.Now() - t.Born()) / t.ProbeInterval
	return age >= stormPeriods || age >= youngPeriods && !t.table.IsLarge()
}

func (t *Tracker) openRequest() uint32 {
	return t.Requests.Open(request.Request{Purpose: request.RollCall})
}

// ask sends a roll call. It may refute only what the member has said: a release
// that has forgotten this node would take it in without asking Config.Merge.
func (t *Tracker) ask(ref wire.Ref, seq uint32, refutes bool) {
	ping := t.send.NewPing(ref, seq, t.router.BlocksPackets(ref))
	ping.Payload = protocol.RollCall
	if refutes && !t.refuter.Waiting() {
		t.out.AddUpdate(ping, t.refuter.Update())
	}
}

// ReceiveResponse records the ack or nack to a roll call.
func (t *Tracker) ReceiveResponse(msg *wire.Message) {
	c, ref := &t.call, t.In.From
	denied := msg.Kind == protocol.Nack || t.hasVerdict(msg)
	if !t.table.Peer(ref) || denied == c.denying[ref] {
		return
	}
	c.record(ref, denied)
	t.expect(denied)
}

// expect schedules a round among the members that have yet to give an answer.
func (t *Tracker) expect(denied bool) {
	pause := t.ProbeTimeout
	if !t.table.IsLarge() {
		pause /= quickRounds
	}
	if denied {
		t.call.expectNo = true
	} else {
		t.call.expectYes = true
	}
	t.call.next = min(t.call.next, t.Now()+pause)
}

func (c *rollCall) record(ref wire.Ref, denied bool) {
	if !denied {
		delete(c.denying, ref)
		return
	}
	if c.denying == nil {
		c.denying = make(map[wire.Ref]bool)
	}
	c.denying[ref] = true
}

// NoteChange follows the change of a member. While any member denies this node, a
// new process counts only after it has been asked: all that start later reject an
// expired token.
func (t *Tracker) NoteChange(ref wire.Ref, before *wire.Member) {
	switch {
	case !t.table.Peer(ref):
		t.call.record(ref, false)
	case len(t.call.denying) > 0 && !t.table.Is(ref, before.Name, before.Epoch):
		t.call.record(ref, true)
		t.expect(false)
	}
}

// NumDenying returns the number of live members that do not list this node.
func (t *Tracker) NumDenying() int { return len(t.call.denying) }

// numAliveDenying returns the number of alive members that do not list this node.
func (t *Tracker) numAliveDenying() (n int) {
	for ref := range t.call.denying {
		if t.table.Row(ref).SeenAlive() {
			n++
		}
	}
	return n
}

// Deadline returns the time of the next round, or [step.NoDeadline].
func (t *Tracker) Deadline() time.Duration { return t.call.next }

// Tick runs a round. If no answer has changed, it asks only one denying member,
// in case the rule of admission has.
func (t *Tracker) Tick() {
	c := &t.call
	if t.Now() < c.next {
		return
	}
	c.next = t.Now() + t.ProbeInterval
	switch {
	case len(c.denying) == 0:
		c.denying, c.next = nil, step.NoDeadline
	case !t.table.SelfLive():
	case c.expectNo || c.expectYes:
		if c.expectNo {
			t.askNext(false, maxCalls)
		}
		if c.expectYes {
			t.askNext(true, maxCalls)
		}
	default:
		t.askNext(true, 1)
	}
	c.expectNo, c.expectYes = false, false
}

// askNext asks up to n members whose last answer was a denial, or was not.
func (t *Tracker) askNext(denying bool, n int) {
	c, seq := &t.call, t.openRequest()
	for i := 0; i < t.table.Span() && n > 0; i++ {
		c.cursor = (c.cursor + 1) % wire.Ref(t.table.Span())
		if t.table.Peer(c.cursor) && c.denying[c.cursor] == denying {
			t.ask(c.cursor, seq, denying)
			n--
		}
	}
}
