package sim

import (
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// load is a message on its way. It has a copy, since Machines reuse their messages.
type load struct {
	number   int32  // index in Sim.loads
	data     []byte // replaces msg with Sim.Bytes
	bytes    int    // the length of the message
	from, to *Node
	stream   *stream // nil for a packet
	life     int     // of the receiver when a stream was used
	result   result  // replaces the message
	held     bool    // it has waited at a clog
	path     step.Path
	msg      wire.Message
}

// keepUpdates is the maximum capacity for updates of a spare load, so that the memory
// for the table of a large cluster is freed.
const keepUpdates = 256

func (s *Sim) newLoad(from, to *Node) *load {
	var l *load
	if n := len(s.spare); n > 0 {
		l = s.spare[n-1]
		s.spare = s.spare[:n-1]
	} else {
		l = &load{number: int32(len(s.loads))}
		s.loads = append(s.loads, l)
	}
	l.from, l.to, l.stream, l.result, l.held, l.bytes = from, to, nil, noResult, false, 0
	l.path = step.Path{Addr: from.Addr}
	if from.identified {
		l.path.Identity = from.Name
	}
	if s.Net.Translated {
		l.path.Addr = from.source
	}
	return l
}

// recycle makes a load available for reuse.
func (s *Sim) recycle(l *load) {
	if cap(l.msg.Updates) > keepUpdates {
		l.msg.Updates = nil
	}
	l.stream = nil
	s.spare = append(s.spare, l)
}

// pack copies a message that was just encoded into a load. A large table is moved
// instead: the Machine would free it, and copies would dominate the cost of a large
// cluster.
func (s *Sim) pack(l *load, m *wire.Message, bytes int) {
	if l.bytes = bytes; s.Bytes {
		l.data = append(l.data[:0], s.buffer...)
		return
	}
	updates, payload, broadcasts := l.msg.Updates[:0], l.msg.Payload[:0], l.msg.Broadcasts[:0]
	l.msg = *m
	l.msg.Payload = append(payload, m.Payload...)
	l.msg.Broadcasts = append(broadcasts, m.Broadcasts...) // payloads never change
	if l.stream != nil && len(m.Updates) > keepUpdates {
		m.Updates = nil
		return
	}
	l.msg.Updates = append(updates, m.Updates...)
}

func (s *Sim) unpack(l *load) {
	if !s.Bytes {
		return
	}
	if err := s.codec.Decode(&l.msg, l.data); err != nil {
		panic("sim: " + err.Error())
	}
}

// hand delivers a load if its receiver still runs.
func (s *Sim) hand(l *load) {
	n := l.to
	if !n.up || l.stream != nil && l.result == noResult && !l.reached() {
		s.recycle(l)
		return
	}
	if s.awaitTurn(n); n.stall != running || !n.inbox.empty() || s.now < n.inbox.busy {
		s.wait(n, l)
		return
	}
	s.receive(l)
}

// receive gives a load to the Machine of its receiver.
func (s *Sim) receive(l *load) {
	n := l.to
	s.serving, s.backlog = l.stream, l.held
	n.Host.work(s.now, l.bytes, l.stream != nil)
	if l.result != noResult {
		s.tell(n, l)
	} else {
		s.unpack(l)
		n.Received.count(&l.msg)
		n.inbox.busy = s.now + s.ReceiveTime
		s.input(n, l.path, &l.msg)
	}
	s.serving, s.backlog = nil, false
	for i := range l.data {
		l.data[i] = 0xff
	}
	s.recycle(l)
}

// encode returns the length of a message. With Bytes it leaves the encoding in
// s.buffer.
func (s *Sim) encode(m *wire.Message) int {
	if !s.Bytes {
		return s.codec.Size(m)
	}
	return s.sizeOf(m)
}

// sizeOf encodes a message into s.buffer and returns the length.
func (s *Sim) sizeOf(m *wire.Message) int {
	var err error
	if s.buffer, err = s.codec.Append(s.buffer[:0], m); err != nil {
		panic("sim: " + err.Error())
	}
	return len(s.buffer)
}
