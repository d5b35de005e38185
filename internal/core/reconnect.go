package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// reconnects heals partitions.
//
// Probes, gossip and syncs go to live members only. After a partition that
// lasted longer than a suspicion, each half has declared the other failed, and
// no message would ever connect them again. So each node pings a failed
// member from time to time. The ping contains the update that declares the
// member failed. A live member refutes it in the ack and says what it knows
// about this node, and then the two compare their lists as usual.
type reconnects struct {
	next       time.Duration
	streamTurn bool // the next attempt uses a stream
}

// stop ends the attempts, because this node has left.
func (r *reconnects) stop() { r.next = noDeadline }

// scheduleReconnect schedules the next attempt if there is none.
func (m *Machine) scheduleReconnect() {
	if m.reconnects.next == noDeadline && m.ReconnectInterval > 0 && protocol.Live(m.table.self().state) {
		m.reconnects.next = m.now + m.reconnectInterval()
	}
}

// reconnect pings one failed member.
func (m *Machine) reconnect() {
	if m.now < m.reconnects.next {
		return
	}
	m.reconnects.next = noDeadline
	ref, ok := m.randomFailed()
	if !ok {
		return
	}
	m.scheduleReconnect()
	m.stats.Retries++
	// Every second time over a stream, as a firewall may drop all packets to it.
	stream := m.reconnects.streamTurn
	m.reconnects.streamTurn = !stream
	msg := m.newPing(ref, m.nextSeq(), stream || m.blocksPackets(ref))
	m.out.addUpdate(msg, m.claim(ref))
}

// randomFailed returns a failed member. It searches from a random row, so a
// member after many others is chosen more often, but each one is chosen
// eventually.
func (m *Machine) randomFailed() (wire.Ref, bool) {
	if m.table.dead == 0 {
		return 0, false
	}
	n := len(m.table.rows)
	begin := m.rng.IntN(n)
	for i := range n {
		ref := wire.Ref((begin + i) % n)
		if ref != wire.Self && m.table.known(ref) && m.table.row(ref).state == wire.Failed {
			return ref, true
		}
	}
	return 0, false
}
