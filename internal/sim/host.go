package sim

import "time"

// Host is a processor and a network link, which the nodes on it share. Without
// a Host, a node works in no time and sends at any rate.
//
// Nodes take turns on the processor. In its turn a node reads all messages that
// wait for it, and runs its timers. So an overload shows as it does in a real
// process: responses come late, sockets overflow, and late timers are pauses.
type Host struct {
	// MessageTime is the processor time to send or receive a packet, and to
	// wake for a timer. A message over a stream takes streamCost times as long.
	MessageTime time.Duration
	// ByteTime is added for each byte of a message.
	ByteTime time.Duration
	// LinkRate is the maximum number of bytes that leave in a second, or 0.
	LinkRate int

	busy    time.Duration // the time at which the processor is free
	waiting []*Node       // for their turn
	// The times at which the link has sent all packets, and all messages.
	// Streams yield to packets, as a sender with a fair queue does.
	packetsSent, allSent time.Duration
}

const (
	// streamCost accounts for the system calls that open and close a stream.
	streamCost = 5
	// maxLinkDelay is the length of the queue of a link. Further packets are
	// lost.
	maxLinkDelay = 50 * time.Millisecond
	// pauseTime is the delay of a timer that a Node takes for a pause.
	pauseTime = 20 * time.Millisecond
)

// work occupies the processor with a message.
func (h *Host) work(now time.Duration, bytes int, stream bool) {
	if h == nil {
		return
	}
	cost := h.MessageTime
	if stream {
		cost *= streamCost
	}
	h.busy = max(h.busy, now) + cost + time.Duration(bytes)*h.ByteTime
}

// send returns the time that a message needs to leave the host, or false if it
// is lost there.
func (h *Host) send(now time.Duration, bytes int, stream bool) (time.Duration, bool) {
	if h == nil {
		return 0, true
	}
	if h.work(now, bytes, stream); h.LinkRate == 0 {
		return h.busy - now, true
	}
	if !stream && h.packetsSent > h.busy+maxLinkDelay {
		return 0, false
	}
	takes := time.Duration(bytes) * time.Second / time.Duration(h.LinkRate)
	if h.allSent = max(h.allSent, h.busy) + takes; stream {
		return h.allSent - now, true
	}
	h.packetsSent = max(h.packetsSent, h.busy) + takes
	return h.packetsSent - now, true
}

// awaitTurn queues a running node that has work, if its processor is taken.
func (s *Sim) awaitTurn(n *Node) {
	h := n.Host
	if h == nil || n.stall != running || s.now >= h.busy && len(h.waiting) == 0 {
		return
	}
	n.stall, n.stalledAt = queued, s.now
	if h.waiting = append(h.waiting, n); len(h.waiting) == 1 {
		s.due.push(h.busy, turn, n.number)
	}
}

// turn gives the processor to the node that has waited longest.
func (s *Sim) turn(h *Host) {
	n := h.waiting[0]
	if n.stall == queued { // otherwise it was stalled or restarted meanwhile
		s.Release(n)
	}
	if h.waiting = h.waiting[1:]; len(h.waiting) > 0 {
		s.due.push(max(h.busy, s.now), turn, h.waiting[0].number)
	}
}
