package registry

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

// The index has what the tables have, and what it has lent stays as it was.
func TestIndexFollowsTheTables(t *testing.T) {
	testenv.Sequential(t)
	for _, seed := range testenv.Seeds(10, 300) {
		rng, s := rand.New(rand.NewPCG(seed, 1)), newStore()
		tables := []*table{{owner: ""}, {owner: "a"}, {owner: "b"}}
		var lent [][]Entry
		var want []Entry
		for step := range 100 {
			edits, removing := make(map[string]edit), rng.IntN(2) == 0
			for range []int{0, 3, 30, 1500}[rng.IntN(4)] {
				e := edit{key: fmt.Sprint(rng.IntN(500))[rng.IntN(20)/19:], removed: removing}
				if !removing {
					e.value = fmt.Sprint(rng.IntN(2))
				}
				edits[e.key] = e
			}
			list, owner := slices.SortedFunc(maps.Values(edits), byKey), tables[rng.IntN(3)]
			if rng.IntN(4) == 0 {
				s.replace(owner, 1, list)
			} else {
				for _, i := range rng.Perm(len(list)) {
					s.apply(owner, list[i])
				}
			}
			if !slices.Equal(slices.Concat(lent...), want) {
				t.Fatalf("seed %d, step %d: lent entries have changed", seed, step)
			}
			prefix := fmt.Sprint(100 + rng.IntN(900))[:rng.IntN(4)]
			lent, want = s.sorted.lend(nil, prefix), nil
			for _, owner := range tables {
				for key, value := range owner.entries.m {
					if strings.HasPrefix(key, prefix) {
						want = append(want, Entry{owner.owner, key, value})
					}
				}
			}
			slices.SortFunc(want, byKeyAndOwner)
			if got := slices.Collect(each(lent)); !slices.Equal(got, want) || len(s.sorted.blocks) > s.entries/minBlock+1 {
				t.Fatalf("seed %d, step %d: %d entries with %q, want %d; %d blocks", seed, step, len(got), prefix, len(want), len(s.sorted.blocks))
			}
		}
	}
}

// Each owner has a peak, and keeps one entry in a thousand. A reader of Changes
// falls behind meanwhile.
func TestDeletedEntriesFreeTheirMemory(t *testing.T) {
	testenv.Sequential(t)
	before, s := heap(), newStore()
	s.readers[new(reader)] = struct{}{}
	for i := range 4 {
		owner := &table{owner: fmt.Sprint(i)}
		for _, removed := range []bool{false, true} {
			for k := range 30_000 {
				s.apply(owner, edit{key: fmt.Sprint(k), removed: removed && k%1000 != 0})
			}
		}
	}
	if grown := heap() - before; grown > 500_000 || s.entries != 120 {
		t.Errorf("%d entries keep %d bytes", s.entries, grown)
	}
	runtime.KeepAlive(&s)
}
