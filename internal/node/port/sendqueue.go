package port

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// sendQueues has the messages of Send that go over streams, and decides which
// queues have a stream. If more need one than there are slots, they take turns.
type sendQueues struct {
	slots int

	mu      sync.Mutex
	all     map[receiver]*sendQueue
	taken   int          // slots
	waiting []*sendQueue // for a slot, the oldest first
}

// receiver is a process at an address. It closes a stream that brings a message
// for its predecessor, so the two must not share one.
type receiver struct {
	addr, name string
	epoch      uint64
}

func receiverOf(addr string, m *wire.Message) receiver {
	return receiver{addr, m.Target, *protocol.TargetEpoch(m)}
}

// sendQueue has the messages to one receiver. sendQueues.mu guards it.
type sendQueue struct {
	to          receiver
	wake        chan struct{}   // has a token when the writer may have work
	messages    []queuedMessage // the oldest first
	written     int             // the number of leading messages that are on the stream
	confirmedAt time.Time       // of the last receipt

	hasSlot   bool
	successor *sendQueue // gets the slot; no message is written any more
	unwanted  bool       // the same without a successor
	// A queue that has had to give up its slot waits for some time before it takes
	// that of another. Otherwise streams on a slow link could end each other for
	// ever. The time doubles until a receipt comes.
	restraint time.Duration
	gaveWayAt time.Time
}

type queuedMessage struct {
	call   context.Context // ends when Send returns
	msg    wire.Message    // its payload never changes
	queued time.Time
}

func newSendQueues(slots int) *sendQueues { return &sendQueues{slots: slots} }

// add queues a message, unless it is queued already. If that needs a new queue,
// it returns the queue.
func (s *sendQueues) add(call context.Context, addr string, m *wire.Message) (started *sendQueue) {
	to := receiverOf(addr, m)
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.all[to]
	if q == nil {
		if s.all == nil {
			s.all = make(map[receiver]*sendQueue)
		}
		q = &sendQueue{to: to, wake: make(chan struct{}, 1)}
		s.all[to], started = q, q
	}
	q.dropEnded()
	if q.index(m.Seq) < 0 {
		next := queuedMessage{call, *m, time.Now()}
		next.msg.Updates, next.msg.Broadcasts = nil, nil // empty, but the Machine uses their memory
		q.messages = append(q.messages, next)
		q.signal()
	}
	return started
}

// dropEnded drops the unwritten messages whose calls have ended: while the
// stream hangs, calls with short deadlines could fill the memory.
func (q *sendQueue) dropEnded() {
	rest := slices.DeleteFunc(q.messages[q.written:], func(o queuedMessage) bool { return o.call.Err() != nil })
	q.messages = q.messages[:q.written+len(rest)]
}

func (q *sendQueue) index(seq uint32) int {
	return slices.IndexFunc(q.messages, func(o queuedMessage) bool { return o.msg.Seq == seq })
}

func (q *sendQueue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// moves reports whether a message is in a queue that has had a receipt of late.
func (s *sendQueues) moves(to receiver, seq uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.all[to]
	return q != nil && q.index(seq) > 0 && time.Since(q.confirmedAt) < sendPatience
}

// A task is what the writer of a stream has to do next.
type task uint8

const (
	write        task = iota // a message
	awaitReceipt             // or another message
	awaitMessage             // the stream is idle
	closeStream
)

// next returns the next task, and sets m for write. A stream that is old takes
// no more messages. Nor does one that has had its turn, while others wait.
func (s *sendQueues) next(q *sendQueue, m *wire.Message, hadTurn, old bool) task {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.dropEnded()
	wanted := len(s.waiting) > 0
	ends := old || q.unwanted || q.successor != nil
	switch {
	case !ends && !(hadTurn && wanted) && q.written < min(len(q.messages), params.MaxUnconfirmed):
		*m = q.messages[q.written].msg
		q.written++
		return write
	case q.written > 0:
		return awaitReceipt
	case ends:
		return closeStream
	case wanted:
		s.promise(q, 0)
		return closeStream
	}
	return awaitMessage
}

// confirm removes a written message. It returns false if there is none with that
// number.
func (s *sendQueues) confirm(q *sendQueue, seq uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := q.index(seq)
	if i < 0 || i >= q.written {
		return false
	}
	q.messages = slices.Delete(q.messages, i, i+1)
	q.written--
	q.confirmedAt, q.restraint = time.Now(), 0
	q.signal()
	return true
}

// bufferedBytes estimates the payload that all streams have written, and that may
// still be in the buffers of this host.
func (s *sendQueues) bufferedBytes() (bytes int) {
	const bufferBytes = 128 << 10 // of a stream on a slow link
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, q := range s.all {
		if q.written > 0 {
			bytes += min(len(q.messages[0].msg.Payload), bufferBytes)
		}
	}
	return bytes
}

// list returns the messages of a queue.
func (s *sendQueues) list(q *sendQueue) []queuedMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(q.messages)
}

// take removes the messages that were queued until a time, and returns them. The
// queue has no stream.
func (s *sendQueues) take(q *sendQueue, until time.Time) []queuedMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	count := 0
	for count < len(q.messages) && !q.messages[count].queued.After(until) {
		count++
	}
	taken := q.messages[:count]
	q.messages = slices.Clone(q.messages[count:])
	return taken
}

// retire removes a queue without a stream if it is empty, and reports that.
func (s *sendQueues) retire(q *sendQueue) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.dropEnded()
	if len(q.messages) > 0 {
		return false
	}
	delete(s.all, q.to)
	if len(s.all) == 0 { // a map never shrinks
		s.all, s.waiting = nil, nil
	}
	return true
}

// enter waits until q has a slot. It returns false if the node closes.
func (s *sendQueues) enter(q *sendQueue, closing <-chan struct{}) bool {
	s.request(q)
	for !s.holds(q) {
		select {
		case <-q.wake:
		case <-closing:
			return false
		}
	}
	return true
}

// request finds a slot for q, or lets it wait for its turn.
func (s *sendQueues) request(q *sendQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.taken < s.slots {
		s.taken++
		q.hasSlot = true
		return
	}
	if o := s.anyIdle(); o != nil {
		o.successor = q
		o.signal()
		return
	}
	s.waiting = append(s.waiting, q)
}

// anyIdle returns a queue whose stream is idle, or nil. The one that was idle for
// longest would be the next one needed by a caller that goes round the members.
func (s *sendQueues) anyIdle() *sendQueue {
	for _, q := range s.all {
		if q.hasSlot && q.successor == nil && !q.unwanted && len(q.messages) == 0 {
			return q
		}
	}
	return nil
}

// freeFile ends an idle stream, if there is one.
func (s *sendQueues) freeFile() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q := s.anyIdle(); q != nil {
		q.unwanted = true
		q.signal()
	}
}

func (s *sendQueues) holds(q *sendQueue) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return q.hasSlot
}

// giveWay reports whether the stream of q has to end now for a queue that waits:
// because it has stalled, or because its receiver is working off a backlog.
func (s *sendQueues) giveWay(q *sendQueue, stalled bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	backlog := q.written > 1 && time.Since(q.confirmedAt) < sendPatience
	if !q.hasSlot || q.successor != nil || !stalled && !backlog {
		return stalled && q.successor != nil
	}
	i := slices.IndexFunc(s.waiting, func(o *sendQueue) bool { return time.Since(o.gaveWayAt) >= o.restraint })
	if i < 0 {
		return false
	}
	s.promise(q, i)
	q.gaveWayAt = time.Now()
	q.restraint = min(2*max(q.restraint, sendPatience), params.SendTimeout)
	return true
}

// promise reserves the slot of q for a queue that waits.
func (s *sendQueues) promise(q *sendQueue, waiter int) {
	q.successor = s.waiting[waiter]
	s.waiting = slices.Delete(s.waiting, waiter, waiter+1)
}

// leave passes on the slot of q, whose stream has ended. The messages without a
// receipt will be written again.
func (s *sendQueues) leave(q *sendQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.successor == nil && len(s.waiting) > 0 {
		s.promise(q, 0)
	}
	if q.successor == nil {
		s.taken--
	} else {
		q.successor.hasSlot = true
		q.successor.signal()
	}
	q.hasSlot, q.unwanted, q.successor = false, false, nil
	q.written = 0
}

// open returns the number of streams.
func (s *sendQueues) open() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.taken
}
