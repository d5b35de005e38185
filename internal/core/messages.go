package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// messages sends and receives the payloads of the user: messages to one member,
// pings and the payload of acks. None of them affects the state of a member.
type messages struct {
	*env
	table    *table
	out      *outbox
	detector pinger

	reliable   *reliableQueue
	pings      []userPing
	ackPayload []byte
}

// pinger is the part of the failure detector that messages uses.
type pinger interface {
	ping(ref wire.Ref, seq uint32)
}

func (ms *messages) deadline() time.Duration { return ms.reliable.deadline() }

// receive delivers a message of a live member.
func (ms *messages) receive(from Path, msg *wire.Message) {
	ref, ok := ms.table.findPeer(msg.Sender.Name)
	if !ok {
		ms.stats.MessagesRefused++
		return
	}
	if ms.cfg.NoMessages {
		ms.stats.MessagesRefused++
		if msg.Seq != 0 {
			*protocol.ReceiptStatus(ms.newReceipt(from, msg, ref)) = protocol.NotTaken
		}
		return
	}
	if msg.Seq != 0 && !ms.acknowledge(from, msg, ref) {
		return
	}
	ms.out.event(Event{Kind: Delivered, By: ms.table.name(ref), After: ms.table.member(ref), Payload: msg.Payload})
}

// send is Machine.Send.
func (ms *messages) send(name string, payload []byte) bool {
	ref, ok := ms.table.findPeer(name)
	if !ok {
		return false
	}
	msg := ms.out.newPacket(ms.table.addr(ref), protocol.User)
	msg.Target, *protocol.TargetEpoch(msg), msg.Payload = ms.table.name(ref), ms.table.rows[ref].identity.Epoch, payload
	return true
}
