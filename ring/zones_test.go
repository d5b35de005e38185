package ring

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// zoned reads metadata such as "a/ww", for zone a and weight 2.
var zoned = Options{
	Zone:   func(m swim.Member) string { zone, _, _ := strings.Cut(m.Meta, "/"); return zone },
	Weight: func(m swim.Member) int { return strings.Count(m.Meta, "w") },
}

// byZones is the definition of the order of copies, given that without zones.
func byZones(order []swim.Member) (firsts []swim.Member) {
	var rest []swim.Member
	met := make(map[string]bool)
	for _, m := range order {
		if met[zoned.Zone(m)] {
			rest = append(rest, m)
		} else {
			firsts = append(firsts, m)
		}
		met[zoned.Zone(m)] = true
	}
	return append(firsts, rest...)
}

// zonedHistory returns the snapshots of a ring whose members change at random.
// Small rings share no arcs, so some are large.
func zonedHistory(rng *rand.Rand) (history []*Snapshot) {
	size, zones, skewed := []int{3, 8, 30, 90}[rng.IntN(4)], []int{1, 2, 3, 3, 5, 1000}[rng.IntN(6)], rng.IntN(2) == 0
	meta := func() string {
		zone := rng.IntN(zones)
		if skewed {
			zone = min(int(rng.ExpFloat64()/2), zones)
		}
		return fmt.Sprint(zone, "/", []string{"", "w", "w", "ww"}[rng.IntN(4)])
	}
	members := cluster(size)
	for i := range members {
		members[i].Meta = meta()
	}
	r := newFake(zoned, members...)
	for range 8 {
		history = append(history, r.Snapshot())
		m := &members[rng.IntN(size)]
		switch rng.IntN(6) {
		case 0:
			r.remove(m.Name)
			continue
		case 1:
			m.Meta = meta()
		case 2:
			m.Meta = "other" + m.Meta
		case 3:
			m.Epoch, m.State = m.Epoch+1, swim.Alive
		default:
			m.State = swim.Alive + swim.State(rng.IntN(4))
		}
		r.add(*m)
	}
	return history
}

func TestZonesFollowTheModel(t *testing.T) {
	testenv.Sequential(t)
	for _, seed := range testenv.Seeds(20, 500) {
		rng := seeded(seed)
		for step, s := range zonedHistory(rng) {
			model := modelOf(s.Members(), &zoned)
			for range 20 {
				key := fmt.Sprint(rng.Uint64())
				order := byZones(model.keepers(Hash(key), model.owning))
				live := func(n int) []swim.Member { return slices.DeleteFunc(slices.Clone(order[:min(n, len(order))]), isGone) }
				for _, n := range []int{1, 2, 3, 4, 100} {
					if got := s.Owners(key, n); !slices.Equal(got, live(n)) {
						t.Fatalf("seed %d, step %d: %d copies are at %s, want %s", seed, step, n, names(got), names(live(n)))
					}
				}
				owner, ok := s.Owner(key)
				if got := slices.Collect(s.Preference(key)); !slices.Equal(got, live(100)) || ok != (len(got) > 0) || ok && owner != got[0] {
					t.Fatalf("seed %d, step %d: the owner is %s, and the preference %s; want %s", seed, step, owner.Name, names(got), names(live(100)))
				}
			}
		}
	}
}

func TestDiffIsAComparisonOfOwners(t *testing.T) {
	testenv.Sequential(t)
	for _, seed := range testenv.Seeds(20, 500) {
		rng := seeded(seed)
		history := zonedHistory(rng)
		for step, after := range history[1:] {
			before, copies := history[max(step-rng.IntN(2), 0)], 1+rng.IntN(4)
			moves := slices.Collect(Diff(before, after, copies))
			if !slices.Equal(moves, wholeDiff(before, after, copies)) {
				t.Fatalf("seed %d, step %d: a shared arc hides a move", seed, step)
			}
			for range 300 {
				if problem := wrongMove(before, after, copies, moves, fmt.Sprint(rng.Uint64())); problem != "" {
					t.Fatalf("seed %d, step %d, %d copies: %s", seed, step, copies, problem)
				}
			}
		}
	}
}

// wrongMove describes how the moves of a key differ from the change of its owners.
func wrongMove(before, after *Snapshot, copies int, moves []Move, key string) string {
	in := func(list []swim.Member) func(swim.Member) bool {
		return func(m swim.Member) bool {
			return slices.ContainsFunc(list, func(o swim.Member) bool { return o.Name == m.Name && o.Epoch == m.Epoch && !isGone(o) })
		}
	}
	had, runs := before.Owners(key, copies), in(after.members)
	has := after.Owners(key, copies)
	lacking := slices.DeleteFunc(slices.Clone(has), in(had))
	if len(had) == 0 && len(has) == 0 { // the writes of a stand-in move to the next one
		from, _ := before.Owner(key)
		if to, ok := after.Owner(key); ok && runs(from) && to.Name != from.Name {
			lacking = append(lacking, to)
		}
	}
	hash := Hash(key)
	for _, m := range moves {
		if !m.contains(hash) {
			continue
		}
		i := slices.Index(lacking, m.To)
		if i < 0 || slices.ContainsFunc(had, runs) && !(in(had)(m.From) && runs(m.From)) {
			return fmt.Sprintf("a key moves from %q to %s, and its owners from %s to %s", m.From.Name, m.To.Name, names(had), names(has))
		}
		lacking = slices.Delete(lacking, i, i+1)
	}
	if len(lacking) > 0 {
		return "a key does not move to " + names(lacking)
	}
	return ""
}

func TestChangeStaysInItsZone(t *testing.T) {
	members := cluster(9)
	for i := range members {
		members[i].Meta = fmt.Sprint(i%3, "/w")
	}
	r := newFake(zoned, members...)
	for step, change := range []func(){
		func() { r.add(swim.Member{Name: "joiner", Meta: "0/w"}) },
		func() { r.remove("node-0") },
		func() { r.add(swim.Member{Name: "node-3", Meta: "0/" + strings.Repeat("w", 64)}) },
	} {
		before := r.Snapshot()
		change()
		moves := slices.Collect(Diff(before, r.Snapshot(), 3))
		if len(moves) == 0 || slices.ContainsFunc(moves, func(m Move) bool { return zoned.Zone(m.To) != "0" }) {
			t.Errorf("step %d: %s", step, text(moves))
		}
	}
}
