package broadcast

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
)

const (
	// pushesPerInterval is the number of rounds of pushes in a gossip
	// interval. The broadcasts that come in between share packets.
	pushesPerInterval = 10
	// pushPackets is the maximum number of packets to one member in a round.
	pushPackets = 16
	// After a round that has reached this maximum, rounds are busyFactor times
	// as frequent. With the defaults, 3 members each 4 ms, that is 12,000
	// packets a second. minBusyInterval keeps those to one member at 4000, below
	// the rate that it accepts by default.
	busyFactor      = 5
	minBusyInterval = 4 * time.Millisecond
)

func (m *Machine) pushInterval() time.Duration {
	if m.packetsBlocked() { // streams cost more, and hold more
		return m.cfg.Interval
	}
	usual := max(m.cfg.Interval/pushesPerInterval, time.Millisecond)
	if m.hurries() {
		return min(usual, max(usual/busyFactor, minBusyInterval))
	}
	return usual
}

// hurries reports whether rounds are more frequent than usual.
func (m *Machine) hurries() bool { return m.now < m.busyUntil && !m.outruns() }

// outruns reports whether a member has recently lacked more broadcasts than a
// comparison repairs, some of them from this node. The network loses many packets, or the member
// or those that relay to it are slow, as earlier versions are. Going on at full
// speed would end in gaps.
func (m *Machine) outruns() bool { return m.now-m.outran < m.intervals(slowFor) }

// passLimit returns the number of times that each node sends a broadcast. Those
// that still miss a member are repaired within a fraction of a second.
func (m *Machine) passLimit() int {
	digits := 0
	for power := 1; power < m.cfg.Members.Len()+1; power *= 10 {
		digits++
	}
	return max(m.cfg.RetransmitMult, 1) * max(digits, 2)
}

// ownLimit is passLimit for the broadcasts of this node. While it has to wait
// with further ones, it leaves more of the work to the members that relay them.
func (m *Machine) ownLimit() int {
	switch others := m.cfg.Members.Len() - 1; {
	case m.now >= m.crowdedUntil:
	case !m.outruns():
		return min(max(m.cfg.RetransmitMult, 1)+1, others)
	case others == 1: // all copies go to one member
		return 2
	}
	return m.passLimit()
}

// enqueue queues a broadcast to be sent. The first one after a quiet time is
// sent at once.
func (m *Machine) enqueue(it *item) {
	m.queue.add(it)
	for m.queue.bytes > m.cfg.QueueBytes && m.queue.len > 1 {
		m.queue.remove(m.queue.worst())
		m.stats.Shed++
	}
	if m.queue.len > 0 && m.nextPush == noDeadline {
		m.nextPush = max(m.now, m.lastPush+m.pushInterval())
	}
}

// Repeat queues the broadcasts again that came since a time, because the
// packets with them were lost.
func (m *Machine) Repeat(now, since time.Duration) {
	m.begin(now)
	for it := m.kept.oldest; it != nil; it = it.newer {
		if it.came < since || it.silent || it.missing || it.lost {
			continue
		}
		if it.queued {
			m.queue.remove(it)
		}
		m.enqueue(it)
	}
}

// push sends the queued broadcasts to a few members.
func (m *Machine) push() {
	if m.now < m.nextPush {
		return
	}
	due := m.nextPush
	m.nextPush = noDeadline
	m.peers = m.cfg.Members.Peers(m.peers[:0], max(m.cfg.Fanout, 1))
	blocked := m.packetsBlocked() // then these rounds are as rare as streams may be
	for i := range m.peers {
		if !blocked && m.cfg.Streams && m.cfg.Members.BlocksPackets(m.peers[i].Name) {
			if m.now-m.lastStream < m.cfg.Interval/2 {
				continue // the others on its side of the firewall pass them on, or a comparison does
			}
			m.lastStream = m.now
		}
		r := m.queue.round(m.peers[i].Name, m.passLimit())
		r.now, r.self, r.ownLimit = m.now, m.self, m.ownLimit()
		if i > 0 && !blocked && m.hurries() { // single copies at this pace would swamp those that relay them
			r.least = 1
		}
		if c, ok := m.recent(r.to); ok && c.restarted {
			r.after = c.met // the process before it has delivered the earlier ones
		}
		for n := range pushPackets {
			msg := m.newPacket(&m.peers[i], protocol.Broadcast)
			if msg.Broadcasts = m.queue.fill(msg.Broadcasts, m.freeBytes(msg), &r); len(msg.Broadcasts) == 0 {
				m.out.retract()
				break
			}
			m.stats.Passed += uint64(len(msg.Broadcasts))
			if n == pushPackets-1 {
				m.busyUntil = m.now + m.cfg.Interval
			}
		}
	}
	if m.cfg.Members.Len() <= 1 { // members that join later compare lists
		for m.queue.len > 0 {
			m.queue.remove(m.queue.worst())
		}
	}
	if m.lastPush = m.now; m.queue.len > 0 {
		m.nextPush = m.now + m.pushInterval()
		if m.hurries() && !blocked { // timers are late by much of such a round, so the next one catches up
			m.nextPush = max(due+m.pushInterval(), m.now+time.Millisecond)
		}
	}
}
