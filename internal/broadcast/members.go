package broadcast

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// change is the last change of a member's process or of whether it is live.
type change struct {
	at     time.Duration
	before wire.Member // as it was; without a State, the member was new
	// met is the time at which this node met the process for the first time,
	// or 0 if that was earlier. restarted reports whether it replaced
	// another process of that name.
	met       time.Duration
	paused    time.Duration // what Machine.paused was then
	restarted bool
}

// changes has the changes of the last keepFor intervals, by name. They tell
// whether the last broadcasts of a member that is gone are still on their way,
// and which ones a member that joined just now gets.
type changes struct {
	byName map[string]change // nil if there is none
	since  time.Duration     // when old ones were last removed
}

// maxChanges is the maximum number of names in changes. Later ones are not
// noted: those members get as few old broadcasts as possible, and the last ones
// of those that fail are refused.
const maxChanges = 1 << 14

// MemberChanged notes that a member has joined, restarted, failed, left or
// returned.
func (m *Machine) MemberChanged(now time.Duration, before, after *wire.Member) {
	m.begin(now)
	m.noteEnding(before, after)
	if m.byLife[life{before.Name, before.Epoch}] != nil && (before.Epoch != after.Epoch || !protocol.Live(after.State)) {
		m.reviewAt(m.now + m.intervals(keepFor))
	}
	met := before.State == 0 || before.Epoch != after.Epoch
	switch {
	case after.State == 0: // it is forgotten
		delete(m.firsts, before.Name)
		return
	case !met && protocol.Live(before.State) == protocol.Live(after.State):
		return
	}
	if met {
		m.noteMeeting(after.Name)
		if m.firstMet == 0 {
			m.firstMet, m.joined = max(m.now, 1), m.clock()
		}
	}
	switch o := m.byLife[life{after.Name, after.Epoch}]; {
	case o == nil || !protocol.Live(after.State):
	case o.adopted: // it had not ended, and says itself where to begin
		m.forget(o)
	default:
		o.counts, o.replaced = true, false
		m.updateMark(o)
	}
	m.watchChanges()
	c, noted := m.changes.byName[after.Name]
	if c.at, c.before = m.now, *before; met {
		c.met, c.paused, c.restarted = max(m.now, 1), m.paused, before.State != 0
	}
	if noted || len(m.changes.byName) < maxChanges {
		m.changes.byName[after.Name] = c
	}
}

// watchChanges makes expireChanges run until there is nothing left to expire.
func (m *Machine) watchChanges() {
	if m.changes.byName == nil {
		m.changes = changes{byName: make(map[string]change), since: m.now}
		m.sweepAt(m.now + m.intervals(keepFor))
	}
}

// retire begins another epoch of this node: for other members it is another
// process, whose broadcasts count from 1 again. Those of the last epoch are still
// sent and kept, as those of any process that another one has replaced.
func (m *Machine) retire(local *wire.Member) {
	before := *local
	before.Epoch = m.self.epoch
	m.self, m.firsts = nil, nil
	m.reviewAt(m.now + m.intervals(keepFor))
	m.watchChanges()
	m.changes.byName[local.Name] = change{at: m.now, before: before}
}

// RolledBack reports that this node has just taken another epoch, because members know
// later broadcasts of the last one. They may have taken those that it still keeps for
// repetitions, so the new epoch begins with a gap of that size.
func (m *Machine) RolledBack(now time.Duration) {
	m.begin(now)
	name, lost := m.cfg.Members.Local().Name, uint64(0)
	if last := m.byLife[life{name, m.changes.byName[name].before.Epoch}]; last != nil {
		for _, it := range last.items {
			if it.b.Channel != "" && it.b.Channel != protocol.QuestionChannel {
				lost++
			}
		}
	}
	if lost > 0 && m.self == nil {
		o := m.ownOrigin()
		o.next, o.end = 1+lost, 1+lost
		m.updateMark(o)
	}
}

// expireChanges removes old changes.
func (m *Machine) expireChanges() {
	c := &m.changes
	if c.byName == nil || m.now-c.since < m.intervals(keepFor) {
		return
	}
	c.since = m.now
	for name := range c.byName {
		if _, ok := m.recent(name); !ok {
			delete(c.byName, name)
		}
	}
	if len(c.byName) == 0 {
		c.byName = nil
	}
}

func (m *Machine) recent(name string) (change, bool) {
	c, ok := m.changes.byName[name]
	if m.now-c.met >= m.intervals(keepFor) {
		c.met, c.restarted = 0, false
	}
	return c, ok && m.now-c.at < m.intervals(keepFor)
}

// speaker returns the process of a name and epoch if its broadcasts are
// accepted: it is a live member, or was one until a moment ago. The last
// broadcasts of a process that leaves, or that another one replaces, are still
// on their way when the others know of that.
func (m *Machine) speaker(name string, epoch uint64) (wire.Member, bool) {
	if local := m.cfg.Members.Local(); name == local.Name {
		return local, epoch == local.Epoch || m.byLife[life{name, epoch}] != nil
	}
	member, ok := m.cfg.Members.Peer(name)
	if !ok || member.Epoch == epoch && protocol.Live(member.State) {
		return member, ok
	}
	c, ok := m.recent(name)
	switch {
	case !ok:
		return member, false
	case member.Epoch == epoch:
		return member, true
	}
	return c.before, c.before.State != 0 && c.before.Epoch == epoch
}
