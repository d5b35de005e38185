package ring

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim"
)

const (
	// silentPeriods is the number of probe intervals for which a member may have
	// been gone when it becomes suspect.
	silentPeriods = 4
	// manyAway is the number of absent members, in several zones, from which a
	// successor counts in any zone. A rollout may move members between zones.
	manyAway = 3
)

// vacancy is a member that went less than a grace ago.
type vacancy struct {
	*stay
	zone       string
	writtenOff bool
}

// pair finds successors for the members that went less than a grace ago.
func (t *turnover) pair(away []swim.Peer, writtenOff map[string]bool, now time.Time) {
	if len(away) < 2 {
		return
	}
	var vacancies []vacancy
	zones := make(map[string]bool)
	for _, peer := range away {
		v := vacancy{t.stays[peer.Name], t.options.zone(peer.Member), writtenOff[peer.Name]}
		zones[v.zone] = true
		vacancies = append(vacancies, v)
	}
	for _, next := range t.newcomers(now) {
		next.tried = t.readings
		old := t.predecessorOf(next, vacancies, len(zones) > 1 && len(away) >= manyAway)
		if old != nil {
			next.predecessor = old
			// A process that has ended already does not replace a lasting member.
			old.replaced = next.went == 0 || t.wasBrief(old)
		}
	}
}

// predecessorOf returns the member that next most likely replaces, or nil.
func (t *turnover) predecessorOf(next *stay, vacancies []vacancy, anyZone bool) *stay {
	zone := t.options.zone(next.member)
	// A crash loop does not make one absent member several. Its next turn can
	// arrive before the last one has failed, and would replace that member.
	others := 0
	for _, v := range vacancies {
		if !t.wasBrief(v.stay) || !v.replaced && !t.loops(v.stay) {
			others++
		}
	}
	var possible []vacancy
	for _, v := range vacancies {
		inReach := t.wasBrief(v.stay) || others > 1 && (anyZone || v.zone == zone)
		if v.witnessed && !v.replaced && inReach && (next.cameAfter(v.stay) || t.cameAhead(next, v.stay)) {
			possible = append(possible, v)
		}
	}
	if len(possible) == 0 {
		return nil
	}
	return slices.MaxFunc(possible, func(a, b vacancy) int {
		return cmp.Or(
			compareBool(a.writtenOff, b.writtenOff), // by another node, which would otherwise end a second grace
			compareBool(t.wasBrief(a.stay), t.wasBrief(b.stay)),
			compareBool(a.zone == zone, b.zone == zone),
			cmp.Compare(likeness(a.member.Name, next.member.Name), likeness(b.member.Name, next.member.Name)),
			compareBool(next.cameAfter(a.stay), next.cameAfter(b.stay)),
			cmp.Compare(a.member.Epoch, b.member.Epoch),
		)
	}).stay
}

// likeness returns the length of the common beginning of two names, without a
// serial number. The containers of one service share it.
func likeness(a, b string) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return len(strings.TrimRight(a[:n], "0123456789"))
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// newcomers returns the members that may become successors, the earliest first.
func (t *turnover) newcomers(now time.Time) (found []*stay) {
	for _, s := range t.stays {
		// It can arrive a grace before the grace of its predecessor begins.
		recent := now.Sub(s.arrivedAt)-t.options.Grace < t.options.Grace
		if s.newName && s.predecessor == nil && s.tried < t.changed && recent && t.options.weight(s.member) > 0 {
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

// cameAhead reports whether next was started so that old could leave, or after a
// failure of old that was not detected yet.
func (t *turnover) cameAhead(next, old *stay) bool {
	switch {
	case next.member.Epoch < old.member.Epoch+startSpread:
		return false
	case old.member.State == swim.Left:
		return next.went == 0 && old.wentAt.Sub(next.arrivedAt) < t.options.Grace
	case !old.suspectedAt.IsZero():
		return old.suspectedAt.Sub(next.arrivedAt) < silentPeriods*t.period
	}
	return old.wentAt.Sub(next.arrivedAt) < t.period
}
