// Package ring assigns keys to members by consistent hashing.
//
//	r := ring.Follow(ctx, node, ring.Options{})
//	if owner, ok := r.Snapshot().Owner("user/1"); ok {
//		fmt.Println("user/1 belongs to", owner.Name)
//	}
//
// Nodes with the same view of the cluster have the same ring. Views differ for
// a moment after each change, so the owner of a key does not hold a lock.
//
// A member that joins takes keys from all others, and one that fails or leaves
// gives its keys to all others. No other key moves. Suspect members keep their
// keys, since most of them are alive. With [Options.Grace], a member also keeps
// them while it is restarted. With [Options.Zone], the copies of a key are in
// different zones.
//
// The ring says where keys belong, and moves no data. docs/sharding.md shows
// how a store hands its keys over.
package ring

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
)

// Options configures a [Ring]. Use the same on all nodes.
type Options struct {
	// Weight returns the share of a member relative to the others, from 0
	// to 64. It may depend on the name and metadata of the member. Default:
	// 1 for all.
	Weight func(swim.Member) int
	// Grace is the time for which a member that has failed or left keeps its
	// place on the ring. Lookups skip the member meanwhile, so its keys have
	// one copy less. If it is back in time, no key changes its owners.
	//
	// The time counts from [swim.Peer.Gone], so nodes that start meanwhile
	// have the same ring. After a pause or a partition, the ring exchanges
	// member lists with another node to learn that time.
	//
	// [swim.Node.Dismiss] ends a grace early, and a member of weight 0 has none.
	// While several members are away, each new name that joins ends the grace
	// of one of them; docs/sharding.md has the rules.
	//
	// Choose a time longer than a restart, and below half of
	// [swim.Timing.ForgetAfter].
	// Default 0: a member that is gone loses its place at once.
	Grace time.Duration
	// Zone returns the zone of a member, such as its rack or data center. It may
	// depend on the name and metadata of the member, and "" is a zone like any
	// other. The copies of a key go to different zones, and a zone gets a second
	// copy only if each zone has one. The first owner of a key does not depend
	// on zones. Default: one zone for all.
	Zone func(swim.Member) string
}

// maxWeight is the maximum of Options.Weight.
const maxWeight = 64

// weight returns the weight of m within its limits.
func (o *Options) weight(m swim.Member) int {
	if o.Weight == nil {
		return 1
	}
	return max(0, min(o.Weight(m), maxWeight))
}

// zone returns the zone of m.
func (o *Options) zone(m swim.Member) string {
	if o.Zone == nil {
		return ""
	}
	return o.Zone(m)
}

// New returns the ring of the given members, which may be in any order. Of
// several members with one name, the first counts. Members in the state Failed
// or Left keep their places and are skipped by lookups, as during a grace;
// Options.Grace itself is ignored.
func New(members []swim.Member, options Options) *Snapshot {
	members = slices.Clone(members)
	slices.SortStableFunc(members, func(a, b swim.Member) int { return strings.Compare(a.Name, b.Name) })
	members = slices.CompactFunc(members, func(a, b swim.Member) bool { return a.Name == b.Name })
	return new(Snapshot).next(members, &options)
}

// Ring is a ring that follows the members of a node. All methods are safe for
// concurrent use.
type Ring struct {
	options Options
	current atomic.Pointer[link]
	done    chan struct{} // closed when the ring no longer follows the node
}

// link is a snapshot in the sequence of a Ring. The snapshot itself does not
// lead to the next one, or a program that keeps it would keep all later ones.
type link struct {
	snapshot *Snapshot
	replaced chan struct{} // closed when next is set
	next     *link
}

// Follow returns a ring with the present members of node. The ring follows
// their changes until ctx ends or the node stops. A node that has left learns of
// no more changes, so hand keys over before [swim.Node.Leave], by announcing a
// weight of 0.
func Follow(ctx context.Context, node *swim.Node, options Options) *Ring {
	r := newRing(node.Local().Name, options)
	events := node.Events(ctx) // before the members are read, so that no change is missed between the two
	places := newPlaces(node, &r.options)
	r.update(places.read())
	go func() {
		defer close(r.done)
		for open := true; open; {
			var e swim.Event
			select {
			case e, open = <-events:
				places.note(e)
				// One update has all changes until now, so most events
				// change nothing: a node that joins a thousand others
				// gets a thousand. A node that stops may not report its
				// last changes.
				if open && r.Snapshot().reflects(e.Member) {
					continue
				}
			case <-places.due:
				places.compare(ctx, r.Snapshot())
			}
			r.update(places.read())
		}
	}()
	return r
}

func newRing(local string, options Options) *Ring {
	r := &Ring{options: options, done: make(chan struct{})}
	r.current.Store(&link{snapshot: &Snapshot{local: local}, replaced: make(chan struct{})})
	return r
}

// update replaces the members of the ring. They are sorted by name. Only one
// goroutine may call it.
func (r *Ring) update(members []swim.Member) {
	before := r.current.Load()
	if after := before.snapshot.next(members, &r.options); after != before.snapshot {
		before.next = &link{snapshot: after, replaced: make(chan struct{})}
		r.current.Store(before.next)
		close(before.replaced)
	}
}

// Snapshot returns the ring as it is now.
func (r *Ring) Snapshot() *Snapshot { return r.current.Load().snapshot }
