package ring

import (
	"iter"
	"math"
	"slices"

	"github.com/swim-go/swim"
)

// Range is a range of hashes, from First to Last inclusive.
type Range struct{ First, Last uint64 }

// Contains reports whether key is in r.
func (r Range) Contains(key string) bool { return r.contains(hash(key)) }

func (r Range) contains(h uint64) bool { return r.First <= h && h <= r.Last }

// Move is a range of keys that a member has to get.
type Move struct {
	Range
	// From is a member that has the keys, and To the one that lacks them.
	// From is the zero Member if no copy is left.
	From, To swim.Member
}

// Diff iterates over the ranges that members lack after a change, if each key
// has the given number of copies. A member that was restarted lacks all its
// keys.
func Diff(before, after *Snapshot, copies int) iter.Seq[Move] {
	return func(yield func(Move) bool) {
		if copies <= 0 || before.sameKeys(after) {
			return
		}
		d := difference{before: before, after: after, copies: copies, now: before.survivors(after)}
		for part := range d.changed() {
			for r, at := range ranges(&before.circle, &after.circle, part) {
				if !d.extend(r, at, yield) {
					return
				}
			}
			if !d.flush(yield) {
				return
			}
		}
	}
}

// difference is the state of one Diff.
type difference struct {
	before, after *Snapshot
	copies        int
	now           []int // the position in after of each owner in before, or -1
	had, has      []uint32
	// open are the moves of the last range, which the next one may
	// continue, and moves those of the present range.
	open, moves []move
}

// move is a Move with positions in after. from is -1 if no copy is left.
type move struct {
	Range
	from, to int
}

// survivors returns the position in after of each member of s, or -1 if its
// process has ended.
func (s *Snapshot) survivors(after *Snapshot) []int {
	now := make([]int, len(s.members))
	for i, j := range pairs(s.members, after.members) {
		if now[i] = j; j >= 0 && after.members[j].Epoch != s.members[i].Epoch {
			now[i] = -1
		}
	}
	return now
}

// changed iterates over ranges outside of which no key moves, in order and with
// gaps between them. A key stays if the points of all its copies are in arcs
// that both snapshots share, and no owner in these arcs was restarted.
func (d *difference) changed() iter.Seq[Range] {
	return func(yield func(Range) bool) {
		before, after := d.before, d.after
		if len(before.arcs) != len(after.arcs) || before.points == 0 {
			yield(Range{0, math.MaxUint64})
			return
		}
		ended := make([]bool, len(before.arcs))
		for i, now := range d.now {
			if now < 0 {
				for point := range before.pointsOf(i) {
					ended[point>>before.shift] = true
				}
			}
		}
		first := uint64(0) // of the next range
		for from, to := 0, 0; from < len(ended); from = to + 1 {
			for to = from; to < len(ended) && !ended[to] && before.arcs[to] == after.arcs[to]; {
				to++
			}
			last, ok := d.lastWithin(before.arcs[from:to])
			if !ok {
				continue
			}
			if from > 0 && !yield(Range{first, before.span(from).First - 1}) || last == math.MaxUint64 {
				return
			}
			first = last + 1
		}
		yield(Range{first, math.MaxUint64})
	}
}

// lastWithin returns the last hash whose copies all have their points in the
// given consecutive arcs, or false if there is none.
func (d *difference) lastWithin(arcs []*arc) (uint64, bool) {
	d.had = d.had[:0]
	for _, a := range slices.Backward(arcs) {
		for _, s := range slices.Backward(a.stops) {
			if !slices.Contains(d.had, s.owner) {
				if d.had = append(d.had, s.owner); len(d.had) == d.copies {
					return s.point(), true
				}
			}
		}
	}
	return 0, false
}

// extend adds the next range, in which the owners do not change. It yields the
// moves that end before it.
func (d *difference) extend(r Range, at *[2]walk, yield func(Move) bool) bool {
	d.had = d.before.holders(d.had[:0], at[0].at, min(d.copies, d.before.owning))
	d.has = d.after.holders(d.has[:0], at[1].at, min(d.copies, d.after.owning))
	d.moves = d.moves[:0]
	from := -1
	for _, owner := range slices.Backward(d.had) {
		if now := d.now[owner]; now >= 0 {
			from = now // in the end, the first that still has the keys
		}
	}
	for _, to := range d.has {
		if !slices.ContainsFunc(d.had, func(owner uint32) bool { return d.now[owner] == int(to) }) {
			d.moves = append(d.moves, move{r, from, int(to)})
		}
	}
	for _, o := range d.open {
		i := slices.IndexFunc(d.moves, func(m move) bool { return m.from == o.from && m.to == o.to })
		if i >= 0 {
			d.moves[i].First = o.First
		} else if !yield(d.move(o)) {
			return false
		}
	}
	d.open, d.moves = d.moves, d.open
	return true
}

// flush yields the moves that reach the end of the last range.
func (d *difference) flush(yield func(Move) bool) bool {
	for _, o := range d.open {
		if !yield(d.move(o)) {
			return false
		}
	}
	d.open = d.open[:0]
	return true
}

func (d *difference) move(m move) Move {
	move := Move{Range: m.Range, To: d.after.members[m.to]}
	if m.from >= 0 {
		move.From = d.after.members[m.from]
	}
	return move
}

// ranges divides part at the points of two circles, and iterates over the
// pieces in order. at has the point that owns each piece in either circle.
func ranges(a, b *circle, part Range) iter.Seq2[Range, *[2]walk] {
	return func(yield func(r Range, at *[2]walk) bool) {
		at := [2]walk{a.walkFrom(part.First), b.walkFrom(part.First)}
		for first := part.First; ; {
			last := min(at[0].last, at[1].last, part.Last)
			if !yield(Range{first, last}, &at) || last == part.Last {
				return
			}
			first = last + 1
			at[0].moveTo(first)
			at[1].moveTo(first)
		}
	}
}
