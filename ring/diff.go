package ring

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/swim-go/swim"
)

// Range is a range of hashes, from First to Last inclusive.
type Range struct{ First, Last uint64 }

// Contains reports whether key is in r.
func (r Range) Contains(key string) bool { return r.contains(Hash(key)) }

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
// keys, and so does one that returns from its grace. No key moves to a member
// in its grace. On the ring of a node that has left, that node is the From of
// all keys that it had.
//
// While all owners of a key are in their grace, [Snapshot.Owner] names another
// member. That one is then the From, and has only what was written meanwhile.
//
// If after comes from [Ring.Changes], Diff also covers the snapshots that the
// reader has skipped. A key can then move to one member from several others.
//
// Diff knows the rings of one node, and other nodes may have seen other ones.
// So keep each key until its new owners confirm it; see docs/sharding.md.
func Diff(before, after *Snapshot, copies int) iter.Seq[Move] {
	direct := diff(before, after, copies)
	if len(after.skipped) == 0 {
		return direct
	}
	return func(yield func(Move) bool) {
		moves := slices.Collect(direct)
		for _, between := range after.skipped {
			if between.version > before.version {
				moves = unite(slices.AppendSeq(moves, diff(between, after, copies)))
			}
		}
		slices.SortStableFunc(moves, func(a, b Move) int { return cmp.Compare(a.Last, b.Last) })
		slices.Values(moves)(yield)
	}
}

// unite merges the moves between two members that overlap or touch.
func unite(moves []Move) []Move {
	slices.SortFunc(moves, func(a, b Move) int {
		return cmp.Or(cmp.Compare(a.From.Name, b.From.Name), cmp.Compare(a.To.Name, b.To.Name), cmp.Compare(a.First, b.First))
	})
	united := moves[:0]
	for _, m := range moves {
		if n := len(united); n > 0 {
			last := &united[n-1]
			if last.From.Name == m.From.Name && last.To.Name == m.To.Name && (m.First <= last.Last || m.First-1 == last.Last) {
				last.Last = max(last.Last, m.Last)
				continue
			}
		}
		united = append(united, m)
	}
	return united
}

// diff is Diff without the skipped snapshots.
func diff(before, after *Snapshot, copies int) iter.Seq[Move] {
	return func(yield func(Move) bool) {
		if copies <= 0 || before.sameKeys(after) {
			return
		}
		d := difference{before: before, after: after, copies: copies, now: before.survivors(after), leaver: before.leaver(after)}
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

// difference is the state of one diff.
type difference struct {
	before, after *Snapshot
	copies        int
	now           []int // the position in after of each owner in before, or -1
	leaver        int   // the position in before of a local node that has left, or -1
	had, has      []uint32
	// open are the moves of the last range, which the next one may
	// continue, and moves those of the present range.
	open, moves []move
}

// move is a Move from a position in before to one in after. from is -1 if no
// copy is left.
type move struct {
	Range
	from, to int
}

// survivors returns the position in after of each member of s, or -1 unless the
// same process is live in both.
func (s *Snapshot) survivors(after *Snapshot) []int {
	now := make([]int, len(s.members))
	for i, j := range pairs(s.members, after.members) {
		if now[i] = j; j >= 0 && (after.members[j].Epoch != s.members[i].Epoch || isGone(after.members[j]) || isGone(s.members[i])) {
			now[i] = -1
		}
	}
	return now
}

// leaver returns the position in s of the node that after follows, if that node
// has left, and otherwise -1. It still has its keys: it is calling Diff.
func (s *Snapshot) leaver(after *Snapshot) int {
	i, was := s.index(after.local)
	if j, is := after.index(after.local); !was || is && !isGone(after.members[j]) {
		return -1
	}
	return i
}

// changed iterates over ranges outside of which no key moves, in order and with
// gaps between them. A key stays if the points of all its copies are in arcs
// that both snapshots share, and no owner in these arcs was restarted, is gone
// or has changed its zone.
func (d *difference) changed() iter.Seq[Range] {
	return func(yield func(Range) bool) {
		before, after := d.before, d.after
		if len(before.arcs) != len(after.arcs) || before.points == 0 {
			yield(Range{0, math.MaxUint64})
			return
		}
		ended := make([]bool, len(before.arcs))
		for i, now := range d.now {
			if now < 0 || before.zoneOf(i) != after.zoneOf(now) {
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
	before := d.before
	zones := min(d.copies, max(before.zoneCount, d.after.zoneCount))
	members, firsts := d.had[:0], d.has[:0] // firsts has a member of each zone
	defer func() { d.had, d.has = members, firsts }()
	for _, a := range slices.Backward(arcs) {
		for _, s := range slices.Backward(a.stops) {
			owner := before.positions[s.owner]
			if len(members) < d.copies && !slices.Contains(members, owner) {
				members = append(members, owner)
			}
			if len(firsts) == 0 || before.zones != nil && !before.hasZone(firsts, before.zones[owner]) {
				firsts = append(firsts, owner)
			}
			if len(members) == d.copies && len(firsts) >= zones {
				return s.point(), true
			}
		}
	}
	return 0, false
}

// extend adds the next range, in which the owners do not change. It yields the
// moves that end before it.
func (d *difference) extend(r Range, at *[2]walk, yield func(Move) bool) bool {
	d.had = d.before.keepers(d.had[:0], at[0].at, min(d.copies, d.before.owning))
	d.has = d.after.keepers(d.has[:0], at[1].at, min(d.copies, d.after.owning))
	d.moves = d.moves[:0]
	for _, to := range d.has {
		if !isGone(d.after.members[to]) && !slices.ContainsFunc(d.had, func(owner uint32) bool { return d.now[owner] == int(to) }) {
			d.moves = append(d.moves, move{r, d.source(at[0].at, int(to)), int(to)})
		}
	}
	if from, to := d.before.standIn(d.had, at[0].at), d.after.standIn(d.has, at[1].at); from >= 0 && to >= 0 && d.canSend(from, to) {
		d.moves = append(d.moves, move{r, from, to})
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

// source returns the position in before of a member that has the keys of the
// present range, or -1. at is the point of the range in before.
func (d *difference) source(at cursor, to int) int {
	// The leaver does not rely on another copy: that member may be leaving too.
	if d.leaver >= 0 && slices.Contains(d.had, uint32(d.leaver)) {
		return d.leaver
	}
	for _, owner := range d.had {
		if d.now[owner] >= 0 {
			return int(owner)
		}
	}
	if next := d.before.standIn(d.had, at); next >= 0 && d.canSend(next, to) {
		return next
	}
	return -1
}

// canSend reports whether a member of before still runs, and is not that of after.
func (d *difference) canSend(from, to int) bool {
	return from == d.leaver || d.now[from] >= 0 && d.now[from] != to
}

// standIn returns the position of the member that Owner names if all owners of a
// point are in their grace, and otherwise -1.
func (s *Snapshot) standIn(owners []uint32, at cursor) int {
	if slices.ContainsFunc(owners, func(owner uint32) bool { return !isGone(s.members[owner]) }) {
		return -1
	}
	return s.firstLive(at)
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
	switch {
	case m.from < 0:
	case m.from == d.leaver:
		move.From = d.before.members[m.from]
	default:
		move.From = d.after.members[d.now[m.from]]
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
