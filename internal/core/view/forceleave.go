package view

import (
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A force-leave, which users know as swim.Node.Dismiss, is a note on a failure
// declaration: a user expects the member not to return, so all users see it as
// left. Its row stays failed, and all rules for failed members apply. A row
// that has left would be wrong for a member that is only cut off: nodes accept
// a departure without a check, and do not search for a member that has left.
//
// Nodes that know no force-leaves list the member as failed. They are not told
// that it has left, since they would pass that on to nodes that reach it. With
// a Codec that drops the Cause, a force-leave stays at its node, and each
// comparison with that node exchanges whole lists until the member is
// forgotten.
//
// A write-off is a force-leave without an author, of a member that has failed or
// left. It spreads in the same way, but users see no change: it only tells
// package ring that the member is not expected back.

// forceLeave is the note for one incarnation of a member.
type forceLeave struct {
	by          string // "" in a write-off
	epoch       uint64
	incarnation uint32
}

// covers reports whether d applies to a member, now or when its suspicion ends.
func (d forceLeave) covers(seen wire.Member) bool {
	return seen.Epoch == d.epoch && seen.Incarnation == d.incarnation && seen.State != wire.Alive
}

// ForceLeave keeps the first force-leave of a member's incarnation, which also
// replaces a write-off. by may refer to a packet.
func (v *View) ForceLeave(ref wire.Ref, by string, of *wire.Member, spread bool) {
	d := forceLeave{by, of.Epoch, of.Incarnation}
	old, noted := v.forceLeaves[ref]
	isNews := !noted || old.by == "" && by != ""
	if !isNews || !d.covers(v.table.View(ref)) {
		return
	}
	if v.forceLeaves == nil {
		v.forceLeaves = make(map[wire.Ref]forceLeave)
	}
	d.by = v.table.KeepName(d.by)
	v.forceLeaves[ref] = d
	v.reviewForceLeave(ref)
	if spread {
		v.SpreadForceLeave(ref)
	}
}

// reviewForceLeave follows each change that the users see of a member. A sign
// of life ends the force-leave, so that it cannot hide the next failure.
func (v *View) reviewForceLeave(ref wire.Ref) {
	d, noted := v.forceLeaves[ref]
	if !noted {
		return
	}
	switch seen := v.table.View(ref); {
	case !d.covers(seen):
		delete(v.forceLeaves, ref)
	case seen.State == wire.Failed && d.by != "":
		v.out.Event(step.Event{Kind: step.Dismissed, After: seen, By: d.by})
	}
}

// Forced reports whether a user has forced a member to leave, also if its failure
// is only a local state.
func (v *View) Forced(ref wire.Ref) bool { return v.forceLeaves[ref].by != "" }

// WrittenOff returns the names of the members with a force-leave or a write-off.
func (v *View) WrittenOff() map[string]bool {
	names := make(map[string]bool, len(v.forceLeaves))
	for ref := range v.forceLeaves {
		names[v.table.Name(ref)] = true
	}
	return names
}

// ForcedBy returns the member that has forced a failed member to leave,
// protocol.WriteOff, or "". Other nodes are not told while the failure is only a
// local state; see partition/isolation.go.
func (v *View) ForcedBy(ref wire.Ref) string {
	state := v.table.Row(ref).State()
	if protocol.Live(state) {
		return ""
	}
	d, noted := v.forceLeaves[ref]
	if noted && (d.by == "" || state == wire.Left) {
		return protocol.WriteOff
	}
	return d.by
}

// MarkForceLeave adds the force-leave of a row to its update, if it has one.
func (v *View) MarkForceLeave(ref wire.Ref, u *wire.Update) {
	switch by := v.ForcedBy(ref); by {
	case "":
	case protocol.WriteOff:
		u.From = by
	default:
		u.From, u.Cause = by, wire.Dismissed
	}
}

// SpreadForceLeave gossips the force-leave of a row, if it has one.
func (v *View) SpreadForceLeave(ref wire.Ref) {
	if v.ForcedBy(ref) != "" {
		u := v.table.Update(ref, v.Now())
		v.MarkForceLeave(ref, &u)
		v.gossip.Replace(u)
		v.gossip.Hurry()
	}
}

// ForceLeaveDigest returns the digest of the rows with a force-leave, or 0 if
// there are none. The hashes of rows omit force-leaves: otherwise each
// comparison with the first release, which keeps none, would find a difference.
func (v *View) ForceLeaveDigest() (sum uint64) {
	for ref, d := range v.forceLeaves {
		id := member.Mix(member.Hash(v.table.Name(ref), 0) + member.Mix(d.epoch) + uint64(d.incarnation))
		switch v.ForcedBy(ref) {
		case "":
		case protocol.WriteOff:
			sum += member.Mix(id)
		default:
			sum += id
		}
	}
	return sum
}
