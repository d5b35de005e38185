package directory

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

func membersOf(l *List) (all []wire.Member) {
	for e := range l.entries() {
		all = append(all, e.member())
	}
	return all
}

func changed(m wire.Member) []step.Event   { return []step.Event{{Kind: step.Changed, After: m}} }
func forgotten(m wire.Member) []step.Event { return []step.Event{{Kind: step.Changed, Before: m}} }

// Each borrowed list stays as it was, while the directory grows and shrinks.
func TestListFollowsAMap(t *testing.T) {
	for _, seed := range testenv.Seeds(5, 50) {
		rng, self := rand.New(rand.NewPCG(seed, 1)), wire.Member{Name: "200-self", State: wire.Alive}
		d, table := testDirectory(self), map[string]wire.Member{self.Name: self}
		lent := map[*List][]wire.Member{}
		for step := range 8000 {
			n := rng.IntN(400)
			if step >= 4000 && step < 6000 { // in order, which empties pieces between full ones
				n = step / 5 % 400
			}
			m := wire.Member{Name: fmt.Sprintf("%03d", n), Epoch: rng.Uint64N(2), State: wire.State(1 + rng.IntN(4))}
			if step/2000 == 0 || step/2000 != 2 && rng.IntN(20) == 0 || step/1000 == 3 {
				table[m.Name] = m
				d.Apply(changed(m))
			} else {
				delete(table, m.Name)
				d.Apply(forgotten(m))
			}
			if got, _ := d.Member(m.Name); got != table[m.Name] {
				t.Fatalf("seed %d, step %d: found %v, want %v", seed, step, got, table[m.Name])
			}
			if got := len(d.members.pieces); got > 2+len(table)/(maxPiece/8) {
				t.Fatalf("seed %d, step %d: %d pieces for %d members", seed, step, got, len(table))
			}
			if rng.IntN(100) == 0 {
				lent[d.Borrow()] = slices.SortedFunc(maps.Values(table), func(a, b wire.Member) int { return strings.Compare(a.Name, b.Name) })
			}
		}
		for l, want := range lent {
			if got := membersOf(l); !slices.Equal(got, want) || l.len() != len(want) {
				t.Fatalf("seed %d: a list counts %d members and has %v, want %v", seed, l.len(), got, want)
			}
		}
	}
}

// allocated returns the number of bytes that f allocates, the least of a few
// runs.
func allocated(f func()) uint64 {
	least := ^uint64(0)
	for range 3 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f()
		runtime.ReadMemStats(&after)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
	}
	return least
}

// Neither a change during a read nor the read after it copies all members.
func TestChangeAndReadCopyOnePiece(t *testing.T) {
	const members = 4000
	d, m := filledDirectory(members), wire.Member{Name: "member-2000-and-a-half", State: wire.Alive}
	got := allocated(func() {
		for _, change := range [][]step.Event{changed(m), changed(m), forgotten(m)} {
			for range d.All() {
				d.Apply(change) // which would block if the reader had the lock
				break
			}
		}
	})
	if got > 3*4*members {
		t.Errorf("three changes and reads among %d members allocate %d bytes", members, got)
	}
	m, _ = d.Member("member-4")
	probe := []step.Event{{Kind: step.Probed, After: m, Took: time.Millisecond}}
	if n := testing.AllocsPerRun(10, func() { d.Borrow(); d.Apply(probe) }); n != 0 {
		t.Errorf("a probe during a read allocates %v times", n)
	}
}

// A subscription begins with the present members, which it reads without the
// lock. Changes during that time are merged as if they had come after it.
func TestChangesDuringASubscription(t *testing.T) {
	alive := func(name string) wire.Member { return wire.Member{Name: name, State: wire.Alive} }
	failed := func(name string) wire.Member { return wire.Member{Name: name, State: wire.Failed} }
	d := testDirectory(alive("self"))
	for _, name := range []string{"c", "b", "a"} {
		d.Apply(changed(alive(name)))
	}
	s := d.newSubscription()
	members, version := s.register()
	if len(s.pending) != 0 {
		t.Errorf("%d changes were noted under the lock", len(s.pending))
	}
	d.Apply(changed(alive("1")))
	d.Apply(changed(failed("a")))
	d.Apply(changed(wire.Member{Name: "b", Meta: "new", State: wire.Alive}))
	d.Apply(changed(alive("2")))
	d.LookUp("2")
	d.Apply(changed(failed("2")))
	s.beginWith(members, version)
	told := ""
	for _, e := range drained(s) {
		told += fmt.Sprintf("%s%s %v, ", e.Member.Name, e.Member.Meta, e.Kind)
	}
	if want := "bnew joined, c joined, self joined, 1 joined, 2 joined, 2 failed, "; told != want {
		t.Errorf("told %s\nwant %s", told, want)
	}
}

// Readers see each input as a whole: two members always come and go together.
func TestReadersDuringChanges(t *testing.T) {
	const members = 200
	d, done := filledDirectory(members), make(chan struct{})
	a, z := wire.Member{Name: "a", State: wire.Alive}, wire.Member{Name: "z", State: wire.Alive}
	var readers sync.WaitGroup
	for _, count := range []func() int{
		func() int { return len(d.List()) },
		func() int { return len(d.Peers(nil)) + 1 },
		func() int { d.Subscribe().Close(); return members },
	} {
		readers.Go(func() {
			for range 50 {
				if n := count(); n != members && n != members+2 {
					t.Errorf("%d members", n)
				}
			}
		})
	}
	go func() { readers.Wait(); close(done) }()
	for {
		d.Apply(append(changed(a), changed(z)...))
		d.Apply([]step.Event{{Kind: step.Probed, After: a, Took: 1}, {Kind: step.Reconnected}})
		d.Apply(append(forgotten(a), forgotten(z)...))
		select {
		case <-done:
			return
		default:
			runtime.Gosched()
		}
	}
}

// BenchmarkReadAfterChange measures a join or departure and a loop over 10,000
// members.
func BenchmarkReadAfterChange(b *testing.B) {
	d, m := filledDirectory(10_000), wire.Member{Name: "member-5000-and-a-half", State: wire.Alive}
	changes := [][]step.Event{changed(m), forgotten(m)}
	b.ReportAllocs()
	for i, live := 0, 0; b.Loop(); i++ {
		d.Apply(changes[i%2])
		for m := range d.All() {
			if protocol.Live(m.State) {
				live++
			}
		}
	}
}

// BenchmarkChangeDuringRead measures what a reader costs the protocol.
func BenchmarkChangeDuringRead(b *testing.B) {
	d, m := filledDirectory(10_000), wire.Member{Name: "member-5000-and-a-half", State: wire.Alive}
	changes := [][]step.Event{changed(m), forgotten(m)}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		l := d.Borrow()
		d.Apply(changes[i%2])
		l.Return()
	}
}

// BenchmarkJoins measures a batch of 10,000 joins.
func BenchmarkJoins(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		filledDirectory(10_000)
	}
}

func BenchmarkLookUp(b *testing.B) {
	for _, n := range []int{30, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			d, names := filledDirectory(n), make([]string, n)
			for i := range names {
				names[i] = fmt.Sprint("member-", i*31%n)
			}
			for i := 0; b.Loop(); i++ {
				d.LookUp(names[i%n])
			}
		})
	}
}
