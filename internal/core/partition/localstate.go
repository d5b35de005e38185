package partition

import (
	"cmp"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// BeforeChange returns the local state of a member whose row is about to become
// equal to an update. before is the row until now, and seen the state that the
// users see until the change.
func (c *Tracker) BeforeChange(ref wire.Ref, before *wire.Member, u *wire.Update) (seen, local wire.State) {
	if c.table.Peers() != 1 { // a pair may begin, and earlier pings went to other members
		c.send.ResetAsked()
	}
	if c.In.Newcomer && c.In.Sender == u.Name && protocol.Live(u.State) {
		c.noteContact(ref)
	}
	return cmp.Or(c.table.Row(ref).LocalState(), before.State), c.localStateAfter(ref, before, u)
}

// AfterChange checks a changed member that has yet to answer, and marks the
// update for other members accordingly; see needsAnswer.
func (c *Tracker) AfterChange(ref wire.Ref, news *wire.Update) {
	local := c.table.Row(ref).LocalState()
	if news.State == wire.Alive {
		news.Cause = 0
		if local != 0 && !c.table.IsLarge() {
			news.Cause = wire.Silent
		}
	}
	if local != 0 && local != news.State {
		c.sweep.checkSoon(ref)
	}
}

// localStateAfter returns the local state of a member whose row is about to
// become equal to an update. before is the row until now.
func (c *Tracker) localStateAfter(ref wire.Ref, before *wire.Member, u *wire.Update) wire.State {
	r, returns := c.table.Row(ref), before.State == wire.Failed && before.Epoch == u.Epoch
	switch {
	case !protocol.Live(u.State):
		return 0
	case c.prolonged.alone, r.LocalState() == wire.Failed && u.State == wire.Suspect: // a suspicion is no sign of life
		return wire.Failed
	case c.TrustedReturns, c.msg.answer && c.In.Sender == u.Name && (c.In.Newcomer || r.LocalState() == 0):
		return 0
	case r.LocalState() != 0 && before.Epoch == u.Epoch:
		return r.LocalState()
	case r.OnlyTombstone() && !returns && c.needsAnswer(false, u): // a tombstone that was only heard of spares no answer
		return wire.Suspect
	case r.SeenAlive(), !c.needsAnswer(before.State != 0, u) && (!returns || c.table.IsLarge()): // a refutation can outlast its process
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
func (c *Tracker) needsAnswer(known bool, u *wire.Update) bool {
	vouched := c.msg.answer || c.In.From != wire.Self && c.table.Row(c.In.From).SeenAlive()
	unanswered := u.State == wire.Alive && u.Cause != 0
	switch {
	case c.table.IsLarge() && !known: // if many join at once, each node would ask them all
		return unanswered && c.msg.answer
	case c.health.Isolated(), !known && unanswered:
		return true
	case c.Now() < c.recent.streamsAt && !c.msg.answer: // the message may be as old as the pause
		return true
	case !known && !vouched && !c.msg.direct && (u.Name != c.In.Sender && c.hadContact || c.antiEntropy.IsJoining()):
		// Those that knew an earlier process at this address send to it, whether
		// they hear it or not, and it cannot miss members that it never had.
		return true
	case c.table.InMinority() && (known || !c.msg.answer):
		return true
	}
	return c.table.MissesQuarter() && (unanswered || !vouched || c.msg.direct) // a request may have waited for its stream
}

// NoteVouched lists a member that users have never seen, if another report of
// it needs no answer. So it is there when a join returns.
func (c *Tracker) NoteVouched(ref wire.Ref, u *wire.Update) {
	if c.table.Row(ref).Unseen() && u.State == wire.Alive && c.msg.answer && !c.needsAnswer(false, u) {
		c.view.Show(ref, 0, protocol.Announced)
	}
}

// NoteRelayed records that a relay has passed on the ack to a probe. That is an
// answer, since there may be no other way to the member.
func (c *Tracker) NoteRelayed(ref wire.Ref) {
	if !c.sweep.has(ref) {
		c.view.Show(ref, 0, protocol.Refuted)
	}
}
