package directory

import (
	"iter"
	"math/bits"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// LookUp, Borrow, All, List and Peers count as reads by the user's program: a change
// that is undone afterwards is still an event. See Change.undone.

// Self returns the name of this node.
func (d *Directory) Self() string { return d.self }

// Sources returns the sources that the live members send from.
func (d *Directory) Sources() *Sources { return d.sources }

// Member returns the named member, in any state.
func (d *Directory) Member(name string) (wire.Member, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.members.find(name)
	return e.member(), e != nil
}

// Local returns the member of this node.
func (d *Directory) Local() wire.Member {
	m, _ := d.Member(d.self)
	return m
}

// Sender returns this node as its messages name it.
func (d *Directory) Sender() wire.Sender {
	self := d.Local()
	return wire.Sender{Name: self.Name, Epoch: self.Epoch, Incarnation: self.Incarnation}
}

// LivesAt reports whether a live member has that address.
func (d *Directory) LivesAt(addr string) bool { return d.sources.announced(addr) }

// Dismissed reports whether a member is listed as left because it was dismissed.
func (d *Directory) Dismissed(name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.members.find(name)
	return e != nil && e.reason == protocol.Dismissed
}

// LookUp is Member for the user's program.
func (d *Directory) LookUp(name string) (wire.Member, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastRead = d.version
	e := d.members.find(name)
	return e.member(), e != nil
}

// Borrow returns the present members. The list does not change until the caller
// calls its method Return, and must not be used after that.
func (d *Directory) Borrow() *List {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastRead = d.version
	return d.lend()
}

func (d *Directory) lend() *List {
	d.members.readers.Add(1)
	return d.members
}

// All iterates over the members that there are when the loop begins, by name.
func (d *Directory) All() iter.Seq[wire.Member] {
	return func(yield func(wire.Member) bool) {
		members := d.Borrow()
		defer members.Return()
		for e := range members.entries() {
			if !yield(e.member()) {
				return
			}
		}
	}
}

// List returns a copy of all members, sorted by name.
func (d *Directory) List() []wire.Member {
	members := d.Borrow()
	defer members.Return()
	all := make([]wire.Member, 0, members.len())
	for e := range members.entries() {
		all = append(all, e.member())
	}
	return all
}

// Alive returns the number of alive members, this node included.
func (d *Directory) Alive() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.members.counts[wire.Alive]
}

// Live returns the number of members that take part.
func (d *Directory) Live() int {
	counts := d.Stats().States
	return counts[wire.Alive] + counts[wire.Suspect]
}

// Stats are the numbers of members and of their changes, and the results of
// probes.
type Stats struct {
	States     Counts
	Changes    ChangeCounts
	Degraded   int // the number of live members with a degraded link
	ProbeTimes [ProbeBuckets]uint64
	ProbeTime  time.Duration // the sum of all round-trip times
	Digest     uint32        // of the live members; see digestOf
}

// Stats returns the present numbers.
func (d *Directory) Stats() Stats {
	d.mu.Lock()
	defer d.mu.Unlock()
	return Stats{
		States: d.members.counts, Changes: d.changes, Degraded: d.degraded,
		ProbeTimes: d.times.counts, ProbeTime: d.times.sum, Digest: d.digest,
	}
}

// digestOf returns a hash of the name and the metadata of a live member, and 0
// for others. Unlike the Machine's, it has no epoch, which differs from guest
// to guest. Nodes compare these sums, so it must not change between versions.
func digestOf(m *wire.Member) uint32 {
	if !protocol.Live(m.State) {
		return 0
	}
	const offset, prime = 14695981039346656037, 1099511628211 // of FNV-1a
	h := uint64(offset)
	for _, text := range [...]string{m.Name, m.Meta} {
		for i := range len(text) {
			h = (h ^ uint64(text[i])) * prime
		}
		h = (h ^ uint64(len(text))) * prime
	}
	// Without this, the sums for names that differ in one digit are often equal.
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return uint32(h >> 32)
}

// Peer is another member and the link to it. The contract is at swim.Peer.
type Peer struct {
	Member         wire.Member
	Since          time.Time
	Reason, By     string
	Measured       time.Time
	Direct, Probed int
	Degraded       bool

	// Only the Machine knows these, so the node sets them.
	RTT, Jitter    time.Duration
	StreamsBlocked bool
	Gone           time.Time
}

// Peers returns the named members, or all, sorted by name, if there are no
// names. It leaves out this node and unknown names.
func (d *Directory) Peers(names []string) []Peer {
	members := d.Borrow()
	defer members.Return()
	var peers []Peer
	add := func(e *entry, most int) {
		if e == nil || e.Name == d.self {
			return
		}
		if peers == nil { // an unknown name allocates nothing
			peers = make([]Peer, 0, most)
		}
		d.mu.Lock() // for the results of probes
		copied := *e
		d.mu.Unlock()
		peers = append(peers, copied.peer())
	}
	for _, name := range names {
		add(members.find(name), len(names))
	}
	if len(names) == 0 {
		most := members.len()
		for e := range members.entries() {
			add(e, most)
		}
	}
	return peers
}

func (e *entry) peer() Peer {
	p := Peer{Member: e.member(), Since: time.Unix(0, e.since), Reason: explainBy(e.reason, e.by), By: e.by}
	if !protocol.Live(e.state) {
		return p
	}
	p.Direct, p.Probed, p.Degraded = bits.OnesCount8(e.link.direct), int(e.link.probed), e.link.degraded()
	if e.measured != 0 {
		p.Measured = time.Unix(0, e.measured)
	}
	return p
}
