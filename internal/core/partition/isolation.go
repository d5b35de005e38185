package partition

import (
	"time"

	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// prolonged is the state of a node that no other one has answered for a long
// time. Either all others failed, or it is cut off. Its users have to know that
// they are alone, so it declares all members failed. But only to them; see
// contact.go. So the node still looks for the members, and tells no other node
// what it decided alone. Otherwise a node that was cut off from 1,000 members
// would accuse all of them when it returns, and each would have to refute that.
//
// After the first answer, a sweep checks each member: it returns, or its local
// failure becomes the state of its row.
type prolonged struct {
	alone bool
	since time.Duration
	// Until outlivedUntil, this node takes itself for the last of a small cluster,
	// which a new process has just joined.
	outlivedUntil time.Duration
}

// maxOutlived is the maximum number of other members of such a cluster.
const maxOutlived = 3

// OutlivedFor returns the age of a local failure that the members which have
// just joined cannot know of, and otherwise 0.
func (c *Tracker) OutlivedFor(ref wire.Ref) uint32 {
	if c.Now() >= c.prolonged.outlivedUntil || !c.table.LocallyFailed(ref) {
		return 0
	}
	return member.Age(min(c.Now()-c.prolonged.since, c.ForgetAfter/2))
}

// endProlonged ends the prolonged isolation, because an answer has arrived. The
// only other member is told that this node declared it failed: it may have been
// paused, and then does not know. With more members, it was this node that the
// others missed.
func (c *Tracker) endProlonged() {
	sender, alone := c.In.From, c.prolonged.alone
	c.prolonged.alone = false
	c.send.ResetAsked()
	if alone && sender == wire.Self && c.table.NumLocallyFailed() <= maxOutlived {
		c.prolonged.outlivedUntil = c.Now() + params.AlonePeriods*c.ProbeInterval
	}
	if !alone || sender == wire.Self { // a new process says nothing about the others
		return
	}
	if c.table.Peers() == 1 {
		c.send.QueueNotice(sender, c.table.Row(sender).Incarnation(), true)
	}
	for ref := range c.table.Refs() {
		if c.TrustedReturns && ref != sender && c.table.LocallyFailed(ref) && !c.table.Row(ref).Refuses() {
			c.view.Show(ref, wire.Suspect, protocol.ProbeFailed)
		}
	}
}

// Present returns the number of members that need to know of the departure. After a
// time alone, those that have not responded yet are most likely gone.
func (c *Tracker) Present() int {
	if c.prolonged.alone {
		return c.table.Peers()
	}
	return c.table.Peers() - c.table.NumLocallyFailed()
}

// GiveUp begins the prolonged isolation if it is time for that, and returns the
// reason.
func (c *Tracker) GiveUp() (protocol.Reason, bool) {
	reason, alone := c.isAlone()
	if alone {
		c.prolonged.alone, c.prolonged.since = true, c.Now()
	}
	return reason, alone
}

// AloneSince returns the start of the last prolonged isolation.
func (c *Tracker) AloneSince() time.Duration { return c.prolonged.since }

// Isolate reports that no member answers this node. It cannot know whether the
// network or all other members failed, so it declares none of them failed yet.
func (c *Tracker) Isolate() {
	if c.health.Isolated() {
		return
	}
	c.out.Event(step.Event{Kind: step.Isolated, Count: c.table.Peers()})
	c.health.NoteIsolated()
	c.sweep.Stop()
	if !c.table.IsLarge() { // otherwise an overload is more likely, and the first answer decides
		c.view.SuspectAll()
	}
}

// endIsolation records an answer. After an isolation it shows that one member
// is back, and the others are asked.
func (c *Tracker) endIsolation() {
	isolated := c.health.Isolated()
	c.suspicions.NoteAnswer(c.health.Unanswered())
	c.health.NoteAnswer()
	if isolated {
		c.out.Event(step.Event{Kind: step.Reconnected})
		c.endProlonged()
		if c.table.IsLarge() && !c.health.Overloaded() {
			c.view.SuspectAll()
		}
		c.sweep.resume()
	}
}

// CheckContact isolates this node if no member has answered for too long. It
// runs at the start of each period.
func (c *Tracker) CheckContact() {
	if !c.inOutage() {
		c.outage = outage{since: c.Now()}
	}
	if c.isCutOff() {
		c.Isolate()
	}
}

// NoteNoTarget records a period without a member to probe, in which no answer
// can be missing. Under the rule NoReconnects, a node that has forgotten its
// members stays isolated.
func (c *Tracker) NoteNoTarget() {
	if !c.NoReconnects || !c.prolonged.alone {
		c.endIsolation()
	}
	c.sweep.NoteCalm(c.Now())
}

// NotePort records whether the port of a member refuses connections.
func (c *Tracker) NotePort(ref wire.Ref, refuses bool) { c.table.SetRefuses(ref, refuses) }

// AllRefuse reports whether the ports of all live members refuse connections.
func (c *Tracker) AllRefuse() bool {
	for ref := range c.table.Refs() {
		if c.table.Peer(ref) && !c.table.Row(ref).Refuses() {
			return false
		}
	}
	return true
}
