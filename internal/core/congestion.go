package core

import (
	"time"

	"github.com/swim-go/swim/wire"
)

// congestion keeps an overloaded cluster from making its overload worse.
//
// If a thousand nodes share a few processors, responses come late. That looks like
// an outage, so each node would check dozens of members in each period, and send a
// last call to each of a hundred suspects. Responses then come later still, healthy
// members are declared failed, and the load never falls again.
//
// But failed members do not respond late, and do not keep this process from
// running. After either sign, the node saves all that can wait:
//
//   - It checks few members in each period, and waits longer for responses.
//   - It gossips once in each interval, even if packets are full.
//   - If it has many suspects, they wait for their last calls.
type congestion struct {
	until time.Duration
	delay time.Duration // of the sign that lasts until then
	// seqs has the last request number before this period, and the one before
	// the previous period.
	seqs [2]uint32
	// late is the last member that responded late, and lateAt the time of that.
	late   wire.Ref
	lateAt time.Duration
}

const (
	// A congestion ends congestionPeriods and congestionDelays times its delay
	// after the last sign. Refutations take several hops, and each is delayed.
	congestionPeriods = 3
	congestionDelays  = 8
	// maxDelayPeriods is the maximum delay, in periods.
	maxDelayPeriods = 2
	// manySuspects is the number of suspects from which on they wait.
	manySuspects = 4
	// A suspicion waits until it is heldPeriods and heldDelays times the delay
	// old. Failures have to be found in a cluster that is always overloaded, too.
	heldPeriods = 10
	heldDelays  = 25
	// congestedChecks replaces checksEach, for the same reason.
	congestedChecks = 3
)

func (m *Machine) congested() bool { return m.now < m.congestion.until }

// noteCongestion records a sign that responses may be late by delay.
func (m *Machine) noteCongestion(delay time.Duration) {
	c := &m.congestion
	delay = min(delay, maxDelayPeriods*m.ProbeInterval)
	if until := m.now + congestionPeriods*m.ProbeInterval + congestionDelays*delay; until >= c.until {
		c.until, c.delay = until, delay
	}
}

// congestionDelay returns the time by which periods and timeouts are extended.
func (m *Machine) congestionDelay() time.Duration {
	if !m.congested() {
		return 0
	}
	return m.congestion.delay
}

// notePause records that this process did not run for a time, although it had work.
func (m *Machine) notePause(pause time.Duration) {
	switch {
	case pause < m.ProbeTimeout/lateShare:
	case m.congested():
		m.noteCongestion(pause)
	default: // it may have been stopped once, which delays no response
		m.noteCongestion(0)
	}
}

// beginPeriod records the number of the last request before a period.
func (c *congestion) beginPeriod(seq uint32) { c.seqs = [2]uint32{seq, c.seqs[0]} }

// noteLate counts a response that no request waits for. Most are second responses
// to one probe. A stream is also late if its packets were lost, and a single member
// if it was paused itself.
func (m *Machine) noteLate(from Path, seq uint32) {
	m.stats.MessagesLate++
	c := &m.congestion
	if seq > c.seqs[1] || from.Stream || m.in.from == wire.Self {
		return
	}
	if c.late != wire.Self && c.late != m.in.from && m.now-c.lateAt < m.patience(m.ProbeInterval) {
		m.noteCongestion(m.ProbeInterval)
	}
	c.late, c.lateAt = m.in.from, m.now
}

// hold delays the next step of a suspicion during a congestion, and reports whether
// it did.
func (m *Machine) hold(s *suspicion) bool {
	latest := s.began + heldPeriods*m.ProbeInterval + heldDelays*m.congestion.delay
	if !m.congested() || len(m.suspicions.heap) < manySuspects || m.now >= latest || m.table.rows[s.ref].refuses {
		return false
	}
	m.stats.VerdictsPostponed++
	s.calledAt, s.deadline = 0, min(m.congestion.until, latest)+m.ProbeTimeout+m.jitter(m.refutationTime())
	m.schedule(s)
	return true
}
