package registry

import (
	"cmp"
	"slices"
	"strings"
)

// table has the entries of one owner.
type table struct {
	owner   string
	entries map[string]string
	bytes   int
	version uint64 // the number of the owner's changes; 0 is the empty table
}

// sizeOf returns the bytes that the entry with a key counts for, or 0.
func (t *table) sizeOf(key string) int {
	if value, ok := t.entries[key]; ok {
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
	holders        map[string][]*table // by key, sorted by owner
	entries, bytes int
	readers        map[*reader]struct{} // of Changes
}

func newStore() store {
	return store{holders: make(map[string][]*table), readers: make(map[*reader]struct{})}
}

// apply makes an edit, and reports whether it has changed the table.
func (s *store) apply(t *table, e edit) bool {
	old, had := t.entries[e.key]
	if had != e.removed && old == e.value {
		return false
	}
	grown := -t.sizeOf(e.key)
	if e.removed {
		if delete(t.entries, e.key); len(t.entries) == 0 {
			t.entries = nil // a map does not shrink
		}
	} else {
		if t.entries == nil {
			t.entries = make(map[string]string)
		}
		t.entries[e.key] = e.value
		grown += e.size()
	}
	t.bytes, s.bytes = t.bytes+grown, s.bytes+grown
	if had == e.removed {
		s.index(t, e)
	}
	for r := range s.readers {
		r.note(t.owner, edit{e.key, old, !had}, e)
	}
	return true
}

// index notes that a table has gained or lost a key.
func (s *store) index(t *table, e edit) {
	holders := s.holders[e.key]
	i, _ := slices.BinarySearchFunc(holders, t.owner, func(t *table, owner string) int { return strings.Compare(t.owner, owner) })
	if !e.removed {
		s.holders[e.key] = slices.Insert(holders, i, t)
		s.entries++
		return
	}
	if s.entries--; len(holders) == 1 {
		delete(s.holders, e.key)
	} else {
		s.holders[e.key] = slices.Delete(holders, i, i+1)
	}
}

// replace gives a table the entries of a version. Unless the table is empty, they
// are sorted by key.
func (s *store) replace(t *table, version uint64, entries []edit) {
	for key := range t.entries {
		if _, stays := slices.BinarySearchFunc(entries, edit{key: key}, byKey); !stays {
			s.apply(t, edit{key: key, removed: true})
		}
	}
	if t.entries == nil && len(entries) > 0 {
		t.entries = make(map[string]string, len(entries))
	}
	for _, e := range entries {
		s.apply(t, e)
	}
	t.version = version
}

func byKey(a, b edit) int { return strings.Compare(a.key, b.key) }

// matching returns the entries whose keys have a prefix.
func (s *store) matching(prefix string) (entries []Entry) {
	for key, holders := range s.holders {
		if strings.HasPrefix(key, prefix) {
			for _, t := range holders {
				entries = append(entries, Entry{t.owner, key, t.entries[key]})
			}
		}
	}
	return entries
}

func sorted(entries []Entry) []Entry {
	slices.SortFunc(entries, func(a, b Entry) int { return cmp.Or(strings.Compare(a.Key, b.Key), strings.Compare(a.Owner, b.Owner)) })
	return entries
}
