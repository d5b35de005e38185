package ring

import (
	"iter"
	"slices"

	"github.com/swim-go/swim"
)

const (
	// pointsPerUnit is the number of points of a member for each unit of
	// its weight. With more points, keys are distributed more evenly and
	// each change costs more: BenchmarkChoice has the numbers.
	pointsPerUnit = 256
	// maxPoints is the maximum number of points on a ring, those of 65,536
	// members of weight 1. They take 230 MB. With more members or weights,
	// each unit has fewer points.
	maxPoints = 1 << 24
)

// next returns the snapshot with the given members, which are sorted by name,
// or s if nothing has changed. The result depends on the members alone and not
// on earlier ones, so nodes with the same members have the same ring.
func (s *Snapshot) next(members []swim.Member, o *Options) *Snapshot {
	if slices.Equal(s.members, members) {
		return s
	}
	next := &Snapshot{local: s.local, version: s.version + 1}
	next.members, next.weights = members, make([]uint8, len(members))
	was := make([]int32, len(members)) // the position of each member in s, or -1
	if o.Zone != nil {
		next.zoneNames = make([]string, len(members))
	}
	total := 0
	for i, old := range pairs(members, s.members) {
		was[i] = int32(old)
		var zone string
		if old >= 0 && s.members[old] == members[i] {
			next.weights[i], zone = s.weights[old], s.zoneOf(old)
		} else {
			next.weights[i], zone = uint8(o.weight(members[i])), o.zone(members[i])
		}
		if o.Zone != nil {
			next.zoneNames[i] = zone
		}
		total += int(next.weights[i])
	}
	next.perUnit = perUnit(total)
	next.draw(s, was)
	next.drawZones(s, was)
	return next
}

// pairs iterates over the positions of the members in a, each with the position
// of the same name in b, or -1. Both lists are sorted by name.
func pairs(a, b []swim.Member) iter.Seq2[int, int] {
	return func(yield func(i, j int) bool) {
		j := 0
		for i := range a {
			// Most names are equal, which is the quicker test.
			for j < len(b) && b[j].Name != a[i].Name && b[j].Name < a[i].Name {
				j++
			}
			same := -1
			if j < len(b) && b[j].Name == a[i].Name {
				same, j = j, j+1
			}
			if !yield(i, same) {
				return
			}
		}
	}
}

// perUnit returns the number of points for each unit of weight, so that there
// are at most maxPoints in total. It does not leave members out, since each
// node might choose others.
func perUnit(weights int) int {
	points := pointsPerUnit
	for points > 1 && weights*points > maxPoints {
		points /= 2
	}
	return points
}

// count returns the number of points of the member at position i.
func (s *Snapshot) count(i int) int { return int(s.weights[i]) * s.perUnit }

// pointsOf iterates over the points of the member at position i.
func (s *Snapshot) pointsOf(i int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		name := Hash(s.members[i].Name)
		for p := range s.count(i) {
			if !yield(point(name, p)) {
				return
			}
		}
	}
}

// draw makes the circle of s out of that of old. was has the position of each
// member in old, or -1.
//
// A member keeps its number and its points if it has as many points as before.
// The others get the lowest free numbers. Numbers stay below twice the number
// of members, so a ring that has shrunk does not pay for its former size.
func (s *Snapshot) draw(old *Snapshot, was []int32) {
	s.numbers = make([]uint32, len(s.members))
	s.positions = make([]uint32, max(len(s.members), min(len(old.positions), 2*len(s.members))))
	free := slices.Repeat([]bool{true}, max(len(s.positions), len(old.positions)))
	var drawn []int // the members with new points
	kept := 0
	for i, from := range was {
		if s.points += s.count(i); s.count(i) > 0 {
			s.owning++
		}
		if from < 0 || s.count(i) != old.count(int(from)) || int(old.numbers[from]) >= len(s.positions) {
			drawn = append(drawn, i)
			continue
		}
		number := old.numbers[from]
		s.numbers[i], s.positions[number], free[number] = number, uint32(i), false
		kept += s.count(i)
	}
	fresh := make([]stop, 0, s.points-kept)
	number := uint32(0)
	for _, i := range drawn {
		for !free[number] {
			number++
		}
		s.numbers[i], s.positions[number] = number, uint32(i)
		for point := range s.pointsOf(i) {
			fresh = append(fresh, newStop(point, number))
		}
		number++
	}
	lost := func(yield func(uint64) bool) {
		for i, number := range old.numbers {
			if free[number] {
				for point := range old.pointsOf(i) {
					if !yield(point) {
						return
					}
				}
			}
		}
	}
	s.redraw(&old.circle, free, lost, fresh)
}
