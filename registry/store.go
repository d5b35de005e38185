package registry

import (
	"slices"
	"strings"
)

// table has the entries of one owner.
type table struct {
	owner   string
	entries shrinkingMap[string, string]
	bytes   int
	version uint64 // the number of the owner's changes; 0 is the empty table
}

// sizeOf returns the bytes that the entry with a key counts for, or 0.
func (t *table) sizeOf(key string) int {
	if value, ok := t.entries.m[key]; ok {
		return edit{key: key, value: value}.size()
	}
	return 0
}

// edit sets or removes the entry with a key.
type edit struct {
	key, value string
	removed    bool
}

func (e edit) size() int { return len(e.key) + len(e.value) + entryOverhead }

// store has what all tables share. Every change of an entry passes through it.
type store struct {
	holders        shrinkingMap[string, []*table] // by key, sorted by owner
	sorted         index
	entries, bytes int
	readers        map[*reader]struct{} // of Changes
}

func newStore() store {
	return store{readers: make(map[*reader]struct{})}
}

// apply makes an edit, and reports whether it has changed the table.
func (s *store) apply(t *table, e edit) bool {
	if !s.applyUnindexed(t, e) {
		return false
	}
	if e.removed {
		s.sorted.remove(Entry{Owner: t.owner, Key: e.key})
	} else {
		s.sorted.set(Entry{t.owner, e.key, e.value})
	}
	return true
}

// applyUnindexed is apply for a caller that updates the index itself.
func (s *store) applyUnindexed(t *table, e edit) bool {
	old, had := t.entries.m[e.key]
	if had != e.removed && old == e.value {
		return false
	}
	grown := -t.sizeOf(e.key)
	if e.removed {
		t.entries.delete(e.key)
	} else {
		t.entries.set(e.key, e.value)
		grown += e.size()
	}
	t.bytes, s.bytes = t.bytes+grown, s.bytes+grown
	if had == e.removed {
		s.noteHolder(t, e)
	}
	for r := range s.readers {
		r.note(t.owner, edit{e.key, old, !had}, e)
	}
	return true
}

// noteHolder notes that a table has gained or lost a key.
func (s *store) noteHolder(t *table, e edit) {
	holders := s.holders.m[e.key]
	i, _ := slices.BinarySearchFunc(holders, t.owner, func(t *table, owner string) int { return strings.Compare(t.owner, owner) })
	if !e.removed {
		s.holders.set(e.key, slices.Insert(holders, i, t))
		s.entries++
		return
	}
	s.entries--
	if len(holders) == 1 {
		s.holders.delete(e.key)
	} else {
		s.holders.set(e.key, shrunk(slices.Delete(holders, i, i+1)))
	}
}

// rebuildRatio is about the number of entries that a rebuild of the index passes
// in the time of one edit.
const rebuildRatio = 16

// replace gives a table the entries of a version, which are sorted by key.
func (s *store) replace(t *table, version uint64, entries []edit) {
	apply := s.apply
	if max(len(entries), len(t.entries.m))*rebuildRatio > s.entries {
		s.sorted.rebuild(t.owner, entries)
		apply = s.applyUnindexed
	}
	for key := range t.entries.m {
		if _, stays := slices.BinarySearchFunc(entries, edit{key: key}, byKey); !stays {
			apply(t, edit{key: key, removed: true})
		}
	}
	if len(t.entries.m) == 0 {
		t.entries.resize(len(entries))
	}
	for _, e := range entries {
		apply(t, e)
	}
	t.version = version
}

func byKey(a, b edit) int { return strings.Compare(a.key, b.key) }
