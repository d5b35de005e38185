package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A dismissal is a note on a verdict: a user expects the member not to return,
// so all users see it as left. Its row stays failed, and all rules for failed
// members apply. A row that has left would be wrong for a member that is only
// cut off: nodes believe a departure without a check, and do not search for a
// member that has left.
//
// Nodes that know no dismissals list the member as failed. They are not told
// that it has left, since they would pass that on to nodes that reach it. With
// a Codec that drops the Cause, a dismissal stays at its node, and each
// comparison with that node exchanges whole lists until the member is
// forgotten.

// dismissal is the note for one incarnation of a member.
type dismissal struct {
	by          string
	epoch       uint64
	incarnation uint32
}

// Dismiss dismisses a member if the users of this node see it as failed. It
// returns the state that they saw, or 0 for an unknown name.
func (m *Machine) Dismiss(now time.Duration, name string) wire.State {
	m.begin(now)
	ref, ok := m.table.find(name)
	if !ok {
		return 0
	}
	seen := m.table.view(ref)
	if seen.State == wire.Failed {
		m.noteDismissal(ref, dismissal{m.cfg.Name, seen.Epoch, seen.Incarnation}, true)
	}
	return seen.State
}

func isDismissal(u *wire.Update) bool {
	return u.State == wire.Failed && u.Cause == wire.Dismissed && u.From != ""
}

// applyDismissal applies the dismissal of another node, and its verdict.
func (m *Machine) applyDismissal(u *wire.Update, fromList, spread bool) {
	if protocol.CheckUpdate(u) != nil {
		m.stats.ClaimsInvalid++
		return
	}
	verdict := *u
	verdict.Cause = wire.Silent
	// The suspicion does not wait for a probe, since the dismissal is kept with it.
	if _, live := m.table.findPeer(u.Name); live && (fromList || !m.hadTimeToRefute(u)) {
		verdict.State, verdict.From = wire.Suspect, ""
	}
	m.applyClaim(&verdict, false, spread)
	if ref, ok := m.table.find(u.Name); ok && ref != wire.Self {
		m.noteDismissal(ref, dismissal{u.From, u.Epoch, u.Incarnation}, spread)
	}
}

// hadTimeToRefute reports whether the member of an update has been suspect here
// for the minimum timeout. Until then a dismissal is as doubtful as a verdict in
// a member list: it may be as old. Afterwards it has to count, since relays that
// list the member as failed respond with it, and confirm no suspicion.
func (m *Machine) hadTimeToRefute(u *wire.Update) bool {
	ref, ok := m.table.findPeer(u.Name)
	if !ok || !m.table.is(ref, u.Name, u.Epoch) || m.table.row(ref).incarnation != u.Incarnation {
		return false
	}
	s := m.suspicions.of(ref)
	return s != nil && m.now-s.began >= s.least
}

// covers reports whether d applies to a member, now or when its suspicion ends.
func (d dismissal) covers(seen wire.Member) bool {
	return seen.Epoch == d.epoch && seen.Incarnation == d.incarnation && (seen.State == wire.Suspect || seen.State == wire.Failed)
}

// noteDismissal keeps the first dismissal of a member's incarnation. d may refer
// to a packet.
func (m *Machine) noteDismissal(ref wire.Ref, d dismissal, spread bool) {
	if _, noted := m.dismissals[ref]; noted || !d.covers(m.table.view(ref)) {
		return
	}
	if m.dismissals == nil {
		m.dismissals = make(map[wire.Ref]dismissal)
	}
	d.by = m.table.keepName(d.by)
	m.dismissals[ref] = d
	m.reviewDismissal(ref)
	if spread {
		m.spreadDismissal(ref)
	}
}

// reviewDismissal follows each change that the users see of a member. A sign of
// life ends the dismissal, so that it cannot hide the next failure.
func (m *Machine) reviewDismissal(ref wire.Ref) {
	d, noted := m.dismissals[ref]
	if !noted {
		return
	}
	switch seen := m.table.view(ref); {
	case !d.covers(seen):
		delete(m.dismissals, ref)
	case seen.State == wire.Failed:
		m.out.event(Event{Kind: Dismissed, After: seen, By: d.by})
	}
}

// dismissedBy returns the member that has dismissed a failed row, or "". Other
// nodes are not told while the failure is private; see solitude.
func (m *Machine) dismissedBy(ref wire.Ref) string {
	if m.table.row(ref).state != wire.Failed {
		return ""
	}
	return m.dismissals[ref].by
}

// spreadDismissal gossips the dismissal of a failed row, if it has one.
func (m *Machine) spreadDismissal(ref wire.Ref) {
	if m.dismissedBy(ref) != "" {
		m.cfg.Disseminator.Forget(m.table.name(ref)) // it would take the update for a duplicate of the verdict
		m.gossip.disseminate(m.claim(ref))
		m.gossip.hurry()
	}
}

// dismissalDigest returns the digest of the dismissed rows, or 0 if there are
// none. The hashes of rows leave dismissals out: otherwise each comparison with
// the first release, which keeps none, would find a difference.
func (m *Machine) dismissalDigest() (sum uint64) {
	for ref, d := range m.dismissals {
		if m.dismissedBy(ref) != "" {
			sum += mix(hash(m.table.name(ref), 0) + mix(d.epoch) + uint64(d.incarnation))
		}
	}
	return sum
}
