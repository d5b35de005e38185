package directory

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func filledDirectory(members int) *Directory {
	d := testDirectory(wire.Member{Name: "self", State: wire.Alive})
	events := make([]step.Event, 0, members)
	for i := 1; i < members; i++ {
		// Neither in order nor in reverse.
		name := fmt.Sprintf("member-%d", i*7919%members)
		events = append(events, step.Event{
			Kind: step.Changed, Reason: protocol.Announced,
			After: wire.Member{Name: name, Addr: "127.0.0.1:7946", State: wire.State(1 + i%4)},
		})
	}
	d.Apply(events)
	return d
}

// next returns the events of the change that waits longest for a reader.
func next(s *Subscription) ([]Event, bool) {
	c, ok := s.Next()
	return c.Events(), ok
}

func TestDirectoryListsByName(t *testing.T) {
	d := filledDirectory(100)
	byName := func(a, b wire.Member) int { return strings.Compare(a.Name, b.Name) }
	all := d.List()
	if len(all) != 100 || !slices.IsSortedFunc(all, byName) {
		t.Fatalf("%d members, sorted=%v", len(all), slices.IsSortedFunc(all, byName))
	}
	counts := d.Stats().States
	if live := d.Live(); live != counts[wire.Alive]+counts[wire.Suspect] {
		t.Errorf("%d live members of %v", live, counts)
	}
	for s := wire.Alive; s <= wire.Left; s++ {
		n := 0
		for _, m := range all {
			if m.State == s {
				n++
			}
		}
		if counts[s] != n {
			t.Errorf("%d %v counted, %d listed", counts[s], s, n)
		}
	}
}

// A reader has the list from the time when it began, and no list is copied for
// it while nothing changes.
func TestDirectoryLendsWhatNobodyChanges(t *testing.T) {
	d := filledDirectory(100)
	lent := d.Borrow()
	before := membersOf(lent)
	changed := before[3]
	changed.State, changed.Incarnation = wire.Failed, 9
	d.Apply([]step.Event{{Kind: step.Changed, After: changed}})
	d.Apply([]step.Event{{Kind: step.Changed, After: wire.Member{Name: "new", State: wire.Alive}}})
	if !slices.Equal(membersOf(lent), before) {
		t.Error("what was lent has changed")
	}
	if now := d.List(); len(now) != 101 || now[3] != changed {
		t.Errorf("%d members, and the changed one is %+v", len(now), now[3])
	}
	if n := testing.AllocsPerRun(10, func() { d.Borrow().Return() }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestDirectoryFollowsComingAndGoing(t *testing.T) {
	d := filledDirectory(3)
	m := wire.Member{Name: "aaa", State: wire.Left}
	d.Apply([]step.Event{{Kind: step.Changed, After: m}})
	if l := d.List(); len(l) != 4 || l[0] != m {
		t.Errorf("after one came: %v", l)
	}
	d.Apply([]step.Event{{Kind: step.Changed, Before: m}})
	if l := d.List(); len(l) != 3 || l[0] == m {
		t.Errorf("after it was forgotten: %v", l)
	}
	if _, ok := d.Member("aaa"); ok {
		t.Error("a forgotten member is still there")
	}
	if c := d.Stats().States; c[wire.Left] != 0 {
		t.Errorf("%d members have left, want none", c[wire.Left])
	}
}

// A refutation of our own is no news to our own subscribers, not even one that
// had to take a new epoch and to the others looks like a restart.
func TestDirectoryKeepsUpWithOurRefutations(t *testing.T) {
	d := testDirectory(wire.Member{Name: "self", State: wire.Alive, Epoch: 1})
	sub := d.Subscribe()
	for events, ok := next(sub); ok; events, ok = next(sub) {
		if len(events) != 1 || events[0].Kind != EventJoined {
			t.Fatalf("it begins with %+v", events)
		}
	}
	for _, after := range []wire.Member{
		{Name: "self", State: wire.Alive, Epoch: 1, Incarnation: 1},
		{Name: "self", State: wire.Alive, Epoch: 2},
	} {
		d.Apply([]step.Event{{Kind: step.LocalChanged, Before: d.Local(), After: after, Reason: protocol.Refuted}})
		if d.Local() != after {
			t.Errorf("we are %+v, want %+v", d.Local(), after)
		}
		if events, ok := next(sub); ok {
			t.Errorf("subscribers are told %+v", events)
		}
	}
}

func TestUnknownPeerAllocatesNothing(t *testing.T) {
	d, names := filledDirectory(10), []string{"unknown"}
	if allocs := testing.AllocsPerRun(10, func() { d.Peers(names) }); allocs != 0 {
		t.Errorf("%v allocations", allocs)
	}
}

// testDirectory returns the directory of a transport whose packets come from
// the addresses that packets are sent to.
func testDirectory(self wire.Member) *Directory {
	shared := make(map[step.Identity]*step.Identity) // as in the table of a Machine
	return New(self, false, func(id step.Identity) *step.Identity {
		if shared[id] == nil {
			shared[id] = new(id)
		}
		return shared[id]
	})
}

// drained is all that waits for a reader.
func drained(s *Subscription) (all []Event) {
	for {
		es, ok := next(s)
		if !ok {
			return all
		}
		all = append(all, es...)
	}
}

// Changes that come with a refutation of our own are events; its new epoch is
// not.
func TestOwnRefutations(t *testing.T) {
	self := wire.Member{Name: "self", Addr: "self:1", Epoch: 1, State: wire.Alive}
	d := testDirectory(self)
	s := d.Subscribe()
	drained(s)
	refuted := self
	refuted.Incarnation, refuted.Meta = 7, "set on probation"
	d.Apply([]step.Event{{Kind: step.LocalChanged, Before: self, After: refuted, Reason: protocol.Refuted}})
	if got := drained(s); len(got) != 1 || got[0].Kind != EventUpdated {
		t.Errorf("metadata that is announced with a refutation: %v", got)
	}

	d = testDirectory(self)
	s = d.Subscribe()
	drained(s)
	one, two, three := self, self, self
	one.Meta, one.Incarnation = "one", 1
	two.Meta, two.Epoch = "one", 2
	three.Meta, three.Epoch, three.Incarnation = "three", 2, 1
	d.Apply([]step.Event{{Kind: step.LocalChanged, Before: self, After: one, Reason: protocol.Announced}})
	d.Apply([]step.Event{{Kind: step.LocalChanged, Before: one, After: two, Reason: protocol.Refuted}})
	d.Apply([]step.Event{{Kind: step.LocalChanged, Before: two, After: three, Reason: protocol.Announced}})
	for _, e := range drained(s) {
		if e.Kind != EventUpdated {
			t.Errorf("our own user is told %v of ourselves, %v", e.Kind, e.Reason)
		}
	}
}

// A Logger may ask the node for its members when it is asked for its level.
func TestLoggerMayReadMembers(t *testing.T) {
	d := filledDirectory(3)
	asked := false
	d.SubscribeWhile(func() bool {
		if !d.mu.TryLock() {
			t.Error("the Logger is asked with the lock held")
			return true
		}
		d.mu.Unlock()
		asked = true
		return true
	}, nil)
	m, _ := d.Member("member-1")
	m.Meta = "new"
	d.Apply([]step.Event{{Kind: step.Changed, Reason: protocol.Announced, After: m}})
	if !asked {
		t.Error("the Logger was not asked")
	}
}

// A reader that is slow to take an isolation is not told of it if it has ended, and
// the reverse. An isolation comes before the failures that follow from it, also if
// one of them replaces a suspicion that was put back.
func TestPutBackWithIsolation(t *testing.T) {
	isolated, reconnected := step.Event{Kind: step.Isolated}, step.Event{Kind: step.Reconnected}
	change := func(before, after wire.State) step.Event {
		return step.Event{Kind: step.Changed, Before: member(before, 1, ""), After: member(after, 1, "")}
	}
	for _, test := range []struct {
		taken  step.Event
		during []step.Event
		want   []EventKind
	}{
		{isolated, []step.Event{reconnected}, nil},
		{reconnected, []step.Event{isolated}, nil},
		{change(wire.Alive, wire.Suspect), []step.Event{isolated, change(wire.Suspect, wire.Failed)}, []EventKind{EventIsolated, EventFailed}},
	} {
		d := testDirectory(wire.Member{Name: "self", State: wire.Alive})
		d.Apply([]step.Event{change(0, wire.Alive)})
		s := d.Subscribe()
		drained(s)
		d.Apply([]step.Event{test.taken})
		c, _ := s.Next()
		d.Apply(test.during)
		s.putBack(c)
		var told []EventKind
		for _, e := range drained(s) {
			told = append(told, e.Kind)
		}
		if !slices.Equal(told, test.want) {
			t.Errorf("told %v, want %v", told, test.want)
		}
	}
}
