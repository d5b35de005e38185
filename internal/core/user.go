package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func (m *Machine) receiveUser(from Path, msg *wire.Message) {
	ref, ok := m.table.findPeer(msg.Sender.Name)
	if !ok {
		m.stats.MessagesRefused++
		return
	}
	if m.cfg.NoMessages {
		m.stats.MessagesRefused++
		if msg.Seq != 0 {
			*protocol.ReceiptStatus(m.newReceipt(from, msg, ref)) = protocol.NotTaken
		}
		return
	}
	if msg.Seq != 0 && !m.acknowledge(from, msg, ref) {
		return
	}
	m.out.event(Event{Kind: Delivered, By: m.table.name(ref), After: m.table.member(ref), Payload: msg.Payload})
}

// Send sends a payload to a member once, without an acknowledgement. It returns
// false if no live member has that name.
func (m *Machine) Send(now time.Duration, name string, payload []byte) bool {
	m.begin(now)
	ref, ok := m.table.findPeer(name)
	if !ok {
		return false
	}
	msg := m.out.newPacket(m.table.addr(ref), protocol.User)
	msg.Target, *protocol.TargetEpoch(msg), msg.Payload = m.table.name(ref), m.table.rows[ref].identity.Epoch, payload
	return true
}

// An ack can carry a short payload of the user. It needs no packet of its own.
// It is the one from the last SetAckPayload, because an ack must not wait for
// the user.

// MaxAckPayloadBytes is the maximum size of the payload of an ack. It leaves
// most of the packet to updates.
const MaxAckPayloadBytes = 256

// SetAckPayload sets the payload of all acks from now on. It copies the
// payload, up to MaxAckPayloadBytes.
func (m *Machine) SetAckPayload(now time.Duration, payload []byte) {
	m.begin(now)
	m.ackPayload = slices.Clone(payload[:min(len(payload), MaxAckPayloadBytes)])
}

// addAckPayload adds the payload to an ack, after the updates that the sender
// of the ping needs, and before the piggybacked ones. The response to an
// unknown address may have no space for it.
func (m *Machine) addAckPayload(ack *wire.Message, from Path) {
	if len(m.ackPayload) == 0 || from.Stream {
		return // the payload is about the round trip, and only packets measure that
	}
	ack.Payload = m.ackPayload
	if m.out.freeBytes(ack) < 0 {
		ack.Payload = nil
		m.stats.PayloadsShed++
	}
}

// reportPing reports the response of a member to a direct ping.
func (m *Machine) reportPing(ref wire.Ref, took time.Duration, payload []byte) {
	if !m.cfg.Pings {
		return
	}
	if len(payload) > MaxAckPayloadBytes && !m.Guest { // malformed, but the member is alive
		payload = nil
		m.stats.PayloadsShed++
	}
	m.out.event(Event{Kind: Pinged, After: m.table.member(ref), Took: took, Payload: payload})
}

// The state of the users becomes the same on all members. The Machine decides
// when it is exchanged and with which member, but never has it: the user may
// take long to create or to merge a state, and the protocol must not wait.

// startStateExchange requests an exchange with one member, as often as member
// lists are compared.
func (m *Machine) startStateExchange() {
	if m.now < m.next.exchange {
		return
	}
	m.next.exchange = m.now + m.syncInterval()
	for _, ref := range m.pick(1, wire.ForSync, wire.Self) {
		m.out.event(Event{Kind: StateDue, After: m.table.member(ref)})
	}
}

// receiveUserState returns the message to a member that requests or sends a
// state. The node replaces the state in it by that of the local user. Only
// known, live processes get a response.
func (m *Machine) receiveUserState(from Path, msg *wire.Message) {
	ref, ok := m.table.findPeer(msg.Sender.Name)
	if !ok || m.table.rows[ref].identity.Epoch != msg.Sender.Epoch || len(msg.Payload) > m.cfg.MaxStateBytes {
		m.stats.MessagesRefused++
		return
	}
	reply := m.out.newResponse(from, protocol.UserStateReply)
	reply.Seq, reply.Target, reply.Payload = msg.Seq, m.table.name(ref), msg.Payload
	*protocol.StateStage(reply) = *protocol.StateStage(msg)
	*protocol.StateDigest(reply) = *protocol.StateDigest(msg)
}

// acceptsUserState reports whether a message with a user's state is valid.
// Responses go to the node that sent the request and never to the Machine.
func (m *Machine) acceptsUserState(from Path, msg *wire.Message) bool {
	switch {
	case msg.Kind == protocol.UserStateReply || !from.Stream || m.cfg.MaxStateBytes == 0:
		m.stats.MessagesRefused++
	case msg.Target != m.cfg.Name:
		m.stats.MessagesMisdirected++
	default:
		return true
	}
	return false
}
