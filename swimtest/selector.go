package swimtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// TestSelector tests that a selector satisfies the contract of
// [swim.MemberSelector]. Each call of newSelector makes the selector of another
// node.
//
// The suite adds members with the metadata "zone=a", "zone=b" and "zone=c". To
// have its preferences tested, let your selector prefer one of these zones. Next
// still has to return all members. The suite ends with a small cluster.
func TestSelector(t *testing.T, newSelector func() swim.MemberSelector) {
	runWatched(t, selectorSentences, always(newSelector))
}

const (
	saysSelector     = "MemberSelector chooses the members that this node communicates with."
	saysSelectorAdd  = "Add adds a live member, or updates one after a change of its address or metadata."
	saysSelectorNext = "Let Next return every member again and again, or a failure can go unnoticed."
	saysSelectorPick = "Pick appends up to n different members for the given purpose to dst, without except."
)

var selectorSentences = []sentence[func() swim.MemberSelector]{
	{
		name:  "Next returns members after Add",
		says:  saysSelectorAdd,
		check: selectorAdds,
	},
	{
		name:  "Add of a known member updates it",
		says:  saysSelectorAdd,
		check: selectorUpdates,
	},
	{
		name:  "No member is chosen after Remove",
		says:  "Remove removes a member.",
		check: selectorRemoves,
	},
	{
		name:  "A ref can be used again",
		says:  "Its ref may be used for another member later.",
		check: selectorReusesRefs,
	},
	{
		name:  "Next returns false without members",
		says:  "Next returns the member to probe next, or false if there is none.",
		check: selectorEmpty,
	},
	{
		name:  "Next returns every member again and again",
		says:  saysSelectorNext,
		check: func(t testing.TB, newSelector func() swim.MemberSelector) { selectorCompletes(t, newSelector(), false) },
	},
	{
		name:  "Next does so while others come and go",
		says:  saysSelectorNext,
		check: func(t testing.TB, newSelector func() swim.MemberSelector) { selectorCompletes(t, newSelector(), true) },
	},
	{
		name:  "Pick finds members for each purpose",
		says:  saysSelector,
		check: selectorPicks,
	},
	{
		name: "Pick appends to dst",
		says: saysSelectorPick,
		check: func(t testing.TB, newSelector func() swim.MemberSelector) {
			eachPick(newSelector(), func(p pick) {
				if len(p.got) < len(p.dst) || !slices.Equal(p.got[:len(p.dst)], p.dst) {
					t.Fatalf("%v returned %v for a dst of %v", p, p.got, p.dst)
				}
			})
		},
	},
	{
		name: "Pick chooses at most n members",
		says: saysSelectorPick,
		check: func(t testing.TB, newSelector func() swim.MemberSelector) {
			eachPick(newSelector(), func(p pick) {
				if more := len(p.got) - len(p.dst); more > p.n {
					t.Fatalf("%v chose %d", p, more)
				}
			})
		},
	},
	{
		name: "Pick chooses different members",
		says: saysSelectorPick,
		check: func(t testing.TB, newSelector func() swim.MemberSelector) {
			eachPick(newSelector(), func(p pick) {
				if chosen := p.chosen(); len(slices.Compact(slices.Sorted(slices.Values(chosen)))) < len(chosen) {
					t.Fatalf("%v chose %v", p, chosen)
				}
			})
		},
	},
	{
		name: "Pick does not choose except",
		says: saysSelectorPick,
		check: func(t testing.TB, newSelector func() swim.MemberSelector) {
			eachPick(newSelector(), func(p pick) {
				if slices.Contains(p.chosen(), p.except) {
					t.Fatalf("%v chose %v", p, p.chosen())
				}
			})
		},
	},
	{
		name:  "Equal seeds give equal choices",
		says:  "All randomness must come from rng, so that a simulation can be repeated.",
		check: selectorRepeats,
	},
	{
		name:  "No method blocks",
		says:  "No method may block, since the protocol waits for it.",
		check: selectorDoesNotBlock,
	},
	{
		name:  "Any live member is accepted",
		says:  "The member may be suspect, and have any metadata.",
		check: selectorAcceptsAny,
		broad: true,
	},
	{
		name:  "Choices follow the latest metadata",
		says:  "An update has the same ref: keep one entry for it, and follow its latest metadata.",
		check: selectorFollowsMeta,
		broad: true,
	},
	{
		name:  "Large clusters and high refs work",
		says:  saysSelectorNext,
		check: selectorScales,
		broad: true,
	},
	{
		name:  "Other calls do not starve Next",
		says:  "That holds whatever other calls come in between: an Add must not restart the round, and a Pick must not use up a turn.",
		check: selectorInterleaves,
		broad: true,
	},
	{
		name:  "Choices follow any sequence of changes",
		says:  saysSelector,
		check: selectorFollowsChurn,
		broad: true,
	},
	{
		name:  "Pick finds members in small clusters",
		says:  "It chooses at least one if there is any, and not always the same few.",
		check: selectorPicksAmongFew,
		broad: true,
	},
	{
		name:  "Pick varies its choices",
		says:  "It chooses at least one if there is any, and not always the same few.",
		check: selectorVaries,
		broad: true,
	},
	valid(func(newSelector func() swim.MemberSelector) any { return newSelector() }),
	worksInCluster(saysSelector, installSelector),
}

// purposes are those that a node calls Pick with.
var purposes = []wire.Purpose{wire.ForRelay, wire.ForGossip, wire.ForSync}

// probesPerTurn is the number of calls of Next per member in which each member
// has to be returned. A selector that chooses at random fails this once in 10^9
// times.
const probesPerTurn = 24

func seeded(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, seed)) }

// memberOf returns the member that has a ref. Another life is another process.
func memberOf(ref wire.Ref, life int) wire.Member {
	return wire.Member{
		Name: fmt.Sprintf("node-%d", ref), Addr: fmt.Sprintf("127.%d.%d.%d:%d", byte(ref>>16), byte(ref>>8), byte(ref), 7946+life),
		Meta: "zone=" + string(rune('a'+(int(ref)+life)%3)), Epoch: uint64(life) + 1, State: wire.Alive,
	}
}

// populate adds members 1 to n.
func populate(s swim.MemberSelector, n wire.Ref, rng *rand.Rand) {
	for ref := range n {
		s.Add(ref+1, memberOf(ref+1, 0), rng)
	}
}

// turns calls Next and counts how often each member is returned.
func turns(s swim.MemberSelector, probes int, rng *rand.Rand) map[wire.Ref]int {
	turns := make(map[wire.Ref]int)
	for range probes {
		if ref, ok := s.Next(rng); ok {
			turns[ref]++
		}
	}
	return turns
}

func selectorAdds(t testing.TB, newSelector func() swim.MemberSelector) {
	const n = 12
	s, rng := newSelector(), seeded(1)
	for ref := wire.Ref(1); ref <= n; ref++ {
		s.Add(ref, memberOf(ref, 0), rng)
		if turns(s, probesPerTurn*int(ref), rng)[ref] == 0 {
			t.Fatalf("Next did not return member %d of %d after Add", ref, ref)
		}
	}
}

func selectorUpdates(t testing.TB, newSelector func() swim.MemberSelector) {
	const n = 6
	s, rng := newSelector(), seeded(2)
	for life := range 3 {
		for ref := wire.Ref(1); ref <= n; ref++ {
			s.Add(ref, memberOf(ref, life), rng)
		}
	}
	if got := turns(s, probesPerTurn*n, rng); len(got) != n {
		t.Errorf("of %d members that were added three times, Next returned %d", n, len(got))
	}
	for gone := wire.Ref(1); gone <= n; gone++ {
		s.Remove(gone)
		for ref := range turns(s, 4*n, rng) {
			if ref <= gone {
				t.Fatalf("Next returned %d, which was added three times and then removed", ref)
			}
		}
		wantPicked(t, s, rng, "which was added three times and then removed", func(ref wire.Ref) bool { return ref > gone && ref <= n })
	}
}

func selectorRemoves(t testing.TB, newSelector func() swim.MemberSelector) {
	const n = 12
	s, rng := newSelector(), seeded(3)
	populate(s, n, rng)
	for gone := wire.Ref(n); gone > 1; gone-- {
		turns(s, int(gone)/2, rng) // stops in the middle of a round
		s.Remove(gone)
		for ref := range turns(s, 4*n, rng) {
			if ref >= gone || ref < 1 {
				t.Fatalf("Next returned %d after Remove of %d to %d", ref, gone, n)
			}
		}
		wantPicked(t, s, rng, fmt.Sprintf("after Remove of %d to %d", gone, n), func(ref wire.Ref) bool { return ref < gone && ref >= 1 })
	}
}

func selectorReusesRefs(t testing.TB, newSelector func() swim.MemberSelector) {
	const n = 8
	s, rng := newSelector(), seeded(4)
	populate(s, n, rng)
	for life := 1; life < 4; life++ {
		for ref := wire.Ref(1); ref <= n; ref += 2 {
			s.Remove(ref)
			s.Add(ref, memberOf(ref, life), rng)
		}
		if got := turns(s, probesPerTurn*n, rng); len(got) != n {
			t.Fatalf("Next returned %d of %d members after half of the refs were used again", len(got), n)
		}
	}
}

func selectorEmpty(t testing.TB, newSelector func() swim.MemberSelector) {
	s, rng := newSelector(), seeded(5)
	if ref, ok := s.Next(rng); ok {
		t.Errorf("Next returned %d before a member was added", ref)
	}
	populate(s, 3, rng)
	if ref, ok := s.Next(rng); !ok || ref < 1 || ref > 3 {
		t.Errorf("Next returned %d, %v for members 1 to 3", ref, ok)
	}
	for ref := range wire.Ref(3) {
		s.Remove(ref + 1)
	}
	if ref, ok := s.Next(rng); ok {
		t.Errorf("Next returned %d after all members were removed", ref)
	}
	for _, purpose := range purposes {
		if got := s.Pick(nil, 3, purpose, wire.Self, rng); len(got) > 0 {
			t.Errorf("Pick for %v chose %v after all members were removed", purpose, got)
		}
	}
}

// selectorCompletes fails t if a member is not returned for a long time. With
// churn, other members are added and removed meanwhile.
func selectorCompletes(t testing.TB, s swim.MemberSelector, churn bool) {
	const stay, most = 10, 20
	rng, there := seeded(6), [most + 1]bool{}
	populate(s, stay, rng)
	for round := range 5 {
		got := make(map[wire.Ref]int)
		for step := range probesPerTurn * most {
			// Half as many members come or go as are probed.
			if ref := stay + 1 + wire.Ref(rng.IntN(most-stay)); churn && step%2 == 0 {
				if there[ref] {
					s.Remove(ref)
				} else {
					s.Add(ref, memberOf(ref, round), rng)
				}
				there[ref] = !there[ref]
			}
			if ref, ok := s.Next(rng); ok {
				got[ref]++
			}
		}
		for ref := wire.Ref(1); ref <= stay; ref++ {
			if got[ref] == 0 {
				t.Errorf("Next did not return member %d in %d calls with at most %d members", ref, probesPerTurn*most, most)
			}
		}
	}
}

// play returns the choices of a selector in a run with churn.
func play(s swim.MemberSelector, seed uint64) (choices []wire.Ref) {
	rng := seeded(seed)
	populate(s, 30, rng)
	for step := range 300 {
		ref, _ := s.Next(rng)
		choices = append(choices, ref)
		choices = s.Pick(choices, 3, purposes[step%len(purposes)], ref, rng)
		if gone := wire.Ref(1 + step%30); step%3 == 0 {
			s.Remove(gone)
			s.Add(gone, memberOf(gone, step), rng)
		}
	}
	return choices
}

func selectorRepeats(t testing.TB, newSelector func() swim.MemberSelector) {
	for seed := range uint64(3) {
		if !slices.Equal(play(newSelector(), seed), play(newSelector(), seed)) {
			t.Fatalf("two runs with seed %d differ", seed)
		}
	}
}

func selectorDoesNotBlock(t testing.TB, newSelector func() swim.MemberSelector) {
	s := newSelector()
	runInBubble(t, func(t testing.TB) { wantNoWait(t, "a call", func() { play(s, 9) }) })
}
