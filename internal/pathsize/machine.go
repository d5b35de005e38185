// Package pathsize finds network paths that drop long packets without an error,
// as a tunnel with a small MTU does, and splits packets for such paths. The
// [Machine] is pure, as that of package core.
//
// Probes are short, so they do not show such a path. While a node sends long
// packets, it checks the path to one of their receivers in each period, with a
// ping of the maximum size (as in RFC 8899). If short pings get acks and long
// pings never do, the path is narrow, and the node splits its packets. It does
// so for all members: a network with one narrow path likely has more, and short
// packets only cost headers. A node that sends no long packets checks nothing.
package pathsize

import (
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const (
	// SafePacketBytes is the size of a packet that passes any path. Each host
	// of IPv4 accepts 576 bytes with the headers.
	SafePacketBytes = 512
	// narrowTime is the time after which long packets are tried again.
	narrowTime = 10 * time.Minute
	// checkPairs is the number of long and of short pings in a round after the
	// first long ping was lost. checkRounds is the maximum number of rounds.
	checkPairs  = 8
	checkRounds = 6
	// narrowAcks is the number of acks of short pings, with no ack of a long
	// ping, that prove a narrow path. Random loss gives that once in
	// 2^narrowAcks checks at most.
	narrowAcks = 20

	noDeadline = time.Duration(1<<63 - 1)
)

// Machine is the discovery of path sizes for one node. Each input (Tick, Split
// and PingSized) replaces the packets of the previous input.
type Machine struct {
	cfg     *core.Config
	members *core.Machine
	// safeBytes is the size of a message in a packet of SafePacketBytes, or 0
	// if no packet is longer or the transport has no such paths.
	safeBytes int
	rng       *rand.Rand

	narrowUntil time.Duration
	nextStream  time.Duration // the earliest time for another stream with updates

	// The receiver for the next check is one of the last count long packets.
	addr      string
	count     int
	nextCheck time.Duration // the earliest time

	check check
	due   time.Duration

	checks, sized uint32 // the indexes of the last numbers in both ranges
	padding       []byte
	parts         []*part // the memory of packets
	packets       []step.Packet
}

// check is a pending check. It has no name if there is none.
type check struct {
	Narrow
	seq          uint32 // of the long pings; the short pings have the next number
	rounds, acks int
}

// Narrow is a path that loses long packets.
type Narrow struct {
	Name, Addr string        // of the member at its end
	Since      time.Duration // long packets from then on may be lost
}

// New returns a Machine for a node with that configuration. safeBytes is the
// size of a message in a packet of [SafePacketBytes]; 0 turns the checks off.
func New(cfg *core.Config, members *core.Machine, safeBytes int) Machine {
	return Machine{cfg: cfg, members: members, safeBytes: safeBytes, due: noDeadline, rng: rand.New(rand.NewPCG(cfg.Seed, 0))}
}

// Deadline returns the time at which Tick next has work.
func (m *Machine) Deadline() time.Duration { return m.due }

// Checking reports whether a check is pending.
func (m *Machine) Checking() bool { return m.check.Name != "" }

// Packets returns the packets to send after the last input.
func (m *Machine) Packets() []step.Packet { return m.packets }

// noteLong schedules a check after a long packet.
func (m *Machine) noteLong(now time.Duration, to string) {
	if m.count++; m.rng.IntN(m.count) == 0 {
		m.addr = to
	}
	if !m.Checking() {
		m.due = min(m.due, max(now, m.nextCheck))
	}
}

// Tick begins a check or its next round, if that is due. It returns the path if
// the check has found it narrow.
func (m *Machine) Tick(now time.Duration) (path Narrow, found bool) {
	m.ClearOutputs()
	c := &m.check
	switch {
	case now < m.due:
		return Narrow{}, false
	case !m.Checking():
		to, ok := m.memberAt(m.addr)
		m.count, m.nextCheck = 0, now+m.cfg.ProbeInterval
		if !ok {
			m.endCheck()
			return Narrow{}, false
		}
		m.checks += 2
		*c = check{Narrow: Narrow{to.Name, to.Addr, now - 2*m.cfg.ProbeInterval}, seq: protocol.PathSeq(m.checks)}
		m.pad(m.ping(c.Name, c.Addr, c.seq), m.cfg.PacketBytes)
	case c.acks >= narrowAcks:
		path, m.narrowUntil, m.count = c.Narrow, now+narrowTime, 0
		m.endCheck()
		return path, true
	case c.rounds == checkRounds || c.rounds > 0 && c.acks == 0:
		m.endCheck()
		return Narrow{}, false
	default:
		c.rounds++
		m.pad(m.ping(c.Name, c.Addr, c.seq), m.cfg.PacketBytes)
		m.ping(c.Name, c.Addr, c.seq+1)
		for range checkPairs - 1 {
			m.packets = append(m.packets, m.packets[:2]...)
		}
	}
	rtt, _, _ := m.members.RoundTrip(c.Name)
	m.due = now + max(m.cfg.ProbeTimeout/5, 2*rtt)
	return Narrow{}, false
}

func (m *Machine) endCheck() {
	if m.check, m.due = (check{}), noDeadline; m.count > 0 {
		m.due = m.nextCheck
	}
}

// ReceiveAck counts an ack if it belongs to the pending check.
func (m *Machine) ReceiveAck(msg *wire.Message) {
	switch c := &m.check; {
	case !m.Checking() || msg.Sender.Name != c.Name:
	case msg.Seq == c.seq:
		m.endCheck()
	case msg.Seq == c.seq+1:
		c.acks++
	}
}

// memberAt returns the other live member with an address.
func (m *Machine) memberAt(addr string) (wire.Member, bool) {
	for member := range m.members.Members() {
		if member.Addr == addr && protocol.Live(member.State) && member.Name != m.cfg.Name {
			return member, true
		}
	}
	return wire.Member{}, false
}

// NewPing returns a ping that no probe waits for.
func (m *Machine) NewPing(name string, seq uint32) wire.Message {
	self := m.members.Local()
	msg := wire.Message{Kind: protocol.Ping, Seq: seq, Target: name, Sender: wire.Sender{Name: self.Name, Epoch: self.Epoch, Incarnation: self.Incarnation}}
	*protocol.ViewDigest(&msg), *protocol.Mark(&msg) = uint32(m.members.View()), uint64(m.cfg.Mark())
	return msg
}

// ping adds a ping to the packets.
func (m *Machine) ping(name, addr string, seq uint32) *wire.Message {
	return &m.add(addr, m.NewPing(name, seq)).Message
}

// pad gives a ping the longest payload with which it has at most size bytes.
func (m *Machine) pad(msg *wire.Message, size int) {
	for len(m.padding) < size { // random, so that compression does not shorten it
		m.padding = append(m.padding, byte(m.rng.Uint32()))
	}
	msg.Payload = m.padding
	for len(msg.Payload) > 0 && m.cfg.MessageSize(msg) > size { // a Codec may need several bytes for one
		msg.Payload = msg.Payload[:max(len(msg.Payload)-(m.cfg.MessageSize(msg)-size+7)/8, 0)]
	}
}

// PingSized pings a member with a message of size bytes, or with the shortest
// ping if size is not positive, and returns the Seq. The Machine keeps nothing
// about the ping.
//
// MessageSize is only an upper bound, so the limit of a path would seem higher
// than it is. encode gives the true size.
func (m *Machine) PingSized(to wire.Member, size int, encode func([]byte, *wire.Message) ([]byte, error)) uint32 {
	m.ClearOutputs()
	m.sized++
	msg := m.ping(to.Name, to.Addr, protocol.SizedSeq(m.sized))
	if size <= 0 {
		return msg.Seq
	}
	m.pad(msg, size)
	if data, err := encode(nil, msg); err == nil && len(data) < size {
		shorter := msg.Payload
		m.pad(msg, m.cfg.MessageSize(msg)+size-len(data))
		if data, err = encode(data[:0], msg); err != nil || len(data) > size {
			msg.Payload = shorter
		}
	}
	return msg.Seq
}
