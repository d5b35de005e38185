package core

import (
	"slices"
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
	if !ok || ms.table.unsettled(ref) || msg.Sender.Epoch > ms.table.row(ref).identity.Epoch { // its join has to come first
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
	sender := ms.table.member(ref)
	sender.Epoch = msg.Sender.Epoch // it may be the last message of an earlier process
	ms.out.event(Event{Kind: Delivered, By: sender.Name, After: sender, Payload: msg.Payload})
}

// send sends a payload in one packet, and reports whether the member is live.
func (ms *messages) send(name string, payload []byte) bool {
	ref, ok := ms.table.findPeer(name)
	if !ok {
		return false
	}
	msg := ms.out.newPacket(ms.table.addr(ref), protocol.User)
	msg.Target, *protocol.TargetEpoch(msg), msg.Payload = ms.table.name(ref), ms.table.row(ref).identity.Epoch, payload
	return true
}

// An ack can carry a short payload of the user. It needs no packet of its own.
// It is the one from the last SetAckPayload, because an ack must not wait for
// the user.

// MaxAckPayloadBytes is the maximum size of the payload of an ack. It leaves
// most of the packet to updates.
const MaxAckPayloadBytes = 256

func (ms *messages) setAckPayload(payload []byte) {
	ms.ackPayload = slices.Clone(payload[:min(len(payload), MaxAckPayloadBytes)])
}

// addAckPayload adds the payload to an ack, after the updates that the sender
// of the ping needs, and before the piggybacked ones. The response to an
// unknown address may have no space for it.
func (ms *messages) addAckPayload(ack *wire.Message, from Path) {
	if len(ms.ackPayload) == 0 || from.Stream {
		return // the payload is about the round trip, and only packets measure that
	}
	ack.Payload = ms.ackPayload
	if ms.out.freeBytes(ack) < 0 {
		ack.Payload = nil
		ms.stats.PayloadsShed++
	}
}

// reportPing reports the response of a member to a direct ping.
func (ms *messages) reportPing(ref wire.Ref, took time.Duration, payload []byte) {
	if !ms.cfg.Pings {
		return
	}
	if len(payload) > MaxAckPayloadBytes && !ms.LongAckPayloads { // malformed, but the member is alive
		payload = nil
		ms.stats.PayloadsShed++
	}
	ms.out.event(Event{Kind: Pinged, After: ms.table.member(ref), Took: took, Payload: payload})
}

// MaxPings is the maximum number of pings for the user at the same time.
const MaxPings = 16

// userPing is a ping for the user of this node. It is a measurement alone: a
// missing response raises no suspicion, and a response refutes none.
type userPing struct {
	seq    uint32
	name   string
	sentAt time.Duration
}

// ping starts a ping. It replaces the oldest one if there are too many.
func (ms *messages) ping(name string) (seq uint32, known bool) {
	ref, ok := ms.table.findPeer(name)
	if !ok {
		return 0, false
	}
	if len(ms.pings) >= MaxPings {
		ms.pings = slices.Delete(ms.pings, 0, 1)
	}
	target := ms.table.member(ref)
	p := userPing{ms.nextSeq(), target.Name, ms.now}
	ms.pings = append(ms.pings, p)
	ms.detector.ping(ref, p.seq)
	return p.seq, true
}

func (ms *messages) stopPing(seq uint32) {
	ms.pings = slices.DeleteFunc(ms.pings, func(p userPing) bool { return p.seq == seq })
}

// awaits reports whether a ping of the user has that number.
func (ms *messages) awaits(seq uint32) bool {
	return slices.ContainsFunc(ms.pings, func(p userPing) bool { return p.seq == seq })
}

// receiveAck reports whether an ack is the response to a ping of the user.
func (ms *messages) receiveAck(from Path, msg *wire.Message) bool {
	i := slices.IndexFunc(ms.pings, func(p userPing) bool {
		return p.seq == msg.Seq && p.name == msg.Sender.Name && p.name == protocol.AckTarget(msg)
	})
	if i < 0 || from.Stream {
		return false
	}
	p := ms.pings[i]
	ms.pings = slices.Delete(ms.pings, i, i+1)
	ms.out.event(Event{Kind: Acknowledged, By: p.name, Seq: p.seq, Took: ms.now - p.sentAt})
	return true
}
