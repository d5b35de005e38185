package registry

import (
	"maps"
	"slices"
)

// Maps and slices keep the memory of their largest size. So they are copied when
// they have fallen below 1/shrinkRatio of it, unless they were always small.
const shrinkRatio, smallSize = 3, 8

func sparse(size, peak int) bool { return peak > smallSize && size*shrinkRatio < peak }

// shrunk returns s, or a copy if most of its capacity is unused.
func shrunk[E any](s []E) []E {
	if sparse(len(s), cap(s)) {
		return slices.Clone(s)
	}
	return s
}

// shrinkingMap is a map that frees the memory of deleted entries. Read m directly.
type shrinkingMap[K comparable, V any] struct {
	m    map[K]V
	peak int
}

func (s *shrinkingMap[K, V]) set(key K, value V) {
	if s.m == nil {
		s.m = make(map[K]V)
	}
	s.m[key] = value
	s.peak = max(s.peak, len(s.m))
}

func (s *shrinkingMap[K, V]) delete(key K) {
	delete(s.m, key)
	if sparse(len(s.m), s.peak) {
		s.resize(len(s.m))
	}
}

// resize moves the entries to a map with room for size entries.
func (s *shrinkingMap[K, V]) resize(size int) {
	old := s.m
	s.m, s.peak = make(map[K]V, size), size
	maps.Copy(s.m, old) // maps.Clone would keep the capacity
}
