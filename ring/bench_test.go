package ring

import (
	"fmt"
	"testing"

	"github.com/swim-go/swim"
)

var benchSizes = []int{10, 100, 1000, 10_000}

func keys(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprint("user/", i)
	}
	return list
}

func benchmarkLookups(b *testing.B, lookup func(s *Snapshot, key string)) {
	for _, n := range benchSizes {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			r := newFake(Options{}, cluster(n)...)
			s, keys := r.Snapshot(), keys(1024)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				lookup(s, keys[i%len(keys)])
			}
		})
	}
}

func BenchmarkOwner(b *testing.B) {
	benchmarkLookups(b, func(s *Snapshot, key string) { s.Owner(key) })
}

func BenchmarkOwners3(b *testing.B) {
	benchmarkLookups(b, func(s *Snapshot, key string) { s.Owners(key, 3) })
}

// BenchmarkZones finds three copies. Zones of different sizes are the hard case.
func BenchmarkZones(b *testing.B) {
	for _, n := range []int{12, 1000} {
		for _, layout := range []struct {
			name string
			zone func(i int) int
		}{
			{"none", func(int) int { return 0 }},
			{"two", func(i int) int { return i % 2 }},
			{"three", func(i int) int { return i % 3 }},
			{"3:2:1", func(i int) int { return []int{0, 0, 0, 1, 1, 2}[i%6] }},
			{"4:1:1", func(i int) int { return min(i%6, 2) }},
			{"one_lone", func(i int) int { return min(i, 1+i%2) }},
			{"two_lone", func(i int) int { return min(i, 2) }},
			{"all_lone", func(i int) int { return i }},
		} {
			b.Run(fmt.Sprint(n, "/", layout.name), func(b *testing.B) {
				members := cluster(n)
				for i := range members {
					members[i].Meta = fmt.Sprint(layout.zone(i), "/w")
				}
				s, keys := New(members, zoned), keys(1024)
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					s.Owners(keys[i%len(keys)], 3)
				}
			})
		}
	}
}

// BenchmarkJoinLeave measures the cost of a member that joins and leaves.
func BenchmarkJoinLeave(b *testing.B) {
	for _, n := range benchSizes {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			r := newFake(Options{}, cluster(n)...)
			without := r.Snapshot().Members()
			r.add(swim.Member{Name: "joiner"})
			with := r.Snapshot().Members()
			b.ReportAllocs()
			for b.Loop() {
				r.update(without)
				r.update(with)
			}
		})
	}
}

// BenchmarkReplace measures the cost of replacing a part of 1,000 members at
// once. BenchmarkBuild is its limit.
func BenchmarkReplace(b *testing.B) {
	for _, n := range []int{10, 100, 500, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := newFake(Options{}, cluster(1000)...).Snapshot()
			members := newFake(Options{}, cluster(1000 + n)[n:]...).Snapshot().Members()
			b.ReportAllocs()
			for b.Loop() {
				s.next(members, new(Options))
			}
		})
	}
}

// BenchmarkBuild measures the cost for a node that joins a cluster.
func BenchmarkBuild(b *testing.B) {
	for _, n := range benchSizes {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			members := cluster(n)
			b.ReportAllocs()
			for b.Loop() {
				newFake(Options{}, members...)
			}
		})
	}
}

func BenchmarkDiff(b *testing.B) {
	for _, n := range benchSizes {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			r := newFake(Options{}, cluster(n)...)
			before := r.Snapshot()
			r.add(swim.Member{Name: "joiner"})
			after := r.Snapshot()
			b.ReportAllocs()
			for b.Loop() {
				for range Diff(before, after, 3) {
				}
			}
		})
	}
}

func BenchmarkHash(b *testing.B) {
	for _, bytes := range []int{8, 32, 128} {
		b.Run(fmt.Sprint(bytes), func(b *testing.B) {
			key := string(make([]byte, bytes))
			b.SetBytes(int64(bytes))
			for b.Loop() {
				Hash(key)
			}
		})
	}
}
