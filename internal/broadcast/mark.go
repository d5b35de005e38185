package broadcast

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The mark of a node is a sum over its origins, also of processes that have
// ended (ended.go). Each adds a hash of the number of its next broadcast, so
// members that know the same broadcasts have the same mark. Pings and acks
// carry it. So two members notice within seconds if one of them has missed
// something, at no further cost.
//
// Marks also differ while a broadcast is on its way, which in a busy cluster is
// always. But then the difference is a sum of steps that the local mark takes
// around that time. Only another difference is worth a list of all origins.

// Values of a mark that are no sum.
const (
	noMark   = 0 // nothing was ever broadcast
	fullMark = 1 // the node has forgotten origins, so its mark says nothing
)

// Mark returns the mark of this node.
func (m *Machine) Mark() uint32 {
	switch {
	case len(m.origins) == 0:
		return noMark
	case m.full():
		return fullMark
	}
	return m.mark
}

func (m *Machine) updateMark(o *origin) {
	if o.marked != o.next {
		o.marked, o.last = o.next, m.clock()
		if !o.counts {
			o.counts = true
			m.reviewAt(m.now)
		}
	}
	before := o.mark
	o.mark = 0
	if o.counts && o.next > 1 {
		h := uint64(14695981039346656037) // FNV-1a
		for i := range len(o.name) {
			h = (h ^ uint64(o.name[i])) * 1099511628211
		}
		h = (h ^ o.epoch) * 1099511628211
		// Two rounds, or the differences of two members that lack as many
		// broadcasts of one origin as of another one could cancel out.
		h = (h ^ o.next) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>32) * 0x94d049bb133111eb
		o.mark = uint32(h >> 32)
	}
	if by := o.mark - before; by != 0 {
		m.mark += by
		m.noteStep(by)
	}
}

// nearSteps is the number of steps before the arrival of a mark, and after it,
// that may explain a difference. All their subsets are tried. If more broadcasts
// are on their way at once, a list is cheap beside them.
const nearSteps = 6

// markStep is a change of the local mark.
type markStep struct {
	by uint32
	at time.Duration
}

// difference is the mark of a member that waits for the next steps of the local
// one.
type difference struct {
	member      life
	due         time.Duration // the end of the wait; noDeadline if no mark waits
	own, theirs uint32
	// steps[:len] are the earlier steps, and the later ones negated.
	steps [2 * nearSteps]uint32
	len   int
}

func (d *difference) add(by uint32) {
	if d.len < len(d.steps) {
		d.steps[d.len] = by
		d.len++
	}
}

// isSum reports whether x is the sum of a subset of steps.
func isSum(x uint32, steps []uint32) bool {
	for i, by := range steps {
		if isSum(x-by, steps[i+1:]) {
			return true
		}
	}
	return x == 0
}

func (m *Machine) noteStep(by uint32) {
	copy(m.steps[:], m.steps[1:])
	m.steps[nearSteps-1] = markStep{by, m.now}
	m.difference.add(-by)
}

// CompareMark processes the mark in a ping or an ack of a member. If it differs
// from the local one by more than the broadcasts that are on their way, that
// member gets a list of the broadcasts of this node. Both do that, so it does not
// matter which of them has missed something.
func (m *Machine) CompareMark(now time.Duration, sender *wire.Sender, mark uint32) {
	m.begin(now)
	own := m.Mark()
	if mark == own || mark == fullMark || own == fullMark || m.now < m.answers.nextMark || m.difference.due != noDeadline {
		return
	}
	to, ok := m.cfg.Members.Peer(sender.Name)
	if !ok || to.Epoch != sender.Epoch {
		return
	}
	m.difference = difference{member: life{to.Name, to.Epoch}, due: m.now, own: own, theirs: mark}
	if m.spreads() {
		m.difference.due += m.cfg.Interval
		for _, s := range m.steps {
			if s.by != 0 && m.now-s.at < m.cfg.Interval {
				m.difference.add(s.by)
			}
		}
	}
	m.resolveDifference()
}

// spreads reports whether a broadcast was new a short time ago.
func (m *Machine) spreads() bool { return m.now-m.lastNews < m.intervals(compareFor) }

// resolveDifference sends a list to the member whose mark has waited, unless the
// steps of the local mark explain the difference.
func (m *Machine) resolveDifference() {
	d := &m.difference
	if m.now < d.due {
		return
	}
	to, ok := m.cfg.Members.Peer(d.member.name)
	ok = ok && to.Epoch == d.member.epoch && protocol.Live(to.State)
	d.due = noDeadline
	if !ok || isSum(d.own-d.theirs, d.steps[:d.len]) || m.answers.isFutile(d.own, d.theirs, m.now, m.intervals(keepFor)) {
		return
	}
	m.answers.nextMark = m.now + m.cfg.Interval
	if m.spreads() { // the next mark waits for an interval itself
		m.answers.nextMark = m.now + m.intervals(markWait-1)
	}
	m.sendList(&to, everything, markPackets)
}
