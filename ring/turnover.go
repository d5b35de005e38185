package ring

import (
	"cmp"
	"slices"
	"strings"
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
	epoch    uint64        // of this node, when the ring began
	period   time.Duration // its probe interval
	// informed reports that this node has had a whole list of members. Before
	// that, an unknown name need not be new.
	informed bool
}

func newTurnover(o *Options, epoch uint64, period time.Duration) turnover {
	return turnover{options: o, epoch: epoch, period: period, stays: make(map[string]*stay)}
}

// stay is what this node has seen of one process.
type stay struct {
	member swim.Member
	// These are numbers of readings. went is 0 while the member is live.
	arrived, went, listed int
	arrivedAt, wentAt     time.Time
	suspectedAt           time.Time // zero while the member is alive

	newName     bool // the name came with this process
	witnessed   bool // the member went while this node followed it
	replaced    bool
	predecessor *stay // the member that it was paired with, or nil

	writeOffs int       // the number of times that this node has told the cluster
	writtenAt time.Time // the last of those times
}

const (
	// startSpread is the time within which members that were started together
	// begin, as a difference of epochs.
	startSpread = uint64(time.Second)
	// clockSlack is the least age up to which a process counts as just started.
	clockSlack = 10 * time.Second
	// silentPeriods is the number of probe intervals for which a member may have
	// been gone when it becomes suspect.
	silentPeriods = 4
	// manyZones is the number of zones with absent members from which the usual
	// three copies can all be away. Then a successor counts in any zone.
	manyZones = 3
)

// note records a reading of all members.
func (t *turnover) note(members []swim.Member, now time.Time) {
	t.readings++
	for _, m := range members {
		s, known := t.stays[m.Name]
		if !known || s.member.Epoch != m.Epoch {
			s = &stay{arrived: t.readings, arrivedAt: now, witnessed: t.informed}
			s.newName = !known && t.informed && t.justStarted(m, now)
			t.stays[m.Name] = s
		}
		s.member, s.listed = m, t.readings
		if m.State == swim.Alive {
			s.suspectedAt = time.Time{}
		} else if m.State == swim.Suspect && s.suspectedAt.IsZero() {
			s.suspectedAt = now
		}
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

// justStarted reports whether this node sees m start, and does not only learn of
// it late, as after a partition. An epoch is the time of a start.
func (t *turnover) justStarted(m swim.Member, now time.Time) bool {
	return m.Epoch >= t.epoch && now.Sub(time.Unix(0, int64(m.Epoch))) < max(t.options.Grace, clockSlack)
}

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
		if v.witnessed {
			vacancies = append(vacancies, v)
		}
	}
	for _, next := range t.newcomers(now) {
		old := t.predecessorOf(next, vacancies, len(zones) >= manyZones)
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
	like := func(v vacancy) int { return likeness(v.member.Name, next.member.Name) }
	// The next turn of a crash loop can arrive before the last one has failed.
	// It must not replace another kind of member meanwhile.
	likeLoop := 0
	for _, v := range vacancies {
		if t.loops(v.stay) {
			likeLoop = max(likeLoop, like(v))
		}
	}
	var possible []vacancy
	for _, v := range vacancies {
		inReach := t.wasBrief(v.stay) || (anyZone || v.zone == zone) && like(v) >= likeLoop
		if !v.replaced && inReach && (next.cameAfter(v.stay) || t.cameAhead(next, v.stay)) {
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
			cmp.Compare(like(a), like(b)),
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

// wasBrief reports whether a name came and went within a grace, and was not
// started together with this node.
func (t *turnover) wasBrief(s *stay) bool {
	return s.newName && s.member.Epoch >= t.epoch+startSpread && s.went > 0 && s.wentAt.Sub(s.arrivedAt) < t.options.Grace
}

// loops reports whether s was a further turn of a crash loop: it was brief, and
// has replaced no lasting member.
func (t *turnover) loops(s *stay) bool {
	old := s.predecessor
	return old != nil && t.wasBrief(s) && (t.wasBrief(old) || !old.replaced)
}

// ended reports whether a member that is away is not expected back.
func (t *turnover) ended(name string) bool { return t.stays[name].replaced || t.loops(t.stays[name]) }
