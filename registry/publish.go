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
	latest   *snapshot            // nil if it is not being sent
	serving  int                  // the size of all snapshots
}

// response is the state of a request at its owner.
type response struct {
	request
	cancel context.CancelFunc // nil while it waits
}

// snapshot is a version of the table that is being sent. Its responses share it.
type snapshot struct {
	version   uint64
	bytes     int
	responses int
	encoded   func() []byte // is slow at first, so call it without the lock
}

func newPublisher() publisher {
	return publisher{
		unsent: make(map[string]struct{}), written: make(chan struct{}, 1),
		requests: make(map[string]*response),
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
		value, ok := r.own.entries.m[key]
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
	r.serve(reader, r.requests[reader])
}

// serve begins the response to a request, unless that has to wait for memory.
func (r *Registry) serve(reader string, q *response) {
	p := page{id: q.id, version: r.own.version, size: uint64(r.own.bytes)}
	p.last = q.version != p.version && p.size <= q.room
	var s *snapshot
	if p.last {
		s = r.acquire()
		if s == nil {
			return
		}
	}
	ctx, cancel := context.WithCancel(r.running)
	q.cancel = cancel
	go func() {
		defer cancel()
		if s != nil {
			defer r.release(s)
			p.data = s.encoded()
		}
		delivered := r.sendPages(ctx, reader, p) == nil && p.last
		r.mu.Lock()
		defer r.mu.Unlock()
		if !delivered && r.requests[reader] == q { // so a repetition is served
			delete(r.requests, reader)
		}
	}()
}

// acquire returns the snapshot of the present version. It returns nil if there
// is none, and those of earlier versions exceed Options.Bytes.
func (r *Registry) acquire() *snapshot {
	if r.latest == nil || r.latest.version != r.own.version {
		if r.serving > r.options.Bytes {
			return nil
		}
		entries := r.own.list()
		encoded := sync.OnceValue(func() []byte {
			slices.SortFunc(entries, byKey)
			return appendEdits(nil, entries)
		})
		r.latest = &snapshot{version: r.own.version, bytes: r.own.bytes, encoded: encoded}
		r.serving += r.own.bytes
	}
	r.latest.responses++
	return r.latest
}

// release ends a use of a snapshot. After the last use, it serves the requests
// that have waited for memory.
func (r *Registry) release(s *snapshot) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s.responses--
	if s.responses > 0 {
		return
	}
	r.serving -= s.bytes
	if r.latest == s {
		r.latest = nil
	}
	for reader, q := range r.requests {
		if q.cancel == nil {
			r.serve(reader, q)
		}
	}
}

// sendPages sends a response in pages that fit Limits.PayloadBytes and the pace
// of the link. With a fixed size, enough readers on one link would make every
// Send time out, and all of them would begin again without end.
func (r *Registry) sendPages(ctx context.Context, reader string, rest page) error {
	paced, limit := firstPageBytes, maxPageBytes
	for {
		size := min(paced, limit, len(rest.data))
		p := rest
		p.data, p.last = rest.data[:size], rest.last && size == len(rest.data)
		began := time.Now()
		err := r.node.Send(ctx, reader, p.encode())
		took := time.Since(began)
		tooLarge, _ := errors.AsType[*swim.SizeError](err)
		switch {
		case tooLarge != nil && tooLarge.Limit > maxPageHeader && tooLarge.Limit-maxPageHeader < limit:
			limit = tooLarge.Limit - maxPageHeader
		case errors.Is(err, swim.ErrUnconfirmed) && took > pageTime && size > minPageBytes:
			// The link may have slowed down. If the page has arrived after all,
			// the reader notices the overlap and sends a new request.
			paced = minPageBytes
		case err != nil || size == len(rest.data):
			return err
		default:
			rest.data, rest.offset = rest.data[size:], rest.offset+uint64(size)
			paced = nextPageBytes(size, took)
		}
	}
}

// nextPageBytes returns the size that takes pageTime at the pace of a page.
func nextPageBytes(size int, took time.Duration) int {
	next := int64(size) * int64(pageTime) / int64(max(took, 1))
	return int(min(max(next, minPageBytes), maxPageBytes))
}

// list returns the entries of a table, in any order.
func (t *table) list() []edit {
	entries := make([]edit, 0, len(t.entries.m))
	for key, value := range t.entries.m {
		entries = append(entries, edit{key: key, value: value})
	}
	return entries
}
