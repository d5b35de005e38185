package selector

import (
	"math/rand/v2"

	"github.com/swim-go/swim/wire"
)

// RoundRobin returns all members in random order, then all again in another
// order (SWIM section 4.3). Next returns each member within 2n-1 calls after
// its last turn or after it joined, where n is the maximum number of members in
// that time. On average, it waits for n calls, as with [Random].
//
// A node sends every second probe to its neighbour on a ring instead. So it
// probes each member within 4n-2 probes, and each member gets a probe of some
// node every two intervals.
//
// The zero value is ready to use.
type RoundRobin struct {
	// The list is one traversal: all.refs[:passed] had their turn, and the
	// next turn is drawn from the rest at random. That is SWIM's shuffled
	// list, but shuffled step by step, so that no probe waits for a
	// complete shuffle. The order within the two parts does not matter, so
	// members are added and removed by swapping.
	all    members
	passed int
	// probes is the number of turns in this traversal. It exceeds passed if
	// members were removed after their turn.
	probes int
}

// Add adds a member at a random place of the traversal. If that place had its
// turn, the member waits for the next traversal. A known member is ignored.
func (r *RoundRobin) Add(ref wire.Ref, _ wire.Member, rng *rand.Rand) {
	if !r.all.add(ref) {
		return
	}
	// If members were removed after their turn, new ones have to wait for
	// the next traversal. SWIM's rule alone, a random place, sets no limit:
	// if a member leaves after each probe and another joins before its
	// turn, the traversal never ends, and the rest is never probed. With
	// this rule, the number of turns in a traversal, probes + (n-passed),
	// only grows while it is at most n. The paper test has the complete
	// argument.
	refs := r.all.refs
	last := len(refs) - 1
	if r.passed < r.probes || rng.IntN(len(refs)) < r.passed {
		refs[r.passed], refs[last] = refs[last], refs[r.passed]
		r.passed++
	}
}

// Remove removes a member. It takes time in proportion to their number.
func (r *RoundRobin) Remove(ref wire.Ref) {
	hole := r.all.forget(ref)
	if hole < 0 {
		return
	}
	refs := r.all.refs
	if hole < r.passed {
		// Fill the hole with a member that had its turn, and move the
		// hole to the border. Filled from the end, it would skip the
		// turn of that member.
		r.passed--
		refs[hole] = refs[r.passed]
		hole = r.passed
	}
	last := len(refs) - 1
	refs[hole] = refs[last]
	r.all.refs = refs[:last]
}

// Next returns the member to probe next, or false if there is none.
func (r *RoundRobin) Next(rng *rand.Rand) (wire.Ref, bool) {
	refs := r.all.refs
	if len(refs) == 0 {
		return 0, false
	}
	if r.passed == len(refs) {
		r.passed, r.probes = 0, 0
	}
	i := r.passed + rng.IntN(len(refs)-r.passed)
	refs[i], refs[r.passed] = refs[r.passed], refs[i]
	r.passed++
	r.probes++
	return refs[r.passed-1], true
}

// Pick appends up to n different members without except to dst. It chooses them
// uniformly, for all purposes, and does not affect Next.
func (r *RoundRobin) Pick(dst []wire.Ref, n int, _ wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	return sample(dst, r.all.refs, n, except, rng)
}
