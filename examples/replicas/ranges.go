//go:build unix

package main

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/swim-go/swim/ring"
)

// ranges are sorted, and do not overlap.
type ranges []ring.Range

// union returns the hashes of all moves.
func union(moves iter.Seq[ring.Move]) (all ranges) {
	for _, move := range slices.SortedFunc(moves, func(a, b ring.Move) int { return cmp.Compare(a.First, b.First) }) {
		if last := len(all) - 1; last >= 0 && move.First <= all[last].Last {
			all[last].Last = max(all[last].Last, move.Last)
		} else {
			all = append(all, move.Range)
		}
	}
	return all
}

func (r ranges) contain(key string) bool {
	hash := ring.Hash(key)
	i := sort.Search(len(r), func(i int) bool { return hash <= r[i].Last })
	return i < len(r) && r[i].First <= hash
}
