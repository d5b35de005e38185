package memberlist

import (
	"cmp"
	"math"
	"slices"
	"sync"
)

// Broadcast is a message for all members.
type Broadcast interface {
	// Invalidates reports whether b need not be sent any more because of this
	// one.
	Invalidates(b Broadcast) bool
	// Message returns the payload.
	Message() []byte
	// Finished is called when the message is not sent any more.
	Finished()
}

// NamedBroadcast is a [Broadcast] that replaces the queued one of the same name.
type NamedBroadcast interface {
	Broadcast
	Name() string
}

// UniqueBroadcast is a [Broadcast] that replaces no other.
type UniqueBroadcast interface {
	Broadcast
	// UniqueBroadcast is never called.
	UniqueBroadcast()
}

// TransmitLimitedQueue is a queue for Delegate.GetBroadcasts. It returns each
// message several times, depending on the number of members, so that those that
// pass it on reach all. Messages that were sent least often come first, then
// longer ones, then newer ones. The zero value with its two fields set is ready.
type TransmitLimitedQueue struct {
	// NumNodes returns the number of members.
	NumNodes func() int
	// RetransmitMult scales how often a message is sent.
	RetransmitMult int

	mu     sync.Mutex
	queued []*queuedBroadcast // in the order in which they are sent
	last   uint64
}

type queuedBroadcast struct {
	Broadcast
	message []byte
	name    string // or "" if it has none
	plain   bool   // neither a NamedBroadcast nor a UniqueBroadcast
	sent    int
	id      uint64
}

func compareQueued(a, b *queuedBroadcast) int {
	return cmp.Or(cmp.Compare(a.sent, b.sent), cmp.Compare(len(b.message), len(a.message)), cmp.Compare(b.id, a.id))
}

// QueueBroadcast adds a message, and removes those that it invalidates. A
// [NamedBroadcast] does so by its name, and all others only among themselves.
func (q *TransmitLimitedQueue) QueueBroadcast(b Broadcast) {
	added := &queuedBroadcast{Broadcast: b, message: b.Message()}
	obsolete := func(old *queuedBroadcast) bool { return old.plain && b.Invalidates(old.Broadcast) }
	switch b := b.(type) {
	case NamedBroadcast:
		added.name = b.Name()
		obsolete = func(old *queuedBroadcast) bool { return added.name != "" && old.name == added.name }
	case UniqueBroadcast:
		obsolete = nil
	default:
		added.plain = true
	}
	q.mu.Lock()
	var finished []*queuedBroadcast
	if obsolete != nil {
		finished = q.remove(obsolete)
	}
	q.last++
	added.id = q.last
	q.insert(added)
	q.mu.Unlock()
	finish(finished)
}

func (q *TransmitLimitedQueue) insert(b *queuedBroadcast) {
	i, _ := slices.BinarySearchFunc(q.queued, b, compareQueued)
	q.queued = slices.Insert(q.queued, i, b)
}

// remove removes all messages for which f returns true, and returns them.
func (q *TransmitLimitedQueue) remove(f func(*queuedBroadcast) bool) (removed []*queuedBroadcast) {
	q.queued = slices.DeleteFunc(q.queued, func(b *queuedBroadcast) bool {
		if !f(b) {
			return false
		}
		removed = append(removed, b)
		return true
	})
	return removed
}

// finish calls Finished, without a lock: it may queue another message.
func finish(removed []*queuedBroadcast) {
	for _, b := range removed {
		b.Finished()
	}
}

// GetBroadcasts returns the messages to send next. Their lengths, with overhead
// for each, do not exceed limit.
func (q *TransmitLimitedQueue) GetBroadcasts(overhead, limit int) [][]byte {
	if q.NumQueued() == 0 {
		return nil
	}
	// Without the lock: NumNodes may wait for an event that queues a message.
	most := q.RetransmitMult * int(math.Ceil(math.Log10(float64(q.NumNodes()+1))))
	q.mu.Lock()
	var messages [][]byte
	chosen := q.remove(func(b *queuedBroadcast) bool {
		size := overhead + len(b.message)
		if size > limit {
			return false
		}
		limit -= size
		messages = append(messages, b.message)
		return true
	})
	var finished []*queuedBroadcast
	for _, b := range chosen {
		if b.sent++; b.sent >= most {
			finished = append(finished, b)
		} else {
			q.insert(b)
		}
	}
	q.mu.Unlock()
	finish(finished)
	return messages
}

// NumQueued returns the number of messages.
func (q *TransmitLimitedQueue) NumQueued() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.queued)
}

// Prune removes all messages but the maxRetain that would be sent next.
func (q *TransmitLimitedQueue) Prune(maxRetain int) {
	q.mu.Lock()
	most := min(max(maxRetain, 0), len(q.queued))
	removed := slices.Clone(q.queued[most:])
	clear(q.queued[most:])
	q.queued = q.queued[:most]
	q.mu.Unlock()
	finish(removed)
}

// Reset removes all messages.
func (q *TransmitLimitedQueue) Reset() { q.Prune(0) }
