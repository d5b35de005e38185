package core

import (
	"iter"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// row is the state of one member in 24 bytes. A simulation has up to 4*10^8 of
// them, so rarely used data is elsewhere: the suspicion in Machine.suspicions, the
// time of the last change in table.changed, and the name, address and metadata in a
// shared Identity.
type row struct {
	identity    *Identity // nil if the row is free
	incarnation uint32
	roundTrip   uint32 // in µs, 0 if unknown
	deviation   uint32
	state       wire.State
	refuses     bool // its port refused the last stream, and no packet came since
	flags       flags
	private     wire.State // for the users of this node alone, 0 if it is the same; see solitude
}

// flags are the properties that few members have.
type flags uint8

const (
	// streamsBlocked: the member does not respond over streams.
	streamsBlocked flags = 1 << iota
	// packetsBlocked: the member responds over streams, and not to packets.
	packetsBlocked
	// returned: it was declared failed before, and its process had lived on.
	returned
	// declared: this node itself has declared it failed.
	declared
	// recovered: its last change was the refutation of a suspicion.
	recovered
)

func (f flags) has(flag flags) bool { return f&flag != 0 }

func (f *flags) set(flag flags, on bool) {
	if *f &^= flag; on {
		*f |= flag
	}
}

// table holds the rows by Ref. The row wire.Self is the local member, which
// counts as live until it leaves. Only Machine.setState and Machine.forget
// change it.
type table struct {
	rows  []row
	free  []wire.Ref
	names index
	// sender is the row that find tries first: several rules look up the sender
	// of a message. It may be free by now, or belong to another member.
	sender wire.Ref
	// changed has the time of the last change of the members that have failed or
	// left, and of those that have returned or recovered. Others do not need it.
	changed map[wire.Ref]time.Duration
	live    int
	dead    int
	digest  uint64 // sum over the live members except the local one
}

// find returns the Ref of the member with that name.
func (t *table) find(name string) (wire.Ref, bool) {
	if id := t.rows[t.sender].identity; id != nil && id.Name == name {
		return t.sender, true
	}
	if name == t.rows[wire.Self].identity.Name {
		return wire.Self, true
	}
	return t.names.find(name, t.rows)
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

// noteChange records the time of a change of a member, if it is needed.
func (t *table) noteChange(ref wire.Ref, at time.Duration) {
	if r := &t.rows[ref]; protocol.Live(r.state) && !r.flags.has(returned|recovered) {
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
	t.rows[ref] = row{}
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
