package broadcast

import (
	"strings"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Result is the result of a Broadcast. 0 is not valid.
type Result uint8

const (
	// Queued: the broadcast will be sent.
	Queued Result = iota + 1
	// QueueFull: too many wait to be sent.
	QueueFull
	// TooLarge: see Machine.MaxPayload.
	TooLarge
)

// Broadcast sends a copy of a payload to all other members. With a key, it
// replaces an earlier one of this node with that channel and key.
func (m *Machine) Broadcast(now time.Duration, channel, key string, payload []byte) Result {
	m.begin(now)
	local := m.cfg.Members.Local()
	b := wire.Broadcast{Epoch: local.Epoch, Seq: 1, Channel: strings.Clone(channel), Key: strings.Clone(key), Payload: payload}
	if len(payload) > m.packetRoom(channel, key, payload) {
		if !m.cfg.Streams || len(payload) > m.cfg.PayloadBytes {
			return TooLarge
		}
		b.Size = uint32(len(payload))
	}
	if m.isBurst() || b.Size > 0 && m.fetchersLag() ||
		m.queue.isFull(channel, itemBytes+len(channel)+len(key)+len(payload), m.cfg.QueueBytes) {
		m.crowdedUntil = m.now + m.cfg.Interval
		m.scheduleSweep() // the caller tries again after the next Tick
		return QueueFull
	}
	o := m.ownOrigin()
	b.Seq = o.next
	it := m.newItem(o, &b, &local)
	it.missing = false
	o.put(it)
	o.noteVoid(it)
	o.next, o.since = o.next+1, m.now
	m.stats.Sent++
	m.lastNews = m.now
	m.supersede(it)
	m.supersedeRetired(it)
	m.keep(it)
	m.enqueue(it)
	m.updateMark(o)
	if m.firstMet == 0 && m.cfg.Members.Len() <= 1 { // it is for no member, so none has to be told of it
		o.last -= m.cfg.ForgetAfter
	}
	return Queued
}

// ownOrigin returns the origin of this node, which begins with its first broadcast.
func (m *Machine) ownOrigin() *origin {
	if m.self == nil {
		local := m.cfg.Members.Local()
		m.self = m.originOf(life{local.Name, local.Epoch})
		m.self.counts, m.self.next, m.self.first, m.self.end = true, 1, 1, 1
	}
	return m.self
}

// isBurst reports whether this node broadcasts faster than others can put in
// order, or can get.
func (m *Machine) isBurst() bool {
	if m.self == nil {
		return false
	}
	// The window opens slowly, since a burst would outrun the member again.
	window := min(slowWindow*uint64(1+(m.now-m.outran)/m.cfg.Interval), maxBurst)
	if it := m.self.before(window); it != nil && it.queued {
		return true
	}
	it := m.self.before(maxBurst)
	return it != nil && m.now-it.came < m.intervals(burstIntervals)
}

// MaxPayload returns the maximum size of a payload on that channel and with
// that key, given the payload.
func (m *Machine) MaxPayload(channel, key string, payload []byte) int {
	if m.cfg.Streams {
		return m.cfg.PayloadBytes
	}
	return m.packetRoom(channel, key, payload)
}

// packetRoom returns the maximum size of a payload that fits into any packet of
// any member, whatever its number.
func (m *Machine) packetRoom(channel, key string, payload []byte) int {
	room := m.emptyRoom()
	b := wire.Broadcast{
		Origin: m.cfg.Members.Local().Name, Epoch: 1<<64 - 1, Seq: 1<<64 - 1, Channel: channel, Key: key,
		Payload: payload[:min(len(payload), max(room, 0))],
	}
	return max(room-(m.sizeOf(&b)-len(b.Payload)), 0)
}

// emptyRoom returns the space for broadcasts in any packet of this node.
func (m *Machine) emptyRoom() int {
	return m.cfg.PacketBytes - m.cfg.MessageSize(&wire.Message{Kind: protocol.Fetched, Seq: 1<<32 - 1, Cursor: 1<<32 - 1, Sender: wire.Sender{
		Name: m.cfg.Members.Local().Name, Epoch: 1<<64 - 1, Incarnation: 1<<32 - 1,
	}})
}

// Settled reports whether the broadcasts of this node are with enough other
// members, so that it can leave: each was sent as often as it should be, and
// had a moment to arrive. Payloads that are larger than a packet were fetched
// by a few members. If this node has just joined, members that have not heard of
// it reject its broadcasts, and get them in comparisons.
func (m *Machine) Settled(now time.Duration) bool {
	enough := min(fetchedBy, m.cfg.Members.Len()-1)
	if enough <= 0 {
		return true
	}
	moment := m.cfg.Interval / 2
	if now-m.firstMet < m.intervals(youngFor) {
		moment = m.intervals(3)
	}
	name := m.cfg.Members.Local().Name
	for _, o := range m.origins { // there is one for each epoch of this node
		if o.name != name {
			continue
		}
		for _, it := range o.items {
			if it.queued || now-it.came < moment || protocol.IsAnnounced(&it.b) && it.taken < enough {
				m.sweepAt(now + m.cfg.Interval) // the caller looks again after the next Tick
				return false
			}
		}
	}
	return true
}

// youngFor is the number of intervals after which all members know a new one.
const youngFor = 10

// fetchedBy is the number of members that have fetched a payload before its
// sender can leave.
const fetchedBy = 3
