package directory

import (
	"iter"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// List has all members, sorted by name, in short pieces. Readers borrow it and
// read it without the lock. A change during that time makes a new List, which
// shares all pieces that have not changed. So neither side sorts or copies all
// members while the other waits.
type List struct {
	pieces  []piece // at least one
	counts  Counts
	readers atomic.Int64 // the number of borrowers; it rises only under the lock
}

type piece struct {
	first   string // no name in this piece is less, unless it is the first piece
	entries []entry
	shared  bool // an earlier List has the entries too
}

const (
	// maxPiece is the maximum number of members in a piece.
	maxPiece = 64
	// pieceGrowth is the number of members by which a piece grows. Doubling
	// would leave a third of the memory unused.
	pieceGrowth = 8
)

// Return ends the use of a borrowed list. The next change then needs no copy.
func (l *List) Return() { l.readers.Add(-1) }

// Counts returns the numbers of members by state.
func (l *List) Counts() Counts { return l.counts }

// Identities iterates over the identities and states of the members, by name.
func (l *List) Identities() iter.Seq2[*step.Identity, wire.State] {
	return func(yield func(*step.Identity, wire.State) bool) {
		for p := range l.pieces {
			entries := l.pieces[p].entries
			for i := range entries {
				if !yield(entries[i].Identity, entries[i].state) {
					return
				}
			}
		}
	}
}

// entries iterates over the members, by name.
func (l *List) entries() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for _, p := range l.pieces {
			for i := range p.entries {
				if !yield(&p.entries[i]) {
					return
				}
			}
		}
	}
}

func (l *List) len() (n int) {
	for _, count := range l.counts {
		n += count
	}
	return n
}

// search returns the piece and the position in it at which name is or belongs.
func (l *List) search(name string) (p, i int, found bool) {
	for end := len(l.pieces); end-p > 1; {
		if mid := (p + end) / 2; l.pieces[mid].first <= name {
			p = mid
		} else {
			end = mid
		}
	}
	entries := l.pieces[p].entries
	for end := len(entries); i < end; {
		mid := (i + end) / 2
		switch order := strings.Compare(entries[mid].Name, name); {
		case order == 0:
			return p, mid, true
		case order < 0:
			i = mid + 1
		default:
			end = mid
		}
	}
	return p, i, false
}

// find returns the named member, or nil. Borrowers may have the entry too, so
// only its probes may be changed.
func (l *List) find(name string) *entry {
	if p, i, found := l.search(name); found {
		return &l.pieces[p].entries[i]
	}
	return nil
}

// editable returns l, or a List that shares its pieces if l is borrowed.
func (l *List) editable() *List {
	if l.readers.Load() == 0 {
		return l
	}
	next := &List{pieces: slices.Clone(l.pieces), counts: l.counts}
	for p := range next.pieces {
		next.pieces[p].shared = true
	}
	return next
}

// own makes the entries of p its own, with room for more of them.
func (p *piece) own(more int) {
	if n := len(p.entries); p.shared || n+more > cap(p.entries) {
		room := (n + more + pieceGrowth - 1) / pieceGrowth * pieceGrowth
		p.entries, p.shared = append(make([]entry, 0, room), p.entries...), false
	}
}

// edit returns the entry of the named member for a change. If there is none, it
// adds a zero entry, which the caller has to fill.
func (l *List) edit(name string) *entry {
	p, i, found := l.search(name)
	if found {
		l.pieces[p].own(0)
		return &l.pieces[p].entries[i]
	}
	if full := l.pieces[p].entries; len(full) == maxPiece {
		const half = maxPiece / 2
		l.pieces[p].entries, l.pieces[p].shared = slices.Clone(full[:half]), false
		l.pieces = slices.Insert(l.pieces, p+1, piece{first: full[half].Name, entries: slices.Clone(full[half:])})
		if i > half {
			p, i = p+1, i-half
		}
	}
	to := &l.pieces[p]
	to.own(1)
	to.entries = slices.Insert(to.entries, i, entry{})
	return &to.entries[i]
}

// remove removes a member that l has. It joins short neighbours, so that the
// number of pieces follows the number of members down.
func (l *List) remove(name string) {
	p, i, _ := l.search(name)
	from := &l.pieces[p]
	from.own(0)
	from.entries = slices.Delete(from.entries, i, i+1)
	for p = max(p-1, 0); p+1 < len(l.pieces); p++ {
		a, b := &l.pieces[p], &l.pieces[p+1]
		if len(a.entries)+len(b.entries) <= maxPiece/2 || len(from.entries) == 0 {
			a.own(len(b.entries))
			a.entries = append(a.entries, b.entries...)
			l.pieces = slices.Delete(l.pieces, p+1, p+2)
			return
		}
		if a == from {
			return
		}
	}
}
