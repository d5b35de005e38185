package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/wire"
)

// outage handles the failure of many members at the same time, for example of a
// zone. With one probe in each period, two survivors of 100 would need minutes
// to find the 98 others. And most of their relay requests and gossip would go
// to failed members, so neither would hear of the other's suspicions.
//
// A relay that sends neither an ack nor a nack is silent itself. If all relays
// of a probe are, many members may have failed. Then this node sends extra
// probes to many members in each period, as long as most do not
// respond. Relay requests and gossip go first to the member that this node
// heard last, and last to suspects.
//
// A node that is cut off sees the same; see unwitnessed in doubt.go.
type outage struct {
	until time.Duration
	// refused reports that a port began to refuse connections in this period.
	refused bool
}

const (
	// outagePeriods is the number of periods after which an outage is over if
	// there is no other sign of it.
	outagePeriods = 2
	// outageProbes is the number of members that get an extra probe in each period.
	outageProbes = 32
)

// inOutage reports whether many members may have failed.
func (m *Machine) inOutage() bool {
	return m.now < m.outage.until || 2*len(m.suspicions.heap) > m.table.peers()
}

// manyAccused reports whether many members are suspect together, or were until
// their verdicts. The bytes of each node then grow with their number, so it
// saves those that a single failure can afford: quick rounds, gossip to
// suspects, and last calls by several accusers.
func (m *Machine) manyAccused() bool { return m.now < m.suspicions.manyUntil }

// noteRefusal records that a port has begun to refuse connections.
func (o *outage) noteRefusal() { o.refused = true }

// end forgets all signs of an outage.
func (o *outage) end() { *o = outage{} }

// noteSilence notes a failed probe with silent relays as a sign of an outage.
func (m *Machine) noteSilence(p *probe, missed int) {
	if missed > 0 && (missed == p.asked || m.now < m.outage.until && 2*missed >= p.asked) {
		lasts := outagePeriods * m.ProbeInterval
		// Failed probes slow this node down. If packets could not be sent, the
		// hosts are gone, and it needs the time. If they may just be lost, a
		// longer outage would raise many more false suspicions.
		if p.unsent > 0 {
			lasts = m.health.Patience(lasts)
		}
		m.outage.until = m.now + lasts
	}
}

// probeMany probes many members at once during an outage. An isolated node also
// does, but fewer: one that responds is enough to end the isolation. Once it is
// alone, its periodic probes have to do.
func (m *Machine) probeMany() {
	count, refused := outageProbes, m.outage.refused
	m.outage.refused = false
	switch {
	case m.solitude.alone, m.FewPackets && !refused:
		return
	case refused && m.health.Silence() > refusedPeriods*m.ProbeInterval:
		count = maxExtraProbes // it may be the last one, and has to try each port to know
	case m.health.Isolated():
		count = min(1+m.table.peers()/8, outageProbes)
	case m.now >= m.outage.until:
		return
	}
	if count = m.allowedProbes(count, refused); count == 0 {
		return
	}
	for _, ref := range slices.Clone(m.pickResponsive(count, wire.ForGossip, m.probes.periodic.ref)) {
		m.probeNow(ref)
	}
}

// rush is a time in which many members join. That overloads the hosts that they
// share, also if this node runs on time.
type rush struct {
	joins load
	until time.Duration
}

// More than rushJoins in rushPeriods are a rush, which lasts as long again.
const rushJoins, rushPeriods = 128, 10

func (r *rush) noteJoin(e *env) {
	if window := rushPeriods * e.ProbeInterval; !r.joins.add(e.now, window, rushJoins) {
		r.until = e.now + window
	}
}
