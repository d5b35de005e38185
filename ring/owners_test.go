package ring

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// The owners of a key are different members. Fewer owners are the first of
// more. If one is gone, the others move up.
func TestOwners(t *testing.T) {
	const n = 8
	r := newFake(Options{}, cluster(n)...)
	s := r.Snapshot()
	for i := range 300 {
		key := fmt.Sprint("key-", i)
		all := s.Owners(key, n+5)
		if len(all) != n {
			t.Fatalf("%q has %d owners of %d members", key, len(all), n)
		}
		sorted := slices.Clone(all)
		slices.SortFunc(sorted, func(a, b swim.Member) int { return strings.Compare(a.Name, b.Name) })
		if len(slices.Compact(sorted)) != n {
			t.Fatalf("%q has one owner twice: %v", key, names(all))
		}
		for k := -1; k <= n; k++ {
			if got := s.Owners(key, k); !slices.Equal(got, all[:max(k, 0)]) {
				t.Fatalf("%d owners of %q are %v, and %d are %v", k, key, names(got), n, names(all))
			}
		}
		if first, _ := s.Owner(key); first != all[0] {
			t.Fatalf("%q belongs to %v, and its owners are %v", key, first.Name, names(all))
		}
		if got := slices.Collect(s.Preference(key)); !slices.Equal(got, all) {
			t.Fatalf("%q prefers %v, and its owners are %v", key, names(got), names(all))
		}
	}
	for _, m := range s.Members() {
		r.add(s.Members()...)
		r.remove(m.Name)
		for i := range 300 {
			key := fmt.Sprint("key-", i)
			before, after := s.Owners(key, n), r.Snapshot().Owners(key, n)
			if want := slices.DeleteFunc(before, func(o swim.Member) bool { return o == m }); !slices.Equal(after, want) {
				t.Fatalf("without %s, %q belongs to %v, want %v", m.Name, key, names(after), names(want))
			}
		}
	}
}

// find returns the same as a search through all points, also at the ends of the
// ring and for points at the same position.
func TestFind(t *testing.T) {
	const top = ^uint64(0)
	many := make([]mark, 1000)
	rng := seeded(1)
	for i := range many {
		many[i] = mark{rng.Uint64() >> rng.IntN(64), uint32(i)}
	}
	slices.SortFunc(many, byPoint)
	for _, stops := range [][]mark{
		{{5, 0}},
		{{0, 0}},
		{{top, 0}},
		{{0, 0}, {top, 1}},
		{{7, 0}, {7, 1}, {7, 2}, {8, 0}, {8, 1}},
		{{1 << 63, 0}, {1<<63 + 1, 1}, {1<<63 + 2, 0}},
		many,
	} {
		c := circleOf(stops)
		hashes := []uint64{0, 1, top, top - 1, 1 << 63, 1<<63 - 1}
		for _, s := range stops {
			hashes = append(hashes, s.point-1, s.point, s.point+1)
		}
		for _, hash := range hashes {
			want := slices.IndexFunc(stops, func(s mark) bool { return s.point >= hash })
			want = max(want, 0)
			at := c.find(hash)
			if got := (mark{at.point(), c.owner(at)}); got != stops[want] {
				t.Fatalf("find(%d) returned %v of %d points, want %v", hash, got, len(stops), stops[want])
			}
			if got, want := c.preceding(at).point(), stops[(want+len(stops)-1)%len(stops)].point; got != want {
				t.Fatalf("the point before %d is %d, want %d", at.point(), got, want)
			}
		}
	}
}

func TestOwnerDoesNotAllocate(t *testing.T) {
	r := newFake(Options{}, cluster(200)...)
	if n := testing.AllocsPerRun(1000, func() { r.Snapshot().Owner("some key or other") }); n != 0 {
		t.Errorf("%v allocations, want none", n)
	}
}

// Lookups work while members come and go, and see each change as a whole: here
// two members always leave and join together.
func TestLookupsDuringChanges(t *testing.T) {
	testenv.Long(t)
	r := newFake(Options{}, cluster(4)...)
	done := make(chan struct{})
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-done:
					return
				default:
				}
				s := r.Snapshot()
				if _, ok := s.Owner(fmt.Sprint(i)); !ok {
					t.Error("no owner")
				}
				if n := len(s.Members()); n != 4 && n != 2 {
					t.Errorf("%d members", n)
				}
			}
		})
	}
	for range 300 {
		r.remove("node-1", "node-2")
		r.add(cluster(4)...)
	}
	close(done)
	readers.Wait()
}
