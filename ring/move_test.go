package ring

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

var everything = Range{0, math.MaxUint64}

// fraction returns the part of all hashes that is in r.
func (r Range) fraction() float64 { return (float64(r.Last-r.First) + 1) / (1 << 64) }

// imbalance returns the share of the member that owns most, as a multiple of
// the mean.
func imbalance(s *Snapshot) float64 {
	owned := make([]float64, len(s.members))
	for r, at := range ranges(&s.circle, new(circle), everything) {
		owned[s.owner(at[0].at)] += r.fraction()
	}
	return slices.Max(owned) * float64(len(owned))
}

// named returns n members whose names depend on a seed.
func named(seed, n int) []swim.Member {
	members := cluster(n)
	for i := range members {
		members[i].Name = fmt.Sprintf("%s.rack-%d", members[i].Name, seed)
	}
	return members
}

// The bounds are a little above the worst of ten rings in BenchmarkChoice.
func TestBalance(t *testing.T) {
	testenv.Sequential(t)
	for n, bound := range map[int]float64{3: 1.12, 10: 1.2, 100: 1.26, 1000: 1.3} {
		for seed := range 3 {
			r := newFake(Options{}, named(seed, n)...)
			if got := imbalance(r.Snapshot()); got > bound || got < 1 {
				t.Errorf("seed %d: of %d members, one owns %.2f of the mean, want at most %.2f", seed, n, got, bound)
			}
		}
	}
}

// misplaced describes what is wrong with the keys that moved when one member
// came or went. They may only move from it or to it, and must be all that it
// owns.
func misplaced(before, after *Snapshot, name string) string {
	moved := 0.0
	for r, at := range ranges(&before.circle, &after.circle, everything) {
		from, to := before.members[before.owner(at[0].at)].Name, after.members[after.owner(at[1].at)].Name
		if from == to {
			continue
		}
		moved += r.fraction()
		if from != name && to != name {
			return fmt.Sprintf("%v moved from %q to %q when %q came or went", r, from, to, name)
		}
	}
	want := before.Share(name) + after.Share(name) // one of them is 0
	if d := moved - want; d > 1e-9 || d < -1e-9 {
		return fmt.Sprintf("%.4f moved when %q came or went, which owns %.4f", moved, name, want)
	}
	return ""
}

// A join moves only the keys of the new member, about one part of n, and a
// departure only those of the member that leaves.
func TestMovementIsMinimal(t *testing.T) {
	for seed := range 20 {
		rng := seeded(uint64(seed))
		n := 2 + rng.IntN(60)
		r := newFake(Options{}, named(seed, n)...)
		before := r.Snapshot()
		joiner := fmt.Sprint("joiner-", seed)
		r.add(swim.Member{Name: joiner})
		joined := r.Snapshot()
		if problem := misplaced(before, joined, joiner); problem != "" {
			t.Fatalf("seed %d: %s", seed, problem)
		}
		if ideal := 1 / float64(n+1); joined.Share(joiner) < 0.75*ideal || joined.Share(joiner) > 1.25*ideal {
			t.Errorf("seed %d: the last of %d owns %.4f, want about %.4f", seed, n+1, joined.Share(joiner), ideal)
		}
		gone := before.Members()[rng.IntN(n)].Name
		r.remove(gone)
		if problem := misplaced(joined, r.Snapshot(), gone); problem != "" {
			t.Fatalf("seed %d: %s", seed, problem)
		}
	}
}

// misplaced finds a change that moves more keys than necessary.
func TestMisplacedFindsMoves(t *testing.T) {
	r := newFake(Options{}, cluster(10)...)
	before := r.Snapshot()
	r.add(swim.Member{Name: "joiner"}, swim.Member{Name: "another"})
	if misplaced(before, r.Snapshot(), "joiner") == "" {
		t.Error("two members joined, and only one was noticed")
	}
	if misplaced(before, newFake(Options{}, named(1, 10)...).Snapshot(), "joiner") == "" {
		t.Error("all keys moved, and nothing was found")
	}
}
