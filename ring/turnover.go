package ring

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// A grace expects a member back under its name. Where processes return under new
// names, the places of the old names would add up, and crowd out the members
// that have the keys. So while several members are away, each new name ends the
// grace of one of them. A single member keeps its grace: it costs no key more
// than one copy, and the new name may only be growth.
//
// A list of members does not show whether a young process has a new name or was
// restarted. Only a node that has seen it arrive knows that, so such a node
// decides, and tells the cluster; see places.writeOff.

// turnover finds the members that were replaced under another name.
type turnover struct {
	options  *Options
	stays    map[string]*stay // by name, for the members of the last reading
	readings int
	// informed reports that this node has had a whole list of members. Before
	// that, an unknown name need not be new.
	informed bool
}

// stay is what this node has seen of one process.
type stay struct {
	member swim.Member
	// These are numbers of readings. went is 0 while the member is live.
	arrived, went, listed int
	arrivedAt, wentAt     time.Time

	newName     bool // the name came with this process
	witnessed   bool // the member went while this node followed it
	replaced    bool
	predecessor *stay // the member that it was paired with, or nil

	writeOffs int       // the number of times that this node has told the cluster
	writtenAt time.Time // the last of those times
}

// startSpread is the time within which members that were started together begin.
// None of them is the early successor of another.
const startSpread = time.Second

// note records a reading of all members. localEpoch is that of this node.
func (t *turnover) note(members []swim.Member, localEpoch uint64, now time.Time) {
	t.readings++
	for _, m := range members {
		s, known := t.stays[m.Name]
		if !known || s.member.Epoch != m.Epoch {
			s = &stay{arrived: t.readings, arrivedAt: now, witnessed: t.informed}
			s.newName = !known && t.informed && m.Epoch >= localEpoch
			t.stays[m.Name] = s
		}
		s.member, s.listed = m, t.readings
		if !isGone(m) {
			s.witnessed = true
			s.went, s.replaced, s.writeOffs = 0, false, 0
		} else if s.went == 0 {
			s.went, s.wentAt = t.readings, now
		}
	}
	for name, s := range t.stays {
		switch old := s.predecessor; {
		case s.listed != t.readings:
			s.predecessor = nil // or a crash loop would keep all its turns in memory
			delete(t.stays, name)
		case old != nil && !old.replaced && s.went == 0: // one of the two was not gone after all
			s.predecessor = nil
		}
	}
}

// pair finds successors for the members that went less than a grace ago.
func (t *turnover) pair(away []swim.Peer, writtenOff map[string]bool, now time.Time) {
	if len(away) < 2 {
		return
	}
	var vacant []*stay
	zones := make(map[string]bool)
	for _, peer := range away {
		zones[t.options.zone(peer.Member)] = true
		if s := t.stays[peer.Name]; s.witnessed && !s.replaced {
			vacant = append(vacant, s)
		}
	}
	// The choice of another node comes first, or one successor would end two
	// graces. Then comes the youngest process, the least likely to have keys.
	rank := func(s *stay) uint64 {
		if writtenOff[s.member.Name] {
			return math.MaxUint64
		}
		return s.member.Epoch
	}
	slices.SortStableFunc(vacant, func(a, b *stay) int { return cmp.Compare(rank(b), rank(a)) })
	for _, next := range t.newcomers(now) {
		if len(zones) == 1 && !zones[t.options.zone(next.member)] {
			continue // a change in one zone moves no copy in another
		}
		i := slices.IndexFunc(vacant, next.cameAfter)
		if i < 0 {
			i = slices.IndexFunc(vacant, func(s *stay) bool { return t.cameAhead(next, s) })
		}
		if i < 0 {
			continue
		}
		next.predecessor = vacant[i]
		// A process that has ended already does not replace a lasting member.
		if next.went == 0 || t.wasBrief(vacant[i]) {
			vacant[i].replaced = true
			vacant = slices.Delete(vacant, i, i+1)
		}
	}
}

// newcomers returns the members that may become successors, the earliest first.
func (t *turnover) newcomers(now time.Time) (found []*stay) {
	for _, s := range t.stays {
		// It can arrive a grace before the grace of its predecessor begins.
		recent := now.Sub(s.arrivedAt)/2 < t.options.Grace
		if s.newName && s.predecessor == nil && recent && t.options.weight(s.member) > 0 {
			found = append(found, s)
		}
	}
	slices.SortFunc(found, func(a, b *stay) int {
		return cmp.Or(cmp.Compare(a.arrived, b.arrived), cmp.Compare(a.member.Name, b.member.Name))
	})
	return found
}

// cameAfter reports whether s arrived while old was away.
func (s *stay) cameAfter(old *stay) bool { return s != old && s.arrived >= old.went }

// cameAhead reports whether next was started so that old could leave. A failure
// is not planned, so it has no early successor.
func (t *turnover) cameAhead(next, old *stay) bool {
	return old.member.State == swim.Left && next.went == 0 &&
		next.member.Epoch >= old.member.Epoch+uint64(startSpread) &&
		old.wentAt.Sub(next.arrivedAt) < t.options.Grace
}

// wasBrief reports whether a name came and went within a grace.
func (t *turnover) wasBrief(s *stay) bool {
	return s.newName && s.went > 0 && s.wentAt.Sub(s.arrivedAt) < t.options.Grace
}

// ended reports whether a member that is away is not expected back: it was
// replaced, or it is a further turn of a crash loop.
func (t *turnover) ended(name string) bool {
	s := t.stays[name]
	old := s.predecessor
	loops := old != nil && t.wasBrief(s) && (t.wasBrief(old) || !old.replaced)
	return s.replaced || loops
}
