package ring

import (
	"iter"
	"slices"
	"strings"

	"github.com/swim-go/swim"
)

// Snapshot is a ring at one moment. It never changes.
type Snapshot struct {
	members []swim.Member // sorted by name
	weights []uint8       // of members
	numbers []uint32      // of members: the owners of their points
	perUnit int           // the number of points for each unit of weight
	circle
	zoning

	// For a snapshot of a Ring:
	local   string      // the name of its node
	version uint64      // grows with each snapshot
	skipped []*Snapshot // those that the reader of Changes had no time for
}

// Owner returns the member that owns key, or false if the ring has no live
// member. During the grace of the owner, it returns the next live member, which
// keeps the second copy if there is one.
func (s *Snapshot) Owner(key string) (swim.Member, bool) {
	if s.points == 0 {
		return swim.Member{}, false
	}
	at := s.find(Hash(key))
	if m := &s.members[s.owner(at)]; !isGone(*m) {
		return *m, true
	}
	if owner := s.firstLive(at); owner >= 0 {
		return s.members[owner], true
	}
	return swim.Member{}, false
}

// firstLive returns the position of the first live member in the order of the
// copies of a point, or -1 if there is none.
func (s *Snapshot) firstLive(at cursor) int {
	for n := 1; n < s.zoneCount; { // the second zone nearly always has one
		n = min(2*n, s.zoneCount)
		for _, owner := range s.firstOfZones(make([]uint32, 0, 8), at, n) {
			if !isGone(s.members[owner]) {
				return int(owner)
			}
		}
	}
	for range s.points {
		if owner := s.owner(at); !isGone(s.members[owner]) {
			return int(owner)
		}
		at = s.following(at)
	}
	return -1
}

// Owners returns the members that keep the copies of key, its owner first: n,
// or all if there are fewer. They are in different zones, as far as there are
// any. Members in their grace are left out and not replaced, so the result is
// empty if all n are gone.
func (s *Snapshot) Owners(key string, n int) []swim.Member {
	if n = min(n, s.owning); n <= 0 {
		return nil
	}
	owners := make([]swim.Member, 0, n)
	for _, owner := range s.keepers(make([]uint32, 0, n), s.find(Hash(key)), n) {
		if m := &s.members[owner]; !isGone(*m) {
			owners = append(owners, *m)
		}
	}
	return owners
}

// Preference iterates over all live members in the order in which they keep the
// copies of key. Members of weight 0 keep none. Use it to search for a key, and
// [Snapshot.Owners] to place one: only those owners follow the grace and [Diff].
func (s *Snapshot) Preference(key string) iter.Seq[swim.Member] {
	return func(yield func(swim.Member) bool) {
		if s.points == 0 {
			return
		}
		seen := make([]bool, len(s.members))
		first, left := s.find(Hash(key)), s.owning
		visit := func(owner uint32) bool {
			seen[owner] = true
			left--
			return isGone(s.members[owner]) || yield(s.members[owner])
		}
		if s.zones != nil {
			met := make([]bool, s.zoneCount)
			for at := first; s.owning-left < s.zoneCount; at = s.following(at) {
				owner := s.owner(at)
				if !met[s.zones[owner]] && !visit(owner) {
					return
				}
				met[s.zones[owner]] = true
			}
		}
		for at := first; left > 0; at = s.following(at) {
			if owner := s.owner(at); !seen[owner] && !visit(owner) {
				return
			}
		}
	}
}

// Share returns the part of all keys that the named member owns, from 0 to 1.
// A member keeps its share during its grace.
func (s *Snapshot) Share(name string) float64 {
	owner, ok := s.index(name)
	if !ok {
		return 0
	}
	hashes, owns := uint64(0), false
	for point := range s.pointsOf(owner) {
		if at := s.find(point); s.owner(at) == uint32(owner) {
			hashes, owns = hashes+point-s.preceding(at).point(), true
		}
	}
	if owns && hashes == 0 { // the sum of all hashes overflows
		return 1
	}
	return float64(hashes) / (1 << 64)
}

// Members returns the members on the ring, sorted by name. Those in their grace
// have the state Failed or Left.
func (s *Snapshot) Members() []swim.Member { return slices.Clone(s.members) }

// index returns the position of the named member in s.members.
func (s *Snapshot) index(name string) (int, bool) {
	return slices.BinarySearchFunc(s.members, name, func(m swim.Member, name string) int {
		return strings.Compare(m.Name, name)
	})
}

// reflects reports whether the ring has m as it is, or lacks a member that is
// gone. If that one has a grace, the next review finds it.
func (s *Snapshot) reflects(m swim.Member) bool {
	i, found := s.index(m.Name)
	if !found {
		return isGone(m)
	}
	return s.members[i] == m
}

// sameKeys reports whether each member has the same keys in both snapshots. A
// member that was restarted has lost its own, and one in its grace gets no writes.
func (s *Snapshot) sameKeys(o *Snapshot) bool {
	if s.perUnit != o.perUnit {
		return false
	}
	i, j := 0, 0
	for {
		for i < len(s.members) && s.weights[i] == 0 {
			i++
		}
		for j < len(o.members) && o.weights[j] == 0 {
			j++
		}
		if i == len(s.members) || j == len(o.members) {
			return i == len(s.members) && j == len(o.members)
		}
		a, b := &s.members[i], &o.members[j]
		if a.Name != b.Name || a.Epoch != b.Epoch || isGone(*a) != isGone(*b) ||
			s.weights[i] != o.weights[j] || s.zoneOf(i) != o.zoneOf(j) {
			return false
		}
		i, j = i+1, j+1
	}
}
