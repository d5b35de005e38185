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
			if m.table.peer(ref) && !c.has(ref) && m.mayCall() {
				m.startCall(call{ref: ref})
			}
		}
		return
	}
	if len(c.calls) > maxCalls/2 || c.sample.size > 0 || !m.maySample() {
		return // the calls before are not decided, or there would be too few
	}
	c.sample.random = true
	for m.mayCall() { // not by the Selector, which may prefer the zone of this node
		if ref := wire.Ref(m.rng.IntN(len(m.table.rows))); m.table.peer(ref) && !c.has(ref) {
			m.startCall(call{ref: ref, sampled: true})
		}
	}
}

// callPrivate asks members that the users do not see as their rows are.
func (m *Machine) callPrivate() {
	c := &m.rollCall
	if !c.more || len(c.calls) > maxCalls/2 {
		return
	}
	c.more = false
	sampled := c.sample.size == 0 && m.isLarge() && m.table.inMinority() && m.maySample()
	rows := len(m.table.rows)
	for i, first := 0, m.rng.IntN(rows); i < rows && !c.more; i++ {
		ref := wire.Ref((first + i) % rows)
		if r := m.table.row(ref); r.private != 0 && r.private != r.state && !c.has(ref) {
			if c.more = !m.mayCall(); !c.more {
				m.startCall(call{ref: ref, sampled: sampled})
			}
		}
	}
	if c.more {
		c.next = min(c.next, m.now+m.ProbeInterval)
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
	case s.random && 4*s.answered < s.size && !m.table.inMinority() && !m.isOverloaded():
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

// skipsCall reports whether a call counts as missed without being sent. In a
// large cluster, each node would otherwise ask dozens of suspects that their
// accusers and relays ask anyway. A missed call would confirm a private verdict.
func (m *Machine) skipsCall(k *call) bool {
	return m.isLarge() && !k.scout && m.table.row(k.ref).state == wire.Suspect && !m.table.unsettled(k.ref)
}

// mayCall reports whether there is room for another call. The guarantees of a
// small cluster need all of its calls, and those overload no host.
func (m *Machine) mayCall() bool {
	return len(m.rollCall.calls) < maxCalls && (!m.isLarge() || m.health.Questions() > 0)
}

// isOverloaded reports whether the silence of a called member says nothing, since
// answers come late. A call is then a single ping, and no member is doubted.
func (m *Machine) isOverloaded() bool { return m.isLarge() && m.health.Overloaded() }

// maySample reports whether the budget has enough calls to stand for all members.
func (m *Machine) maySample() bool { return m.health.Questions() >= maxCalls/2 }
