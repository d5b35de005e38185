package broadcast

import (
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Delivery is a broadcast for the user, or a gap.
type Delivery struct {
	From    wire.Member
	Channel string
	Payload []byte // never changes
	// Missed is the number of broadcasts of From that will not come any
	// more. Then there is no payload.
	Missed int
}

// outbox has the outputs of the last input. Its memory is used again.
type outbox struct {
	packets    []step.Packet
	deliveries []Delivery
	msgs       []*wire.Message
	lists      []byte // the payloads of lists, which never change either
	forged     bool
}

// keepBroadcasts is the maximum capacity that a message and deliveries keep.
const keepBroadcasts = 256

func (o *outbox) reset() {
	clear(o.packets)
	clear(o.deliveries)
	o.packets, o.deliveries, o.lists, o.forged = o.packets[:0], o.deliveries[:0], nil, false
	if cap(o.deliveries) > keepBroadcasts {
		o.deliveries = nil
	}
}

func (o *outbox) message() *wire.Message {
	n := len(o.packets)
	if n == len(o.msgs) {
		o.msgs = append(o.msgs, new(wire.Message))
	}
	m := o.msgs[n]
	m.Reset()
	if cap(m.Broadcasts) > keepBroadcasts {
		m.Broadcasts = nil
	}
	return m
}

// retract removes the last packet, because it turned out to be empty.
func (o *outbox) retract() { o.packets = o.packets[:len(o.packets)-1] }

// Packets returns the messages to send after the last input.
func (m *Machine) Packets() []step.Packet { return m.out.packets }

// Deliveries returns the broadcasts and gaps for the user after the last input,
// in this order.
func (m *Machine) Deliveries() []Delivery { return m.out.deliveries }

// Forged reports whether the last input had a broadcast in the name of this
// node that it has not sent. Members that have accepted it would take the next
// ones of this node for old. So it has to begin another epoch, in which they
// count from 1 again.
func (m *Machine) Forged() bool { return m.out.forged }

// newPacket starts a packet, or a message over a stream where packets are
// blocked.
func (m *Machine) newPacket(to *wire.Member, kind uint8) *wire.Message {
	return m.newMessage(to.Addr, kind, m.cfg.Streams && m.cfg.Members.BlocksPackets(to.Name))
}

func (m *Machine) newMessage(to string, kind uint8, stream bool) *wire.Message {
	msg, self := m.out.message(), m.cfg.Members.Local()
	msg.Kind, msg.Sender = kind, wire.Sender{Name: self.Name, Epoch: self.Epoch, Incarnation: self.Incarnation}
	m.out.packets = append(m.out.packets, step.Packet{To: to, Msg: msg, Stream: stream})
	return msg
}

func (m *Machine) packetsBlocked() bool { return m.cfg.Streams && m.cfg.Members.PacketsBlocked() }

// streamBytes is the maximum size of a message that replaces packets, and of a response
// with several broadcasts.
const streamBytes = 64 << 10

// streamRoom is streamBytes, or less if a message over a stream may hold less: it can hold
// a payload, and a packet.
func (m *Machine) streamRoom() int {
	return min(streamBytes, max(m.cfg.PayloadBytes, m.cfg.PacketBytes))
}

// freeBytes returns the space that is left in the last message from newPacket.
func (m *Machine) freeBytes(msg *wire.Message) int {
	limit := m.cfg.PacketBytes
	if m.out.packets[len(m.out.packets)-1].Stream {
		limit = m.streamRoom()
	}
	return limit - m.cfg.MessageSize(msg)
}

// deliver passes the broadcasts that have come to the user, up to the first one
// that is missing. The number of those that were given up comes first.
func (m *Machine) deliver(o *origin) {
	before := o.next
	for it := o.at(o.next); it != nil && !it.missing; it = o.at(o.next) {
		if o.next++; o.next > o.end {
			o.end = o.next
		}
		o.held--
		o.noteVoid(it)
		if it.lost {
			m.stats.Missed++
			o.gap++
		}
		if protocol.IsVoid(&it.b) {
			continue
		}
		m.tellGap(o)
		m.stats.Delivered++
		m.out.deliveries = append(m.out.deliveries, Delivery{From: m.member(o), Channel: it.b.Channel, Payload: it.b.Payload})
	}
	if o.next != before {
		o.since = m.now
		if it := o.firstHeld(); it != nil {
			o.since = it.came
		}
		m.updateMark(o)
	}
	m.tellGap(o)
}

// tellGap tells the user how many broadcasts were given up since the last time.
func (m *Machine) tellGap(o *origin) {
	if o.gap > 0 {
		m.out.deliveries = append(m.out.deliveries, Delivery{From: m.member(o), Missed: int(min(o.gap, 1<<31-1))})
		o.gap = 0
	}
}

// member returns the process of an origin, which may be gone.
func (m *Machine) member(o *origin) wire.Member {
	if member, ok := m.cfg.Members.Peer(o.name); ok && member.Epoch == o.epoch {
		return member
	}
	if c, ok := m.changes.byName[o.name]; ok && c.before.Epoch == o.epoch {
		return c.before
	}
	return wire.Member{Name: o.name, Epoch: o.epoch, State: wire.Failed}
}
