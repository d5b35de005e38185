package ring

import (
	"cmp"
	"maps"
	"slices"
)

// The copies of a key go to the first member of each zone, in the order in which
// a walk from the key's hash meets them, and then to the members that the walk
// has passed over. So the first copy in a zone depends on that zone alone, and
// the owner of a key is the same with and without zones.

// zoning has the zones of the members of a snapshot.
type zoning struct {
	zoneNames []string // of members; nil without Options.Zone
	zoneCount int      // the number of zones with points
	// zones has the zone of each member with points, as a number. The heaviest
	// zone is 0. It is nil unless there are several zones.
	zones []uint32
	// A walk would take long to meet a light zone among heavy ones. Once it has
	// met all zones below firstLight, it goes on in light, which has only the
	// points of the other zones. light is nil if the zones are about even.
	light      *Snapshot
	firstLight uint32
}

const (
	// Zones are light if together they have less than 1/lightShare of the
	// weight. So a walk needs at most lightShare steps for a copy, on average.
	lightShare = 6
	// maxHeavy is the maximum number of heavy zones. Few keys have more copies.
	maxHeavy = 4
)

// zoneOf returns the name of the zone of the member at position i.
func (z *zoning) zoneOf(i int) string {
	if z.zoneNames == nil {
		return ""
	}
	return z.zoneNames[i]
}

// drawZones completes the zoning of s, which has its zoneNames. The arguments are
// those of draw.
func (s *Snapshot) drawZones(old *Snapshot, was []int32) {
	weightOf := make(map[string]int)
	for i, name := range s.zoneNames {
		if s.weights[i] > 0 {
			weightOf[name] += int(s.weights[i])
		}
	}
	s.zoneCount = len(weightOf)
	if s.zoneCount < 2 {
		return
	}
	names := slices.SortedFunc(maps.Keys(weightOf), func(a, b string) int {
		return cmp.Or(cmp.Compare(weightOf[b], weightOf[a]), cmp.Compare(a, b))
	})
	numberOf := make(map[string]uint32, len(names))
	for number, name := range names {
		numberOf[name] = uint32(number)
	}
	s.zones = make([]uint32, len(s.members))
	for i, name := range s.zoneNames {
		s.zones[i] = numberOf[name]
	}

	ring, rest := s, s.points
	for zone, name := range names[:min(maxHeavy, len(names)-1)] {
		rest -= weightOf[name] * s.perUnit
		if rest*lightShare >= ring.points {
			continue
		}
		old = old.light
		if old == nil {
			old, was = new(Snapshot), slices.Repeat([]int32{-1}, len(was))
		}
		ring.firstLight = uint32(zone + 1)
		ring.light = &Snapshot{members: s.members, weights: s.weightsFrom(ring.firstLight), perUnit: s.perUnit}
		ring.light.draw(old, was)
		ring = ring.light
	}
}

// weightsFrom returns the weights of the members, with 0 in the zones below first.
func (s *Snapshot) weightsFrom(first uint32) []uint8 {
	weights := slices.Clone(s.weights)
	for i, zone := range s.zones {
		if zone < first {
			weights[i] = 0
		}
	}
	return weights
}

// keepers returns the positions of the n members that have the places for the
// copies of a point, live or not. There must be that many. dst is empty.
func (s *Snapshot) keepers(dst []uint32, at cursor, n int) []uint32 {
	if s.zones != nil {
		dst = s.firstOfZones(dst, at, min(n, s.zoneCount))
	}
	return s.holders(dst, at, n)
}

// firstOfZones returns the first member of each of the first n zones from a point
// on. There must be that many. dst is empty.
func (s *Snapshot) firstOfZones(dst []uint32, at cursor, n int) []uint32 {
	ring := s
	met := uint64(0) // a bit for each of the first 64 zones
	for len(dst) < n {
		owner := ring.owner(at)
		zone := s.zones[owner]
		if met&(1<<zone) == 0 && (zone < 64 || !s.hasZone(dst, zone)) {
			dst = append(dst, owner)
			met |= 1 << zone
			if lighter := ring.lightest(met); lighter != ring && len(dst) < n {
				ring, at = lighter, lighter.find(at.point())
				continue
			}
		}
		at = ring.following(at)
	}
	return dst
}

// lightest returns the smallest ring that has all zones which a walk has not met.
func (s *Snapshot) lightest(met uint64) *Snapshot {
	for s.light != nil && ^met&(1<<s.firstLight-1) == 0 {
		s = s.light
	}
	return s
}

// hasZone reports whether one of the members at some positions is in a zone.
func (z *zoning) hasZone(positions []uint32, zone uint32) bool {
	return slices.ContainsFunc(positions, func(i uint32) bool { return z.zones[i] == zone })
}
