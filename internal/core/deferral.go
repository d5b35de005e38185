package core

import (
	"github.com/swim-go/swim/internal/core/params"
)

// These rules keep a probe from raising a suspicion. They change nothing: their
// callers act on the results. deferral.md lists the rules of all packages.

// deferral is a reason not to suspect the target of a probe that got no
// response.
type deferral uint8

const (
	noDeferral deferral = iota
	// stuck: the transport took no packets, so those of the probe may have
	// waited here.
	stuck
	// unsent: none of its messages could be sent.
	unsent
	// noStream: packets are blocked, and there was no place for the stream.
	noStream
	// connecting: its ping still waits for a connection. The probe is extended.
	connecting
	// justConnected: it waited until a moment ago. The probe is extended too.
	justConnected
	// noRelayResponse: it is an extra probe, and not even a relay responded. A
	// node that is cut off would suspect dozens of members in each period.
	noRelayResponse
)

// maxExtensions is the number of times that a probe is extended by ProbeTimeout
// because of a connection. A frozen process never completes one.
const maxExtensions = 10

// deferralOf returns the first reason against a suspicion. A periodic probe
// needs no nack: nacks come after its end if round trips exceed 100 ms, and
// a false suspicion costs only a refutation.
func (m *Machine) deferralOf(p *probe) deferral {
	mayExtend := p.extensions < maxExtensions && m.probes.canKeep(p)
	switch {
	case m.health.StuckSince(p.began):
		return stuck
	case p.unsent >= p.sent:
		return unsent
	case p.crowded && m.router.BlocksPackets(p.ref):
		return noStream
	case mayExtend && m.router.IsConnecting(p.ref):
		return connecting
	case mayExtend && p.wasConnecting:
		return justConnected
	case !p.periodic && !m.heardDuring(p):
		return noRelayResponse
	}
	return noDeferral
}

// isolatedPeriods is the number of periods between the probes of an isolated node,
// as in a node of memberlist in its worst health.
const isolatedPeriods = 8

// skipsProbe reports whether the probe of this period is left out.
func (m *Machine) skipsProbe() bool {
	return m.FewPackets && m.health.Isolated() && (m.partition.Alone() || m.table.Peers() > params.FewPeers) &&
		m.env.Now() < m.probes.periodic.began+isolatedPeriods*m.ProbeInterval
}
