package quic

import (
	"context"
	"time"
)

// No kernel closes the connections of a process that has ended. So a connection
// notices when the peer acknowledges nothing, and takes three steps:
//
//  1. It ends if the host has refused a packet; see refusal.go.
//  2. It dials anew, because a new process may have the port. A stateless reset
//     would need a key that outlives the process.
//  3. Much later, it ends. The peer may only be paused, and a node suspects a
//     member when a stream to it breaks.

const (
	// leastPatience and four round trips are the silence before the first
	// step. A peer may delay its acknowledgement by 25 ms.
	leastPatience = 100 * time.Millisecond
	// stallFactor times as much silence causes a new dial. A handshake is a
	// burden for a peer that is only busy.
	stallFactor = 3
	// maxSilence is the silence after which a connection ends.
	maxSilence = 30 * time.Second
	// keepAlive is the maximum time without traffic on a connection that has
	// streams. Firewalls may forget a UDP flow after 30 seconds.
	keepAlive = 25 * time.Second
)

// liveness is the part of a conn that tracks responses. Transport.mu guards it.
type liveness struct {
	timer       *time.Timer // calls check
	sent        time.Time   // the last time that a response was asked for
	since       time.Time   // the first such time without a response, or zero
	received    uint64      // the number of QUIC packets that had arrived by then
	unconfirmed queue       // the last packets since then
	refused     bool        // the host has reported a closed port since then
	overdue     bool        // the silence has outlasted the patience
	stalled     bool
}

// expect notes that the peer is about to get something that it acknowledges.
func (c *conn) expect(now time.Time) {
	c.sent = now
	if c.silence(now); c.since.IsZero() {
		c.since, c.received = now, c.quic.ConnectionStats().PacketsReceived
		c.schedule(now)
	}
}

// silence returns the time for which a response has been due. If one has arrived,
// it clears the state of that wait.
func (c *conn) silence(now time.Time) time.Duration {
	if c.since.IsZero() || c.quic.ConnectionStats().PacketsReceived != c.received {
		c.liveness = liveness{timer: c.timer, sent: c.sent}
		return 0
	}
	return max(now.Sub(c.since), 0)
}

func (c *conn) patience() time.Duration {
	return leastPatience + 4*c.quic.ConnectionStats().SmoothedRTT
}

func (c *conn) keepAliveAt() time.Time {
	return later(c.sent, c.used).Add(min(keepAlive, c.transport.config.IdleTimeout))
}

// idleAt returns the time at which a connection without streams is retired, or
// ends if it is retired. In between, the last data reaches the peer.
func (c *conn) idleAt() time.Time {
	if c.retired {
		return later(c.sent, c.used).Add(c.transport.config.Timeout)
	}
	return c.used.Add(c.transport.config.IdleTimeout)
}

// schedule sets the timer to the next time at which check has work.
func (c *conn) schedule(now time.Time) {
	if c.err != nil {
		return
	}
	next := c.expires.Sub(now)
	if !c.retired {
		next = min(next, c.renewAt.Sub(now))
	}
	if len(c.streams) > 0 {
		next = min(next, c.keepAliveAt().Sub(now))
	} else {
		next = min(next, c.idleAt().Sub(now))
	}
	switch silence := now.Sub(c.since); {
	case c.since.IsZero():
	case !c.overdue || c.refused:
		next = min(next, c.patience()-silence)
	case !c.stalled:
		next = min(next, stallFactor*c.patience()-silence)
	default:
		next = min(next, maxSilence-silence)
	}
	c.timer.Reset(max(next, time.Millisecond))
}

// check does all that is due on a connection.
func (c *conn) check() {
	t := c.transport
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	silence, idle := c.silence(now), len(c.streams) == 0 && !now.Before(c.idleAt())
	switch {
	case !now.Before(c.expires):
		c.end(errAged)
	case c.refused && silence >= c.patience():
		lost := c.unconfirmed.packets
		c.end(errPortClosed)
		t.retryRefused(c.addr, lost)
	case silence >= maxSilence:
		c.end(errSilent)
	case addrPort(c.quic.RemoteAddr()) != c.addr: // another process may get c.addr
		c.end(errMoved)
	case idle && c.retired:
		c.end(errAged)
	case idle || !c.retired && !now.Before(c.renewAt):
		c.retire()
	}
	if c.err != nil {
		return
	}
	if len(c.streams) > 0 && !now.Before(c.keepAliveAt()) {
		c.ping(now)
	}
	if !c.overdue && silence >= c.patience() {
		c.overdue = true
		c.ping(now) // a stream that waits for its reader has sent nothing
		t.seekRefusal(c.addr)
	}
	if !c.stalled && silence >= stallFactor*c.patience() {
		if c.stalled = true; t.current(c.addr) == c {
			t.redial(c.addr)
		} else {
			c.giveWay()
		}
	}
	c.schedule(now)
}

func (c *conn) ping(now time.Time) {
	c.pinging = true
	c.expect(now)
	c.wakeWriter()
}

// pingUntilDone keeps a response due until ctx ends. One ping is not enough: any
// packet passes for its response, also the last one of a process that has ended.
// It also repeats the dial of a stalled connection.
func (c *conn) pingUntilDone(ctx context.Context) {
	c.ping(time.Now())
	var timer *time.Timer
	timer = time.AfterFunc(c.patience(), func() {
		c.transport.mu.Lock()
		defer c.transport.mu.Unlock()
		if ctx.Err() != nil || c.err != nil {
			return
		}
		if now := time.Now(); c.silence(now) == 0 {
			c.ping(now)
		} else if c.stalled {
			c.transport.redial(c.addr)
		}
		timer.Reset(c.patience())
	})
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
