package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// newPacket starts a packet to an address.
func (m *Machine) newPacket(to string, kind uint8) *wire.Message {
	msg := m.out.message()
	msg.Kind, msg.Sender = kind, m.sender()
	if m.cfg.Mark != nil && (kind == protocol.Ping || kind == protocol.Ack) {
		*protocol.Mark(msg) = uint64(m.cfg.Mark())
	}
	m.out.packets = append(m.out.packets, Packet{To: to, Msg: msg})
	return msg
}

// newPacketFor starts a packet of gossip, or a request to a relay. If another
// process has the address of the member meanwhile, perhaps one of another
// cluster, it rejects the packet with all updates in it.
func (m *Machine) newPacketFor(ref wire.Ref, kind uint8) *wire.Message {
	msg := m.newPacket(m.table.addr(ref), kind)
	*protocol.Receiver(msg) = protocol.NameHash(m.table.name(ref))
	return msg
}

// newStream starts a message that opens a stream, or a packet if there are no
// streams.
func (m *Machine) newStream(to string, kind uint8) *wire.Message {
	return m.newMessage(to, kind, m.cfg.Streams)
}

func (m *Machine) newMessage(to string, kind uint8, stream bool) *wire.Message {
	msg := m.newPacket(to, kind)
	m.out.packets[len(m.out.packets)-1].Stream = stream
	return msg
}

// newResponse starts a response on the path of the request.
func (m *Machine) newResponse(from Path, kind uint8) *wire.Message {
	msg := m.newPacket(from.Addr, kind)
	p := &m.out.packets[len(m.out.packets)-1]
	p.Stream, p.Reply = from.Stream, true
	return msg
}

func (m *Machine) sender() wire.Sender {
	self := m.table.self()
	return wire.Sender{Name: self.identity.Name, Epoch: self.identity.Epoch, Incarnation: self.incarnation}
}

// freeBytes returns the space for updates in a packet, which has to be the last
// one started.
func (m *Machine) freeBytes(msg *wire.Message) int {
	budget := m.cfg.PacketBytes
	if n := len(m.out.packets); m.in.limit.bytes > 0 && n > 0 && m.out.packets[n-1].To == m.in.limit.to {
		budget = min(budget, m.in.limit.bytes-m.bytesTo(m.out.packets[:n-1]))
	}
	return budget - m.cfg.MessageSize(msg)
}

// bytesTo returns the size of the packets to the address with the reply limit.
func (m *Machine) bytesTo(packets []Packet) (bytes int) {
	for i := range packets {
		if p := &packets[i]; p.To == m.in.limit.to && !p.Stream {
			bytes += m.cfg.MessageSize(p.Msg)
		}
	}
	return bytes
}

// size returns the encoded size of an update. The layer gets a pointer to a
// copy in scratch, because one to the stack would allocate.
func (m *Machine) size(u wire.Update) int {
	m.scratch.update = u
	return m.cfg.UpdateSize(&m.scratch.update)
}

// addUpdate adds an update to a message before those of the Disseminator. It
// returns false if it does not fit.
func (m *Machine) addUpdate(msg *wire.Message, u wire.Update) bool {
	if m.size(u) > m.freeBytes(msg) {
		return false
	}
	msg.Updates = append(msg.Updates, u)
	return true
}

// piggyback fills a message with waiting updates (SWIM 4.1).
func (m *Machine) piggyback(msg *wire.Message) {
	if m.cfg.Disseminator.Len() > 0 {
		msg.Updates = m.cfg.Disseminator.Fill(msg.Updates, wire.Room{
			Bytes: m.freeBytes(msg), Size: m.cfg.UpdateSize, Limit: m.transmitLimit(),
		})
	}
}

// transmitLimit returns the number of times that each node sends an update:
// λ·⌈log10(n+1)⌉, so that it reaches all members with high probability (SWIM
// 4.1). Below 100 members it is one logarithm more: with 6 transmissions and 64
// members, one update in seven misses a member, and with 9, one in a hundred.
// Each miss costs seconds and a comparison of member lists. In quick rounds, it
// is one more again: with 9 transmissions, one crash in forty among 128 members
// would be known to all but one within 0.1 s, and to that one after ten.
func (m *Machine) transmitLimit() int {
	rounds := ceilLog10(uint64(m.table.live) + 1)
	if rounds <= 2 {
		rounds++
	}
	if m.pace.quick > 0 {
		rounds++
	}
	return max(m.RetransmitMult, 1) * max(rounds, 1)
}

const (
	// savedRounds is the number of gossip rounds that a node can save up in a
	// quiet time. With them, it passes on that a member is gone in a few quick
	// rounds. Other updates wait for each other, because they need fewer
	// packets together.
	savedRounds = 9
	// quickRounds is the number of quick rounds in a GossipInterval.
	quickRounds = 10
	// maxGossipRate is the maximum number of bytes per second that a node
	// gossips while more updates wait than the packets of a round hold. Then
	// waiting for the next interval saves no packet.
	maxGossipRate = 128 << 10
)

// pace has the times of the rounds of gossip.
type pace struct {
	last  time.Duration
	paid  time.Duration // the time until which saved rounds are used up
	quick int           // the number of quick rounds to come
	// restAt is the time at which the memory for a burst of news is freed.
	restAt time.Duration
	// full is the minimum time until the next round if the last one left out
	// updates that found no space, and otherwise 0.
	full time.Duration
}

// restAfter is the time without news after which restAt comes.
const restAfter = 10 * time.Second

// gossipAt returns the earliest time of the next round of gossip.
func (m *Machine) gossipAt() time.Duration {
	if m.pace.full > 0 {
		return max(m.now, m.pace.last+min(m.pace.full, m.GossipInterval))
	}
	if m.pace.quick > 0 {
		return max(m.now, m.pace.last+m.GossipInterval/quickRounds, m.pace.paid)
	}
	return max(m.now, m.pace.last+m.GossipInterval)
}

// disseminate queues an update for gossip. The first one after a quiet time is
// sent at once. Waiting for the next interval would delay it by half an
// interval at each hop and save no packet.
func (m *Machine) disseminate(u wire.Update) {
	if m.size(u) > m.maxClaim {
		m.stats.ClaimsOversized++
		return
	}
	m.cfg.Disseminator.Add(u)
	m.pace.restAt = noDeadline
	if m.next.gossip == noDeadline {
		m.scheduleGossip()
	}
}

// hurry starts quick rounds for the update that was queued last: as many as it
// takes to send it as often as it should be. It is for the end of a process and
// for departures. A failure that took a suspicion of seconds gains nothing from
// them, and costs fewer packets together with others.
func (m *Machine) hurry() {
	m.pace.quick = max(m.pace.quick, 1) // transmitLimit depends on it
	m.pace.quick = min(1+m.transmitLimit()/max(m.GossipFanout, 1), savedRounds)
	m.scheduleGossip()
}

func (m *Machine) scheduleGossip() {
	if m.GossipInterval > 0 && m.GossipFanout > 0 {
		m.next.gossip = m.gossipAt()
	}
}

// gossip sends the waiting updates to a few members. It stops when there are
// none.
func (m *Machine) gossip() {
	if m.now < m.next.gossip {
		if m.now >= m.pace.restAt {
			m.out.quiet, m.pace.restAt = true, noDeadline
		}
		return
	}
	m.next.gossip = noDeadline
	if m.cfg.Disseminator.Len() == 0 {
		m.pace.quick, m.pace.restAt = 0, m.now+restAfter
		return
	}
	m.pace.last, m.pace.full = m.now, 0
	m.pace.paid = min(max(m.pace.paid, m.now-savedRounds*m.GossipInterval), m.now) + m.GossipInterval
	bytes, full := 0, true
	for _, ref := range m.pick(m.GossipFanout, wire.ForGossip, wire.Self) {
		waiting := m.cfg.Disseminator.Len()
		if waiting == 0 {
			break
		}
		if m.blocksPackets(ref) && !m.Guest { // the ping of a guest has no space for updates
			m.piggyback(m.pingStream(ref, m.nextSeq()))
			full = false // streams cost more, and hold more
			continue
		}
		msg := m.newPacketFor(ref, protocol.Gossip)
		if m.piggyback(msg); len(msg.Updates) == 0 {
			m.out.retract()
			continue
		}
		size := m.cfg.MessageSize(msg)
		bytes += size
		full = full && len(msg.Updates) < waiting && size > m.cfg.PacketBytes/2
	}
	if full && bytes > 0 && !m.health.Congested() && !m.Guest { // a slow node, or one in a busy network, sends less
		m.pace.full = m.health.Scale(max(m.GossipInterval/quickRounds, time.Duration(bytes)*time.Second/maxGossipRate))
	}
	m.pace.quick = max(m.pace.quick-1, 0)
	m.next.gossip = m.gossipAt()
}

// pick returns up to n members from the Selector. It drops invalid ones. The
// result is valid until the next call.
func (m *Machine) pick(n int, purpose wire.Purpose, except wire.Ref) []wire.Ref {
	if n <= 0 {
		return nil
	}
	if m.inOutage() {
		return m.pickResponsive(n, purpose, except)
	}
	m.scratch.picked = m.cfg.Selector.Pick(m.scratch.picked[:0], n, purpose, except, m.rng)
	kept := m.scratch.picked[:0]
	for _, ref := range m.scratch.picked {
		if !m.table.peer(ref) || ref == except || len(kept) == n {
			m.stats.SelectorFaults++
			continue
		}
		kept = append(kept, ref)
	}
	return kept
}
