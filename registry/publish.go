package registry

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
)

// After a batch, an owner pauses for pausePerWriter for each owner that has
// sent one within writerFor. So owners that copy each other send at most 500
// batches a second, however many they are.
const (
	pausePerWriter = 2 * time.Millisecond
	minPause       = 20 * time.Millisecond
	writerFor      = 10 * time.Second
)

// publisher has the table of this node, and what the others still need of it.
type publisher struct {
	own     table
	sent    uint64              // the version of the last batch
	unsent  map[string]struct{} // the keys that have changed since; nil if they are too many
	written chan struct{}       // signals a change

	requests map[string]*response // the last one of each reader
	serving  int                  // the size of the tables that are being sent
	asked    chan struct{}        // signals a request, or the end of a response
}

// response is the state of a request at its owner.
type response struct {
	request
	cancel context.CancelFunc // nil while it waits
}

func newPublisher() publisher {
	return publisher{
		unsent: make(map[string]struct{}), written: make(chan struct{}, 1),
		requests: make(map[string]*response), asked: make(chan struct{}, 1),
	}
}

// publish makes edits of this node's table.
func (r *Registry) publish(edits []edit) {
	for _, e := range edits {
		if !r.apply(&r.own, e) {
			continue
		}
		r.own.version++
		if r.unsent == nil || len(r.unsent) > maxBatchBytes/entryOverhead {
			r.unsent = nil
		} else {
			r.unsent[e.key] = struct{}{}
		}
		signal(r.written)
	}
}

// nextBatch returns the changes since the last batch.
func (r *Registry) nextBatch() batch {
	b, size := batch{first: r.sent, last: r.own.version}, 0
	for _, key := range slices.Sorted(maps.Keys(r.unsent)) {
		value, ok := r.own.entries[key]
		b.edits = append(b.edits, edit{key, value, !ok})
		size += b.edits[len(b.edits)-1].size()
	}
	if r.unsent == nil || size > maxBatchBytes {
		b = notice(b.last)
	}
	r.sent, r.unsent = b.last, make(map[string]struct{})
	return b
}

// notice returns a batch that makes readers fetch a version.
func notice(version uint64) batch { return batch{first: version, last: version} }

// broadcastBatches sends the changes of this node. It is the only goroutine that
// does, so the batches are in order.
func (r *Registry) broadcastBatches() {
	for receive(r.running, r.written) {
		r.mu.Lock()
		changed := r.sent != r.own.version
		b, pause := r.nextBatch(), r.pause()
		r.mu.Unlock()
		if !changed {
			continue
		}
		// The batch may exceed Limits.PayloadBytes. Or another process has this
		// node's name for now, which the node reports.
		if r.node.Broadcast(r.running, channel, b.encode()) != nil {
			for r.node.Broadcast(r.running, channel, notice(b.last).encode()) != nil && receive(r.running, time.After(firstRetry)) {
			}
		}
		receive(r.running, time.After(pause))
	}
}

// pause returns the time from one batch to the next.
func (r *Registry) pause() time.Duration {
	pause, since := pausePerWriter, time.Now().Add(-writerFor)
	for _, c := range r.replicas {
		if c.written.After(since) {
			pause += pausePerWriter
		}
	}
	return max(pause, minPause)
}

// receive waits for a value, and reports false if ctx ends first.
func receive[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}

// receiveRequest queues a request. A reader repeats its request until it has read
// the response, which may wait for a callback there.
func (r *Registry) receiveRequest(reader string, q request) {
	old := r.requests[reader]
	served := old != nil && old.cancel != nil
	if q.epoch != r.node.Local().Epoch || served && old.id == q.id {
		return
	}
	if served {
		old.cancel()
	}
	r.requests[reader] = &response{request: q}
	signal(r.asked)
}

// serveRequests responds to all waiting requests with one version of the table.
// They wait while the versions that are being sent exceed Options.Bytes.
func (r *Registry) serveRequests() {
	for receive(r.running, r.asked) {
		r.mu.Lock()
		if r.serving <= r.options.Bytes {
			r.serveWaiting()
		}
		r.mu.Unlock()
	}
}

func (r *Registry) serveWaiting() {
	var entries []edit
	var responses sync.WaitGroup
	encode := sync.OnceValue(func() []byte { // without the lock
		slices.SortFunc(entries, byKey)
		return appendEdits(nil, entries)
	})
	for reader, q := range r.requests {
		if q.cancel != nil {
			continue
		}
		p := page{id: q.id, version: r.own.version, size: uint64(r.own.bytes)}
		if p.last = q.version != p.version && p.size <= q.room; p.last && entries == nil {
			entries = r.own.list()
			defer r.charge(r.own.bytes, &responses)
		}
		ctx, cancel := context.WithCancel(r.running)
		q.cancel = cancel
		responses.Go(func() {
			defer cancel()
			if p.last {
				p.data = encode()
			}
			delivered := r.sendPages(ctx, reader, p) == nil && p.last
			r.mu.Lock()
			defer r.mu.Unlock()
			if !delivered && r.requests[reader] == q { // so a repetition is served
				delete(r.requests, reader)
			}
		})
	}
}

// charge counts a version of the table as being sent, until its responses end.
func (r *Registry) charge(size int, responses *sync.WaitGroup) {
	r.serving += size
	go func() {
		responses.Wait()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.serving -= size
		signal(r.asked)
	}()
}

// sendPages sends a response in pages that fit Limits.PayloadBytes.
func (r *Registry) sendPages(ctx context.Context, reader string, rest page) error {
	for limit := maxPageBytes; ; {
		p := rest
		p.data, p.last = rest.data[:min(limit, len(rest.data))], rest.last && len(rest.data) <= limit
		err := r.node.Send(ctx, reader, p.encode())
		if size, ok := errors.AsType[*swim.SizeError](err); ok && size.Limit > maxPageHeader && size.Limit-maxPageHeader < limit {
			limit = size.Limit - maxPageHeader
			continue
		}
		if rest.data, rest.offset = rest.data[len(p.data):], rest.offset+uint64(len(p.data)); err != nil || len(rest.data) == 0 {
			return err
		}
	}
}

// list returns the entries of a table, in any order.
func (t *table) list() []edit {
	entries := make([]edit, 0, len(t.entries))
	for key, value := range t.entries {
		entries = append(entries, edit{key: key, value: value})
	}
	return entries
}
