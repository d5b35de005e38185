package swimtest

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// maxProbesPerTurn is probesPerTurn for checks with many members. They end as
// soon as all had a turn, so they can allow for strong preferences.
const maxProbesPerTurn = 200

// checkedSelector is a selector together with the members that it should know.
// Its methods fail the test for a choice that breaks the contract.
type checkedSelector struct {
	t        testing.TB
	selector swim.MemberSelector
	rng      *rand.Rand
	live     map[wire.Ref]bool
}

func checked(t testing.TB, s swim.MemberSelector, seed uint64) *checkedSelector {
	return &checkedSelector{t, s, seeded(seed), make(map[wire.Ref]bool)}
}

func (s *checkedSelector) add(ref wire.Ref, m wire.Member) {
	s.selector.Add(ref, m, s.rng)
	s.live[ref] = true
}

func (s *checkedSelector) remove(ref wire.Ref) {
	s.selector.Remove(ref)
	delete(s.live, ref)
}

func (s *checkedSelector) next() wire.Ref {
	ref, ok := s.selector.Next(s.rng)
	switch {
	case !ok && len(s.live) > 0:
		s.t.Fatalf("Next returned false with %d members", len(s.live))
	case ok && !s.live[ref]:
		s.t.Fatalf("Next returned %d, which is none of the %d members", ref, len(s.live))
	}
	return ref
}

func (s *checkedSelector) pick(n int, purpose wire.Purpose, except wire.Ref) []wire.Ref {
	result := s.selector.Pick(nil, n, purpose, except, s.rng)
	got := slices.Sorted(slices.Values(result))
	clear(result[:cap(result)]) // a node writes to it, and passes it as the next dst
	call := pick{n: n, purpose: purpose, except: except}
	if len(got) > n {
		s.t.Fatalf("%v chose %d of %d members", call, len(got), len(s.live))
	}
	for i, ref := range got {
		switch {
		case !s.live[ref]:
			s.t.Fatalf("%v chose %d, which is none of the %d members", call, ref, len(s.live))
		case ref == except:
			s.t.Fatalf("%v chose it", call)
		case i > 0 && ref == got[i-1]:
			s.t.Fatalf("%v chose %d twice", call, ref)
		}
	}
	return got
}

// wantTurns fails the test unless Next returns each member. between, if not
// nil, runs after each call.
func (s *checkedSelector) wantTurns(when string, between func()) {
	waiting, calls := maps.Clone(s.live), maxProbesPerTurn*len(s.live)
	for i := 0; i < calls && len(waiting) > 0; i++ {
		delete(waiting, s.next())
		if between != nil {
			between()
		}
	}
	if len(waiting) > 0 {
		s.t.Fatalf("%s, Next did not return %d of %d members in %d calls, such as %d",
			when, len(waiting), len(s.live), calls, slices.Min(slices.Collect(maps.Keys(waiting))))
	}
}

// wantPicks fails the test unless Pick finds a member for each purpose.
func (s *checkedSelector) wantPicks(when string, n int, except wire.Ref) {
	const calls = 50
	for _, purpose := range purposes {
		found := false
		for i := 0; i < calls && !found; i++ {
			found = len(s.pick(n, purpose, except)) > 0
		}
		if !found {
			s.t.Fatalf("%s, %v chose none of %d members in %d calls", when, pick{n: n, purpose: purpose, except: except}, len(s.live), calls)
		}
	}
}

// selectorAcceptsAny adds members as other nodes may announce them. A member
// can be suspect when a node first learns of it, and two can have one address
// until the earlier one fails.
func selectorAcceptsAny(t testing.TB, newSelector func() swim.MemberSelector) {
	s := checked(t, newSelector(), 10)
	for i, change := range []func(m *wire.Member){
		func(*wire.Member) {},
		func(m *wire.Member) { m.Addr = memberOf(1, 0).Addr },
		func(m *wire.Member) { m.Addr = "[::1]:7946" },
		func(m *wire.Member) { m.State = wire.Suspect },
		func(m *wire.Member) { m.Meta = "" },
		func(m *wire.Member) { m.Meta = "zone" },
		func(m *wire.Member) { m.Meta = "zone=" },
		func(m *wire.Member) { m.Meta = notText },
		func(m *wire.Member) { m.Meta = "zone=" + strings.Repeat("z", 500) },
	} {
		ref := wire.Ref(i + 1)
		m := memberOf(ref, 0)
		change(&m)
		s.add(ref, m)
		when := fmt.Sprintf("after Add of a member that is %v at %s with the metadata %.20q", m.State, m.Addr, m.Meta)
		s.wantTurns(when, nil)
		s.wantPicks(when, 3, wire.Self)
	}
}

// selectorFollowsMeta compares two selectors that end with the same members. In
// one of them, all were in another zone before. The suite does not know which
// zone a selector prefers, but both have to prefer the same.
func selectorFollowsMeta(t testing.TB, newSelector func() swim.MemberSelector) {
	const n, calls, zones, tolerance = 30, 300, 3, 0.2
	shares := func(purpose wire.Purpose, moved, removed bool) (byZone [zones]float64) {
		s := checked(t, newSelector(), 11)
		for ref := wire.Ref(1); ref <= n; ref++ {
			m := memberOf(ref, 0)
			if moved {
				m.Meta = memberOf(ref, 1).Meta
			}
			s.add(ref, m)
		}
		s.pick(3, purpose, wire.Self)
		for ref := wire.Ref(1); ref <= n; ref++ {
			if removed {
				s.remove(ref)
			}
			s.add(ref, memberOf(ref, 0))
		}
		for range calls {
			got := s.pick(3, purpose, wire.Self)
			for _, ref := range got {
				byZone[ref%zones] += 1 / float64(calls*len(got))
			}
		}
		return byZone
	}
	for _, purpose := range purposes {
		for _, removed := range []bool{false, true} {
			got, want := shares(purpose, true, removed), shares(purpose, false, removed)
			for zone := range zones {
				if math.Abs(got[zone]-want[zone]) > tolerance {
					t.Fatalf("Pick for %v gives the zones the shares %.2f, but %.2f if the refs were in other zones before", purpose, want, got)
				}
			}
		}
	}
}

// selectorScales crosses the widths of bit sets and small integers. Refs have
// gaps, because failed members keep theirs. During an outage a node picks all
// members.
func selectorScales(t testing.TB, newSelector func() swim.MemberSelector) {
	for _, size := range []struct{ members, stride wire.Ref }{{70, 1}, {300, 1}, {1100, 1}, {20, 1 << 12}} {
		s := checked(t, newSelector(), 12)
		for i := range size.members {
			s.add(1+i*size.stride, memberOf(1+i*size.stride, 0))
		}
		last := 1 + (size.members-1)*size.stride
		for range 2 {
			when := fmt.Sprintf("with refs up to %d", last)
			s.wantTurns(when, nil)
			for _, n := range []int{1, 3, 256, len(s.live), len(s.live) + 1} {
				s.wantPicks(when, n, last)
			}
			for i := wire.Ref(0); i < size.members; i += 3 {
				if ref := last - i*size.stride; s.live[ref] {
					s.remove(ref)
				}
			}
		}
	}
}

// selectorInterleaves calls other methods between those of Next, at a steady
// pace as a node does. They must neither use up the turns of members nor begin
// the round again.
func selectorInterleaves(t testing.TB, newSelector func() swim.MemberSelector) {
	const n = 24
	start := func() *checkedSelector {
		s := checked(t, newSelector(), 13)
		for ref := wire.Ref(1); ref <= n; ref++ {
			s.add(ref, memberOf(ref, 0))
		}
		return s
	}
	for _, purpose := range purposes {
		for _, picked := range []int{1, 3} {
			s := start()
			s.wantTurns(fmt.Sprintf("with a Pick for %v after each call", purpose), func() { s.pick(picked, purpose, wire.Self) })
		}
	}
	s, life := start(), 0
	s.wantTurns("while one member keeps changing", func() {
		life++
		s.add(n/2, memberOf(n/2, life))
	})
}

// selectorFollowsChurn adds, changes and removes members at random, while the
// cluster grows and shrinks to nothing several times. A ref that is used again
// gets another name.
func selectorFollowsChurn(t testing.TB, newSelector func() swim.MemberSelector) {
	const refs, steps, phase = 40, 3000, 300
	s, rng := checked(t, newSelector(), 14), seeded(15)
	var names [refs + 1]string
	for step := range steps {
		ref, growing := wire.Ref(1+rng.IntN(refs)), step/phase%2 == 0
		switch adds := growing && rng.IntN(4) > 0; {
		case adds:
			if !s.live[ref] {
				names[ref] = fmt.Sprint("node-", step)
			}
			m := memberOf(ref, step)
			m.Name = names[ref]
			s.add(ref, m)
		case s.live[ref]:
			s.remove(ref)
		}
		for range rng.IntN(3) {
			s.next()
		}
		s.pick(rng.IntN(6), purposes[rng.IntN(len(purposes))], wire.Ref(rng.IntN(refs+1)))
		if step%50 == 0 && len(s.live) > 0 {
			when := fmt.Sprintf("after %d changes", step)
			s.wantTurns(when, nil)
			s.wantPicks(when, 3, wire.Self)
		}
	}
}
