package ring

import (
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"
)

// circle has the points of all members, sorted. A key belongs to the member of
// the first point at or after its hash; after the last point, to that of the
// first. A circle never changes.
//
// It consists of equal arcs. A change replaces only the arcs that gain or lose
// a point, and the next circle shares the others. So a point names its owner by
// a number that stays the same while other members come and go.
type circle struct {
	arcs      []*arc
	shift     uint     // a hash, shifted right by this, is the index of its arc
	positions []uint32 // in Snapshot.members, by the number of an owner
	points    int      // the number of points
	owning    int      // the number of members with points
}

const (
	// minArcPoints and maxArcPoints limit the mean number of points of an
	// arc. A change copies the list of arcs and an arc for each point, and
	// these sizes balance the two among 10,000 members. They are far enough
	// apart that a member that comes and goes does not divide the circle
	// anew each time.
	minArcPoints, maxArcPoints = 32, 128
	// partBits is the number of bits of a hash that select a part of an arc.
	partBits = 6
	parts    = 1 << partBits
	// maxSteps is the number of stops after which a search goes on by halves.
	maxSteps = 8
)

// arc has the points of a range of hashes. It never changes.
type arc struct {
	stops []stop
	// starts divides the arc into equal parts, and has the first stop of
	// each, or 255 if that is less. A search begins there.
	starts [parts]uint8
}

// stop is a point with the number of its owner. The point is in halves, so that
// a stop takes 12 bytes and not 16.
type stop struct{ low, high, owner uint32 }

func newStop(point uint64, owner uint32) stop { return stop{uint32(point), uint32(point >> 32), owner} }

func (s *stop) point() uint64 { return uint64(s.high)<<32 | uint64(s.low) }

// compare orders points by their position. Points at the same position are
// ordered by the names of their owners, so that all nodes agree.
func (c *circle) compare(a, b stop) int {
	if a.point() != b.point() {
		return cmp.Compare(a.point(), b.point())
	}
	return cmp.Compare(c.positions[a.owner], c.positions[b.owner])
}

// cursor is a point of a circle.
type cursor struct {
	arc  int
	rest []stop // of the arc, from the point on
}

func (at cursor) point() uint64 { return at.rest[0].point() }

// owner returns the position of the owner of a point in Snapshot.members.
func (c *circle) owner(at cursor) uint32 { return c.positions[at.rest[0].owner] }

// find returns the first point at or after h. There must be a point.
func (c *circle) find(h uint64) cursor {
	slot := h >> ((c.shift - partBits) & 63) // the mask saves a check
	i := int(slot / parts)
	a := c.arcs[i]
	// One or two steps, unless names are chosen so that their points crowd.
	start := int(a.starts[slot%parts])
	for j := start; j < len(a.stops) && j < start+maxSteps; j++ {
		if a.stops[j].point() >= h {
			return cursor{i, a.stops[j:]}
		}
	}
	return c.search(i, start, h)
}

// search is find by a binary search in arc i, from the given stop on.
func (c *circle) search(i, start int, h uint64) cursor {
	rest := c.arcs[i].stops[start:]
	j, _ := slices.BinarySearchFunc(rest, h, func(s stop, h uint64) int { return cmp.Compare(s.point(), h) })
	return c.onward(cursor{i, rest[j:]})
}

// onward returns at, or the next point if at is the end of an arc.
func (c *circle) onward(at cursor) cursor {
	for len(at.rest) == 0 {
		at.arc = (at.arc + 1) & (len(c.arcs) - 1)
		at.rest = c.arcs[at.arc].stops
	}
	return at
}

// following returns the point after at.
func (c *circle) following(at cursor) cursor { return c.onward(cursor{at.arc, at.rest[1:]}) }

// preceding returns the point before at.
func (c *circle) preceding(at cursor) cursor {
	i, n := at.arc, len(at.rest)
	for n == len(c.arcs[i].stops) {
		i, n = (i-1)&(len(c.arcs)-1), 0
	}
	stops := c.arcs[i].stops
	return cursor{i, stops[len(stops)-n-1:]}
}

// holders appends the owners from a point on that dst lacks, until it has n.
// There must be that many.
func (c *circle) holders(dst []uint32, at cursor, n int) []uint32 {
	for ; len(dst) < n; at = c.following(at) {
		if owner := c.owner(at); !slices.Contains(dst, owner) {
			dst = append(dst, owner)
		}
	}
	return dst
}

// redraw sets the arcs of c to those of old, with the points in fresh and
// without those of the owners that are gone, by their numbers in old. lost has
// the points of these owners. c has its positions and its number of points.
func (c *circle) redraw(old *circle, gone []bool, lost iter.Seq[uint64], fresh []stop) {
	if c.points == 0 {
		return
	}
	if n := len(old.arcs); n*minArcPoints <= c.points && c.points <= n*maxArcPoints {
		c.arcs, c.shift = old.arcs, old.shift
		if len(fresh) == 0 && c.points == old.points {
			return
		}
		c.arcs = slices.Clone(c.arcs)
		for point := range lost {
			c.arcs[point>>c.shift] = nil
		}
		for i := range fresh {
			c.arcs[fresh[i].point()>>c.shift] = nil
		}
	} else {
		arcBits := bits.Len(uint(c.points-1) / maxArcPoints)
		c.arcs, c.shift = make([]*arc, 1<<arcBits), uint(64-arcBits)
	}
	fresh = c.sorted(fresh)
	var stops []stop
	for i, a := range c.arcs {
		if a == nil {
			stops, fresh = c.merge(stops[:0], c.span(i), old, gone, fresh)
			c.arcs[i] = c.newArc(stops)
		}
	}
}

// sorted returns a sorted copy of stops. Points are spread evenly, so their first
// bits nearly sort them, in a fraction of the time of comparisons.
func (c *circle) sorted(stops []stop) []stop {
	groupBits := bits.Len(uint(len(stops)) / 4)
	next := make([]uint32, 1<<groupBits) // where the next stop of each group goes
	for _, s := range stops {
		next[s.high>>(32-groupBits)]++
	}
	start := uint32(0)
	for group, size := range next {
		next[group], start = start, start+size
	}
	sorted := make([]stop, len(stops))
	for _, s := range stops {
		group := s.high >> (32 - groupBits)
		sorted[next[group]] = s
		next[group]++
	}
	start = 0
	for _, end := range next {
		slices.SortFunc(sorted[start:end], c.compare)
		start = end
	}
	return sorted
}

// span returns the hashes of arc i.
func (c *circle) span(i int) Range {
	first := uint64(i) << c.shift
	return Range{first, first + 1<<c.shift - 1}
}

// merge appends the points in r to dst: those of old that stay, and the first
// ones of fresh. It also returns the rest of fresh.
func (c *circle) merge(dst []stop, r Range, old *circle, gone []bool, fresh []stop) (_, rest []stop) {
	if old.points > 0 {
		for _, a := range old.arcs[r.First>>old.shift : r.Last>>old.shift+1] {
			for _, kept := range a.stops {
				if gone[kept.owner] || !r.contains(kept.point()) {
					continue
				}
				for len(fresh) > 0 && fresh[0].high <= kept.high && c.compare(fresh[0], kept) < 0 {
					dst, fresh = append(dst, fresh[0]), fresh[1:]
				}
				dst = append(dst, kept)
			}
		}
	}
	for len(fresh) > 0 && fresh[0].point() <= r.Last {
		dst, fresh = append(dst, fresh[0]), fresh[1:]
	}
	return dst, fresh
}

// newArc returns an arc with a copy of stops.
func (c *circle) newArc(stops []stop) *arc {
	var sizes [parts]int
	for i := range stops {
		sizes[stops[i].point()>>((c.shift-partBits)&63)%parts]++
	}
	a, start := &arc{stops: slices.Clone(stops)}, 0
	for part, size := range sizes {
		a.starts[part] = uint8(min(start, math.MaxUint8))
		start += size
	}
	return a
}

// walk visits the points of a circle in order.
type walk struct {
	*circle
	at   cursor // the point that owns the present hash, if there are points
	last uint64 // the last hash for which that is so
}

// walkFrom returns a walk that is at h.
func (c *circle) walkFrom(h uint64) walk {
	w := walk{circle: c, last: math.MaxUint64}
	if c.points > 0 {
		if w.at = c.find(h); w.at.point() >= h {
			w.last = w.at.point()
		}
	}
	return w
}

// moveTo moves on to the point that owns h, which is at most w.last+1.
func (w *walk) moveTo(h uint64) {
	if w.last < h {
		w.at = w.following(w.at)
		if w.last = w.at.point(); w.last < h { // a point at the same position, or the first
			*w = w.walkFrom(h)
		}
	}
}
