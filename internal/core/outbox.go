package core

import (
	"slices"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// outbox collects the outputs of one input: packets, within their size limits,
// and events. Its memory is used again, so that steady traffic allocates
// nothing.
type outbox struct {
	*env
	table *table

	packets  []Packet
	events   []Event
	msgs     []*wire.Message
	payload  []byte      // memory for the payloads that the Machine makes itself
	measured wire.Update // see size
	idle     bool        // free the memory with the next input

	limit     replyLimit
	maxUpdate int // size of the largest update that fits into any packet
}

// replyLimit is the maximum total size of the packets to an address. 0 sets no
// limit.
//
// The source address of a packet is easy to forge, so a response to an unknown
// address may go to a third party. Its size is limited to a small multiple of
// the request.
type replyLimit struct {
	to    string
	bytes int
}

// maxAmplification is the maximum size of the response to an unknown address,
// divided by the size of the request.
const maxAmplification = 3

// The maximum capacities that an outbox keeps, so that one full sync does not
// occupy its memory permanently.
const (
	keepUpdates = 256     // in each message
	keepPayload = 1 << 11 // bytes; a Compare fits
	keepEvents  = 256
)

func newOutbox(e *env, t *table) outbox {
	// The longest possible header of a packet with updates. What fits after
	// it fits into any packet, so it blocks no queue and no page.
	header := wire.Message{
		Kind: protocol.SyncReply, Seq: 1<<32 - 1, Cursor: 1<<32 - 1,
		Sender: wire.Sender{Name: e.cfg.Name, Epoch: 1<<64 - 1, Incarnation: 1<<32 - 1},
	}
	return outbox{env: e, table: t, maxUpdate: e.cfg.PacketBytes - e.cfg.MessageSize(&header)}
}

// reset removes the outputs and the reply limit of the last input.
func (o *outbox) reset() {
	if o.idle {
		o.packets, o.events, o.msgs, o.payload, o.idle = nil, nil, nil, nil, false
	}
	clear(o.packets)
	clear(o.events)
	o.packets = o.packets[:0]
	o.events = o.events[:0]
	o.payload = o.payload[:0]
	o.limit = replyLimit{}
	if cap(o.events) > keepEvents {
		o.events = nil
	}
	if cap(o.payload) > keepPayload {
		o.payload = nil
	}
}

// freeMemory makes the next reset free all memory, since a burst has ended.
func (o *outbox) freeMemory() { o.idle = true }

func (o *outbox) event(e Event) { o.events = append(o.events, e) }

// reserveEvents makes space for n more events.
func (o *outbox) reserveEvents(n int) {
	if o.cfg.EventSpace == nil {
		o.events = slices.Grow(o.events, n)
		return
	}
	o.events = append(o.cfg.EventSpace(len(o.events)+n), o.events...)
}

// limitResponses sets the reply limit for a message, unless its address is
// known to be the sender's.
func (o *outbox) limitResponses(from Path, sender string) {
	if from.Stream || from.Bytes == 0 {
		return
	}
	if ref, ok := o.table.find(sender); ok && ref != wire.Self && o.table.addr(ref) == from.Addr {
		return
	}
	o.limit = replyLimit{to: from.Addr, bytes: maxAmplification * from.Bytes}
}

// unusedLimit returns the part of the reply limit that is left for responses
// during later inputs.
func (o *outbox) unusedLimit() replyLimit {
	l := o.limit
	if l.bytes > 0 {
		l.bytes = max(l.bytes-o.limitedBytes(o.packets), 1)
	}
	return l
}

// limitAfter returns the part of a reply limit that is left after a message.
func (o *outbox) limitAfter(l replyLimit, msg *wire.Message) replyLimit {
	if l.bytes > 0 {
		l.bytes = max(l.bytes-o.cfg.MessageSize(msg), 1)
	}
	return l
}

// setLimit applies the reply limit of an earlier request.
func (o *outbox) setLimit(l replyLimit) { o.limit = l }

// newPacket starts a packet to an address.
func (o *outbox) newPacket(to string, kind uint8) *wire.Message {
	return o.add(Packet{To: to}, kind)
}

// newPacketFor starts a packet of gossip, or a request to a relay. If another
// process has the address of the member meanwhile, perhaps one of another
// cluster, it rejects the packet with all updates in it.
func (o *outbox) newPacketFor(ref wire.Ref, kind uint8) *wire.Message {
	msg := o.newPacket(o.table.addr(ref), kind)
	*protocol.Receiver(msg) = protocol.NameHash(o.table.name(ref))
	return msg
}

// newStream starts a message that opens a stream, or a packet if there are no
// streams.
func (o *outbox) newStream(to string, kind uint8) *wire.Message {
	return o.newMessage(to, kind, true)
}

// newMessage is newStream if stream is set, and otherwise newPacket.
func (o *outbox) newMessage(to string, kind uint8, stream bool) *wire.Message {
	return o.add(Packet{To: to, Stream: stream && o.cfg.Streams}, kind)
}

// newResponse starts a response on the path of the request.
func (o *outbox) newResponse(from Path, kind uint8) *wire.Message {
	return o.add(Packet{To: from.Addr, Stream: from.Stream, Reply: true}, kind)
}

// add appends a packet with an empty message from this node.
func (o *outbox) add(p Packet, kind uint8) *wire.Message {
	n := len(o.packets)
	if n == len(o.msgs) {
		o.msgs = append(o.msgs, new(wire.Message))
	}
	msg, self := o.msgs[n], o.table.self()
	msg.Reset()
	if cap(msg.Updates) > keepUpdates {
		msg.Updates = nil
	}
	msg.Kind = kind
	msg.Sender = wire.Sender{Name: self.identity.Name, Epoch: self.identity.Epoch, Incarnation: self.incarnation}
	if o.cfg.Mark != nil && (kind == protocol.Ping || kind == protocol.Ack) {
		*protocol.Mark(msg) = uint64(o.cfg.Mark())
	}
	if p.Reply && (kind == protocol.Ack || kind == protocol.SyncReply || kind == protocol.Receipt) {
		protocol.SetLatestSeq(msg, o.in.overtaken)
	}
	p.Msg = msg
	o.packets = append(o.packets, p)
	return msg
}

// retract removes the last packet, because it turned out to be empty or too
// long.
func (o *outbox) retract() { o.packets = o.packets[:len(o.packets)-1] }

// avoidStream sends the last message in a packet, since it turned out to fit.
func (o *outbox) avoidStream() { o.packets[len(o.packets)-1].Stream = false }

// newPayload returns an empty slice with space for n bytes, which is valid
// until the next input.
func (o *outbox) newPayload(n int) []byte {
	begin := len(o.payload)
	o.payload = slices.Grow(o.payload, n)[:begin+n]
	return o.payload[begin : begin : begin+n]
}

// freeBytes returns the space for updates in a packet, which has to be the last
// one started.
func (o *outbox) freeBytes(msg *wire.Message) int {
	budget := o.cfg.PacketBytes
	if n := len(o.packets); o.limit.bytes > 0 && n > 0 && o.packets[n-1].To == o.limit.to {
		budget = min(budget, o.limit.bytes-o.limitedBytes(o.packets[:n-1]))
	}
	return budget - o.cfg.MessageSize(msg)
}

// limitedBytes returns the size of the packets to the address with the reply
// limit.
func (o *outbox) limitedBytes(packets []Packet) (bytes int) {
	for i := range packets {
		if p := &packets[i]; p.To == o.limit.to && !p.Stream {
			bytes += o.cfg.MessageSize(p.Msg)
		}
	}
	return bytes
}

// size returns the encoded size of an update. The layer gets a pointer to a
// copy in the outbox, because one to the stack would allocate.
func (o *outbox) size(u wire.Update) int {
	o.measured = u
	return o.cfg.UpdateSize(&o.measured)
}

// addUpdate adds an update to a message before those of the Disseminator. It
// returns false if it does not fit.
func (o *outbox) addUpdate(msg *wire.Message, u wire.Update) bool {
	if o.size(u) > o.freeBytes(msg) {
		return false
	}
	msg.Updates = append(msg.Updates, u)
	return true
}
