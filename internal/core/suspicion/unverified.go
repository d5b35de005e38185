package suspicion

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// Unverified holds the accusations of other nodes while this one checks them:
// most failure declarations, and suspicions that come by the dozen. The member
// gets a ping with a suspicion, and its ack refutes both. Otherwise the end of
// a cut would make all members suspect or failed on their own side.
type Unverified struct {
	*step.Env
	table      *member.Table
	out        *step.Outbox
	suspicions *Set

	checked   map[wire.Ref]accusation
	ends      []checkEnd    // the earliest first; may have stale entries
	roundTrip time.Duration // of the last probe, for members that had none
}

// NewUnverified returns an Unverified that holds no accusation.
func NewUnverified(e *step.Env, t *member.Table, out *step.Outbox, suspects *Set) Unverified {
	return Unverified{Env: e, table: t, out: out, suspicions: suspects}
}

type accusation struct {
	wire.Update
	until  time.Duration
	spread bool // others get it once it is applied
}

type checkEnd struct {
	at  time.Duration
	ref wire.Ref
}

// Deadline returns the time at which the next check ends, or step.NoDeadline.
func (h *Unverified) Deadline() time.Duration {
	if len(h.ends) == 0 {
		return step.NoDeadline
	}
	return h.ends[0].at
}

// Tick applies the accusations that were not refuted in time.
func (h *Unverified) Tick(apply func(ref wire.Ref, u wire.Update, spread bool)) {
	for h.Deadline() <= h.Now() {
		ref := h.ends[0].ref
		h.ends = h.ends[1:]
		v, ok := h.checked[ref]
		if !ok || v.until > h.Now() {
			continue
		}
		delete(h.checked, ref)
		if !h.table.Is(ref, v.Name, v.Epoch) || h.suspicions.Downgrades(ref, &v.Update, false) {
			continue
		}
		if known := h.table.Member(ref); wire.Supersedes(&v.Member, &known) {
			apply(ref, v.Update, v.spread)
		}
	}
	if len(h.ends) == 0 {
		h.checked, h.ends = nil, nil
	}
}

// AddTo adds the accusation of its target to a ping, if one is being checked.
func (h *Unverified) AddTo(ping *wire.Message, ref wire.Ref) {
	if len(h.checked) == 0 {
		return
	}
	r := h.table.Row(ref)
	if v, ok := h.checked[ref]; ok && v.Name == r.Identity().Name && (v.Incarnation > r.Incarnation() || v.Incarnation == r.Incarnation() && r.State() == wire.Alive) {
		v.State = wire.Suspect // a failure could begin flap damping
		h.out.AddUpdate(ping, wire.Update{Member: v.Member})
	}
}

// Hold holds an accusation for a time. It returns a copy that does not
// refer to the packet, or false if the accusation is held already.
func (h *Unverified) Hold(ref wire.Ref, u *wire.Update, wait time.Duration, spread bool) (wire.Update, bool) {
	if v, ok := h.checked[ref]; ok && v.Name == u.Name && !wire.Supersedes(&u.Member, &v.Member) {
		h.Stats.ClaimsStale++
		return wire.Update{}, false
	}
	v := accusation{Update: *u, until: h.Now() + wait, spread: spread}
	id := h.table.Row(ref).Identity()
	if !h.table.Row(ref).SameIdentity(u) {
		id = h.table.IdentityOf(u)
	}
	v.Name, v.Addr, v.Meta, v.Token, v.From = id.Name, id.Addr, id.Meta, id.Token, h.table.KeepName(u.From)
	if h.checked == nil {
		h.checked = make(map[wire.Ref]accusation)
	}
	h.checked[ref] = v
	i, _ := slices.BinarySearchFunc(h.ends, v.until+1, func(e checkEnd, t time.Duration) int { return cmp.Compare(e.at, t) })
	h.ends = slices.Insert(h.ends, i, checkEnd{v.until, ref})
	return v.Update, true
}

// HoldsFailure reports whether the failure of a member is being checked.
func (h *Unverified) HoldsFailure(ref wire.Ref) bool { return h.checked[ref].State == wire.Failed }

// NoteRoundTrip records the round-trip time of a probe.
func (h *Unverified) NoteRoundTrip(d time.Duration) { h.roundTrip = d }
