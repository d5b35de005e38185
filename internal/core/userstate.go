package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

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
