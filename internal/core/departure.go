package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// departure informs a number of members directly that this node leaves, and
// counts the acks. Gossip alone cannot tell when the process may exit.
//
// Members that leave too, or whose ports refuse connections, need not be told.
// So the end does not depend on them: if all members of a cluster are stopped at
// once, each would otherwise wait for others that have exited.
type departure struct {
	active  bool
	want    int
	rounds  int // number of times that notices were sent
	notices []notice
	retryAt time.Duration
}

// notice is a ping that carries the departure to one member.
type notice struct {
	name      string
	seq       uint32
	tries     int
	dialed    bool // it was sent over a stream, too, which has not failed
	confirmed bool
	refused   bool // no process listens there
}

func (n *notice) done() bool { return n.confirmed || n.refused }

func (d *departure) deadline() time.Duration {
	if !d.active {
		return noDeadline
	}
	return d.retryAt
}

// missingAcks returns the number of acks that are still needed: the wanted number,
// or one from each member that takes part. Silent members do not count as soon
// as another one has confirmed the departure. They may have crashed, and the
// member that detects it does not inform a node that has left.
func (m *Machine) missingAcks() int {
	d, peers := &m.departure, m.present()
	confirmed, silent := 0, 0
	for i := range d.notices {
		n := &d.notices[i]
		if ref, ok := m.table.find(n.name); !ok || !m.table.peer(ref) {
			continue // it has gone since then
		}
		switch {
		case n.confirmed:
			confirmed++
		case n.refused:
			peers--
		case n.tries > noticeTries:
			silent++
		}
	}
	if silent > 0 {
		peers = max(peers-silent, 1)
	}
	return min(d.want, peers) - confirmed
}

// present returns the number of members that need to know of the departure. After a
// time alone, those that have not responded yet are most likely gone.
func (m *Machine) present() int {
	if m.solitude.alone {
		return m.table.peers()
	}
	return m.table.peers() - m.table.privatelyFailed
}

// noticeTries is the number of notices to a member without a response.
const noticeTries = 3

// minNotices is the minimum number of members to inform, even in a small
// cluster.
const minNotices = 3

const (
	// maxNotices is the maximum number of members that get a notice at the
	// same time.
	maxNotices = 32
	// maxNoticed is the maximum number of members that are remembered.
	maxNoticed = 1024
	// hurriedRounds is the number of rounds in which the number of notices
	// grows. Afterwards the process has exited, or is in no hurry.
	hurriedRounds = 8
)

// noticeInterval is the maximum time between two notices to a member. With a
// long ProbeTimeout, a lost packet would otherwise delay the exit of the process
// by many seconds.
const noticeInterval = time.Second

// refusalShare is ProbeTimeout divided by the time for which a round waits for
// further results after a port has refused a notice.
const refusalShare = 4

// Leave announces the departure of the local member. From now on the Machine
// probes no members and suspects none, but it responds and gossips until the
// process ends.
func (m *Machine) Leave(now time.Duration) {
	m.begin(now)
	if m.table.self().state == wire.Left {
		return
	}
	m.probe.active, m.outage = false, outage{}
	m.suspicions.clear()
	m.antiEntropy.stop()
	m.next.probe, m.next.reconnect = noDeadline, noDeadline
	m.refutation.leave()
	m.gossip.hurry()
	m.departure = departure{active: true, want: max(minNotices, ceilLog2(uint64(m.table.live)+1)), retryAt: m.now}
	m.advanceDeparture()
}

// advanceDeparture sends notices until enough members have responded. Each time
// there are more, to other members if there are any: most may have crashed.
func (m *Machine) advanceDeparture() {
	d := &m.departure
	if !d.active || m.now < d.retryAt {
		return
	}
	d.retryAt = m.now + min(m.ProbeTimeout, noticeInterval)
	missing := m.missingAcks()
	if missing <= 0 {
		m.endDeparture()
		return
	}
	batch := min(missing, maxNotices)
	if d.rounds < hurriedRounds {
		batch = min(missing<<d.rounds, maxNotices)
	}
	done := 0
	for i := range d.notices {
		if d.notices[i].done() {
			done++
		}
	}
	wanted, skipped := batch+done, m.present() < m.table.peers()
	if skipped { // the few others are among many that are probably gone
		wanted = m.table.peers()
	}
	for _, ref := range m.pick(wanted, wire.ForGossip, wire.Self) {
		if skipped && m.table.unsettled(ref) {
			continue
		}
		if n := m.notice(ref); n != nil && !n.done() && batch > 0 {
			m.sendNotice(ref, n)
			batch--
		}
	}
	d.rounds++
}

// notice returns the notice to a member, or nil if there are too many.
func (m *Machine) notice(ref wire.Ref) *notice {
	d, name := &m.departure, m.table.name(ref)
	i := slices.IndexFunc(d.notices, func(n notice) bool { return n.name == name })
	if i >= 0 {
		return &d.notices[i]
	}
	if len(d.notices) >= maxNoticed {
		d.notices = slices.DeleteFunc(d.notices, func(n notice) bool { return !n.done() })
		if len(d.notices) >= maxNoticed {
			return nil
		}
	}
	d.notices = append(d.notices, notice{name: name, seq: m.nextSeq()})
	return &d.notices[len(d.notices)-1]
}

// sendNotice sends a notice in a packet and, unless it is among the first ones,
// once over a stream: the network may drop packets, and a port that refuses
// connections shows that the process has ended.
func (m *Machine) sendNotice(ref wire.Ref, n *notice) {
	n.tries++
	msg := m.out.newPacket(m.table.addr(ref), protocol.Ping)
	msg.Seq, msg.Target = n.seq, n.name
	if !m.out.addUpdate(msg, m.claim(wire.Self)) {
		m.out.retract() // an ack would prove nothing
	} else {
		m.gossip.piggyback(msg) // updates from others, some of which may leave at the same time
	}
	if !m.cfg.Streams || n.dialed || m.departure.rounds == 0 && !m.health.PacketsBlocked() {
		return
	}
	n.dialed = true
	msg = m.out.newStream(m.table.addr(ref), protocol.Ping)
	msg.Seq, msg.Target = n.seq, n.name
	msg.Updates = append(msg.Updates, m.claim(wire.Self))
}

// Confirmed returns the number of members that have acked the departure, and
// the number of those that needed to know of it.
func (m *Machine) Confirmed() (confirmed, members int) {
	members = m.present()
	for i := range m.departure.notices {
		n := &m.departure.notices[i]
		ref, ok := m.table.find(n.name)
		present := ok && m.table.peer(ref)
		switch {
		case n.confirmed && !present:
			confirmed, members = confirmed+1, members+1
		case n.confirmed:
			confirmed++
		case n.refused && present:
			members--
		}
	}
	return confirmed, members
}

func (m *Machine) ackDeparture(msg *wire.Message) bool {
	d := &m.departure
	i := slices.IndexFunc(d.notices, func(n notice) bool { return n.seq == msg.Seq && n.name == msg.Sender.Name })
	if i < 0 {
		return false
	}
	// A member that leaves too may exit before it passes the departure on.
	if ref, ok := m.table.find(msg.Sender.Name); !d.notices[i].confirmed && (!ok || !m.table.peer(ref)) {
		d.notices = slices.Delete(d.notices, i, i+1)
		d.retryAt = m.now
		return true
	}
	d.notices[i].confirmed = true
	if d.active && m.missingAcks() <= 0 {
		m.endDeparture()
	}
	return true
}

// failNotice notes that a notice over a stream has failed. refused reports that
// no process listens there.
func (m *Machine) failNotice(seq uint32, refused bool) {
	d := &m.departure
	i := slices.IndexFunc(d.notices, func(n notice) bool { return n.seq == seq })
	if i < 0 || !d.notices[i].dialed || d.notices[i].done() {
		return
	}
	if ref, ok := m.table.find(d.notices[i].name); ok && m.table.rows[ref].flags.has(streamsBlocked) {
		refused = false // that host always refuses them
	}
	// A process that has closed the stream may be about to exit. The next
	// stream will show that.
	d.notices[i].dialed, d.notices[i].refused = refused, refused
	if refused { // go on when the other results of this round are there, too
		d.retryAt = min(d.retryAt, m.now+m.ProbeTimeout/refusalShare)
	}
}

func (m *Machine) endDeparture() {
	m.departure.active = false
	confirmed, _ := m.Confirmed()
	m.out.event(Event{Kind: Departed, Count: confirmed})
}
