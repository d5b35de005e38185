package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A firewall may drop packets and let streams pass. A probe finds that out: it
// pings over a stream if there is no response to a packet. While packets are
// blocked, gossip, last calls and departures go over streams as well. They are
// pings there, so that each ack brings news back. Every probe still begins with
// a packet, and the first packet that arrives ends this state.
//
// The firewall may also stand between some members. Then only the messages to those
// on the other side go over streams.
//
// In a sound network, only unanswered requests and the periodic comparison open
// streams.

// route is the way of the messages to a member.
type route uint8

const (
	anyRoute    route = iota // short messages in packets, and long ones over streams
	overStreams              // packets are lost
	overPackets              // streams are not answered
)

// routeTo returns the way of the messages to a member.
func (m *Machine) routeTo(ref wire.Ref) route {
	switch {
	case m.blocksPackets(ref):
		return overStreams
	case m.table.row(ref).flags.has(streamsBlocked):
		return overPackets
	}
	return anyRoute
}

// blocksPackets reports whether streams reach a member, but no packets.
func (m *Machine) blocksPackets(ref wire.Ref) bool {
	return m.cfg.Streams && (m.health.PacketsBlocked() || m.table.row(ref).flags.has(packetsBlocked))
}

// notePackets notes that a member responds over streams, or to packets. The packets
// of a probe may be lost by chance, and the next probe of this member may be minutes
// away. So it is pinged again at once.
func (m *Machine) notePackets(ref wire.Ref, blocked bool) {
	if ref == wire.Self || !m.table.setBlocked(ref, packetsBlocked, blocked) {
		return
	}
	for i := 0; blocked && i < secondPings && !m.health.PacketsBlocked(); i++ {
		m.ping(ref, m.nextSeq())
	}
}

// secondPings is the number of packets that have to be lost as well.
const secondPings = 2

// reportAfter is the number of probes in a row that only streams answered,
// after which users are told. In a network that loses many packets, a few in a
// row are no firewall.
const reportAfter = 5

// countStreamAck counts a probe that was answered over a stream alone.
func (m *Machine) countStreamAck() {
	if m.health.NoteStreamAck() == reportAfter {
		m.out.event(Event{Kind: PacketsBlocked})
	}
}

// pingStream pings a member over a stream. The ping has no updates from the
// Disseminator, because the member may be gone.
func (m *Machine) pingStream(ref wire.Ref, seq uint32) *wire.Message {
	return m.newPing(ref, seq, true)
}

// skipsStream reports whether a member gets a packet in place of such a ping.
func (m *Machine) skipsStream(ref wire.Ref) bool {
	return m.cfg.SkipsStreamPing != nil && m.cfg.SkipsStreamPing(m.table.name(ref))
}

// sendUpdate sends a member an update that gossip does not carry. Where packets
// seem blocked, it goes over a stream as well.
func (m *Machine) sendUpdate(to wire.Ref, u wire.Update) {
	if !m.out.addUpdate(m.out.newPacketFor(to, protocol.Gossip), u) {
		m.out.retract()
	} else if m.blocksPackets(to) {
		m.out.addUpdate(m.pingStream(to, m.nextSeq()), u)
	}
}

// triesStreams reports whether a ping over a stream may get a response when one in
// a packet did not. If both go the same way, the stream only shows that a port
// refuses connections. A node needs that when it hears no other one. Otherwise its
// machine or that of the member is busy, and each TLS handshake would make that
// worse.
func (m *Machine) triesStreams() bool {
	return m.cfg.Streams && (!m.cfg.OneWay || m.health.Silence() > m.ProbeInterval)
}
