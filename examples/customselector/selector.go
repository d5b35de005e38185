package main

import (
	"math/rand/v2"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/tags"
	"github.com/swim-go/swim/wire"
)

// zoned sends most gossip to members in its own zone. The embedded RoundRobin
// chooses the members to probe, since each has to be probed, whatever its zone.
//
// One member of each round is chosen from all zones. Without it, zones would
// learn of each other by the rare comparisons of member lists alone, and a
// suspect in another zone could not refute the suspicion in time.
type zoned struct {
	selector.RoundRobin
	zone  string
	zones map[wire.Ref]string

	inside, outside int // members chosen for gossip, in this zone and in others
}

var _ swim.MemberSelector = (*zoned)(nil)

func newZoned(zone string) *zoned {
	return &zoned{zone: zone, zones: make(map[wire.Ref]string)}
}

// Probes use the ring, as with a bare RoundRobin. Gossip would cross zones there.
func (z *zoned) Neighbours() bool      { return true }
func (z *zoned) NeighbourGossip() bool { return false }

// Add is also called when the metadata of a member changes, and so its zone.
func (z *zoned) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	z.zones[ref] = tags.Get(m.Meta, "zone")
	z.RoundRobin.Add(ref, m, rng)
}

func (z *zoned) Remove(ref wire.Ref) {
	delete(z.zones, ref)
	z.RoundRobin.Remove(ref)
}

func (z *zoned) Pick(dst []wire.Ref, n int, purpose wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	if purpose != wire.ForGossip || n < 1 {
		return z.RoundRobin.Pick(dst, n, purpose, except, rng)
	}
	// Take all members in random order and keep the first, whatever its zone.
	// Move members of this zone behind it, and cut the list to n.
	start := len(dst)
	dst = z.RoundRobin.Pick(dst, len(z.zones), purpose, except, rng)
	picks := dst[start:]
	next := 1
	for i := 1; i < len(picks) && next < n; i++ {
		if z.zones[picks[i]] == z.zone {
			picks[next], picks[i] = picks[i], picks[next]
			next++
		}
	}
	picks = picks[:min(n, len(picks))]
	for _, ref := range picks {
		if z.zones[ref] == z.zone {
			z.inside++
		} else {
			z.outside++
		}
	}
	return dst[:start+len(picks)]
}
