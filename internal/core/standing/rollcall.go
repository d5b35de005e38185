package standing

import (
	"slices"
	"time"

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

	// A lap visits each row once, and asks the members that have yet to give
	// the answer which started it.
	lapDenied bool
	lapLeft   int      // the number of rows that it has yet to visit
	cursor    wire.Ref // the row that was visited last

	next      time.Duration // of the next round, or step.NoDeadline
	calmUntil time.Duration // no doubt leads to a question before
	pingedAt  time.Duration // by a live member
}

const (
	// maxCalls is the maximum number of members that are asked in a round.
	maxCalls = 64
	// lapRounds is the number of rounds of a lap in a ProbeTimeout.
	lapRounds = 5
	// unpingedPeriods is the number of periods without a ping after which this
	// node may be forgotten. On average, a member gets one in each period.
	unpingedPeriods = 5
	// youngPeriods is the age up to which members may not have heard of this
	// process yet. In a join storm, each node would otherwise ask all others.
	youngPeriods = 30
)

// Deny responds to a roll call whose sender this node does not list as live, and
// reports whether it did.
func (t *Tracker) Deny(from step.Path, msg *wire.Message) bool {
	if !protocol.IsRollCall(msg) {
		return false
	}
	ref, live := t.table.FindPeer(msg.Sender.Name)
	if live && t.table.Is(ref, msg.Sender.Name, msg.Sender.Epoch) {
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
	if !counted && t.hasVerdict(msg) && !t.WholeLists {
		if ref, live := t.table.FindPeer(msg.Sender.Name); live && !t.call.denying[ref] {
			t.call.record(ref, true)
			t.startLap(false)
		}
	}
	if !t.table.Peer(t.In.From) {
		return
	}
	switch msg.Kind {
	case protocol.Ping:
		t.call.pingedAt = t.Now()
	case protocol.Refusal:
		if msg.Seq == 0 { // of an update, not of a join
			t.doubt(false)
		}
	case protocol.Ack:
		if t.hasVerdict(msg) {
			t.doubt(true)
		} else if *protocol.ViewDigest(msg) > protocol.NoView && t.isUnpinged() {
			t.doubt(false)
		}
	}
}

// hasVerdict reports whether a message says that this node is gone or replaced.
func (t *Tracker) hasVerdict(msg *wire.Message) bool {
	return t.refuter.ToldAnything() && slices.ContainsFunc(msg.Updates, func(u wire.Update) bool {
		return u.Name == t.Cfg.Name && (!protocol.Live(u.State) || u.Epoch > t.table.Epoch())
	})
}

func (t *Tracker) isUnpinged() bool {
	return t.Now()-t.call.pingedAt > unpingedPeriods*t.ProbeInterval && t.Now()-t.Born() > youngPeriods*t.ProbeInterval
}

// doubt asks the sender of the message in hand, unless its answer is known.
func (t *Tracker) doubt(refutes bool) {
	if t.Now() >= t.call.calmUntil && !t.call.denying[t.In.From] && t.mayAsk() {
		t.call.calmUntil = t.Now() + t.ProbeTimeout
		t.ask(t.In.From, t.openRequest(), refutes)
	}
}

// mayAsk reports whether this node wants to be listed, and its cluster has roll
// calls.
func (t *Tracker) mayAsk() bool { return t.table.SelfLive() && !t.refuter.Waiting() && !t.WholeLists }

func (t *Tracker) openRequest() uint32 {
	return t.Requests.Open(request.Request{Purpose: request.RollCall})
}

// ask sends a roll call. It may refute only what the member has said: a release
// that has forgotten this node would take it in without asking Config.Merge.
func (t *Tracker) ask(ref wire.Ref, seq uint32, refutes bool) {
	ping := t.send.NewPing(ref, seq, t.router.BlocksPackets(ref))
	ping.Payload = protocol.RollCall
	if refutes {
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
	t.startLap(denied)
}

func (t *Tracker) startLap(denied bool) {
	c := &t.call
	if c.lapLeft == 0 {
		c.next = min(c.next, t.Now()+t.ProbeTimeout/lapRounds)
	}
	c.lapDenied, c.lapLeft = denied, t.table.Span()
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

// NoteChange follows the change of a member. While others deny this node, so does
// a new member until it is asked: it has its list from them.
func (t *Tracker) NoteChange(ref wire.Ref, before *wire.Member) {
	switch {
	case !t.table.Peer(ref):
		t.call.record(ref, false)
	case !protocol.Live(before.State) && 2*len(t.call.denying) >= t.table.Peers():
		t.call.record(ref, true)
	}
}

// numDenying returns the number of alive members that do not list this node.
func (t *Tracker) numDenying() (n int) {
	for ref := range t.call.denying {
		if t.table.Row(ref).SeenAlive() {
			n++
		}
	}
	return n
}

// Deadline returns the time of the next round, or [step.NoDeadline].
func (t *Tracker) Deadline() time.Duration { return t.call.next }

// Tick goes on with the lap. Between laps it asks one denying member in each
// period, since the rule of admission may change.
func (t *Tracker) Tick() {
	c := &t.call
	if t.Now() < c.next {
		return
	}
	c.next = t.Now() + t.ProbeInterval
	switch {
	case len(c.denying) == 0:
		c.denying, c.lapLeft, c.next = nil, 0, step.NoDeadline
	case !t.mayAsk():
	case c.lapLeft > 0:
		c.lapLeft -= t.askNext(!c.lapDenied, maxCalls, c.lapLeft)
		c.next = t.Now() + t.ProbeTimeout/lapRounds
	default:
		t.askNext(true, 1, t.table.Span())
	}
}

// askNext asks the next members whose last answer was a denial, or was none. It
// stops after a number of calls or of rows, and returns the number of rows.
func (t *Tracker) askNext(denying bool, calls, rows int) (visited int) {
	c, seq := &t.call, t.openRequest()
	for ; visited < rows && calls > 0; visited++ {
		c.cursor = (c.cursor + 1) % wire.Ref(t.table.Span())
		if t.table.Peer(c.cursor) && c.denying[c.cursor] == denying {
			t.ask(c.cursor, seq, denying)
			calls--
		}
	}
	return visited
}
