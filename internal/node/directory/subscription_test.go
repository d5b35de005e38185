package directory

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// order checks the promise to each subscriber: joined and gone alternate, and
// between them suspected and recovered do.
type order struct {
	live, suspect map[string]bool
}

func newOrder() *order { return &order{map[string]bool{}, map[string]bool{}} }

func (o *order) check(e Event) error {
	name := e.Member.Name
	live, suspect := o.live[name], o.suspect[name]
	ok := live
	switch e.Kind {
	case EventJoined:
		ok = !live
		o.live[name], o.suspect[name] = true, false
	case EventSuspected:
		ok = live && !suspect
		o.suspect[name] = true
	case EventRecovered:
		ok = live && suspect
		o.suspect[name] = false
	case EventFailed, EventLeft:
		o.live[name] = false
	}
	if !ok {
		return fmt.Errorf("%v of %s, which is live=%v suspect=%v to this subscriber", e.Kind, name, live, suspect)
	}
	return nil
}

func TestOrderCatches(t *testing.T) {
	m := wire.Member{Name: "m"}
	for _, bad := range [][]EventKind{
		{EventUpdated},
		{EventFailed},
		{EventJoined, EventJoined},
		{EventJoined, EventRecovered},
		{EventJoined, EventSuspected, EventSuspected},
		{EventJoined, EventLeft, EventFailed},
		{EventJoined, EventSuspected, EventFailed, EventJoined, EventRecovered},
	} {
		o := newOrder()
		var err error
		for _, k := range bad {
			if err = o.check(Event{Kind: k, Member: m}); err != nil {
				break
			}
		}
		if err == nil {
			t.Errorf("%v passes", bad)
		}
	}
}

// walk changes members at random, as the Machine does and worse.
type walk struct {
	rng   *rand.Rand
	table map[string]wire.Member
	names int
}

func (w *walk) step() step.Event {
	name := fmt.Sprintf("m%d", w.rng.IntN(w.names))
	before := w.table[name]
	after := before
	switch w.rng.IntN(10) {
	case 0:
		if before.State != 0 && !protocol.Live(before.State) {
			delete(w.table, name)
			return step.Event{Kind: step.Changed, Before: before, Reason: protocol.Forgotten}
		}
	case 1:
		after.Meta = fmt.Sprint(w.rng.IntN(3))
	case 2:
		after.Epoch++
	}
	after.Name, after.Addr = name, name
	after.State = wire.State(1 + w.rng.IntN(4))
	w.table[name] = after
	return step.Event{Kind: step.Changed, Before: before, After: after, Reason: protocol.Announced}
}

// TestSubscribersHearSoundStories lets readers of all speeds, that come and go,
// follow random changes. Each must hear a story that makes sense and ends in
// the truth, and none may cost more than the members that there are. The same
// holds for a program that reads the list now and then, and follows the events.
func TestSubscribersHearSoundStories(t *testing.T) {
	testenv.Long(t)
	rng := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	d := testDirectory(wire.Member{Name: "self", State: wire.Alive})
	w := walk{rng: rng, table: map[string]wire.Member{}, names: 20}

	type reader struct {
		sub  *Subscription
		told *order
		last map[string]wire.Member
		copy map[string]wire.Member // of the live members, from the list and from events
	}
	var readers []*reader
	read := func(r *reader) {
		events, ok := next(r.sub)
		if ok && len(events) == 0 {
			t.Fatal("a change without an event was kept")
		}
		for i, e := range events {
			if err := r.told.check(e); err != nil {
				t.Fatal(err)
			}
			if r.copy[e.Member.Name] = e.Member; !protocol.Live(e.Member.State) {
				delete(r.copy, e.Member.Name)
			}
			if last := events[len(events)-1]; i == 0 && e.Kind == EventJoined && !protocol.Live(last.Member.State) {
				continue // it came and went
			}
			// The life that a restart ended, and a member that is
			// forgotten since.
			m, known := d.Member(e.Member.Name)
			past := e.Kind == EventFailed && e.Restarted || e.Kind == EventLeft && i+1 < len(events) && events[i+1].Restarted ||
				!known && !protocol.Live(e.Member.State)
			if !past && m != e.Member {
				t.Fatalf("event %+v, and the directory says %+v", e, m)
			}
			r.last[e.Member.Name] = e.Member
		}
	}
	for range testenv.Rounds(8_000, 20_000) {
		if rng.IntN(200) == 0 {
			readers = append(readers, &reader{d.Subscribe(), newOrder(), map[string]wire.Member{}, map[string]wire.Member{}})
		}
		d.Apply([]step.Event{w.step()})
		for i, r := range readers {
			if rng.IntN(i+1) == 0 {
				read(r)
			}
			if rng.IntN(100) == 0 {
				clear(r.copy)
				for m := range d.All() {
					if protocol.Live(m.State) {
						r.copy[m.Name] = m
					}
				}
			}
			if n := r.sub.order.Len(); n > w.names+1 || n != len(r.sub.pending) {
				t.Fatalf("%d changes wait, %d by name, of %d members", n, len(r.sub.pending), w.names+1)
			}
		}
	}
	for _, r := range readers {
		for r.sub.order.Len() > 0 {
			read(r)
		}
		for m := range d.All() {
			if has := r.copy[m.Name]; protocol.Live(m.State) && has != m || !protocol.Live(m.State) && has.State != 0 {
				t.Errorf("a copy of the list has %+v, and the list %+v", has, m)
			}
		}
		for name, live := range r.told.live {
			m, _ := d.Member(name)
			if protocol.Live(m.State) != live {
				t.Errorf("the story of %s ends with live=%v, and it is %v", name, live, m.State)
			}
			if live && (r.last[name].Meta != m.Meta || r.last[name].Epoch != m.Epoch || r.told.suspect[name] != (m.State == wire.Suspect)) {
				t.Errorf("the story of %s ends with %+v, and it is %+v", name, r.last[name], m)
			}
		}
	}
}

// Members with ever new names come, fail and are forgotten while the subscriber
// does not read. If the program reads the list meanwhile, some wait.
func TestUnreadSubscriptionStaysSmall(t *testing.T) {
	testenv.Long(t)
	t.Run("list unread", func(t *testing.T) { checkUnread(t, 2, func(*Directory) {}) })
	t.Run("list read", func(t *testing.T) { checkUnread(t, 2*(maxForgotten+3), func(d *Directory) { d.Borrow().Return() }) })
}

func checkUnread(t *testing.T, most int, read func(*Directory)) {
	d := testDirectory(wire.Member{Name: "self", State: wire.Alive})
	sub := d.Subscribe()
	for i := range 10_000 {
		m := wire.Member{Name: fmt.Sprint(i), State: wire.Alive}
		gone := m
		gone.State = wire.Failed
		d.Apply([]step.Event{{Kind: step.Changed, After: m, Reason: protocol.Announced}})
		read(d)
		d.Apply([]step.Event{{Kind: step.Changed, Before: m, After: gone, Reason: protocol.Expired}})
		d.Apply([]step.Event{{Kind: step.Changed, Before: gone, Reason: protocol.Forgotten}})
		if n := len(sub.pending) + sub.order.Len(); n > most {
			t.Fatalf("%d entries wait after %d members came and went", n, i+1)
		}
	}
	if events, ok := next(sub); !ok || len(events) != 1 || events[0].Member.Name != "self" {
		t.Errorf("what waits is %+v, want self", events)
	}
}

// A subscriber that knew a member hears that it failed, though it is forgotten
// by the time it asks.
func TestForgottenMemberIsStillReported(t *testing.T) {
	d := testDirectory(wire.Member{Name: "self", State: wire.Alive})
	m := wire.Member{Name: "m", State: wire.Alive}
	d.Apply([]step.Event{{Kind: step.Changed, After: m}})
	sub := d.Subscribe()
	for range 2 {
		sub.Next()
	}
	gone := m
	gone.State = wire.Failed
	d.Apply([]step.Event{{Kind: step.Changed, Before: m, After: gone, Reason: protocol.Expired}})
	d.Apply([]step.Event{{Kind: step.Changed, Before: gone, Reason: protocol.Forgotten}})
	events, _ := next(sub)
	if len(events) != 1 || events[0].Kind != EventFailed || events[0].Reason != explain(protocol.Expired) {
		t.Errorf("heard %+v, want that it failed", events)
	}
}
