package registry

import (
	"container/list"
	"context"
	"strings"
)

// Change is an entry that was added, changed or removed. The Value of a removed
// entry is the last one that the reader has received.
type Change struct {
	Entry
	Removed bool
}

// Changes returns a channel with the present entries whose keys have a prefix,
// followed by their changes, those of this node included. The channel is closed
// when ctx ends or the node stops. Cancel ctx when you stop reading.
//
// A slow reader delays nothing. Behind the change that the channel offers next,
// the changes of an entry are merged, and those that were undone are dropped.
// Entries come one by one, also those of one SetAll. To see all or none of
// them, read [Registry.All].
func (r *Registry) Changes(ctx context.Context, prefix string) <-chan Change {
	rd := &reader{prefix: prefix, wake: make(chan struct{}, 1)}
	r.mu.Lock()
	defer r.mu.Unlock()
	for e := range each(r.sorted.lend(nil, prefix)) {
		rd.note(e.Owner, edit{key: e.Key, removed: true}, edit{key: e.Key, value: e.Value})
	}
	r.readers[rd] = struct{}{}
	changes := make(chan Change)
	go func() {
		defer close(changes)
		r.feed(ctx, rd, changes)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.readers, rd)
	}()
	return changes
}

// feed sends the changes of a reader until ctx ends or the node stops.
func (r *Registry) feed(ctx context.Context, rd *reader, changes chan<- Change) {
	for {
		r.mu.RLock() // note holds the write lock, and only this goroutine takes
		change, ok := rd.take()
		r.mu.RUnlock()
		out, wake := changes, rd.wake
		if ok {
			wake = nil
		} else {
			out = nil
		}
		select {
		case out <- change:
		case <-wake:
		case <-ctx.Done():
			return
		case <-r.running.Done():
			return
		}
	}
}

// reader has the changes that a caller of Changes has not received. Each is of
// an entry that exists or that the caller knows, which limits their number.
type reader struct {
	prefix string
	queue  list.List                          // of *difference, the oldest first
	unread shrinkingMap[Entry, *list.Element] // by owner and key
	wake   chan struct{}
}

// difference is an entry as the reader knows it, and as it is.
type difference struct {
	owner       string
	known, real edit
}

// note queues the change of an entry, or merges it into one that waits.
func (rd *reader) note(owner string, before, after edit) {
	if !strings.HasPrefix(after.key, rd.prefix) {
		return
	}
	id := Entry{Owner: owner, Key: after.key}
	waiting := rd.unread.m[id]
	if waiting == nil {
		rd.unread.set(id, rd.queue.PushBack(&difference{owner, before, after}))
		signal(rd.wake)
		return
	}
	d := waiting.Value.(*difference)
	if d.real = after; d.real == d.known {
		rd.queue.Remove(waiting)
		rd.unread.delete(id)
	}
}

// take removes the oldest change.
func (rd *reader) take() (Change, bool) {
	if rd.queue.Len() == 0 {
		return Change{}, false
	}
	d := rd.queue.Remove(rd.queue.Front()).(*difference)
	rd.unread.delete(Entry{Owner: d.owner, Key: d.real.key})
	if d.real.removed {
		return Change{Entry{d.owner, d.known.key, d.known.value}, true}, true
	}
	return Change{Entry: Entry{d.owner, d.real.key, d.real.value}}, true
}

// signal leaves a token in a channel with room for one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
