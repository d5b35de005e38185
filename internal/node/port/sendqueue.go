package port

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/wire"
)

// sendQueues has the messages of Send that go over streams; see carry.
type sendQueues struct {
	slots   chan struct{} // one for each open stream
	waiting atomic.Int64  // number of queues that wait for a slot

	mu     sync.Mutex
	byAddr map[string]*sendQueue
}

// sendQueue has the messages to one address. sendQueues.mu guards it.
type sendQueue struct {
	to       string
	wake     chan struct{}   // has a token after each change
	messages []queuedMessage // the oldest first
	written  int             // the number of leading messages that are on the stream
}

type queuedMessage struct {
	call context.Context // ends when Send returns
	msg  wire.Message    // its payload never changes
}

func newSendQueues(streams int) *sendQueues {
	return &sendQueues{slots: make(chan struct{}, streams), byAddr: make(map[string]*sendQueue)}
}

// add queues a message, unless it is queued already. If that needs a new queue,
// it returns the queue. It drops messages whose calls have ended: while the
// stream hangs, calls with short deadlines could fill the memory.
func (s *sendQueues) add(call context.Context, to string, m *wire.Message) (started *sendQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.byAddr[to]
	if q == nil {
		q = &sendQueue{to: to, wake: make(chan struct{}, 1)}
		s.byAddr[to], started = q, q
	}
	kept := q.messages[:q.written]
	for _, o := range q.messages[q.written:] {
		if o.call.Err() == nil {
			kept = append(kept, o)
		}
	}
	clear(q.messages[len(kept):])
	q.messages = kept
	if !slices.ContainsFunc(q.messages, func(o queuedMessage) bool { return o.msg.Seq == m.Seq }) {
		next := queuedMessage{call, *m}
		next.msg.Updates, next.msg.Broadcasts = nil, nil // empty, but the Machine uses their memory
		q.messages = append(q.messages, next)
		q.signal()
	}
	return started
}

func (q *sendQueue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// next returns the message to write next, or nil, and whether written messages
// wait for a confirmation. It drops messages whose calls have ended. If last is
// set, no message is written any more.
func (s *sendQueues) next(q *sendQueue, last bool) (m *wire.Message, unconfirmed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !last && q.written < min(len(q.messages), params.MaxUnconfirmed) {
		if next := q.messages[q.written]; next.call.Err() == nil {
			q.written++
			return &next.msg, true
		}
		q.messages = slices.Delete(q.messages, q.written, q.written+1)
	}
	return nil, q.written > 0
}

// confirm removes a written message. It returns false if there is none with that
// number.
func (s *sendQueues) confirm(q *sendQueue, seq uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(q.messages[:q.written], func(o queuedMessage) bool { return o.msg.Seq == seq })
	if i < 0 {
		return false
	}
	q.messages = slices.Delete(q.messages, i, i+1)
	q.written--
	q.signal()
	return true
}

// rewind has the messages without a confirmation written again.
func (s *sendQueues) rewind(q *sendQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.written = 0
}

// empty removes all messages from a queue and returns them.
func (s *sendQueues) empty(q *sendQueue) []queuedMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := q.messages
	q.messages, q.written = nil, 0
	return all
}

// await waits until a queue has messages. If none come within sendLinger, it
// removes the queue and returns false.
func (s *sendQueues) await(q *sendQueue, closing <-chan struct{}) bool {
	timer := time.NewTimer(sendLinger)
	defer timer.Stop()
	for late := false; ; {
		s.mu.Lock()
		waiting := len(q.messages) > 0
		if !waiting && late {
			delete(s.byAddr, q.to)
		}
		s.mu.Unlock()
		if waiting || late {
			return waiting
		}
		select {
		case <-q.wake:
		case <-timer.C:
			late = true
		case <-closing:
			return false
		}
	}
}
