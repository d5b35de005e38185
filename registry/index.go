package registry

import (
	"iter"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
)

// index has the entries of all tables, sorted by key and owner. It is a list of
// short blocks, so an edit moves few entries. A reader takes the blocks that it
// needs, and reads them without the lock; a later edit works on a copy.
type index struct {
	blocks []*block // none is empty
}

// block has consecutive entries of an index.
type block struct {
	entries []Entry
	lent    atomic.Bool // a reader may have entries, so they must not change
}

// A block is split at maxBlock entries, and merged below minBlock.
const minBlock, maxBlock = 16, 64

func byKeyAndOwner(a, b Entry) int {
	if order := strings.Compare(a.Key, b.Key); order != 0 {
		return order
	}
	return strings.Compare(a.Owner, b.Owner)
}

// find returns the block in which e belongs, and its position there. The index
// must have a block.
func (x *index) find(e Entry) (b, i int, found bool) {
	b = sort.Search(len(x.blocks)-1, func(b int) bool { return byKeyAndOwner(x.blocks[b+1].entries[0], e) > 0 })
	i, found = slices.BinarySearchFunc(x.blocks[b].entries, e, byKeyAndOwner)
	return b, i, found
}

// set adds an entry, or changes its value.
func (x *index) set(e Entry) {
	if len(x.blocks) == 0 {
		x.blocks = []*block{{entries: []Entry{e}}}
		return
	}
	b, i, found := x.find(e)
	own := x.editable(b)
	if found {
		own.entries[i] = e
		return
	}
	own.entries = slices.Insert(own.entries, i, e)
	x.split(b)
}

// remove removes the entry with the key and the owner of e, which must exist.
func (x *index) remove(e Entry) {
	b, i, _ := x.find(e)
	own := x.editable(b)
	own.entries = slices.Delete(own.entries, i, i+1)
	switch {
	case len(own.entries) < minBlock && len(x.blocks) > 1:
		b = min(b, len(x.blocks)-2)
		merged := &block{entries: slices.Concat(x.blocks[b].entries, x.blocks[b+1].entries)}
		x.blocks = shrunk(slices.Replace(x.blocks, b, b+2, merged))
		x.split(b)
	case len(own.entries) == 0:
		x.blocks = nil
	}
}

// rebuild replaces all entries of an owner in one pass. table is sorted by key.
func (x *index) rebuild(owner string, table []edit) {
	old := x.lend(nil, "")
	x.blocks = nil
	for kept := range each(old) {
		for len(table) > 0 && byKeyAndOwner(Entry{Owner: owner, Key: table[0].key}, kept) < 0 {
			x.push(owner, table[0])
			table = table[1:]
		}
		e := edit{key: kept.Key, value: kept.Value}
		if kept.Owner != owner {
			x.push(kept.Owner, e)
		} else if len(table) > 0 && table[0] == e { // the maps keep the old strings too
			x.push(owner, e)
			table = table[1:]
		}
	}
	for _, e := range table {
		x.push(owner, e)
	}
}

// push appends an entry during a rebuild.
func (x *index) push(owner string, e edit) {
	if e.removed {
		return
	}
	if n := len(x.blocks); n == 0 || len(x.blocks[n-1].entries) == maxBlock/2 {
		x.blocks = append(x.blocks, &block{entries: make([]Entry, 0, maxBlock/2)})
	}
	last := x.blocks[len(x.blocks)-1]
	last.entries = append(last.entries, Entry{owner, e.key, e.value})
}

// editable returns block b, with entries that no reader has.
func (x *index) editable(b int) *block {
	own := x.blocks[b]
	if own.lent.Load() {
		own.entries = slices.Clone(own.entries)
		own.lent.Store(false)
	}
	return own
}

// split halves block b if it is full.
func (x *index) split(b int) {
	entries := x.blocks[b].entries
	if len(entries) < maxBlock {
		return
	}
	half := len(entries) / 2
	first, second := &block{entries: slices.Clone(entries[:half])}, &block{entries: slices.Clone(entries[half:])}
	x.blocks = slices.Replace(x.blocks, b, b+1, first, second)
}

// lend appends the entries whose keys have a prefix to runs. They stay as they
// are, whatever happens to the index. The read lock is enough to call it.
func (x *index) lend(runs [][]Entry, prefix string) [][]Entry {
	if len(x.blocks) == 0 {
		return runs
	}
	first, skip, _ := x.find(Entry{Key: prefix})
	blocks := x.blocks[first:]
	beyond := func(e Entry) bool { return !strings.HasPrefix(e.Key, prefix) }
	more := sort.Search(len(blocks)-1, func(b int) bool { return beyond(blocks[b+1].entries[0]) })
	runs = slices.Grow(runs, more+1)
	for _, b := range blocks[:more+1] {
		b.lent.Store(true)
		runs = append(runs, b.entries[skip:])
		skip = 0
	}
	last := runs[len(runs)-1]
	runs[len(runs)-1] = last[:sort.Search(len(last), func(i int) bool { return beyond(last[i]) })]
	return runs
}

// each iterates over the entries of some runs.
func each(runs [][]Entry) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for _, run := range runs {
			for _, e := range run {
				if !yield(e) {
					return
				}
			}
		}
	}
}
