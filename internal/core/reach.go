package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A member may announce an address at which no other member reaches it, such as
// that of a container, or 10.0.2.15 in a virtual machine. Its own requests are
// answered all the same, because responses go to the source of a packet. So it
// would hear of each suspicion, refute it, and be suspected again without end.
//
// The member itself can tell: pings and gossip arrive at the announced address,
// responses do not. If it is in doubt, it requests an address check: another
// member sends one ping to the announced address, and responds with a nack if
// there is no ack. If there are nacks and no ping, the address is unreached.
// From then on, the member refutes nothing. The others declare it failed once,
// and need no record of it. It continues to request checks, and the first
// message at the announced address ends this state.
//
// An address check is a PingReq in which the sender is the target. It contains
// the update with the announced address, so it works before a join, and for a
// member that the others have forgotten.
//
// If no packets arrive at all, the check is repeated over a stream, and so is its
// ping. A stream gets its response at once, so there the nack only says that the
// ping is on its way, and the member itself waits for it.

func isAddressCheck(msg *wire.Message) bool {
	return msg.Kind == protocol.PingReq && msg.Target == msg.Sender.Name
}

// reach is what this node knows about its announced address.
type reach struct {
	proven    bool          // a message has arrived there
	provenAt  time.Duration // the last time
	witness   string        // the member that sent it
	unreached bool
	check     addressCheck
	// A packet has arrived lately, so until packetsUntil checks need no streams.
	packetsUntil time.Duration
}

// addressCheck is a series of requests for a ping to the announced address.
type addressCheck struct {
	seq      uint32 // of all its requests, 0 if there is no check
	to       string // "" requests each ping from a random member
	most     int    // the maximum number of requests
	sent     int
	last     string // the address that got the last request
	streamed bool   // that request went over a stream
	nacks    int
	by       string // the sender of the last nack
	source   string // the address that it sends responses to
	nextAt   time.Duration
}

const (
	// checkTries is the number of requests in an address check, so that a few
	// lost packets do not make an address unreached.
	checkTries = 3
	// witnessTries is that number if this node is suspected. Then it is worth
	// more packets to find a member that reaches it.
	witnessTries = 8
	// provenPeriods is the number of protocol periods for which a message at
	// the announced address proves that it is reached. Each member gets about
	// one ping in each period.
	provenPeriods = 1
	// packetPeriods is the number of periods after a packet in which checks
	// need no streams.
	packetPeriods = 2
	// streamTimeouts times ProbeTimeout is the time that a check waits for a
	// stream. It leaves time for the first retransmission of TCP.
	streamTimeouts = 3
	// unprovenPeriods is the number of periods without a message at the announced
	// address before a check uses a stream. That asks a single member, and others
	// may reach this node.
	unprovenPeriods = 30
)

func (r *reach) deadline() time.Duration {
	if r.check.seq == 0 && !r.unreached {
		return noDeadline
	}
	return r.check.nextAt
}

// awaitsStream reports whether a ping over a stream is on its way.
func (c *addressCheck) awaitsStream() bool { return c.streamed && c.nacks > 0 }

// isProven reports whether a message has arrived at the announced address
// lately.
func (m *Machine) isProven() bool {
	return m.reach.proven && m.now-m.reach.provenAt <= provenPeriods*m.ProbeInterval
}

// Unreached reports whether members hear this node, but do not reach it at the
// address that it announces.
func (m *Machine) Unreached() bool { return m.reach.unreached }

// RequestPing requests one ping to the announced address from the node at an
// address, unless it is known to be reached. Before a join, this costs no time:
// the ping arrives before the member list.
func (m *Machine) RequestPing(now time.Duration, to string) {
	m.begin(now)
	if !m.isProven() {
		m.requestPing(m.out.newPacket(to, protocol.PingReq), m.nextSeq())
	}
}

// CheckAddress starts a check of the announced address through the node at an
// address. It returns false if the address is known to be reached. Otherwise an
// event AddressChecked follows.
func (m *Machine) CheckAddress(now time.Duration, to string) bool {
	m.begin(now)
	if m.isProven() || m.table.self().state == wire.Left {
		return false
	}
	if m.reach.check.seq == 0 {
		m.startCheck(to, checkTries)
	}
	return true
}

// checkAfter checks the announced address through the sender of a message, if
// that says that this node is suspect or has failed, or is the first one to join
// it.
func (m *Machine) checkAfter(from Path, msg *wire.Message) {
	r := &m.reach
	joined := m.in.newcomer && msg.Kind == protocol.Sync && !r.proven
	if !m.in.accused && !joined || r.check.seq != 0 || r.unreached || m.isProven() {
		return
	}
	to := from.Addr
	if ref, ok := m.table.find(msg.Sender.Name); ok && from.Stream { // no packet reaches the other end of a stream
		to = m.table.addr(ref)
	}
	m.startCheck(to, checkTries)
}

func (m *Machine) startCheck(to string, tries int) {
	m.reach.check = addressCheck{seq: m.nextSeq(), to: to, most: tries, nextAt: m.now}
	m.advanceCheck()
}

// advanceCheck sends the next request of a check, or ends it.
func (m *Machine) advanceCheck() {
	if m.now < m.reach.deadline() {
		return
	}
	c := &m.reach.check
	switch {
	case c.seq == 0: // still unreached
		m.startCheck("", 1)
		return
	case c.sent == c.most:
		if !m.checkOverStream() {
			m.endCheck()
		}
		return
	}
	to := c.to
	if witness, ok := m.table.find(m.reach.witness); ok && m.table.peer(witness) && c.sent == 0 {
		to = m.table.addr(witness)
	}
	if to == "" {
		for _, ref := range m.pick(1, wire.ForRelay, wire.Self) {
			to = m.table.addr(ref)
		}
	}
	if to != "" {
		c.last = to
		m.requestPing(m.out.newPacket(to, protocol.PingReq), c.seq)
	}
	c.sent++
	c.nextAt = m.now + m.ProbeTimeout/minTimeoutShare
	if c.sent == c.most {
		c.nextAt = m.now + m.ProbeTimeout
	}
}

// checkOverStream repeats an unanswered check over a stream, and reports whether it
// did.
func (m *Machine) checkOverStream() bool {
	c := &m.reach.check
	separate := m.cfg.Streams && !m.cfg.OneWay && !m.Guest
	if !separate || c.streamed || c.nacks > 0 || c.last == "" || m.now < m.reach.packetsUntil {
		return false
	}
	if m.reach.proven && m.now-m.reach.provenAt < unprovenPeriods*m.ProbeInterval {
		return false
	}
	c.streamed, c.nextAt = true, m.now+streamTimeouts*m.ProbeTimeout
	m.requestPing(m.out.newStream(c.last, protocol.PingReq), c.seq)
	return true
}

// requestPing makes a new message a request for a ping to the announced address.
func (m *Machine) requestPing(msg *wire.Message, seq uint32) {
	msg.Seq, msg.Target = seq, m.cfg.Name
	if !m.out.addUpdate(msg, wire.Update{Member: m.Local()}) {
		m.out.retract()
	}
}

// endCheck ends a check without a message at the announced address. Without a
// nack, the requests or the nacks were lost, which says nothing.
func (m *Machine) endCheck() {
	r := &m.reach
	c := r.check
	r.check = addressCheck{nextAt: noDeadline}
	r.unreached = r.unreached || c.nacks > 0
	m.out.event(Event{Kind: AddressChecked, By: c.by, Text: c.source})
	if !r.unreached {
		return
	}
	if m.ReconnectInterval > 0 {
		r.check.nextAt = m.now + m.reconnectInterval()
	}
	m.admitSuspicion()
}

// stopCheck ends a check without a result, and forgets what is known about the
// announced address.
func (m *Machine) stopCheck() {
	if m.reach.check.seq != 0 {
		m.out.event(Event{Kind: AddressChecked})
	}
	m.reach = reach{}
}

// receiveCheckNack processes the message that this node did not respond to a
// ping at its announced address. It returns false if that belongs to no check.
func (m *Machine) receiveCheckNack(msg *wire.Message) bool {
	c := &m.reach.check
	if c.seq == 0 || msg.Seq != c.seq || msg.Target != m.cfg.Name {
		return false
	}
	c.nacks++
	c.by, c.source = m.table.keepName(msg.Sender.Name), string(msg.Payload[:min(len(msg.Payload), protocol.MaxAddrBytes)])
	switch {
	case c.streamed && c.nacks == 1:
		c.nextAt = m.now + streamTimeouts*m.ProbeTimeout
	case !c.streamed && c.nacks >= c.most:
		m.endCheck()
	}
	return true
}

// noteAddressed notes a message that the sender sent to the announced address,
// and not in response to one of this node.
func (m *Machine) noteAddressed(msg *wire.Message) {
	switch msg.Kind {
	case protocol.Ping:
	case protocol.PingReq, protocol.Gossip:
		if *protocol.Receiver(msg) == 0 {
			return
		}
	default:
		return
	}
	r := &m.reach
	r.proven, r.provenAt = true, m.now
	if r.witness != msg.Sender.Name {
		r.witness = m.table.keepName(msg.Sender.Name)
	}
	if r.check.seq != 0 || r.unreached {
		r.unreached, r.check = false, addressCheck{}
		m.out.event(Event{Kind: AddressChecked})
		m.releaseRefutation()
	}
}
