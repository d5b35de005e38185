package partition

import (
	"time"

	"github.com/swim-go/swim/internal/core/antientropy"
	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/send"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/core/suspicion"
	"github.com/swim-go/swim/internal/core/view"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Contact means that another node answers this one. That its packets arrive
// is not enough, and neither is the word of others that it lives.
//
// The rows have the states that the cluster shares. The users of this node may
// see a worse, local state: a member is suspect to them if it has missed a
// check (sweep.go), and failed if this node has given up all members
// (isolation.go) or has yet to verify its join or return (localstate.go). As a
// rule, only an answer of the member ends that, or the answers of a sample
// (sample.go). So swim.Node.Majority can count the members that the users see
// as alive.

// Tracker tracks whether other members answer this node.
type Tracker struct {
	*step.Env
	table       *member.Table
	out         *step.Outbox
	health      *health.Local
	suspicions  *suspicion.Set
	view        *view.View
	send        *send.Sender
	antiEntropy *antientropy.Syncer
	sweep       *Sweep

	recent     recent
	prolonged  prolonged
	outage     outage
	hadContact bool
	answerer   wire.Ref // the member that answered last, or wire.Self
	msg        evidence
}

// evidence is what the message in hand shows. It is empty during other inputs.
type evidence struct {
	answer bool // its sender hears this node
	direct bool // its sender has turned to this process: it joins, or has a message for it
}

// NewTracker returns the Tracker of a node that has had no contact yet.
func NewTracker(
	e *step.Env, t *member.Table, out *step.Outbox, h *health.Local, suspects *suspicion.Set,
	v *view.View, sn *send.Sender, lists *antientropy.Syncer, sweep *Sweep,
) Tracker {
	return Tracker{
		Env: e, table: t, out: out, health: h, suspicions: suspects, view: v, send: sn, antiEntropy: lists, sweep: sweep,
	}
}

// Begin starts another input.
func (c *Tracker) Begin() { c.msg = evidence{} }

// Alone reports whether this node has given up all members.
func (c *Tracker) Alone() bool { return c.prolonged.alone }

// LastContact returns the time of the last stream from a member, and the member
// that answered last.
func (c *Tracker) LastContact() (time.Duration, wire.Ref) { return c.recent.streamedAt, c.answerer }

// NoteClosed records that a paused member has closed a stream.
func (c *Tracker) NoteClosed() { c.recent.closedAt = c.Now() }

// isAnswer reports whether a message shows that its sender hears this node, and
// did so lately: a paused process responds to old pings, and finds old streams.
func (c *Tracker) isAnswer(from step.Path, msg *wire.Message) bool {
	switch msg.Kind {
	case protocol.Ack, protocol.Nack, protocol.Comparison, protocol.Receipt:
		return !c.In.Unvetted && c.Requests.Recent(msg.Seq)
	case protocol.SyncReply, protocol.Refusal:
		return true // a request for a list comes just after another answer, or over a stream
	}
	return from.Stream && c.Now() >= c.recent.streamsAt // a stream needs both directions
}

// recent has the times by which streams are judged, which have no request number.
type recent struct {
	streamsAt  time.Duration // before, streams may have waited for this process
	streamedAt time.Duration // of the last stream from a member
	closedAt   time.Duration // of the last stream that a paused member has closed, perhaps as it woke
}

// longPausePeriods is the length from which on a pause is long.
const longPausePeriods = 2

// NotePause makes all that has waited for this process old, if the pause was
// long. Suspects may have returned meanwhile, so they get another final probe.
func (c *Tracker) NotePause(pause time.Duration) {
	if pause >= longPausePeriods*c.ProbeInterval {
		c.Requests.NotePause()
		c.recent.streamsAt = c.Now() + c.ProbeTimeout
		c.suspicions.RepeatFinalProbes()
	}
	c.sweep.notePause(pause)
}

// NoteMessage records that a message has arrived from another node. It calls
// fail for a member whose local failure has to become the state of its row.
func (c *Tracker) NoteMessage(from step.Path, msg *wire.Message, fail func(wire.Ref)) {
	sender := c.In.From
	c.health.NoteMessage(sender, from.Stream)
	c.table.SetRefuses(sender, false)
	c.send.NoteMessage()
	c.msg.direct = msg.Kind == protocol.Sync || msg.Kind == protocol.User
	c.msg.answer = c.isAnswer(from, msg)
	if sender != wire.Self {
		c.noteContact(sender)
		if from.Stream && c.msg.answer {
			c.recent.streamedAt = c.Now()
		}
	} else if c.msg.answer && msg.Kind == protocol.Ack && c.antiEntropy.IsRestart(&msg.Sender) {
		c.endIsolation() // otherwise the next process of a member would begin as failed
	} else if ref, live := c.table.FindPeer(msg.Sender.Name); live && c.In.Replaced && c.prolonged.alone {
		fail(ref) // its clock may be behind, and it waits for that failure to take the name
	}
	if !c.hadContact && (c.msg.answer || c.msg.direct) {
		c.noteFirstContact()
	}
	switch r := c.table.Row(sender); {
	case r.LocalState() == 0 || c.prolonged.alone:
	case r.LocalState() != wire.Failed:
		if c.msg.answer && !c.sweep.has(sender) { // otherwise it may be older than the check
			c.view.Show(sender, 0, protocol.Refuted)
		}
	case c.msg.answer && r.State() == wire.Alive, msg.Kind == protocol.SyncReply: // a suspect may fail twice, but a join needs its seed
		c.view.Show(sender, 0, protocol.Refuted)
	case msg.Kind == protocol.User: // users get no messages from a failed member
		c.view.Show(sender, wire.Suspect, protocol.ProbeFailed)
	}
}

// noteContact records that the message in hand is from a live member, or has
// just made its sender one. Others are no contact: a rejected process answers
// too, and so does one that has taken over the address of a member.
func (c *Tracker) noteContact(ref wire.Ref) {
	c.send.ResetAsked()
	if c.msg.answer {
		c.answerer = ref
		c.endIsolation()
	}
}

// noteFirstContact asks the members that this process has only heard of so far.
// They may have sent to an earlier one at its address, and not hear this one.
func (c *Tracker) noteFirstContact() {
	c.hadContact = true
	for ref := range c.table.Refs() {
		if ref != c.In.From && !c.TrustedReturns && c.view.Suspect(ref) {
			c.sweep.checkSoon(ref)
		}
	}
}

// HadContact reports whether another node has ever answered this process.
func (c *Tracker) HadContact() bool { return c.hadContact }
