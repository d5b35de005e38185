package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A node with live members counts as isolated after isolationPeriods without
// any packet. Each member sends a probe in each period, so this is no
// coincidence. If the ports of all of them refuse connections, it counts as
// isolated after refusedPeriods.
const (
	isolationPeriods = 5
	refusedPeriods   = 2
)

// reception shows whether packets reach this node.
type reception struct {
	last   time.Duration // time of the last packet from another node
	from   wire.Ref      // its sender, or wire.Self if that was no live member
	paused time.Duration // time since then in which this process did not run
	unable bool          // this node cannot send; see SetBlocked
	// stuck is the last time at which this node could not send and had not
	// received for a while either. If it does receive, a single member may block
	// its transport, and has to be found.
	stuck   time.Duration
	muted   time.Duration // the part of the silence in which it could not
	blocked bool          // no packet arrived between a last call and its deadline
	// streamAcks is the number of probes in a row that were only answered
	// over a stream, without a packet from any node meanwhile.
	streamAcks int
	resumed    time.Duration // end of the last pause of the process, or time without packets
	isolated   bool
}

// silence returns the time without packets from other nodes. The pauses of this
// process do not count, because packets may wait in its socket.
func (m *Machine) silence() time.Duration {
	return m.now - m.reception.last - m.reception.paused
}

// SetBlocked reports that the network does not take the packets of this node,
// or takes them again. Without them, its silence says little about the others.
func (m *Machine) SetBlocked(blocked bool) { m.reception.unable = blocked }

// checkIsolation reports when this node becomes isolated. It cannot know
// whether the network or all other members failed. So it declares none of them
// failed for long, and then only to its own users; see solitude.
func (m *Machine) checkIsolation() {
	peers := m.table.peers()
	silent := m.silentTooLong(m.silence()) || m.refusedLong() && m.table.allRefuse()
	cutOff := peers > 0 && (m.solitude.alone || silent)
	if cutOff {
		m.isolate()
	}
	m.reception.isolated = cutOff
}

// silentTooLong reports whether a silence means isolation. If few members all probe
// slowly, none may have sent anything. So a slow node first needs a probe without a
// response.
func (m *Machine) silentTooLong(silence time.Duration) bool {
	unasked := m.health.score > 0 && m.table.peers() <= 2 && m.probe.began <= m.reception.last
	return silence > isolationPeriods*m.ProbeInterval && !unasked
}

// refusedLong reports whether no packet has arrived for so long that the node is
// isolated if the ports of all members refuse connections. With a LoneTime,
// pauses of this process count too: its packets wait in the socket, and a
// refusal is newer than they are.
func (m *Machine) refusedLong() bool {
	if m.LoneTime > 0 {
		return m.now-m.reception.last >= m.LoneTime
	}
	return m.silence() > refusedPeriods*m.ProbeInterval
}

func (m *Machine) isolate() {
	if !m.reception.isolated {
		m.reception.isolated = true
		m.event(Event{Kind: Isolated, Count: m.table.peers()})
	}
}

// wasPaused reports whether this process did not run, or could not send, at some
// time in the last period.
func (m *Machine) wasPaused() bool {
	last := max(m.reception.resumed, m.reception.stuck)
	return last > 0 && m.now-last < m.ProbeInterval
}

// refusalPings is the number of further pings in doubtRefusal, for all members together.
const refusalPings = 6

// doubtRefusal pings the target of a probe again, whose port has refused a stream. A
// firewall that rejects TCP looks the same. With one other member, the loss of two or
// three packets would then isolate this node and declare that member failed.
func (m *Machine) doubtRefusal(p *probe) {
	if m.reception.isolated || m.cfg.OneWay || !m.table.peer(p.ref) {
		return
	}
	for range refusalPings / m.table.peers() {
		ping := m.newPacket(m.table.addr(p.ref), protocol.Ping)
		ping.Seq, ping.Target, *protocol.ViewDigest(ping) = p.seq, p.name, m.digest()
		p.sent++
		p.repeated, p.view = true, protocol.NoView
	}
}

// notePacket records that a packet has arrived from another node.
func (m *Machine) notePacket(from Path) {
	if !from.Stream {
		m.reception.streamAcks, m.reach.packetsUntil = 0, m.now+blockedAfter*m.ProbeInterval
	}
	silence := m.now - m.reception.last
	m.reception.last, m.reception.paused, m.reception.muted, m.reception.from = m.now, 0, 0, m.in.from
	m.table.setRefuses(m.in.from, false)
	if m.reception.isolated {
		m.reception.isolated, m.health.score = false, 0 // probes without a response said nothing about this node
		m.event(Event{Kind: Reconnected})
	}
	m.leaveSolitude(silence)
}

// Isolated reports whether no packets arrive although there are live members.
// Members that solitude declared failed count as live.
func (m *Machine) Isolated() bool { return m.reception.isolated }

// Silence returns the time without packets from other nodes until now, and
// reports whether it is too long. The event Isolated follows with the next probe.
// Unlike that, it makes no exception for slow probes: Majority promises a time.
func (m *Machine) Silence(now time.Duration) (since time.Duration, isolated bool) {
	since = m.silence() + max(now-m.now, 0)
	return since, m.reception.isolated || m.table.peers() > 0 && since > isolationPeriods*m.ProbeInterval
}

// patience extends a probe interval or timeout if this node seems slow. An
// isolated node does not wait longer. That would only delay its return.
func (m *Machine) patience(d time.Duration) time.Duration {
	if m.reception.isolated {
		return d
	}
	return m.health.scale(d) + m.congestionDelay()
}
