package directory

import (
	"math/bits"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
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

// probeTimes counts direct responses to probes by their round-trip time. The
// bounds are those of swim.ProbeTimes.
type probeTimes struct {
	counts [ProbeBuckets]uint64
	sum    time.Duration
}

const (
	// ProbeBuckets is the number of counts; the last one has no bound.
	ProbeBuckets = 14
	// firstProbeBound is the bound of the first count. Each further one is
	// twice as large.
	firstProbeBound = 250 * time.Microsecond
)

func (p *probeTimes) note(took time.Duration) {
	i := 0
	for bound := firstProbeBound; took > bound && i < ProbeBuckets-1; bound *= 2 {
		i++
	}
	p.counts[i]++
	p.sum += took
}

// noteProbe records the result of a probe. d.mu is locked.
func (d *Directory) noteProbe(m *wire.Member, took time.Duration) {
	if took > 0 {
		d.times.note(took)
	}
	if e := d.members.find(m.Name); e != nil && e.Epoch == m.Epoch && protocol.Live(e.state) {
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
func (d *Directory) renewLink(e *entry, c *Change) {
	b, a := &c.before, &c.after
	if protocol.Live(b.State) && protocol.Live(a.State) && b.Addr == a.Addr && b.Epoch == a.Epoch {
		return
	}
	d.countDegraded(e.link.degraded(), false)
	e.link, e.measured = link{}, 0
}

// renewLinks forgets the probes of all members, after this node was cut off.
func (d *Directory) renewLinks() {
	for e := range d.members.entries() {
		e.link = link{}
	}
	d.degraded = 0
}

func (d *Directory) countDegraded(before, after bool) {
	if before {
		d.degraded--
	}
	if after {
		d.degraded++
	}
}
