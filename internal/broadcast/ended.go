package broadcast

import (
	"strconv"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A process may broadcast and end while a member is paused or cut off, as in a
// rolling update. Only its origin can show the gap then. So an origin outlives
// its process: it counts in the marks and is listed until ForgetAfter has
// passed since its last broadcast, and any member can tell any other one of it.
//
// The entry of such an origin has the age of the last broadcast. A member that
// joined before that is owed the broadcasts, even if it never met the process.
// One that joined later adopts the origin without telling its user. So all
// marks become equal again, and the knowledge survives the members that had it
// first.

// EndedOrigins is the number of origins that a node allows beyond its maximum
// number of members. A member that restarts has several: without room for the
// new one, its broadcasts would be neither delivered nor told as missing.
const EndedOrigins = 1024

// clock returns the time with the pauses of this process, as others count it.
func (m *Machine) clock() time.Duration { return m.now + m.paused }

// age returns the Key of the entry of an origin: the milliseconds since its
// last broadcast if the process is not live, and otherwise "".
func (m *Machine) age(o *origin) string {
	if o == m.self || m.isLive(o) {
		return ""
	}
	return strconv.FormatInt((m.clock() - o.last).Milliseconds(), 10)
}

// lastOf returns the time of the last broadcast in an entry, if it has an age.
func (m *Machine) lastOf(b *wire.Broadcast) (time.Duration, bool) {
	if b.Key == "" || b.Seq < 2 {
		return 0, false
	}
	ms, err := strconv.ParseUint(b.Key, 10, 42)
	return m.clock() - time.Duration(ms)*time.Millisecond, err == nil
}

// listedOrigin returns the origin of an entry in a list, or nil if the entry is
// ignored. known reports whether its process is a speaker.
func (m *Machine) listedOrigin(b *wire.Broadcast, known bool) *origin {
	l := life{b.Origin, b.Epoch}
	o := m.byLife[l]
	last, ended := m.lastOf(b)
	switch {
	case o == nil && (known || m.isOwed(l)):
		o = m.originOf(l)
	case o != nil || !ended || m.clock()-last >= m.cfg.ForgetAfter:
	case protocol.CheckName(l.name) != nil:
		m.stats.Invalid++
	case len(m.origins)+2 > m.cfg.Origins: // hearsay displaces no origin
		m.stats.Shed++
	default:
		o = m.originOf(l)
	}
	if o == nil || o == m.self {
		return o
	}
	switch {
	case ended && !m.isLive(o):
		m.hearEnded(o, b.Seq, last, known && b.Size > 0)
	case m.isOwed(l):
		o.adopted = false
	}
	return o
}

// hearEnded processes the next number of a process that is not live, and the
// time of the broadcast before it. offered reports that this node can still get
// some.
func (m *Machine) hearEnded(o *origin, next uint64, last time.Duration, offered bool) {
	if next < o.next {
		return
	}
	own := o.name == m.cfg.Members.Local().Name
	switch {
	case next == o.next:
	case !own && last >= m.joined:
		o.owed, o.adopted = true, false
	case own || o.adopted || o.next == 0 && o.held == 0 && !offered:
		o.next, o.first, o.end, o.adopted = next, next, max(o.end, next), true
		m.updateMark(o)
	}
	if next == o.next && last < o.last { // each member only knows when it heard of the broadcast
		o.last = last
		m.reviewAt(last + m.cfg.ForgetAfter - m.paused)
	}
}

// reviewAt schedules a review, unless there is an earlier one.
func (m *Machine) reviewAt(at time.Duration) {
	m.nextReview = min(m.nextReview, max(at, m.now+m.cfg.Interval))
	m.sweepAt(m.nextReview)
}

// review takes the origins of ended processes out of the mark when their time
// is over. They are forgotten ForgetAfter later: until then another member may
// list one, and its broadcasts would be told as missing.
func (m *Machine) review() {
	if m.now < m.nextReview {
		m.sweepAt(m.nextReview)
		return
	}
	m.nextReview = noDeadline
	for i := len(m.origins) - 1; i >= 0; i-- {
		o := m.origins[i]
		if o == m.self || m.isLive(o) {
			continue
		}
		member, ok := m.cfg.Members.Peer(o.name)
		o.replaced = !ok || member.Epoch != o.epoch
		_, speaks := m.speaker(o.name, o.epoch)
		left := o.last + m.cfg.ForgetAfter - m.clock()
		switch {
		case speaks && o.name != m.cfg.Members.Local().Name || len(o.items) > 0 || o.waits():
			m.reviewAt(m.now + m.intervals(keepFor))
		case o.next == 0:
			m.forget(o)
		case left > 0:
			m.reviewAt(m.now + left)
		case o.counts:
			o.counts, o.since = false, m.now
			m.updateMark(o)
			m.reviewAt(m.now + m.cfg.ForgetAfter)
		case m.now-o.since < m.cfg.ForgetAfter:
			m.reviewAt(o.since + m.cfg.ForgetAfter)
		case o.replaced: // a failed member may return
			m.forget(o)
		}
	}
}

// forgetReplaced forgets the oldest origin of a process that is not in the
// member list any more. Those must not make the Machine full.
func (m *Machine) forgetReplaced() {
	var oldest *origin
	for _, o := range m.origins {
		if o.replaced && len(o.items) == 0 && (oldest == nil || o.last < oldest.last) {
			oldest = o
		}
	}
	if oldest != nil {
		m.forget(oldest)
	}
}

// ending describes the last process of a name that has failed, left or was
// replaced. It stands in for the age, which the lists of earlier versions lack.
type ending struct {
	epoch uint64
	// owed reports whether its broadcasts were meant for this node. They were
	// not if it had ended when this node met it, or a moment later.
	owed bool
}

// endingOf returns the ending of a process, if it is remembered.
func (m *Machine) endingOf(l life) (ending, bool) {
	if e, ok := m.endings[l.name]; ok && e.epoch == l.epoch {
		return e, true
	}
	return ending{}, false
}

// isOwed reports whether a process has ended and had this node as a receiver.
func (m *Machine) isOwed(l life) bool {
	e, _ := m.endingOf(l)
	return e.owed
}

// noteEnding updates the ending of a name, before the change itself is noted.
func (m *Machine) noteEnding(before, after *wire.Member) {
	l := life{before.Name, before.Epoch}
	_, noted := m.endingOf(l)
	live := protocol.Live(after.State)
	switch {
	case after.State == 0:
		delete(m.endings, l.name)
	case before.State == 0:
		if !live {
			m.endings[after.Name] = ending{epoch: after.Epoch}
		}
	case live && before.Epoch == after.Epoch:
		if noted { // it has returned
			delete(m.endings, l.name)
		}
	case !noted:
		c, _ := m.recent(l.name)
		o := m.byLife[l]
		m.endings[l.name] = ending{l.epoch, c.met == 0 || m.sinceMeeting(&c) >= m.intervals(tolerance) || o != nil && o.next > 0}
	}
}
