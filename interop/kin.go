package interop

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Swim nodes recognise each other by one more field in the messages that name
// them. Members of memberlist skip unknown fields, and do not pass them on.
//
//   - Pings and acks have it, so it tells about the process that sent the packet.
//     Its absence does too: a process of memberlist has taken that name. The value
//     is the time in milliseconds since any swim node knew of such a process, as
//     far as the sender has heard. So all know within a few probe intervals.
//   - Alive messages and the rows of member lists have it too, if the node that
//     sends them knows that the member is a swim node. So a new member of a
//     cluster of swim nodes is known as one at once. This counts only if the
//     message brings news of the member, since others may not know yet that
//     another process has its name.
//
// All other members count as those of memberlist.

// markField is the name of the field.
const markField = "Swim"

// mark adds the field to a message or row. Its number of fields is at b[at].
func mark(b []byte, at int, value uint32) []byte {
	b[at]++
	return appendNumber(appendBytes(b, markField), value)
}

// kin has the known processes of members.
type kin struct {
	mu      sync.RWMutex
	members map[string]process
	most    int // the number of members at which those are removed that are gone

	// foreignAt is when any swim node last knew of a process of memberlist, in
	// nanoseconds since born.
	foreignAt atomic.Int64
	born      time.Time
}

// process is the one that had the name of a member at an address and incarnation.
type process struct {
	addr        string
	incarnation uint32
	swim        bool
}

// minKin is the least number of members at which some are removed.
const minKin = 64

func (k *kin) find(name string) process {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.members[name]
}

// set sets the process of a member. known reports whether there is a member of
// that name.
func (k *kin) set(name string, p process, known func(name string) bool) {
	if k.find(name) == p {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.members == nil {
		k.members, k.most = make(map[string]process), minKin
	}
	k.members[name] = p
	if len(k.members) <= k.most {
		return
	}
	for other := range k.members {
		if other != name && !known(other) {
			delete(k.members, other)
		}
	}
	k.most = max(2*len(k.members), minKin)
}

// swim reports whether a member is a swim node, as far as is known.
func (k *kin) swim(m *wire.Member) bool {
	p := k.find(m.Name)
	return p.swim && p.addr == m.Addr
}

// noteForeign notes that a swim node knew of a process of memberlist some time ago.
func (k *kin) noteForeign(ago time.Duration) {
	at := int64(time.Since(k.born) - ago)
	for {
		last := k.foreignAt.Load()
		if at <= last || k.foreignAt.CompareAndSwap(last, at) {
			return
		}
	}
}

// maxQuiet is the longest time that is told. A node that starts tells it, too.
const maxQuiet = time.Hour

// Foreign reports whether a live member is no swim node, as far as is known. The
// node calls it.
func (t *Transport) Foreign(m *wire.Member) bool {
	if t.kin.swim(m) {
		return false
	}
	t.kin.noteForeign(0)
	return true
}

// Quiet returns the time since any swim node knew of a live member that is none,
// or an hour if that is longer. The node calls it.
func (t *Transport) Quiet() time.Duration {
	return min(time.Since(t.kin.born)-time.Duration(t.kin.foreignAt.Load()), maxQuiet)
}

// markOwn marks a ping or an ack of this node.
func (t *Transport) markOwn(b []byte) []byte { return mark(b, 1, uint32(t.Quiet().Milliseconds())) }

// markMember marks the announcement of a member, if it is a swim node.
func (t *Transport) markMember(b []byte, at int, m *wire.Member) []byte {
	if m.Name == t.host.Name || t.kin.swim(m) {
		return mark(b, at, 0)
	}
	return b
}

// noteAnnounced notes whether the announcement of a member has the mark. known
// is the member as the node knows it, or zero.
func (t *Transport) noteAnnounced(m, known *wire.Member, marked bool) {
	if !protocol.Live(known.State) || m.Incarnation > t.kin.find(m.Name).incarnation {
		t.kin.set(m.Name, process{m.Addr, m.Incarnation, marked}, t.knows)
	}
}

// noteHeard notes whether a ping or an ack of a member has the mark.
func (t *Transport) noteHeard(name string, r *record) {
	m, ok := t.host.Member(name)
	if !ok || name == t.host.Name {
		return
	}
	if r.swim {
		t.kin.noteForeign(time.Duration(r.quiet) * time.Millisecond)
	}
	p := process{m.Addr, m.Incarnation, r.swim}
	if before := t.kin.find(name); before.addr == p.addr {
		p.incarnation = max(p.incarnation, before.incarnation)
	}
	t.kin.set(name, p, t.knows)
}
