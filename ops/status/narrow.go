package status

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/node"
)

// A tunnel with a small MTU drops long packets, and lets pings pass. So Examine
// also sends pings of the maximum size. If one is lost, long and short pings in
// turn tell a narrow path from random loss, and pings of several sizes find its
// limit.
const (
	// narrowPairs is the number of long and of short pings in each of
	// narrowRounds.
	narrowPairs, narrowRounds = 12, 2
	// narrowAcks is the number of acks of short pings, with none of a long
	// one, that prove a narrow path. Random loss gives that in fewer than one
	// of a million checks.
	narrowAcks = 18
	// searchSteps is the number of sizes in a round of the search, and
	// searchCopies that of the pings of each.
	searchSteps, searchCopies = 10, 3
	// maxSpoiled is the number of rounds without a result that ends the search.
	maxSpoiled = 3
	// maxNarrow is the number of narrow paths after which a member looks for no
	// more, so that it has time to ping all others.
	maxNarrow = 8
	// minRoundTime is the minimum time to wait for the acks of a round.
	minRoundTime = 100 * time.Millisecond
)

// pingSizes sends pings of the given sizes at once; see node.PingSizes.
func (s *Status) pingSizes(ctx context.Context, name string, timeout time.Duration, sizes []int) []bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return node.Of(s.node).PingSizes(ctx, name, sizes)
}

// measurePath returns the size of the longest packet that reaches a member, or
// 0 unless longer ones are known to be dropped.
func (s *Status) measurePath(ctx context.Context, p *Peer) int {
	passes, most := node.Of(s.node).PacketSizes()
	timeout := max(minRoundTime, p.RTT*3/2)
	if passes == most || !s.isNarrow(ctx, p.Name, timeout, most) {
		return 0
	}
	measured := false
	for lost, spoiled := most, 0; spoiled < maxSpoiled && lost-passes > 1 && ctx.Err() == nil; {
		step := (lost - passes + searchSteps - 1) / searchSteps
		var sizes []int
		for size := passes + step; size < lost; size += step {
			sizes = append(sizes, size)
		}
		// Short pings end the round. If they are lost too, or the member is
		// too busy, the loss of the others says nothing about their size.
		sizes = append(slices.Repeat(sizes, searchCopies), make([]int, searchCopies)...)
		short := 0
		for i, answered := range s.pingSizes(ctx, p.Name, timeout, sizes) {
			if answered && sizes[i] == 0 {
				short++
			} else if answered {
				passes = max(passes, sizes[i])
			}
		}
		if 2*short < searchCopies {
			spoiled++
			continue
		}
		lost, measured = min(lost, passes+step), true
	}
	if !measured {
		return 0
	}
	return passes
}

// isNarrow reports whether a member responds to short pings, and to none of the
// given size.
func (s *Status) isNarrow(ctx context.Context, name string, timeout time.Duration, size int) bool {
	if slices.Contains(s.pingSizes(ctx, name, timeout, []int{size}), true) {
		return false
	}
	acks, sizes := 0, slices.Repeat([]int{size, 0}, narrowPairs)
	for range narrowRounds {
		for i, answered := range s.pingSizes(ctx, name, timeout, sizes) {
			switch {
			case answered && sizes[i] > 0:
				return false
			case answered:
				acks++
			}
		}
	}
	return acks >= narrowAcks
}

// narrowPaths has the size that passes between two members, under both names.
type narrowPaths map[string]map[string]int

func (n narrowPaths) add(from, to string, size int) {
	if n[from] == nil {
		n[from] = make(map[string]int)
	}
	n[from][to] = min(size, cmp.Or(n[from][to], size))
}

// take removes the paths of a member. It returns their other ends, and the size
// that passes all.
func (n narrowPaths) take(name string) (others []string, size int) {
	for other, passes := range n[name] {
		others, size = append(others, other), min(passes, cmp.Or(size, passes))
		if delete(n[other], name); len(n[other]) == 0 {
			delete(n, other)
		}
	}
	delete(n, name)
	slices.SortFunc(others, compareNames)
	return others, size
}

// findNarrow reports paths that drop long packets. Those of one member are one
// problem, and so are those of all if a few members do not explain them.
func findNarrow(e *examination) {
	paths, least := make(narrowPaths), 0
	for _, v := range e.Views {
		for _, p := range v.Peers {
			if p.Passes > 0 && e.live(p.Name) && p.Name != v.Name {
				paths.add(v.Name, p.Name, p.Passes)
				paths.add(p.Name, v.Name, p.Passes)
				least = min(p.Passes, cmp.Or(least, p.Passes))
			}
		}
	}
	next := fmt.Sprintf("set Limits.PacketBytes to %d on all members, or raise the MTU of the path", least)
	names, before := slices.SortedFunc(maps.Keys(paths), compareNames), len(e.found)
	for len(paths) > 0 {
		if len(e.found)-before == maxAlike {
			first := e.found[before].Members
			e.found = e.found[:before]
			e.find("MTU", fmt.Sprintf("long packets are lost on paths among %s, as between %s and %s: %d bytes pass",
				counted(len(names), "member"), first[0], first[1], least), next, names...)
			return
		}
		name := slices.MaxFunc(names, func(a, b string) int { return len(paths[a]) - len(paths[b]) })
		others, size := paths.take(name)
		peers := list(others)
		if len(others) > 1 {
			peers = "each of " + peers
		}
		e.find("MTU", fmt.Sprintf("long packets between %s and %s are lost: %d bytes pass", name, peers, size), next, append([]string{name}, others...)...)
	}
}
