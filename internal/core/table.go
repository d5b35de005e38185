package core

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// table holds the rows by Ref. The row wire.Self is the local member, which
// counts as live until it leaves. Only its own methods change it, so its counts
// and its digest always fit its rows.
type table struct {
	rows   []row
	free   []wire.Ref
	names  index
	intern func(Identity) *Identity // Config.Intern
	// sender is the row that find tries first: several rules look up the sender
	// of a message. It may be free by now, or belong to another member.
	sender wire.Ref
	// changed has the time of the last change of the members that have failed or
	// left, and of those that have returned. Others do not need it.
	changed map[wire.Ref]time.Duration
	live    int
	dead    int
	// privatelyFailed is the number of live members that are unsettled.
	privatelyFailed int
	// present is the number of other members that the users see as alive, and
	// peak the greatest number that were live together and have not left.
	present, peak int
	sum           uint64 // of the digests of the rows, except the local one
	unsettledSum  uint64 // the part of that from unsettled members
	selfDigest    uint64 // of that one; each ping and ack needs it
	version       uint64 // grows with each call of set
}

// newTable returns a table with the local member alone. secret keys the hashes
// of the names.
func newTable(self Identity, secret uint64, intern func(Identity) *Identity) table {
	t := table{names: index{secret: secret}, intern: intern, live: 1}
	t.add(t.keepIdentity(self))
	t.rows[wire.Self].state = wire.Alive
	t.selfDigest = t.self().digest()
	return t
}

// row returns a row for reading. A copy would take longer than most uses.
func (t *table) row(ref wire.Ref) *row { return &t.rows[ref] }

// self returns the row of the local member.
func (t *table) self() *row { return t.row(wire.Self) }

// epoch returns the epoch of the local member.
func (t *table) epoch() uint64 { return t.self().identity.Epoch }

// find returns the Ref of the member with that name.
func (t *table) find(name string) (wire.Ref, bool) {
	if id := t.rows[t.sender].identity; id != nil && id.Name == name {
		return t.sender, true
	}
	if name == t.rows[wire.Self].identity.Name {
		return wire.Self, true
	}
	if name == "" { // most updates have no accuser
		return 0, false
	}
	return t.names.find(name, t.rows)
}

// findSender is find for the sender of a message.
func (t *table) findSender(name string) (ref wire.Ref, ok bool) {
	t.sender, ok = t.find(name)
	return t.sender, ok
}

// findPeer is find for a live member other than the local one.
func (t *table) findPeer(name string) (wire.Ref, bool) {
	ref, ok := t.find(name)
	return ref, ok && t.peer(ref)
}

// known reports whether ref refers to a member in any state.
func (t *table) known(ref wire.Ref) bool {
	return ref >= 0 && int(ref) < len(t.rows) && t.rows[ref].identity != nil
}

// peer reports whether ref refers to a live member other than the local one.
func (t *table) peer(ref wire.Ref) bool {
	return ref != wire.Self && t.known(ref) && protocol.Live(t.rows[ref].state)
}

// peers returns the number of live members without the local one.
func (t *table) peers() int {
	if protocol.Live(t.rows[wire.Self].state) {
		return t.live - 1
	}
	return t.live
}

func (t *table) member(ref wire.Ref) wire.Member {
	r := &t.rows[ref]
	return wire.Member{
		Name: r.identity.Name, Addr: r.identity.Addr, Meta: r.identity.Meta, Token: r.identity.Token, Epoch: r.identity.Epoch,
		Incarnation: r.incarnation, State: r.state,
	}
}

// claim returns a row as an update, without an accuser.
func (t *table) claim(ref wire.Ref, now time.Duration) wire.Update {
	u := wire.Update{Member: t.member(ref)}
	if u.State == wire.Failed || u.State == wire.Left {
		u.Age, u.Cause = age(now-t.changed[ref]), t.rows[ref].cause()
	}
	return u
}

// age returns a time in seconds, rounded up. Otherwise a tombstone would become
// younger each time that it is sent.
func age(d time.Duration) uint32 { return uint32((max(d, 0) + time.Second - 1) / time.Second) }

// view returns a member as the users of this node see it.
func (t *table) view(ref wire.Ref) wire.Member {
	member := t.member(ref)
	if private := t.rows[ref].private; private != 0 {
		member.State = private
	}
	return member
}

// unsettled reports that this node has declared the member failed alone, and
// has not heard yet whether it lives. Others are not told that it does.
func (t *table) unsettled(ref wire.Ref) bool { return t.rows[ref].private == wire.Failed }

// failedSince reports whether another member is failed, or was after a time and
// its process had lived on.
func (t *table) failedSince(name string, since time.Duration) bool {
	ref, ok := t.find(name)
	if !ok || ref == wire.Self {
		return false
	}
	r := &t.rows[ref]
	return r.state == wire.Failed || r.flags.has(returned) && t.changed[ref] > since
}

// allRefuse reports whether the ports of all live members refuse connections.
func (t *table) allRefuse() bool {
	for ref := range t.refs() {
		if t.peer(ref) && !t.rows[ref].refuses {
			return false
		}
	}
	return true
}

func (t *table) name(ref wire.Ref) string { return t.rows[ref].identity.Name }
func (t *table) addr(ref wire.Ref) string { return t.rows[ref].identity.Addr }

// is reports whether ref still refers to the process with that name and epoch.
// Rows are used again, and members restart.
func (t *table) is(ref wire.Ref, name string, epoch uint64) bool {
	if !t.known(ref) {
		return false
	}
	identity := t.rows[ref].identity
	return identity.Epoch == epoch && identity.Name == name
}

// add returns a row for a member that is not in the table yet. It has no state.
func (t *table) add(identity *Identity) wire.Ref {
	var ref wire.Ref
	if n := len(t.free); n > 0 {
		ref = t.free[n-1]
		t.free = t.free[:n-1]
	} else {
		ref = wire.Ref(len(t.rows))
		t.rows = append(t.rows, row{})
	}
	t.rows[ref].identity = identity
	if ref != wire.Self {
		t.names.add(ref, t.rows)
	}
	return ref
}

// reserve makes space for a list of n members in an empty table. Otherwise the
// table would grow in steps, and keep up to a quarter more memory than it needs.
func (t *table) reserve(n int) {
	t.rows = slices.Grow(t.rows, n)
	t.names.reserve(n, t.rows)
}

// set makes the row of another member equal to an update, which may refer to a
// packet. at is the time of the change. Only Machine.setState calls it.
func (t *table) set(ref wire.Ref, u *wire.Update, private wire.State, at time.Duration) {
	r := &t.rows[ref]
	isUnseen := private == wire.Failed && (r.state == 0 || r.flags.has(unseen))
	t.setPrivate(ref, 0)
	sameProcess := r.identity.Epoch == u.Epoch
	t.sum -= r.digest()
	if identity := identityOf(u); *r.identity != identity {
		if r.identity.Addr != identity.Addr {
			r.roundTrip, r.deviation = 0, 0 // the member has moved, perhaps to another site
		}
		if r.identity.Addr != identity.Addr || !sameProcess {
			r.flags &^= streamsBlocked | packetsBlocked // perhaps because of that
		}
		r.identity, r.refuses = t.keepIdentity(identity), false
	}
	if r.state == wire.Failed && protocol.Live(u.State) {
		r.flags.set(returned, sameProcess)
	}
	if u.State == wire.Failed {
		r.flags.set(declared, u.From == t.name(wire.Self))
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
	t.present, t.peak = t.present+r.present(), max(t.peak, t.peers())
	t.sum += r.digest()
	t.setPrivate(ref, private)
	r.flags.set(unseen, isUnseen)
	t.noteChange(ref, at)
	t.version++
}

// setSelf sets the identity and the incarnation of the local member.
func (t *table) setSelf(identity *Identity, incarnation uint32) {
	t.rows[wire.Self].identity, t.rows[wire.Self].incarnation = identity, incarnation
	t.selfDigest = t.self().digest()
}

// leave sets the state of the local member to Left.
func (t *table) leave(now time.Duration) {
	t.rows[wire.Self].state = wire.Left
	t.selfDigest = t.self().digest()
	t.noteChange(wire.Self, now)
	t.count(wire.Alive, -1)
	t.count(wire.Left, +1)
}

// setPrivate sets the state that the users see, or removes it if it is 0.
func (t *table) setPrivate(ref wire.Ref, s wire.State) {
	if t.unsettled(ref) {
		t.privatelyFailed--
		t.unsettledSum -= t.rows[ref].digest()
	}
	t.present -= t.rows[ref].present()
	if t.rows[ref].private = s; s == wire.Failed {
		t.privatelyFailed++
		t.unsettledSum += t.rows[ref].digest()
	} else {
		t.rows[ref].flags.set(unseen, false)
	}
	t.present += t.rows[ref].present()
}

// inMinority reports whether the users see at most half of the cluster alive.
func (t *table) inMinority() bool { return 2*(t.present+1) <= t.peak+1 }

// missesQuarter reports whether they see at most three quarters.
func (t *table) missesQuarter() bool { return 4*(t.present+1) <= 3*(t.peak+1) }

// setRefuses records whether the port of a member refuses connections.
func (t *table) setRefuses(ref wire.Ref, refuses bool) { t.rows[ref].refuses = refuses }

// observe records the round-trip time of a direct probe of a member.
func (t *table) observe(ref wire.Ref, d time.Duration) { t.rows[ref].observe(d) }

// setBlocked records whether a member's streams or packets are blocked, and
// reports whether that is a change.
func (t *table) setBlocked(ref wire.Ref, path flags, blocked bool) bool {
	changed := t.rows[ref].flags.has(path) != blocked
	t.rows[ref].flags.set(path, blocked)
	return changed
}

// noteChange records the time of a change of a member, if it is needed.
func (t *table) noteChange(ref wire.Ref, at time.Duration) {
	if r := &t.rows[ref]; protocol.Live(r.state) && !r.flags.has(returned) {
		delete(t.changed, ref)
		return
	}
	if t.changed == nil {
		t.changed = make(map[wire.Ref]time.Duration)
	}
	t.changed[ref] = at
}

func (t *table) remove(ref wire.Ref) {
	delete(t.changed, ref)
	t.names.remove(ref, t.rows)
	t.count(t.rows[ref].state, -1)
	t.rows[ref], t.peak = row{}, min(t.peak, t.size()-1)
	t.free = append(t.free, ref)
}

func (t *table) count(s wire.State, by int) {
	switch {
	case protocol.Live(s):
		t.live += by
	case protocol.ValidState(s):
		t.dead += by
	}
}

// size returns the number of members in any state.
func (t *table) size() int { return t.live + t.dead }

// oldestDead returns the failed or departed member that has been gone for the
// longest time.
func (t *table) oldestDead() (wire.Ref, bool) {
	oldest, found := wire.Self, false
	if t.dead == 0 {
		return oldest, false
	}
	for i := range t.rows {
		ref := wire.Ref(i)
		if ref == wire.Self || !t.known(ref) || protocol.Live(t.rows[i].state) {
			continue
		}
		if !found || t.changed[ref] < t.changed[oldest] {
			oldest, found = ref, true
		}
	}
	return oldest, found
}

// refs returns an iterator over all members except the local one, in the order
// of the rows.
func (t *table) refs() iter.Seq[wire.Ref] {
	return func(yield func(wire.Ref) bool) {
		for i := 1; i < len(t.rows); i++ {
			if t.rows[i].identity != nil && !yield(wire.Ref(i)) {
				return
			}
		}
	}
}

// keepIdentity returns a copy of an identity that does not refer to the packet.
func (t *table) keepIdentity(id Identity) *Identity {
	if t.intern != nil {
		return t.intern(id)
	}
	return &Identity{
		Name: strings.Clone(id.Name), Addr: strings.Clone(id.Addr),
		Meta: strings.Clone(id.Meta), Token: strings.Clone(id.Token), Epoch: id.Epoch,
	}
}

// keepName returns a copy of a name that does not refer to the packet. If it is
// the name of a member, it needs no memory.
func (t *table) keepName(name string) string {
	if ref, ok := t.find(name); ok {
		return t.name(ref)
	}
	return strings.Clone(name)
}

// setAwaited records whether a member has yet to respond to a ping.
func (t *table) setAwaited(ref wire.Ref, on bool) { t.rows[ref].flags.set(awaited, on) }
