package ring

import (
	"fmt"
	"testing"
)

// BenchmarkChoice compares ways to assign keys to n members:
//
//	go test -run '^$' -bench Choice ./ring
//
// It reports the share of the member that owns most, as a multiple of the mean;
// the keys that a join moves, as a multiple of the minimum; the number of
// ranges that these keys form, of a million; and the time of a lookup.
//
//	                        n     most   moved    ranges   lookup
//	128 points             10     1.18    1.0        120    16 ns
//	                      100     1.20    0.9        130    24 ns
//	                    1,000     1.31    1.0        120    29 ns
//	256 points             10     1.10    1.0        230    17 ns
//	                      100     1.14    1.0        250    24 ns
//	                    1,000     1.22    1.0        230    35 ns
//	512 points             10     1.05    1.0        460    19 ns
//	                      100     1.12    1.0        500    24 ns
//	                    1,000     1.16    1.0        400    41 ns
//	rendezvous hashing     10     1.01    1.0     86,000    12 ns
//	                      100     1.03    1.0     10,000   110 ns
//	Maglev, 65,537 places  10     1.00    1.0     88,000     1 ns
//	                      100     1.00    1.6     16,000     1 ns
//	                    1,000     1.01    6.9      7,200     1 ns
//
// Rendezvous hashing and Maglev distribute keys more evenly. But the first
// computes a hash for each member in each lookup, the second moves keys between
// members that stay, and both scatter the keys that move over the whole ring:
// to find them, a member has to look at all its keys, where points give it a
// few hundred ranges.
func BenchmarkChoice(b *testing.B) {
	ways := []struct {
		name  string
		place placed
	}{
		{"points-64", pointsPlaced(64)},
		{"points-128", pointsPlaced(128)},
		{"points-256", pointsPlaced(256)},
		{"points-512", pointsPlaced(512)},
		{"rendezvous", rendezvous},
		{"maglev", maglev},
	}
	for _, way := range ways {
		for _, n := range []int{3, 10, 100, 1000} {
			if way.name == "rendezvous" && n > 100 {
				continue // takes minutes
			}
			b.Run(fmt.Sprintf("%s/%d", way.name, n), func(b *testing.B) {
				most, moved, ranges := judge(way.place, n)
				owner := way.place(0, n)
				for h := uint64(0); b.Loop(); h += 0x9e3779b97f4a7c15 {
					owner(h)
				}
				b.ReportMetric(most, "max/mean")
				b.ReportMetric(moved, "moved/least")
				b.ReportMetric(ranges, "ranges")
			})
		}
	}
}

// placement returns the owner of a hash.
type placement func(h uint64) int

// placed assigns keys to n members whose names depend on a seed.
type placed func(seed, n int) placement

func pointsPlaced(points int) placed {
	return func(seed, n int) placement {
		var marks []mark
		for i, m := range named(seed, n) {
			for p := range points {
				marks = append(marks, mark{point(Hash(m.Name), p), uint32(i)})
			}
		}
		c := circleOf(marks)
		return func(h uint64) int { return int(c.owner(c.find(h))) }
	}
}

// rendezvous assigns a key to the member whose hash with it is the largest.
func rendezvous(seed, n int) placement {
	seeds := make([]uint64, n)
	for i, m := range named(seed, n) {
		seeds[i] = Hash(m.Name)
	}
	return func(h uint64) (owner int) {
		best := uint64(0)
		for i, s := range seeds {
			if score := mix(s ^ h); score >= best {
				best, owner = score, i
			}
		}
		return owner
	}
}

// maglev fills a table: the members take places in turn, each in an order of
// its own.
func maglev(seed, n int) placement {
	const places = 65537
	table := make([]int, places)
	for i := range table {
		table[i] = -1
	}
	type taker struct{ next, skip uint64 }
	takers := make([]taker, n)
	for i, m := range named(seed, n) {
		h := Hash(m.Name)
		takers[i] = taker{h % places, mix(h)%(places-1) + 1}
	}
	for left := places; left > 0; {
		for i := range takers {
			t := &takers[i]
			for table[t.next] >= 0 {
				t.next = (t.next + t.skip) % places
			}
			table[t.next] = i
			if left--; left == 0 {
				break
			}
		}
	}
	return func(h uint64) int { return table[h%places] }
}

// judge uses hashes at equal distances, so that the choice of keys does not
// affect the result.
func judge(place placed, n int) (most, moved, ranges float64) {
	const seeds, sample = 3, 1 << 20
	for seed := range seeds {
		before, after := place(seed, n), place(seed, n+1) // the last is the joiner
		count := make([]int, n)
		largest, changed, runs, running := 0, 0, 0, false
		for i := range uint64(sample) {
			owner := before(i << 44)
			count[owner]++
			largest = max(largest, count[owner])
			moves := after(i<<44) != owner
			if moves {
				changed++
				if !running {
					runs++
				}
			}
			running = moves
		}
		most += float64(largest*n) / sample / seeds
		moved += float64(changed*(n+1)) / sample / seeds
		ranges += float64(runs) / seeds
	}
	return most, moved, ranges
}
