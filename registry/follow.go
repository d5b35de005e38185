package registry

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/swim-go/swim"
)

// replica is this node's copy of the table of a live process.
type replica struct {
	table
	epoch   uint64
	written time.Time // when its last batch came
	fetch   *fetch    // nil while the copy is current
}

// fetch is the attempt to get a whole table. It lasts until that succeeds or
// the owner is gone. The copy does not change meanwhile, so any response is at
// least as new.
type fetch struct {
	id      uint64
	done    <-chan struct{}
	cancel  context.CancelFunc
	asked   time.Time // of the first request, or zero
	problem error     // why it has not ended
	logged  bool

	held      []batch
	heldBytes int

	response page // with the data of all pages so far; its size is reserved
}

// unknownBatch stands for batches that may have been lost. No copy has its
// version, so it always causes a fetch.
var unknownBatch = notice(math.MaxUint64)

var (
	errNoResponse = errors.New("no response; if the member has no registry, leave it out with Options.Owners")
	errIncomplete = errors.New("only a part has arrived")
)

// observe creates or drops the copy of a member. It goes by the present state of
// the member, so late and repeated calls do no harm.
func (r *Registry) observe(name string) {
	r.observer.Lock()
	defer r.observer.Unlock()
	m, known := r.node.Member(name)
	live := known && (m.State == swim.Alive || m.State == swim.Suspect)
	wanted := live && name != r.own.owner && (r.options.Owners == nil || r.options.Owners(m))
	r.mu.Lock()
	defer r.mu.Unlock()
	if !live {
		delete(r.requests, name)
	}
	if c := r.replicas[name]; c != nil && (!wanted || c.epoch != m.Epoch) {
		r.endFetch(c)
		r.replace(&c.table, 0, nil)
		delete(r.replicas, name)
	}
	if wanted && r.replicas[name] == nil {
		r.replicas[name] = &replica{table: table{owner: name}, epoch: m.Epoch}
		r.beginFetch(r.replicas[name])
	}
}

func (r *Registry) receiveBatch(from swim.Member, payload []byte) {
	b, ok := decodeBatch(payload)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !ok {
		r.drop(from.Name)
		b = unknownBatch
	}
	if c := r.replicas[from.Name]; c != nil && c.epoch == from.Epoch {
		c.written = time.Now()
		r.advance(c, b)
	}
}

// advance applies a batch to a copy, holds it until a fetch ends, or begins one.
func (r *Registry) advance(c *replica, b batch) {
	switch f := c.fetch; {
	case b.last <= c.version:
	case f == nil && b.first > c.version:
		r.beginFetch(c)
	case f == nil:
		for _, e := range b.edits {
			r.apply(&c.table, e)
		}
		c.version = b.last
		r.evict()
	case !f.asked.IsZero(): // otherwise the response will be newer
		if r.held+b.size+entryOverhead > min(maxHeldBytes, r.options.Bytes) {
			r.held -= f.heldBytes
			f.held, f.heldBytes, b = nil, 0, unknownBatch
		}
		f.held = append(f.held, b)
		f.heldBytes, r.held = f.heldBytes+b.size+entryOverhead, r.held+b.size+entryOverhead
	}
}

func (r *Registry) beginFetch(c *replica) {
	ctx, cancel := context.WithCancel(r.running)
	c.fetch = &fetch{id: rand.Uint64(), done: ctx.Done(), cancel: cancel, problem: errNoResponse}
	r.fetches++
	go r.request(ctx, c, c.fetch)
}

// endFetch ends the fetch of a copy, if there is one, and returns the batches
// that it has held.
func (r *Registry) endFetch(c *replica) []batch {
	f := c.fetch
	if f == nil {
		return nil
	}
	f.cancel()
	r.expect(f, page{})
	c.fetch, r.held = nil, r.held-f.heldBytes
	return f.held
}

// finishFetch ends a fetch that has succeeded.
func (r *Registry) finishFetch(c *replica) {
	r.fetchTime += (min(time.Since(c.fetch.asked), lastRetry) - r.fetchTime) / 8
	for _, b := range r.endFetch(c) {
		r.advance(c, b)
	}
	r.evict()
}

// request repeats the request of a fetch until ctx ends.
func (r *Registry) request(ctx context.Context, c *replica, f *fetch) {
	select {
	case r.slots <- struct{}{}:
	case <-ctx.Done():
		return
	}
	free := sync.OnceFunc(func() { <-r.slots })
	defer free()
	r.mu.Lock()
	defer time.AfterFunc(r.patience(), free).Stop()
	f.asked = time.Now()
	r.mu.Unlock()
	for wait := firstRetry; ; wait = min(2*wait, lastRetry) {
		r.mu.Lock()
		q := request{f.id, c.epoch, c.version, uint64(r.room(c))}
		if time.Since(f.asked) >= lastRetry-firstRetry {
			r.report(c, f, f.problem)
		}
		r.mu.Unlock()
		err := r.node.Send(ctx, c.owner, q.encode())
		r.mu.Lock()
		if errors.Is(err, swim.ErrNoDelegate) && c.fetch == f { // so it has no registry
			r.finishFetch(c)
		} else if err != nil {
			f.problem = err
		}
		r.mu.Unlock()
		if !receive(ctx, time.After(wait)) {
			return
		}
	}
}

// patience returns the time for which a fetch keeps its slot. It grows when
// fetches are slow, or overloaded nodes would begin more and more of them.
func (r *Registry) patience() time.Duration { return min(max(4*r.fetchTime, firstRetry), lastRetry) }

// receivePage adds a page to its fetch, and reports whether it is valid.
func (r *Registry) receivePage(owner string, p page) bool {
	c := r.replicas[owner]
	if c == nil || c.fetch == nil || c.fetch.id != p.id {
		return true // it is late
	}
	f := c.fetch
	switch so := &f.response; {
	case p.version == c.version:
		r.finishFetch(c)
		return true
	case p.offset == 0 && int(p.size) > r.room(c):
		r.discard(c, int(p.size))
		return true
	case p.offset == 0:
		r.expect(f, p)
		f.problem = errIncomplete
	case p.version == so.version && p.offset == uint64(len(so.data)):
		so.data = append(so.data, p.data...)
	default:
		r.restart(f) // two responses have crossed
		return true
	}
	whole := f.response
	valid := p.version > c.version && uint64(len(whole.data)) <= whole.size
	if valid && p.last {
		d := decoder{rest: whole.data}
		entries, size := d.edits(int(whole.size))
		if valid = !d.failed && size == int(whole.size); valid {
			r.replace(&c.table, whole.version, entries)
			r.finishFetch(c)
		}
	}
	if !valid {
		r.restart(f)
	}
	return valid
}

// restart drops the pages of a fetch. An owner delivers its table once for each
// id, so the next request has another one.
func (r *Registry) restart(f *fetch) {
	r.expect(f, page{})
	f.id++
}

// expect sets the first page of a response, and reserves memory for the others.
func (r *Registry) expect(f *fetch, first page) {
	r.reserved += int(first.size) - int(f.response.size)
	f.response = first
}

// room returns the maximum size of a table that may replace a copy. It may take
// the place of a larger copy, so that one owner cannot keep all others out.
func (r *Registry) room(c *replica) int {
	room := r.options.Bytes - r.bytes + c.bytes
	if largest := r.largest(); largest != nil {
		room = max(room, largest.bytes-1)
	}
	reserved := r.reserved
	if c.fetch != nil {
		reserved -= int(c.fetch.response.size)
	}
	return min(room, r.options.Bytes-reserved)
}

func (r *Registry) largest() (largest *replica) {
	for _, c := range r.replicas {
		if largest == nil || c.bytes > largest.bytes {
			largest = c
		}
	}
	return largest
}

// evict discards the largest copies until all tables fit.
func (r *Registry) evict() {
	for r.bytes > r.options.Bytes {
		c := r.largest()
		r.discard(c, c.bytes)
	}
}

// discard empties a copy whose table does not fit. Its fetch goes on, and so
// finds out when the table fits again.
func (r *Registry) discard(c *replica, size int) {
	if r.replace(&c.table, 0, nil); c.fetch == nil {
		r.beginFetch(c)
	}
	r.restart(c.fetch)
	r.report(c, c.fetch, fmt.Errorf("its %d bytes do not fit beside %d others; raise Options.Bytes, which is %d", size, r.bytes+r.reserved, r.options.Bytes))
}

// report notes why a copy is behind, and logs that once for each fetch.
func (r *Registry) report(c *replica, f *fetch, problem error) {
	if f.problem = problem; !f.logged && c.fetch == f {
		f.logged = true
		r.node.Logger().Warn("registry: missing the table of a member", "owner", c.owner, "error", problem)
	}
}

// awaitCopy waits for the present fetch from a member, or from its next process.
// It returns the problem of that fetch if ctx ends first.
func (r *Registry) awaitCopy(ctx context.Context, name string) error {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for fetched := (*replica)(nil); ; {
		c := r.replicas[name]
		if c == nil || c.fetch == nil || c == fetched && c.version > 0 {
			return nil
		}
		f := c.fetch
		r.mu.RUnlock()
		ended := await(ctx, f.done)
		r.mu.RLock()
		if fetched = c; !ended {
			return f.problem
		}
		if r.running.Err() != nil {
			return nil
		}
	}
}
