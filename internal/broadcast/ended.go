package broadcast

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A process may broadcast and end while a member is paused or cut off, as in a
// rolling update. Its origin soon leaves the marks, since members that join
// later never know it, and then nothing would show the gap. So nodes remember
// the last process of each name that has ended, and its origin counts in their
// marks again when that member is back.

// ending describes the last process of a name that has failed, left or was
// replaced.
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

// noteAbsence notes since when a member is suspect or failed, and that it is
// back.
func (m *Machine) noteAbsence(before, after *wire.Member) {
	since, absent := m.absent[before.Name]
	switch {
	case before.Epoch != after.Epoch || after.State == 0 || after.State == wire.Left:
		delete(m.absent, before.Name)
	case after.State != wire.Alive && !absent:
		m.absent[after.Name] = m.now
	case after.State == wire.Alive && absent:
		delete(m.absent, before.Name)
		if m.now-since >= m.intervals(tolerance) { // otherwise they still count
			m.countAgain(since - 2*m.intervals(keepFor)) // it was away before it was suspected
		}
	}
}

// countAgain keeps the origins with a broadcast since a time in the mark for a
// while, also those that have ended.
func (m *Machine) countAgain(since time.Duration) {
	for _, o := range m.origins {
		if o.since >= since {
			o.counts, o.countsUntil = true, m.now+m.intervals(keepFor)
			m.updateMark(o)
			m.watchChanges()
		}
	}
}

// forgetReplaced forgets an origin that is only remembered because of its
// ending. Those must not make the Machine full.
func (m *Machine) forgetReplaced() {
	for _, o := range m.origins {
		if o.replaced && len(o.items) == 0 {
			m.forget(o)
			return
		}
	}
}
