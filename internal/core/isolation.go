package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
)

// A node with live members counts as isolated after isolationPeriods without
// any packet. Each member sends a probe in each period, so this is no
// coincidence. If the ports of all of them refuse connections, it counts as
// isolated after refusedPeriods.
const (
	isolationPeriods = 5
	refusedPeriods   = 2
)

// SetBlocked reports that the network does not take the packets of this node,
// or takes them again. Without them, its silence says little about the others.
func (m *Machine) SetBlocked(blocked bool) { m.health.SetMute(blocked) }

// checkIsolation reports when this node becomes isolated. It cannot know
// whether the network or all other members failed. So it declares none of them
// failed for long, and then only to its own users; see solitude.
func (m *Machine) checkIsolation() {
	peers := m.table.peers()
	silent := m.silentTooLong(m.health.Silence()) || m.refusedLong() && m.table.allRefuse()
	cutOff := peers > 0 && (m.solitude.alone || silent)
	if cutOff {
		m.isolate()
	}
	m.health.SetIsolated(cutOff)
}

// silentTooLong reports whether a silence means isolation. If few members all probe
// slowly, none may have sent anything. So a slow node first needs a probe without a
// response.
func (m *Machine) silentTooLong(silence time.Duration) bool {
	unasked := m.health.Score() > 0 && m.table.peers() <= 2 && m.probe.began <= m.health.LastHeard()
	return silence > isolationPeriods*m.ProbeInterval && !unasked
}

// refusedLong reports whether no packet has arrived for so long that the node is
// isolated if the ports of all members refuse connections. With a LoneTime,
// pauses of this process count too: its packets wait in the socket, and a
// refusal is newer than they are.
func (m *Machine) refusedLong() bool {
	if m.LoneTime > 0 {
		return m.now-m.health.LastHeard() >= m.LoneTime
	}
	return m.health.Silence() > refusedPeriods*m.ProbeInterval
}

func (m *Machine) isolate() {
	if !m.health.Isolated() {
		m.health.SetIsolated(true)
		m.out.event(Event{Kind: Isolated, Count: m.table.peers()})
	}
}

// refusalPings is the number of further pings in doubtRefusal, for all members together.
const refusalPings = 6

// doubtRefusal pings the target of a probe again, whose port has refused a stream. A
// firewall that rejects TCP looks the same. With one other member, the loss of two or
// three packets would then isolate this node and declare that member failed.
func (m *Machine) doubtRefusal(p *probe) {
	if m.health.Isolated() || m.cfg.OneWay || !m.table.peer(p.ref) {
		return
	}
	for range refusalPings / m.table.peers() {
		ping := m.out.newPacket(m.table.addr(p.ref), protocol.Ping)
		ping.Seq, ping.Target, *protocol.ViewDigest(ping) = p.seq, p.name, m.digest()
		p.sent++
		p.repeated, p.view = true, protocol.NoView
	}
}

// noteMessage records that a message has arrived from another node.
func (m *Machine) noteMessage(from Path) {
	if m.health.Isolated() {
		m.out.event(Event{Kind: Reconnected})
	}
	silence := m.now - m.health.LastHeard()
	m.health.NoteMessage(m.in.from, from.Stream)
	m.table.setRefuses(m.in.from, false)
	m.leaveSolitude(silence)
}

// Isolated reports whether no packets arrive although there are live members.
// Members that solitude declared failed count as live.
func (m *Machine) Isolated() bool { return m.health.Isolated() }

// Silence returns the time without packets from other nodes until now, and
// reports whether it is too long. The event Isolated follows with the next probe.
// Unlike that, it makes no exception for slow probes: Majority promises a time.
func (m *Machine) Silence(now time.Duration) (since time.Duration, isolated bool) {
	since = m.health.Silence() + max(now-m.now, 0)
	return since, m.health.Isolated() || m.table.peers() > 0 && since > isolationPeriods*m.ProbeInterval
}
