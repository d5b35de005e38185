package health

import (
	"time"

	"github.com/swim-go/swim/wire"
)

// congestion keeps an overloaded cluster from making its overload worse.
//
// If a thousand nodes share a few processors, responses come late. That looks
// like a correlated failure, so each node would probe dozens of members in each
// period, and send a final probe to each of a hundred suspects. Responses then
// come later still, healthy members are declared failed, and the load never
// falls again.
//
// But failed members do not respond late, and do not keep this process from
// running. After either sign, the node saves all that can wait:
//
//   - It sends fewer extra probes (see budget), and waits longer for responses.
//   - It gossips once in each interval, even if packets are full.
//   - If it has many suspects, they wait for their final probes.
type congestion struct {
	until time.Duration
	delay time.Duration // of the sign that lasts until then
	// late is the last member that responded late, or wire.Self, and lateAt the
	// time of that.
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
)

// NotePause records that this process did not run for a time that has just
// ended, although it had work.
func (h *Local) NotePause(pause time.Duration) {
	h.resumed = h.now
	switch {
	case pause < h.cfg.Timeout/pauseShare:
	case h.Congested():
		h.noteCongestion(pause)
	default: // it may have been stopped once, which delays no response
		h.noteCongestion(0)
	}
}

// NoteLate records that the last message was a response that came a period late.
// A single member is also late if it was paused itself, so it takes two members.
func (h *Local) NoteLate() {
	c := &h.congestion
	if h.from == wire.Self {
		return
	}
	if c.late != wire.Self && c.late != h.from && h.now-c.lateAt < h.Patience(h.cfg.Period) {
		h.noteCongestion(h.cfg.Period)
	}
	c.late, c.lateAt = h.from, h.now
}

// noteCongestion records a sign that responses may be late by delay.
func (h *Local) noteCongestion(delay time.Duration) {
	c := &h.congestion
	delay = min(delay, maxDelayPeriods*h.cfg.Period)
	h.shrinkBudget(delay)
	if until := h.now + congestionPeriods*h.cfg.Period + congestionDelays*delay; until >= c.until {
		c.until, c.delay = until, delay
	}
}

// Congested reports whether responses may be late because of an overload.
func (h *Local) Congested() bool { return h.now < h.congestion.until }

// Congestion returns the end of the last congestion, and the time by which
// responses may be late until then.
func (h *Local) Congestion() (until, delay time.Duration) {
	return h.congestion.until, h.congestion.delay
}
