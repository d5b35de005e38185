package member

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Editor is a Table with the right to add, change and remove other members.
type Editor struct{ Table }

// New returns a table with the local member alone. secret keys the hashes
// of the names.
func New(self Identity, secret uint64, intern func(Identity) *Identity) Editor {
	t := Editor{Table{names: index{secret: secret}, intern: intern, live: 1}}
	t.Add(t.KeepIdentity(self))
	t.rows[wire.Self].state = wire.Alive
	t.selfDigest = t.Self().digest()
	return t
}

// FindSender is Find for the sender of a message.
func (t *Editor) FindSender(name string) (ref wire.Ref, ok bool) {
	t.sender, ok = t.Find(name)
	return t.sender, ok
}

// Add returns a row for a member that is not in the table yet. It has no state.
func (t *Editor) Add(identity *Identity) wire.Ref {
	var ref wire.Ref
	if n := len(t.free); n > 0 {
		ref = t.free[n-1]
		t.free = t.free[:n-1]
	} else {
		ref = wire.Ref(len(t.rows))
		t.rows = append(t.rows, Row{})
	}
	t.rows[ref].identity = identity
	if ref != wire.Self {
		t.names.add(ref, t.rows)
	}
	return ref
}

// Reserve makes space for a list of n members in an empty table. Otherwise the
// table would grow in steps, and keep up to a quarter more memory than it needs.
func (t *Editor) Reserve(n int) {
	t.rows = slices.Grow(t.rows, n)
	t.names.reserve(n, t.rows)
}

// Set makes the row of another member equal to an update, which may refer to a
// packet. at is the time of the change. local is its new local state, or 0.
// Only core.Machine.setState calls it.
func (t *Editor) Set(ref wire.Ref, u *wire.Update, local wire.State, at time.Duration) {
	r := &t.rows[ref]
	isUnseen := r.staysUnseen(u.State, local)
	t.SetLocalState(ref, 0)
	sameProcess := r.identity.Epoch == u.Epoch
	if protocol.Live(r.state) != protocol.Live(u.State) || !sameProcess {
		t.roster++
	}
	t.sum -= r.digest()
	if identity := identityOf(u); *r.identity != identity {
		if r.identity.Addr != identity.Addr {
			r.roundTrip, r.deviation = 0, 0 // the member has moved, perhaps to another site
		}
		if r.identity.Addr != identity.Addr || !sameProcess {
			r.flags &^= streamsBlocked | packetsBlocked // perhaps because of that
		}
		r.identity, r.refuses = t.KeepIdentity(identity), false
	}
	if r.state == wire.Failed && protocol.Live(u.State) {
		r.flags.set(returned, sameProcess)
	}
	if u.State == wire.Failed {
		r.flags.set(declared, u.From == t.Name(wire.Self))
	}
	r.setCause(u)
	t.count(r.state, -1)
	t.count(u.State, +1)
	switch {
	case u.State == wire.Left && r.state != 0 && r.state != wire.Left:
		t.peak--
	case u.State == wire.Failed && r.state == 0 && u.Cause != wire.Ended: // it may live beyond a cut
		t.peak++
	}
	t.present -= r.present()
	r.incarnation, r.state = u.Incarnation, u.State
	t.present, t.peak = t.present+r.present(), max(t.peak, t.Peers())
	t.sum += r.digest()
	t.SetLocalState(ref, local)
	r.flags.set(unseen, isUnseen)
	t.SetChangedAt(ref, at)
	t.version++
}

// Remove frees the row of a member, which must have failed or left.
func (t *Editor) Remove(ref wire.Ref) {
	delete(t.changed, ref)
	t.names.remove(ref, t.rows)
	t.count(t.rows[ref].state, -1)
	t.rows[ref], t.peak = Row{}, min(t.peak, t.Size()-1)
	t.free = append(t.free, ref)
}

// Observe records the round-trip time of a direct probe of a member.
func (t *Editor) Observe(ref wire.Ref, d time.Duration) { t.rows[ref].observe(d) }

// SetChangedAt records the time of a change of a member, if it is needed.
func (t *Table) SetChangedAt(ref wire.Ref, at time.Duration) {
	if r := &t.rows[ref]; protocol.Live(r.state) && !r.flags.has(returned) {
		delete(t.changed, ref)
		return
	}
	if t.changed == nil {
		t.changed = make(map[wire.Ref]time.Duration)
	}
	t.changed[ref] = at
}

// SetSelf sets the identity and the incarnation of the local member.
func (t *Table) SetSelf(identity *Identity, incarnation uint32) {
	t.rows[wire.Self].identity, t.rows[wire.Self].incarnation = identity, incarnation
	t.selfDigest = t.Self().digest()
}

// Leave sets the state of the local member to Left.
func (t *Table) Leave(now time.Duration) {
	t.rows[wire.Self].state = wire.Left
	t.selfDigest = t.Self().digest()
	t.SetChangedAt(wire.Self, now)
	t.count(wire.Alive, -1)
	t.count(wire.Left, +1)
}

// SetLocalState sets the state that the users see, or removes it if it is 0.
func (t *Table) SetLocalState(ref wire.Ref, s wire.State) {
	if t.LocallyFailed(ref) != (s == wire.Failed) {
		t.roster++
	}
	if t.LocallyFailed(ref) {
		t.locallyFailed--
		t.locallyFailedSum -= t.rows[ref].digest()
	}
	t.present -= t.rows[ref].present()
	t.rows[ref].local = s
	if s == wire.Failed {
		t.locallyFailed++
		t.locallyFailedSum += t.rows[ref].digest()
	} else {
		t.rows[ref].flags.set(unseen, false)
	}
	t.present += t.rows[ref].present()
}

// SetRefuses records whether the port of a member refuses connections.
func (t *Table) SetRefuses(ref wire.Ref, refuses bool) { t.rows[ref].refuses = refuses }

// SetAwaited records whether a member has yet to respond to a ping.
func (t *Table) SetAwaited(ref wire.Ref, on bool) { t.rows[ref].flags.set(awaited, on) }

// SetStreamsBlocked sets [Row.StreamsBlocked], and reports whether it changed.
func (t *Table) SetStreamsBlocked(ref wire.Ref, blocked bool) bool {
	return t.setFlag(ref, streamsBlocked, blocked)
}

// SetPacketsBlocked sets [Row.PacketsBlocked], and reports whether it changed.
func (t *Table) SetPacketsBlocked(ref wire.Ref, blocked bool) bool {
	return t.setFlag(ref, packetsBlocked, blocked)
}

func (t *Table) setFlag(ref wire.Ref, flag flags, on bool) (changed bool) {
	changed = t.rows[ref].flags.has(flag) != on
	t.rows[ref].flags.set(flag, on)
	return changed
}

func (t *Table) count(s wire.State, by int) {
	switch {
	case protocol.Live(s):
		t.live += by
	case protocol.ValidState(s):
		t.dead += by
	}
}
