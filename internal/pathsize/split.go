package pathsize

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// After a narrow path was found, no message relies on a long packet. Its updates
// or broadcasts are spread over short packets. An update or broadcast that is
// too long by itself gets a packet of its own, since this path may be wide, and
// also takes a stream: a broadcast is announced, and an update goes in a ping.
// If streams are blocked as well, it does not arrive.

// updateStreams is the maximum number of streams with long updates in a period.
// Comparisons of the member lists bring the rest.
const updateStreams = 20

// part is the memory of one message of this Machine.
type part struct {
	wire.Message
	announced [1]wire.Broadcast
}

// add adds a packet with a copy of msg.
func (m *Machine) add(to string, msg wire.Message) *part {
	i := len(m.packets)
	if i == len(m.parts) {
		m.parts = append(m.parts, new(part))
	}
	p := m.parts[i]
	p.Message = msg
	m.packets = append(m.packets, step.Packet{To: to, Msg: &p.Message})
	return p
}

// ClearOutputs removes the packets, which refer to the memory of the message
// that was split.
func (m *Machine) ClearOutputs() {
	for _, p := range m.parts {
		*p = part{}
	}
	m.packets = m.packets[:0]
}

// IsLong reports whether a message is too long for a narrow path.
func (m *Machine) IsLong(msg *wire.Message) bool {
	return m.safeBytes > 0 && len(msg.Updates)+len(msg.Broadcasts)+len(msg.Payload) > 0 && m.cfg.MessageSize(msg) > m.safeBytes
}

// Split takes a long packet of another Machine, and reports whether Packets
// replace it. Otherwise it has to be sent as it is.
func (m *Machine) Split(now time.Duration, p *step.Packet) bool {
	m.ClearOutputs()
	switch {
	case now >= m.narrowUntil:
		m.noteLong(now, p.To)
	case len(p.Msg.Broadcasts) > 0:
		m.splitBroadcasts(p)
	case len(p.Msg.Updates) > 0:
		m.splitUpdates(now, p)
	}
	return len(m.packets) > 0
}

// fit sets *field, which belongs to msg, to the first elements of all that fit
// into a short packet, and returns their number.
func fit[E any](m *Machine, msg *wire.Message, field *[]E, all []E) (count int) {
	for count < len(all) {
		if *field = all[:count+1]; m.IsLong(msg) {
			break
		}
		count++
	}
	*field = all[:count]
	return count
}

func (m *Machine) splitBroadcasts(p *step.Packet) {
	for rest := p.Msg.Broadcasts; len(rest) > 0; {
		short := m.add(p.To, *p.Msg)
		count := fit(m, &short.Message, &short.Broadcasts, rest)
		short.Broadcasts = rest[:max(count, 1)]
		if count == 0 && p.Msg.Kind != protocol.Fetch && len(rest[0].Payload) > 0 && m.cfg.Streams {
			notice := m.add(p.To, *p.Msg)
			b := &notice.announced[0]
			*b, notice.Broadcasts = rest[0], notice.announced[:]
			b.Size, b.Payload = uint32(len(b.Payload)), nil
		}
		rest = rest[max(count, 1):]
	}
}

// splitUpdates leaves a message as many updates as fit, and puts the other
// updates into messages that need no response.
func (m *Machine) splitUpdates(now time.Duration, p *step.Packet) {
	first := m.add(p.To, *p.Msg)
	rest := p.Msg.Updates[fit(m, &first.Message, &first.Updates, p.Msg.Updates):]
	if first.Kind == protocol.Gossip && len(first.Updates) == 0 {
		m.ClearOutputs()
	}
	more := wire.Message{Kind: protocol.Gossip, Sender: p.Msg.Sender}
	switch p.Msg.Kind {
	case protocol.Sync, protocol.SyncReply: // the rows of a list count less than news
		more.Kind = protocol.SyncReply
	case protocol.Gossip, protocol.PingReq:
		*protocol.Receiver(&more) = *protocol.Receiver(p.Msg)
	case protocol.Ping:
		*protocol.Receiver(&more) = protocol.NameHash(p.Msg.Target)
	}
	for len(rest) > 0 {
		short := m.add(p.To, more)
		count := fit(m, &short.Message, &short.Updates, rest)
		short.Updates = rest[:max(count, 1)]
		if count == 0 && more.Kind == protocol.Gossip {
			m.streamUpdates(now, p.To, rest[:1])
		}
		rest = rest[max(count, 1):]
	}
}

// streamUpdates sends updates to a member in a ping over a stream.
func (m *Machine) streamUpdates(now time.Duration, addr string, updates []wire.Update) {
	if !m.cfg.Streams || now < m.nextStream {
		return
	}
	period := m.cfg.ProbeInterval
	m.nextStream = max(m.nextStream, now-period/4) + period/updateStreams
	if to, ok := m.memberAt(addr); ok {
		m.ping(to.Name, addr, protocol.FirstWatchSeq).Updates = updates // its ack must not end a check
		m.packets[len(m.packets)-1].Stream = true
	}
}
