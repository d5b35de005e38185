package node

import (
	"context"
	"fmt"
	"math/bits"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
)

// link has the results of the last probes of a member. A member that is
// reached through relays or streams alone stays alive, and only this shows that
// something is wrong.
type link struct {
	direct uint8 // bit i: the i-th last probe had a direct response
	probed uint8 // the number of probes, at most linkProbes
}

const (
	// linkProbes is the number of probes that a link remembers.
	linkProbes = 8
	// minLinkProbes is the number of probes that a verdict about it needs.
	minLinkProbes = 4
)

func (l *link) note(took time.Duration) {
	l.direct <<= 1
	if took > 0 {
		l.direct |= 1
	}
	l.probed = min(l.probed+1, linkProbes)
}

// degraded reports whether the member responded to fewer than half of the last
// probes itself.
func (l *link) degraded() bool {
	return l.probed >= minLinkProbes && 2*bits.OnesCount8(l.direct) < int(l.probed)
}

func (p *Peer) addLink(e *entry) {
	if e.measured == 0 { // the round-trip time is that of before a failure
		p.RTT, p.Jitter = 0, 0
	} else {
		p.Measured = time.Unix(0, e.measured)
	}
	l := &e.link
	p.Direct, p.Probed, p.Degraded = bits.OnesCount8(l.direct), int(l.probed), l.degraded()
}

// probeTimes counts direct responses to probes by their round-trip time. The
// bounds are those of swim.ProbeTimes.
type probeTimes struct {
	counts [ProbeBuckets]uint64
	sum    time.Duration
}

const (
	// ProbeBuckets is the number of counts; the last one has no bound.
	ProbeBuckets = 14
	// FirstProbeBound is the bound of the first count. Each further one is
	// twice as large.
	FirstProbeBound = 250 * time.Microsecond
)

func (p *probeTimes) note(took time.Duration) {
	i := 0
	for bound := FirstProbeBound; took > bound && i < ProbeBuckets-1; bound *= 2 {
		i++
	}
	p.counts[i]++
	p.sum += took
}

// noteProbe records the result of a probe. d.mu is locked.
func (d *directory) noteProbe(m *Member, took time.Duration) {
	if took > 0 {
		d.times.note(took)
	}
	if e, ok := d.members[m.Name]; ok && e.Epoch == m.Epoch && protocol.Live(e.state) {
		before := e.link.degraded()
		e.link.note(took)
		if took > 0 {
			e.measured = time.Now().UnixNano()
		}
		d.countDegraded(before, e.link.degraded())
	}
}

// renewLink forgets the probes of a member that has moved, restarted or
// returned: they say nothing about the present link.
func (d *directory) renewLink(e *entry, c *change) {
	b, a := &c.before, &c.after
	if protocol.Live(b.State) && protocol.Live(a.State) && b.Addr == a.Addr && b.Epoch == a.Epoch {
		return
	}
	d.countDegraded(e.link.degraded(), false)
	e.link, e.measured = link{}, 0
}

// renewLinks forgets the probes of all members, after this node was cut off.
func (d *directory) renewLinks() {
	for _, e := range d.members {
		e.link = link{}
	}
	d.degraded = 0
}

func (d *directory) countDegraded(before, after bool) {
	if before {
		d.degraded--
	}
	if after {
		d.degraded++
	}
}

// countProbes adds the results of probes to s.
func (d *directory) countProbes(s *Stats) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.Degraded, s.ProbeTimes, s.ProbeTime = d.degraded, d.times.counts, d.times.sum
}

// Ping pings a member once and returns the round-trip time.
func (n *Node) Ping(ctx context.Context, name string) (time.Duration, error) {
	if name == n.directory.self {
		return 0, n.takesPart(ctx)
	}
	// A later response is of no use to the protocol either.
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Machine.ProbeInterval)
	defer cancel()
	select {
	case n.pinging <- struct{}{}:
		defer func() { <-n.pinging }()
	case <-ctx.Done():
		return 0, fmt.Errorf("swim: nothing was sent, because %d pings are under way: %w", core.MaxPings, ctx.Err())
	case <-n.closing:
		return 0, ErrClosed
	}
	ended := make(chan answer, 1)
	var seq uint32
	known := false
	err := n.input(ctx, func(now time.Duration) {
		if seq, known = n.machine.Ping(now, name); known {
			n.answers[seq] = waiter{ctx: ctx, ended: ended}
		}
	})
	if err != nil {
		return 0, err
	}
	if !known {
		return 0, unknown(name)
	}
	a := n.await(ctx, seq, ended, (*core.Machine).StopPing)
	if a.err != nil && ctx.Err() != nil {
		return 0, fmt.Errorf("%w: %q did not respond to a ping; the packet or its response was lost: %w", ErrUnconfirmed, name, a.err)
	}
	return a.took, a.err
}
