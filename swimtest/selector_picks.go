package swimtest

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

func selectorPicks(t testing.TB, newSelector func() swim.MemberSelector) {
	s, rng := newSelector(), seeded(7)
	populate(s, 20, rng)
	for _, purpose := range purposes {
		found := 0
		for except := range wire.Ref(20) {
			found += len(s.Pick(nil, 3, purpose, except, rng))
		}
		if found == 0 {
			t.Errorf("Pick for %v chose none of 20 members in 20 calls", purpose)
		}
	}
}

// wantPicked fails t if Pick chooses a member for which may returns false.
// label describes such a member.
func wantPicked(t testing.TB, s swim.MemberSelector, rng *rand.Rand, label string, may func(wire.Ref) bool) {
	t.Helper()
	for _, purpose := range purposes {
		for range 20 {
			for _, ref := range s.Pick(nil, 12, purpose, wire.Self, rng) {
				if !may(ref) {
					t.Fatalf("Pick for %v chose %d, %s", purpose, ref, label)
				}
			}
		}
	}
}

// pick is one call of Pick and its result.
type pick struct {
	dst     []wire.Ref
	n       int
	purpose wire.Purpose
	except  wire.Ref
	got     []wire.Ref
}

func (p pick) String() string {
	return fmt.Sprintf("Pick of %d for %v, except %d,", p.n, p.purpose, p.except)
}

// chosen returns the members that were appended.
func (p pick) chosen() []wire.Ref { return p.got[min(len(p.dst), len(p.got)):] }

// eachPick calls Pick with all sorts of arguments and up to 20 members, and
// check with each result. dst has members, and capacity for more or not.
func eachPick(s swim.MemberSelector, check func(pick)) {
	rng := seeded(8)
	for size := wire.Ref(0); size <= 20; size++ {
		if size > 0 {
			s.Add(size, memberOf(size, 0), rng)
		}
		for _, purpose := range purposes {
			for n := range 6 {
				for _, except := range []wire.Ref{wire.Self, 1, size} {
					for _, room := range []int{0, 32} {
						dst := append(make([]wire.Ref, 0, 2+room), 1, 2)
						got := s.Pick(dst, n, purpose, except, rng)
						check(pick{[]wire.Ref{1, 2}, n, purpose, except, got})
					}
				}
			}
		}
	}
}

// selectorPicksAmongFew gives a selector fewer members than it is asked for,
// all in one zone, which may not be the one that it prefers.
func selectorPicksAmongFew(t testing.TB, newSelector func() swim.MemberSelector) {
	for _, meta := range []string{"zone=a", "zone=b", ""} {
		s := checked(t, newSelector(), 16)
		for ref := wire.Ref(1); ref <= 4; ref++ {
			m := memberOf(ref, 0)
			m.Meta = meta
			s.add(ref, m)
			when := fmt.Sprintf("if all have the metadata %q", meta)
			for _, n := range []int{1, 3} {
				s.wantPicks(when, n, wire.Self)
				if ref > 1 {
					s.wantPicks(when, n, 1)
				}
			}
		}
	}
}

// selectorVaries accepts any preference for a tenth of the members or more. A
// node that always picks the same few is cut off from gossip, or has no relays,
// while those are unreachable.
func selectorVaries(t testing.TB, newSelector func() swim.MemberSelector) {
	const members, least, calls = 60, 6, 300
	for _, purpose := range purposes {
		for _, n := range []int{1, 3} {
			s := checked(t, newSelector(), 17)
			for ref := wire.Ref(1); ref <= members; ref++ {
				s.add(ref, memberOf(ref, 0))
				s.pick(n, purpose, wire.Self) // it may remember the first ones
			}
			seen := make(map[wire.Ref]bool)
			for i := 0; i < calls && len(seen) < least; i++ {
				s.next()
				for _, ref := range s.pick(n, purpose, wire.Self) {
					seen[ref] = true
				}
			}
			if len(seen) < least {
				t.Fatalf("Pick of %d for %v chose the same %d of %d members in %d calls; leave some picks to chance", n, purpose, len(seen), members, calls)
			}
		}
	}
}
