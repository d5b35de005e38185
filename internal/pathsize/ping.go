package pathsize

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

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
