package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// MaxPings is the maximum number of pings for the user at the same time.
const MaxPings = 16

// userPing is a ping for the user of this node. It is a measurement alone: a
// missing response raises no suspicion, and a response refutes none.
type userPing struct {
	seq    uint32
	name   string
	sentAt time.Duration
}

// Ping pings a live member in one packet. An event Acknowledged follows if the
// member itself responds. It returns false if there is no such member.
func (m *Machine) Ping(now time.Duration, name string) (seq uint32, known bool) {
	m.begin(now)
	ref, ok := m.table.findPeer(name)
	if !ok {
		return 0, false
	}
	if len(m.pings) >= MaxPings {
		m.pings = slices.Delete(m.pings, 0, 1)
	}
	target := m.table.member(ref)
	p := userPing{m.nextSeq(), target.Name, m.now}
	m.pings = append(m.pings, p)
	m.ping(m.out.newPacket(target.Addr, protocol.Ping), ref, p.seq)
	return p.seq, true
}

// StopPing ends a ping without an event.
func (m *Machine) StopPing(now time.Duration, seq uint32) {
	m.begin(now)
	m.pings = slices.DeleteFunc(m.pings, func(p userPing) bool { return p.seq == seq })
}

func (m *Machine) ackPing(from Path, msg *wire.Message) bool {
	i := slices.IndexFunc(m.pings, func(p userPing) bool {
		return p.seq == msg.Seq && p.name == msg.Sender.Name && p.name == protocol.AckTarget(msg)
	})
	if i < 0 || from.Stream {
		return false
	}
	p := m.pings[i]
	m.pings = slices.Delete(m.pings, i, i+1)
	m.out.event(Event{Kind: Acknowledged, By: p.name, Seq: p.seq, Took: m.now - p.sentAt})
	return true
}
