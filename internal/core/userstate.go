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
func (a *antiEntropy) startStateExchange() {
	if a.now < a.nextExchange {
		return
	}
	a.nextExchange = a.now + a.syncInterval()
	for _, ref := range a.detector.pick(1, wire.ForSync, wire.Self) {
		a.out.event(Event{Kind: StateDue, After: a.table.member(ref)})
	}
}

// receiveUserState returns the message to a member that requests or sends a
// state. The node replaces the state in it by that of the local user. Only
// known, live processes get a response.
func (a *antiEntropy) receiveUserState(from Path, msg *wire.Message) {
	ref, ok := a.table.findPeer(msg.Sender.Name)
	if !ok || a.table.row(ref).identity.Epoch != msg.Sender.Epoch || len(msg.Payload) > a.cfg.MaxStateBytes {
		a.stats.MessagesRefused++
		return
	}
	reply := a.out.newResponse(from, protocol.UserStateReply)
	reply.Seq, reply.Target, reply.Payload = msg.Seq, a.table.name(ref), msg.Payload
	*protocol.StateStage(reply) = *protocol.StateStage(msg)
	*protocol.StateDigest(reply) = *protocol.StateDigest(msg)
}

// acceptsUserState reports whether a message with a user's state is valid.
// Responses go to the node that sent the request and never to the Machine.
func (a *antiEntropy) acceptsUserState(from Path, msg *wire.Message) bool {
	switch {
	case msg.Kind == protocol.UserStateReply || !from.Stream || a.cfg.MaxStateBytes == 0:
		a.stats.MessagesRefused++
	case msg.Target != a.cfg.Name:
		a.stats.MessagesMisdirected++
	default:
		return true
	}
	return false
}
