package ring

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

func seeded(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 0x5117)) }

// cluster returns n members, node-0 and so on.
func cluster(n int) []swim.Member {
	members := make([]swim.Member, n)
	for i := range members {
		members[i] = swim.Member{Name: fmt.Sprint("node-", i), Addr: fmt.Sprint("10.0.0.", i), State: swim.Alive}
	}
	return members
}

// fake is a ring whose members a test adds and removes.
type fake struct {
	*Ring
	members map[string]swim.Member
}

func newFake(o Options, members ...swim.Member) *fake {
	f := &fake{newRing("", o), make(map[string]swim.Member)}
	f.add(members...)
	return f
}

func (f *fake) add(members ...swim.Member) {
	for _, m := range members {
		f.members[m.Name] = m
	}
	f.change()
}

func (f *fake) remove(names ...string) {
	for _, name := range names {
		delete(f.members, name)
	}
	f.change()
}

func (f *fake) change() {
	f.update(slices.SortedFunc(maps.Values(f.members), func(a, b swim.Member) int { return strings.Compare(a.Name, b.Name) }))
}

func names(members []swim.Member) string {
	list := make([]string, len(members))
	for i, m := range members {
		list[i] = m.Name
	}
	return strings.Join(list, " ")
}

func TestEmptyRing(t *testing.T) {
	check := func(when string, s *Snapshot) {
		t.Helper()
		if m, ok := s.Owner("key"); ok || m.Name != "" {
			t.Errorf("%s: %v owns a key", when, m)
		}
		if got := s.Owners("key", 3); len(got) != 0 {
			t.Errorf("%s: %v own a key", when, got)
		}
		for m := range s.Preference("key") {
			t.Errorf("%s: %v keeps a copy", when, m)
		}
		if len(s.Members()) != 0 || s.Share("node-0") != 0 {
			t.Errorf("%s: %d members, of which one owns %v", when, len(s.Members()), s.Share("node-0"))
		}
	}
	check("zero Snapshot", new(Snapshot))
	r := newFake(Options{})
	check("no members", r.Snapshot())
	r.add(cluster(2)...)
	r.remove("node-0", "node-1")
	check("all have left", r.Snapshot())
}

// Lookups return members as they are. A new state, address or metadata moves no
// key.
func TestMembersChange(t *testing.T) {
	r := newFake(Options{}, swim.Member{Name: "a", Addr: "old", State: swim.Alive})
	for _, next := range []swim.Member{
		{Name: "a", Addr: "old", State: swim.Suspect},
		{Name: "a", Addr: "new", Meta: "v2", State: swim.Suspect},
		{Name: "a", Addr: "new", State: swim.Alive, Epoch: 7},
	} {
		before := r.Snapshot()
		r.add(next)
		after := r.Snapshot()
		if got, ok := after.Owner("key"); !ok || got != next {
			t.Errorf("the owner is %+v, want %+v", got, next)
		}
		if before == after || &before.arcs[0] != &after.arcs[0] {
			t.Errorf("%+v: want a new snapshot with the old points", next)
		}
	}
}

func TestNoChangeNoSnapshot(t *testing.T) {
	r := newFake(Options{}, cluster(3)...)
	s := r.Snapshot()
	r.add(cluster(3)...)
	r.remove("unknown")
	if r.Snapshot() != s {
		t.Error("a new snapshot without a change")
	}
}

// Nodes with the same members agree on all keys, whatever happened before and
// in which order.
func TestHistoryDoesNotMatter(t *testing.T) {
	testenv.Sequential(t)
	options := Options{Weight: func(m swim.Member) int { return len(m.Meta) }}
	for seed := range uint64(10) {
		rng := seeded(seed)
		r := newFake(options)
		for step := range 40 {
			for range 1 + rng.IntN(5) {
				name := fmt.Sprint("node-", rng.IntN(12))
				if rng.IntN(2) == 0 {
					delete(r.members, name)
					continue
				}
				r.members[name] = swim.Member{
					Name: name, Addr: fmt.Sprint(rng.IntN(3)), Meta: strings.Repeat("w", rng.IntN(4)),
					State: swim.State(1 + rng.IntN(2)),
				}
			}
			r.change()
			got, want := r.Snapshot(), newFake(options, slices.Collect(maps.Values(r.members))...).Snapshot()
			if !slices.Equal(got.members, want.members) || !slices.Equal(got.weights, want.weights) ||
				!slices.Equal(got.marks(), want.marks()) || got.owning != want.owning {
				t.Fatalf("seed %d, step %d: %v after a history, %v without", seed, step, names(got.members), names(want.members))
			}
		}
	}
}

func TestSnapshotsNeverChange(t *testing.T) {
	r := newFake(Options{}, cluster(10)...)
	s := r.Snapshot()
	owners := func() (all []swim.Member) {
		for i := range 500 {
			all = append(all, s.Owners(fmt.Sprint("key-", i), 3)...)
		}
		return append(all, s.Members()...)
	}
	before := owners()
	s.Members()[0].Name = "forged"
	for i := range 10 {
		r.add(swim.Member{Name: fmt.Sprint("late-", i)}, swim.Member{Name: "node-5", Addr: fmt.Sprint(i)})
		r.remove(fmt.Sprint("node-", i))
	}
	if !slices.Equal(owners(), before) {
		t.Error("a snapshot has changed")
	}
}

// byMeta returns the length of the metadata, less one.
func byMeta(m swim.Member) int { return len(m.Meta) - 1 }

func weighing(name string, weight int) swim.Member {
	return swim.Member{Name: name, Meta: strings.Repeat("w", weight+1)}
}

// A member of weight w owns w times as many keys, and one of weight 0 or less
// none.
func TestWeights(t *testing.T) {
	r := newFake(Options{Weight: byMeta})
	for i, weight := range []int{-1, 0, 10, 20, 30, 40} {
		r.add(weighing(fmt.Sprint("node-", i), weight))
	}
	s := r.Snapshot()
	for i, want := range []float64{0, 0, 0.1, 0.2, 0.3, 0.4} {
		if got := s.Share(fmt.Sprint("node-", i)); got < 0.9*want || got > 1.1*want {
			t.Errorf("node-%d owns %.3f, want %.3f", i, got, want)
		}
	}
	if got := len(s.Owners("key", 10)); got != 4 {
		t.Errorf("%d owners, want the 4 with a weight", got)
	}
	r.add(weighing("node-5", 1_000_000))
	if got := len(r.Snapshot().marks()); got != (60+maxWeight)*pointsPerUnit {
		t.Errorf("%d points with a member of weight 1,000,000", got)
	}
	r.add(weighing("node-5", 0))
	if got := r.Snapshot().Share("node-5"); got != 0 || len(r.Snapshot().Members()) != 6 {
		t.Errorf("node-5 has weight 0 and owns %.3f", got)
	}
}

// The number of points is limited. Members have fewer points then, but none is
// left out.
func TestMaxPoints(t *testing.T) {
	for weights, want := range map[int]int{0: 256, 1: 256, 1 << 16: 256, 1<<16 + 1: 128, 1 << 17: 128, 1 << 22: 4, 1 << 30: 1} {
		if got := perUnit(weights); got != want {
			t.Errorf("%d points for a total weight of %d, want %d", got, weights, want)
		}
	}
	// With another number of points, all are drawn again.
	few := new(Snapshot)
	few.members, few.weights, few.perUnit = cluster(3), []uint8{1, 1, 1}, 128
	few.draw(new(Snapshot), []int32{-1, -1, -1})
	got, want := few.next(cluster(4), new(Options)), newFake(Options{}, cluster(4)...).Snapshot()
	if len(few.marks()) != 3*128 || !slices.Equal(got.marks(), want.marks()) {
		t.Errorf("%d points after %d, want the %d of a new ring", got.points, few.points, want.points)
	}
	if few.sameKeys(got) {
		t.Error("the points have changed, but not the keys")
	}
}

func TestNewEqualsFollow(t *testing.T) {
	members := cluster(12) // node-10 sorts before node-2
	want := newFake(Options{}, members...).Snapshot()
	given := append(slices.Clone(members), swim.Member{Name: "node-3", Addr: "a second one"})
	got := New(given, Options{})
	if !slices.Equal(got.Members(), want.Members()) || !slices.Equal(got.Owners("key", 12), want.Owners("key", 12)) {
		t.Errorf("New has %s, and Follow %s", names(got.Members()), names(want.Members()))
	}
	if !slices.Equal(given[:12], members) {
		t.Error("New has changed its argument")
	}
	if _, ok := New(nil, Options{}).Owner("key"); ok {
		t.Error("an empty ring has an owner")
	}
}
