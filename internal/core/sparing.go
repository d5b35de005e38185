package core

import (
	"time"

	"github.com/swim-go/swim/wire"
)

// A transport that carries packets over connections may wait seconds for each
// packet to a vanished host, and send nothing else meanwhile. Repeating a ping
// then makes this node silent too. So under the rule FewPackets:
//
//   - A silent member gets the probes that its suspicion needs, and one last
//     call before a verdict. It gets no gossip, and is no relay. If it lives,
//     the acks to its own pings tell it of the suspicion as well.
//   - While there are suspects, gossip goes in pings. Further members may have
//     vanished, and each is silent after one packet.
//   - Silence causes no roll call and no extra probes.

// spares reports whether a member is silent under the rule FewPackets.
func (m *Machine) spares(ref wire.Ref) bool {
	r := m.table.row(ref)
	return m.FewPackets && (r.state == wire.Suspect || r.flags.has(awaited))
}

// gossipsInPings reports whether each packet of gossip needs an ack.
func (m *Machine) gossipsInPings() bool { return m.FewPackets && len(m.suspicions.heap) > 0 }

// sparesSuspect reports whether a member gets no further probe, because its
// failure would add nothing to the suspicion.
func (m *Machine) sparesSuspect(ref wire.Ref) bool {
	if !m.FewPackets {
		return false
	}
	s := m.suspicions.of(ref)
	return s != nil && !s.wants(m.cfg.Name)
}

// fewPeers is the number of other members up to which relays cannot make up for
// a lost ping. A node then keeps all of its periodic probes, with both pings.
const fewPeers = 2

// stillHears reports whether packets have arrived within LoneTime. So few probes
// fit into that time that their loss alone does not show this node to be alone.
func (m *Machine) stillHears() bool { return m.FewPackets && m.now-m.health.LastHeard() < m.LoneTime }

// sparedPeriods is the number of periods between the probes of an isolated node,
// as in a node of memberlist in its worst health.
const sparedPeriods = 8

// sparesProbe reports whether the probe of this period is left out.
func (m *Machine) sparesProbe() bool {
	return m.FewPackets && m.health.Isolated() && (m.solitude.alone || m.table.peers() > fewPeers) &&
		m.now < m.probes.periodic.began+sparedPeriods*m.ProbeInterval
}

// sparingGrace returns the time by which a node that is no accuser puts off its
// last call, so that the verdict of an accuser usually saves it.
func (m *Machine) sparingGrace() time.Duration {
	if !m.FewPackets {
		return 0
	}
	return m.ProbeInterval
}
