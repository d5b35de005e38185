package sim

import "time"

// inbox has the messages that wait for a process that is stalled or busy.
type inbox struct {
	loads    []*load
	bytes    int           // in packets
	busy     time.Duration // when the process is done with the last message
	draining bool          // a drain is scheduled
	ahead    int           // the number of messages that the timers wait for
}

func (b *inbox) empty() bool { return len(b.loads) == 0 }

// wait keeps a load for a process that cannot take it. Only packets count against
// the socket buffer: a stream waits at its sender.
func (s *Sim) wait(n *Node, l *load) {
	if l.stream == nil {
		if n.inbox.bytes+l.bytes > s.SocketBytes {
			s.recycle(l)
			return
		}
		n.inbox.bytes += l.bytes
	}
	n.inbox.loads = append(n.inbox.loads, l)
	s.planDrain(n)
}

func (b *inbox) take() *load {
	l := b.loads[0]
	b.loads[0] = nil
	if b.loads = b.loads[1:]; len(b.loads) == 0 {
		b.loads = nil
	}
	if l.stream == nil {
		b.bytes -= l.bytes
	}
	return l
}

// discard empties the inbox of a process that has ended.
func (s *Sim) discard(n *Node) {
	for _, l := range n.inbox.loads {
		s.recycle(l)
	}
	n.inbox.loads, n.inbox.bytes, n.inbox.busy, n.inbox.ahead = nil, 0, 0, 0
}

// planDrain schedules the next message of an inbox, unless the process is stalled.
func (s *Sim) planDrain(n *Node) {
	if n.stall != running || n.inbox.empty() || n.inbox.draining {
		return
	}
	n.inbox.draining = true
	s.due.push(max(n.inbox.busy, s.now), drain, n.number)
}

// drain takes one message, or all if ReceiveTime is 0. Then it runs the timers, if
// they waited for these messages.
func (s *Sim) drain(n *Node) {
	n.inbox.draining = false
	for n.up && n.stall == running && !n.inbox.empty() {
		if s.now < n.inbox.busy {
			s.planDrain(n)
			return
		}
		s.receive(n.inbox.take())
		if n.inbox.ahead == 0 {
			continue
		}
		if n.inbox.ahead--; n.inbox.ahead == 0 && n.up && n.stall == running {
			s.runTimers(n)
		}
	}
}

// timersWait reports whether timers wait for messages that arrived before they were
// due, as in a Node. They do not wait for later ones, or a flood would stop them.
func (s *Sim) timersWait(n *Node) bool {
	return n.stall == running && n.inbox.ahead > 0
}

// putOff makes the timers of a process wait for the messages in its inbox.
func (s *Sim) putOff(n *Node) {
	if n.stall == running && !s.TimersFirst {
		n.inbox.ahead = max(n.inbox.ahead, len(n.inbox.loads))
	}
}
