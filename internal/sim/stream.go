package sim

import (
	"cmp"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
)

// stream carries one request and at most one response.
type stream struct {
	from     *Node
	life     int
	kind     uint8
	seq      uint32
	answered bool // the response is on its way
	over     bool // the response arrived, or the stream timed out
}

// The initial retransmission timeouts of TCP. They double with each loss.
const (
	openAgain = time.Second
	sendAgain = 200 * time.Millisecond
)

// sendStream opens a stream with a request, or sends the response to the current one.
func (s *Sim) sendStream(from, to *Node, p outgoing) {
	if p.Reply {
		s.answer(from, p)
		return
	}
	st := &stream{from: from, life: from.life, kind: p.Msg.Kind, seq: p.Msg.Seq}
	if s.Net.StreamTime > 0 {
		s.due.push(s.now+s.Net.StreamTime, expire, s.streams.put(st))
	}
	if to != nil && !to.up && !to.vanished && from.M != nil && s.Net.connects(to.Name, from.Name) && s.Net.connects(from.Name, to.Name) {
		st.over = true
		s.due.push(s.now+s.Net.delay(s.rng)+s.Net.delay(s.rng), deliver, s.newResult(st, refused).number)
		return
	}
	if to == nil || !to.up || drops(s.Net.DropsStreams, from, to) || hits(s.rng, s.Net.StreamLoss) || !s.Net.connects(to.Name, from.Name) {
		return
	}
	opening, ok := s.insist(openAgain, func() bool { return s.Net.passes(s.rng, from, to) && s.Net.passes(s.rng, to, from) })
	if !ok {
		return
	}
	opening += s.Net.delay(s.rng) + s.Net.delay(s.rng)
	if st.kind == protocol.Ping && from.M != nil && from.gracious && s.accepts(to) {
		s.due.push(s.now+opening, deliver, s.newResult(st, accepted).number)
	}
	s.carry(st, from, to, opening, p)
}

// accepts reports whether the host of a process that has not ended accepts
// streams. It does so for a stalled one too, unless the whole machine is
// paused.
func (s *Sim) accepts(n *Node) bool {
	return n.stall == running || n.stall == queued || s.SocketBytes > 0
}

// result is news about a stream for the node that opened it.
type result uint8

const (
	noResult result = iota
	accepted        // by the host
	refused         // by the host
	reset           // the process ended before it read the request
	expired         // no response in time
)

// newResult returns a load that tells the opener of a stream a result.
func (s *Sim) newResult(st *stream, r result) *load {
	l := s.newLoad(st.from, st.from)
	l.life, l.stream, l.result = st.life, st, r
	return l
}

// resetStreams ends the streams that wait for a process which has crashed.
func (s *Sim) resetStreams(n *Node) {
	for _, l := range n.inbox.loads {
		if st := l.stream; st != nil && st.from != n && !st.over && st.from.M != nil && s.Net.connects(n.Name, st.from.Name) {
			st.over = true
			s.due.push(s.now+s.Net.delay(s.rng), deliver, s.newResult(st, reset).number)
		}
	}
}

// answer sends the response on the stream that is being served. A later message for
// that stream is dropped, as by a Node.
func (s *Sim) answer(from *Node, p outgoing) {
	st := s.serving
	if st == nil || st.answered || st.from != s.byAddr[p.To] {
		return
	}
	st.answered = true
	if st.from.life == st.life && !hits(s.rng, s.Net.StreamLoss) && s.Net.connects(st.from.Name, from.Name) {
		s.carry(st, from, st.from, 0, p)
	}
}

// carry sends a message over an open stream, unless retransmissions take too long.
func (s *Sim) carry(st *stream, from, to *Node, late time.Duration, p outgoing) {
	again, ok := s.insist(sendAgain, func() bool { return s.Net.passes(s.rng, from, to) })
	if !ok {
		return
	}
	l := s.newLoad(from, to)
	l.life, l.stream, l.path.Stream = to.life, st, true
	s.pack(l, p.Msg, p.bytes)
	if !s.clogged(l) {
		s.due.push(s.now+p.delay+late+again+s.Net.delay(s.rng), deliver, l.number)
	}
}

// insist returns the delay by retransmissions until passes returns true. It returns
// false if that takes longer than the timeout of a stream.
func (s *Sim) insist(wait time.Duration, passes func() bool) (late time.Duration, ok bool) {
	for late <= cmp.Or(s.Net.StreamTime, StreamTime) {
		if passes() {
			return late, true
		}
		late += wait
		wait *= 2
	}
	return 0, false
}

// reached reports whether the receiver of a load still has the stream open. It marks
// the stream as over when nothing more can come.
func (l *load) reached() bool {
	st := l.stream
	switch {
	case l.to.life != l.life || st.over:
		return false
	case st.answered: // this is the response
		st.over = true
	case st.kind != protocol.Ping && st.kind != protocol.Sync && st.kind != protocol.Compare && st.kind != protocol.Fetch && st.kind != protocol.User:
		st.over = true // there is no response
	}
	return true
}

// expire ends a stream without a response in time, and tells the node that opened it.
// Only a core.Machine has inputs for that.
func (s *Sim) expire(st *stream) {
	if st.over || st.from.M == nil || st.from.life != st.life || !st.from.up {
		return
	}
	st.over = true
	s.hand(s.newResult(st, expired))
}

// tell gives a Machine the result of its stream, as a Node does.
func (s *Sim) tell(n *Node, l *load) {
	st, now := l.stream, n.clock(s.now)
	switch {
	case st.life != n.life:
		return
	case l.result == accepted:
		n.M.Accepted(now, st.seq)
	case st.kind == protocol.Fetch:
		n.B.Unsent(now, st.seq)
		s.settleBroadcasts(n)
		return
	case st.kind == protocol.Sync:
		n.M.StreamFailed(now, st.seq)
	case l.result == refused:
		n.M.Unsent(now, st.seq, step.PortClosed)
	case l.result == expired:
		n.M.Unsent(now, st.seq, step.GivenUp)
	default:
		n.M.Unsent(now, st.seq, step.Dropped)
	}
	s.settle(n)
}
