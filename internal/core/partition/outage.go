package partition

import (
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// outage is a time in which no member answers this node. With an OutageGrace,
// the node gives up its members only if they also miss a final ping, which
// leaves after the grace. Waiting is not enough: the network may have returned
// since the last probe.
type outage struct {
	// since is the start of the first period after the last answer. The time of
	// that answer would be too early, since the network may have worked on.
	since time.Duration
	// pingedAt is the time of the final pings, or 0.
	pingedAt time.Duration
}

// inOutage reports whether no member has answered from outage.since on.
func (c *Tracker) inOutage() bool { return !c.health.AnsweredSince(c.outage.since - 1) }

// FinalPingDeadline returns the time at which SendFinalPings has work.
func (c *Tracker) FinalPingDeadline() time.Duration {
	if c.OutageGrace == 0 || !c.inOutage() || c.outage.pingedAt != 0 || c.prolonged.alone || !c.table.SelfLive() {
		return step.NoDeadline
	}
	if !c.health.Isolated() && c.table.Peers() != 1 {
		return step.NoDeadline
	}
	// The outage may have begun while the first ping was under way.
	began := c.outage.since + c.ProbeTimeout/params.MinTimeoutShare
	return max(began+c.OutageWait(), c.Now())
}

// SendFinalPings pings up to maxStreams members, if the grace has ended. It uses
// streams too, since packets may wait in a connection that has yet to recover.
func (c *Tracker) SendFinalPings() {
	if c.Now() < c.FinalPingDeadline() {
		return
	}
	c.outage.pingedAt = c.Now()
	pinged := 0
	for ref := range c.table.Refs() {
		if !c.table.Peer(ref) || pinged == maxStreams {
			continue
		}
		pinged++
		c.send.NewPing(ref, c.Requests.Next(), false)
		if c.Cfg.Streams {
			c.send.PingStream(ref, c.Requests.Next())
		}
	}
}

// graceEnd returns the time until which OutageGrace keeps this node from giving
// up its members. It is step.NoDeadline before the final pings.
func (c *Tracker) graceEnd() time.Duration {
	switch {
	case c.OutageGrace == 0 || c.prolonged.alone:
		return 0
	case !c.inOutage() || c.outage.pingedAt == 0:
		return step.NoDeadline
	}
	return c.outage.pingedAt + c.ProbeTimeout
}

// InGrace reports whether it is too early to give up members that are silent.
func (c *Tracker) InGrace() bool { return c.Now() < c.graceEnd() }

// ProbeSuccessor calls probe for the ring successor, if there is an OutageGrace.
// It runs in each period: the grace counts from the first unanswered probe, so
// the wait for that probe adds to the time in which a vanished host is found.
func (c *Sweep) ProbeSuccessor(probe func(wire.Ref)) {
	if c.OutageGrace == 0 || c.FewPackets || c.health.Isolated() {
		return
	}
	ref := c.router.Successor()
	if ref != wire.Self {
		probe(ref)
	}
}
