package ring

import (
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
// decides, and tells the cluster; see places.writeOff. This file keeps what the
// node has seen, and successor.go pairs the names.

// turnover finds the members that were replaced under another name.
type turnover struct {
	options  *Options
	stays    map[string]*stay // by name, for the members of the last reading
	readings int
	changed  int           // the last reading in which a member came or went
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
	tried                 int // the last search for its predecessor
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
		if s.listed == 0 || isGone(s.member) != isGone(m) {
			t.changed = t.readings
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
