package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// applyUpdate applies an update from another node, if it overrides the known
// state of the member. In [wire.Supersedes] the epoch decides, then the
// incarnation, then the state (SWIM 4.2). There are two differences from SWIM:
// a failed member can return with a higher incarnation, and a reported failure
// usually waits for a ping from this node; see verify.go.
//
// fromList means that the update comes from a whole member list, and may be old.
// spread means that this node passes it on (SWIM 4.1).
func (m *Machine) applyUpdate(received *wire.Update, fromList, spread bool) {
	if protocol.CheckUpdate(received) != nil || m.tooFarAhead(received.Epoch) {
		m.env.Stats.ClaimsInvalid++
		return
	}
	ref, known := m.table.Find(received.Name)
	if known && ref == wire.Self {
		m.refuter.Apply(received)
		return
	}
	u := *received
	if u.Cause > wire.Ended { // of a later version, or misplaced
		u.Cause = 0
	}
	if m.env.In.Replaced && (u.State == wire.Suspect || u.State == wire.Failed) {
		m.env.Stats.ClaimsStale++ // a kernel still sends the streams of an ended process when a cut heals
		return
	}
	if !known {
		m.addMember(&u, spread)
		return
	}
	if m.suspicions.Downgrades(ref, received, fromList) {
		// It has no accuser, because no member has probed the suspect just now.
		u.State, u.From = wire.Suspect, ""
	}
	before := m.table.Member(ref)
	switch {
	case wire.Supersedes(&u.Member, &before):
		if applies := m.onNewerUpdate(ref, &u, fromList, spread); applies {
			m.setState(ref, &u, reasonOf(&u), spread)
		}
	case u.State == wire.Suspect && sameState(&u.Member, &before):
		m.confirm(ref, u.From, u.Cause)
	default:
		m.env.Stats.ClaimsStale++
		m.onStaleUpdate(ref, &before, &u)
	}
}

// addMember applies an update about an unknown member. Failed members are added
// and gossiped as well, so that older updates do not bring them back.
func (m *Machine) addMember(u *wire.Update, spread bool) {
	if adds := m.onUnknownMember(u, spread); adds {
		ref := m.table.Add(m.table.IdentityOf(u))
		m.setState(ref, u, reasonOf(u), spread)
	}
}

// setState changes the state of another member, starts or stops its suspicion
// timer, and gossips the change if spread is set. No other function changes that
// state. u may refer to a packet, so setState copies the strings.
func (m *Machine) setState(ref wire.Ref, u *wire.Update, reason protocol.Reason, spread bool) {
	var before wire.Member // zero for a new member
	if protocol.ValidState(m.table.Row(ref).State()) {
		before = m.table.Member(ref)
	}
	at := m.env.Now()
	if !protocol.Live(u.State) {
		at = m.goneSince(u)
	}
	seen, local := m.onChanging(ref, &before, u)
	m.table.Set(ref, u, local, at)
	m.env.Stats.ClaimsApplied++

	news := wire.Update{Member: m.table.Member(ref), From: m.table.KeepName(u.From), Age: u.Age, Cause: u.Cause}
	m.router.NoteChange(ref, &before, &news.Member, news.From)
	if news.State == wire.Suspect {
		m.startSuspicion(ref, news.From, news.Cause)
	} else {
		m.suspicions.Stop(ref, news.State)
	}
	m.onChanged(ref, &before, seen, &news, reason)

	if spread {
		m.gossip.Disseminate(news)
		if news.State == wire.Left || news.State == wire.Failed && before.State != wire.Suspect {
			m.gossip.Hurry()
		}
	}
	m.view.SpreadForceLeave(ref) // last, since it replaces that update
}

// sameState reports whether a and b have the same epoch, incarnation and state.
func sameState(a, b *wire.Member) bool {
	return a.Epoch == b.Epoch && a.Incarnation == b.Incarnation && a.State == b.State
}

// maxEpochLead is the maximum by which the epoch in a message may
// exceed the local one: 73 years in nanoseconds, so no wrong clock
// exceeds it. Without the limit, a member could not refute a forged
// update with the greatest possible epoch.
const maxEpochLead = 1 << 61

// tooFarAhead reports whether an epoch is so high that the member could not
// refute it.
func (m *Machine) tooFarAhead(epoch uint64) bool {
	limit := m.env.Cfg.Epoch + uint64(max(m.env.Now()-m.env.Born(), 0)) + maxEpochLead
	return epoch > limit
}

// goneSince returns the time at which the member of an update failed or left.
// It counts the age of the update, or members would hand an old tombstone to
// each other without end.
func (m *Machine) goneSince(u *wire.Update) time.Duration {
	return m.env.Now() - time.Duration(u.Age)*time.Second
}

// reasonOf returns the reason that the users get for the state in an update.
// Alive and Left come from the member itself, the others from an accuser.
func reasonOf(u *wire.Update) protocol.Reason {
	switch u.State {
	case wire.Suspect:
		return protocol.Accused
	case wire.Failed:
		return failureReason(u.Cause)
	}
	return protocol.Announced
}

// failureReason returns the reason for a failure with a cause.
func failureReason(cause wire.Cause) protocol.Reason {
	switch cause {
	case wire.Silent:
		return protocol.Expired
	case wire.Paused:
		return protocol.Paused
	case wire.Ended:
		return protocol.ProcessEnded
	}
	return protocol.Accused
}
