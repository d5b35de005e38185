// Package directory has the members of a cluster as the users of a node read
// them, and tells subscribers of their changes. The node passes it the events
// of its Machine; any goroutine may read.
package directory

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Directory is the copy of the Machine's table that the users of a node read.
// It has a mutex, so that users do not wait for the protocol, nor the protocol
// for them; no reader holds it for more than one member. Members change and
// subscribers are told under one lock: a subscriber that reads the members never
// finds them older than its event, and a new one misses nothing and is told
// nothing twice.
type Directory struct {
	self    string
	sources *Sources
	share   func(step.Identity) *step.Identity // Machine.Share, which needs the turn
	// optional is the subscription of SubscribeWhile, or nil.
	optional atomic.Pointer[Subscription]

	mu      sync.Mutex // guards all below
	members *List
	changes ChangeCounts
	subs    map[*Subscription]struct{}
	// version is the number of changes, and lastRead what it was when the
	// members were last read.
	version, lastRead uint64
	times             probeTimes
	degraded          int    // the number of live members with a degraded link
	digest            uint32 // the sum of digestOf for all members
}

// Counts are the numbers of members by state.
type Counts = [wire.Left + 1]int

// ChangeCounts are the numbers of changes by kind.
type ChangeCounts = [EventConflict + 1]uint64

// entry is a member, and when and why it got its state. A node has one for each
// member, so it shares the identity with the Machine, and times are numbers.
type entry struct {
	*step.Identity
	since       int64 // in ns since 1970
	by          string
	incarnation uint32
	state       wire.State
	reason      protocol.Reason
	// The results of probes change in place, also in a borrowed List, so that
	// a probe copies nothing. Only a holder of the lock may read them.
	link     link
	measured int64 // the time of the last direct response, like since, or 0
}

// member returns the member of e, or the zero Member if e is nil.
func (e *entry) member() wire.Member {
	if e == nil {
		return wire.Member{}
	}
	return wire.Member{
		Name: e.Name, Addr: e.Addr, Meta: e.Meta, Token: e.Token, Epoch: e.Epoch,
		Incarnation: e.incarnation, State: e.state,
	}
}

// New returns a directory with this node as its only member. anyPort reports
// that the packets of a member come from any port of its host. share returns
// the Machine's copy of an identity; only New and Apply call it.
func New(self wire.Member, anyPort bool, share func(step.Identity) *step.Identity) *Directory {
	d := &Directory{
		self:    self.Name,
		sources: newSources(anyPort),
		share:   share,
		members: &List{pieces: make([]piece, 1)},
		subs:    make(map[*Subscription]struct{}),
	}
	d.change(Change{after: self, reason: protocol.Announced})
	return d
}

// Apply takes over the changes that an input of the Machine caused.
func (d *Directory) Apply(events []step.Event) {
	if s := d.optional.Load(); s != nil {
		s.paused.Store(!s.wanted())
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range events {
		switch e := &events[i]; e.Kind {
		case step.Changed, step.LocalChanged:
			c := Change{before: e.Before, after: e.After, reason: e.Reason}
			if e.By != d.self {
				c.by = e.By
			}
			if e.After.State == 0 {
				d.forget(e.Before.Name)
			} else if e.Kind == step.LocalChanged && e.Reason == protocol.Refuted {
				d.renew(c)
			} else {
				d.change(c)
			}
		case step.Dismissed:
			c := Change{after: e.After, reason: protocol.Dismissed, by: e.By}
			c.after.State = wire.Left
			d.change(c)
		case step.Isolated:
			d.tellSelf(EventIsolated, "")
		case step.Reconnected:
			d.renewLinks()
			d.tellSelf(EventReconnected, "")
		case step.Probed:
			d.noteProbe(&e.After, e.Took)
		case step.DeclaredFailed:
			d.tellSelf(EventDeclaredFailed, e.By)
		case step.Conflicted:
			other := e.After
			other.State = wire.Alive
			d.notify(Change{after: other, about: EventConflict}, (*Subscription).note)
		}
	}
}

// change stores the new state of a member and tells the subscribers.
func (d *Directory) change(c Change) {
	d.store(&c)
	d.notify(c, (*Subscription).note)
}

// renew stores a refutation of our own. Our user is not told that this node is
// alive, nor that it was restarted if the refutation took a new epoch. But
// changes that are announced with it are news.
func (d *Directory) renew(c Change) {
	d.store(&c)
	c.before.Epoch = c.after.Epoch
	d.notify(c, (*Subscription).renew)
}

// tellSelf tells the subscribers something about this node.
func (d *Directory) tellSelf(about EventKind, by string) {
	d.notify(Change{after: d.members.find(d.self).member(), about: about, by: by}, (*Subscription).note)
}

func (d *Directory) notify(c Change, note func(*Subscription, Change)) {
	for _, e := range c.Events() {
		d.changes[e.Kind]++
	}
	d.version++
	c.first, c.read = d.version, d.lastRead
	for s := range d.subs {
		if !s.paused.Load() {
			note(s, c)
		}
	}
}

// store stores the new state of a member, and the previous one in c.
func (d *Directory) store(c *Change) {
	d.members = d.members.editable()
	e := d.members.edit(c.after.Name)
	known := e.Identity != nil
	if c.before = (wire.Member{}); known {
		c.before = e.member()
	}
	if !known || c.before.State != c.after.State || c.before.Epoch != c.after.Epoch {
		e.since, e.reason, e.by = time.Now().UnixNano(), c.reason, c.by
	}
	d.renewLink(e, c)
	m := &c.after
	id := step.Identity{Name: m.Name, Addr: m.Addr, Meta: m.Meta, Token: m.Token, Epoch: m.Epoch}
	if !known || *e.Identity != id {
		e.Identity = d.share(id)
	}
	e.incarnation, e.state = m.Incarnation, m.State
	d.sources.change(&c.before, &c.after)
	d.digest += digestOf(&c.after) - digestOf(&c.before)
	if known {
		d.members.counts[c.before.State]--
	}
	d.members.counts[c.after.State]++
}

// forget removes a member that is gone. Subscribers were told when it went.
func (d *Directory) forget(name string) {
	if e := d.members.find(name); e != nil {
		m := e.member()
		d.members = d.members.editable()
		d.members.remove(name)
		d.members.counts[m.State]--
		d.digest -= digestOf(&m)
		d.sources.change(&m, new(wire.Member))
	}
	for s := range d.subs {
		s.forget(name, d.members.len())
	}
}
