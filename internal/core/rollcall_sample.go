package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// This file chooses the members for a roll call, and draws the conclusions
// about those that were not asked.

// sample counts the calls that stand for all members.
type sample struct {
	size, answered, missed int
	random                 bool // otherwise its members all had a private state
}

// callRoll asks all live members, or a sample.
func (m *Machine) callRoll() {
	c := &m.rollCall
	if !m.isLarge() {
		for ref := range m.table.refs() {
			if m.table.peer(ref) && !c.has(ref) && len(c.calls) < maxCalls {
				m.startCall(ref, false)
			}
		}
		return
	}
	if len(c.calls) > maxCalls/2 || c.sample.size > 0 {
		return // the calls before are not decided
	}
	c.sample.random = true
	for len(c.calls) < maxCalls { // not by the Selector, which may prefer the zone of this node
		if ref := wire.Ref(m.rng.IntN(len(m.table.rows))); m.table.peer(ref) && !c.has(ref) {
			m.startCall(ref, true)
		}
	}
}

// callPrivate asks members that the users do not see as their rows are.
func (m *Machine) callPrivate() {
	c := &m.rollCall
	if !c.more || len(c.calls) > maxCalls/2 {
		return
	}
	if m.savesCalls() {
		c.next = min(c.next, m.now+m.ProbeInterval)
		m.pingPrivate()
		return
	}
	c.more = false
	sampled := c.sample.size == 0 && m.isLarge() && m.table.inMinority()
	rows := len(m.table.rows)
	for i, first := 0, m.rng.IntN(rows); i < rows && !c.more; i++ {
		ref := wire.Ref((first + i) % rows)
		if r := m.table.row(ref); r.private != 0 && r.private != r.state && !c.has(ref) {
			if c.more = len(c.calls) == maxCalls; !c.more {
				m.startCall(ref, sampled)
			}
		}
	}
}

// weighSample applies the result of a sample to the members that were not
// asked.
func (m *Machine) weighSample() {
	c := &m.rollCall
	switch s := c.sample; {
	case 4*s.answered > 3*s.size:
		minority := m.table.inMinority()
		for ref := range m.table.refs() {
			if r := m.table.row(ref); minority && r.private == wire.Suspect && r.state == wire.Alive && !c.has(ref) {
				m.show(ref, 0, protocol.Refuted)
			}
		}
	case s.answered+s.missed < s.size || s.size == 0:
		return
	case s.random && 4*s.answered < s.size && !m.table.inMinority() && !m.savesCalls():
		m.passRollCall()
		m.doubtAll()
		c.more, c.next = true, min(c.next, m.now+calmPeriods*m.ProbeInterval)
	}
	c.sample = sample{}
	for i := range c.calls {
		c.calls[i].sampled = false
	}
}

// passRollCall tells the members that have answered to call the roll.
func (m *Machine) passRollCall() {
	told := 0
	for ref := range m.table.refs() {
		if m.table.row(ref).present() == 1 && !m.rollCall.has(ref) && told < maxCalls {
			told++
			m.newPing(ref, m.rollCall.seq, m.blocksPackets(ref) && told <= maxCallStreams).Payload = passCall
		}
	}
}

// isLarge reports whether a roll call asks only a sample.
func (m *Machine) isLarge() bool { return m.table.peers() > maxCalls }

// savesCalls reports whether calls are left out, because they would add to the
// overload of a large cluster.
func (m *Machine) savesCalls() bool { return m.isLarge() && m.health.Overloaded() }

// overloadPings is the number of pings of pingPrivate in a period.
const overloadPings = 8

// pingPrivate stands in for calls in an overload, which may never end. Any
// answer ends a private state.
func (m *Machine) pingPrivate() {
	c, rows := &m.rollCall, len(m.table.rows)
	if m.now < c.pingAt {
		return
	}
	c.pingAt = m.now + m.ProbeInterval
	for i, first, sent := 0, m.rng.IntN(rows), 0; i < rows && sent < overloadPings; i++ {
		if ref := wire.Ref((first + i) % rows); m.table.row(ref).private != 0 {
			sent++
			m.newPing(ref, m.nextSeq(), m.blocksPackets(ref))
		}
	}
}
