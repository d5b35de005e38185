package directory

import (
	"container/list"
	"context"
	"sync/atomic"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Subscription holds the changes that one reader has not been told of yet: at
// most one for each member, so its memory is bounded whether it is read or not.
type Subscription struct {
	directory *Directory
	wake      chan struct{} // has a token whenever the reader should look
	wanted    func() bool   // see SubscribeWhile; may be nil
	woken     func()        // called instead of a token in wake, unless it is nil
	paused    atomic.Bool   // wanted returned false for the present input

	// Guarded by directory.mu.
	pending map[string]*list.Element // by Change.key
	order   *list.List               // of *Change, the one that waits longest first
	grown   bool                     // pending has had more than fewPending
}

// Subscribe returns a subscription for a reader that knows no member yet, and
// so is told of every present one first.
func (d *Directory) Subscribe() *Subscription { return d.SubscribeWhile(nil, nil) }

// SubscribeWhile is Subscribe for a reader that is not told of changes while
// wanted returns false. There is one such reader, the log. The directory calls
// wanted without its lock, since a Logger may ask the node for its members.
// woken, unless it is nil, is called instead of a signal on the channel Wake.
func (d *Directory) SubscribeWhile(wanted func() bool, woken func()) *Subscription {
	s := d.newSubscription()
	if wanted != nil {
		s.wanted, s.woken = wanted, woken
		d.optional.Store(s)
	}
	s.beginWith(s.register())
	return s
}

func (d *Directory) newSubscription() *Subscription {
	return &Subscription{
		directory: d, wake: make(chan struct{}, 1),
		pending: make(map[string]*list.Element), order: list.New(),
	}
}

// register makes the directory tell s of all further changes. It returns the
// present members, which are borrowed, and their version.
func (s *Subscription) register() (*List, uint64) {
	d := s.directory
	d.mu.Lock()
	defer d.mu.Unlock()
	d.subs[s] = struct{}{}
	return d.lend(), d.version
}

// beginWith puts the joins of members before the changes that s was told of
// since register. It needs the lock only to merge these changes.
func (s *Subscription) beginWith(members *List, version uint64) {
	joins := s.directory.newSubscription()
	for e := range members.entries() {
		joins.note(Change{after: e.member(), reason: protocol.Announced, first: version})
	}
	members.Return()
	s.directory.mu.Lock()
	defer s.directory.mu.Unlock()
	for c, ok := s.take(); ok; c, ok = s.take() {
		joins.note(c)
	}
	s.pending, s.order = joins.pending, joins.order
	s.signal()
}

// Close ends the subscription.
func (s *Subscription) Close() {
	d := s.directory
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.subs, s)
	d.optional.CompareAndSwap(s, nil)
}

// Wake returns a channel that has a token whenever changes may wait.
func (s *Subscription) Wake() <-chan struct{} { return s.wake }

// Next removes the change that waits longest, or returns false if none waits.
func (s *Subscription) Next() (Change, bool) {
	s.directory.mu.Lock()
	defer s.directory.mu.Unlock()
	return s.take()
}

// Version returns the number of changes so far, for Behind.
func (s *Subscription) Version() uint64 {
	s.directory.mu.Lock()
	defer s.directory.mu.Unlock()
	return s.directory.version
}

// Behind reports whether a change waits that began by the given version, or the
// join of the named member. Later changes queue up behind those, so Next ends
// this after one round at most.
func (s *Subscription) Behind(version uint64, name string) bool {
	s.directory.mu.Lock()
	defer s.directory.mu.Unlock()
	if e, waits := s.pending[name]; waits {
		if c := e.Value.(*Change); !protocol.Live(c.before.State) || c.before.Epoch != c.after.Epoch {
			return true
		}
	}
	for e := s.order.Front(); e != nil; e = e.Next() {
		// Only an isolation is ahead of older changes.
		if c := e.Value.(*Change); c.first <= version || c.about != EventIsolated {
			return c.first <= version
		}
	}
	return false
}

// Follow sends the events of a subscription on a channel, until ctx ends, or until
// stopped is closed and the last event was received.
func Follow[E any](ctx context.Context, s *Subscription, stopped <-chan struct{}, events chan<- E, convert func(*Event) E) {
	for last := false; !last; {
		select {
		case <-ctx.Done():
			return
		case <-stopped:
			last = true
		case <-s.wake:
		}
		for c, ok := s.Next(); ok; c, ok = s.Next() {
			if !tell(ctx, s, c, events, convert) {
				return
			}
		}
	}
}

// tell sends the events of one change, and returns false if ctx has ended. The
// channel has no buffer: if something else changes before the reader takes the
// first event, the change goes back and is merged with later ones.
func tell[E any](ctx context.Context, s *Subscription, c Change, events chan<- E, convert func(*Event) E) bool {
	wake := s.wake
	for _, e := range c.Events() {
		if ctx.Err() != nil {
			return false
		}
		select {
		case events <- convert(&e):
			wake = nil // the other events have to follow
		case <-wake:
			s.putBack(c)
			return true
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// putBack returns a change that its reader has not been told of after all, and
// merges it with later ones. The reader has to call Next again.
func (s *Subscription) putBack(c Change) {
	d := s.directory
	d.mu.Lock()
	defer d.mu.Unlock()
	if e, waits := s.pending[c.key()]; waits {
		later := s.order.Remove(e).(*Change)
		delete(s.pending, c.key())
		if later.about != c.about {
			return // an isolation and its end undo each other, as in note
		}
		c.after, c.reason, c.by = later.after, later.reason, later.by
		c.first = min(c.first, later.first)
	}
	if now := d.members.find(c.after.Name); now != nil && c.about == 0 {
		c.after = now.member()
		if c.after.Name == d.self {
			c.before.Epoch = c.after.Epoch // see renew
		}
	}
	c.read = d.lastRead
	if c.tells(c.about == 0) {
		s.pending[c.key()] = s.putFirst(&c)
	}
}

// note adds a change. One that undoes a change that the reader has not been
// told of removes both, unless the program has read the members in between.
func (s *Subscription) note(c Change) {
	name := c.key()
	e, waits := s.pending[name]
	if waits {
		earlier := e.Value.(*Change)
		c.before, c.first = earlier.before, earlier.first
		c.left = earlier.left || earlier.after.State == wire.Left && earlier.after.Epoch == c.before.Epoch
	}
	switch telling := c.tells(c.undone || waits && c.about == 0); {
	case waits && c.about != e.Value.(*Change).about:
		s.order.Remove(e) // it was isolated, and is not any more, or the reverse
		delete(s.pending, name)
	case waits && telling:
		*e.Value.(*Change) = c
	case waits:
		s.order.Remove(e)
		delete(s.pending, name)
	case c.about == EventIsolated: // before failures, also if they replace a suspicion that waits
		s.pending[name] = s.putFirst(&c)
	case telling:
		s.pending[name] = s.order.PushBack(&c)
	}
	s.signal()
}

// putFirst puts a change before all others except an isolation, which comes before
// the failures that follow from it.
func (s *Subscription) putFirst(c *Change) *list.Element {
	if first := s.order.Front(); first != nil && first.Value.(*Change).about == EventIsolated {
		return s.order.InsertAfter(c, first)
	}
	return s.order.PushFront(c)
}

func (s *Subscription) signal() {
	if s.woken != nil {
		s.woken()
		return
	}
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// renew notes a change of the node itself, in which a new epoch is not a
// restart.
func (s *Subscription) renew(c Change) {
	if e, waits := s.pending[c.after.Name]; waits {
		e.Value.(*Change).before.Epoch = c.after.Epoch
	}
	c.before.Epoch = c.after.Epoch
	s.note(c)
}

// maxForgotten is the maximum number of changes that wait for a reader, beyond
// those of the members in the directory.
const maxForgotten = 1 << 10

// forget drops the story of a member that came and went, if too many wait. This
// bounds the memory if members with ever new names do so while a reader is stuck.
func (s *Subscription) forget(name string, members int) {
	if e, waits := s.pending[name]; waits && len(s.pending) > members+maxForgotten {
		if c := e.Value.(*Change); c.undone && !protocol.Live(c.after.State) {
			s.order.Remove(e)
			delete(s.pending, name)
		}
	}
}

// fewPending is the maximum number of changes for which an idle subscription
// keeps memory.
const fewPending = 8

// take removes the change that waits longest.
func (s *Subscription) take() (Change, bool) {
	e := s.order.Front()
	if e == nil {
		if s.grown { // a map never shrinks, and at a join it had all members
			s.pending, s.grown = make(map[string]*list.Element), false
		}
		return Change{}, false
	}
	s.grown = s.grown || len(s.pending) > fewPending
	c := *s.order.Remove(e).(*Change)
	delete(s.pending, c.key())
	return c, true
}
