package registry

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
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
	began   time.Time
	asked   time.Time // of the first request, or zero
	paged   time.Time // of the last page that was kept, or zero
	unsent  error     // of the last request
	refusal error     // why the last response was dropped, or nil
	logged  bool

	held      []batch
	heldBytes int

	response page // with the data of all pages so far
}

// unknownBatch stands for batches that may have been lost. No copy has its
// version, so it always causes a fetch.
var unknownBatch = notice(math.MaxUint64)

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
	c.fetch = &fetch{id: rand.Uint64(), done: ctx.Done(), cancel: cancel, began: time.Now(), unsent: errUnconfirmed}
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
	r.dropPages(f)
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
		if r.stalled(f) {
			r.restart(f)
		}
		q := request{f.id, c.epoch, c.version, uint64(r.room(c))}
		if time.Since(f.asked) >= lateAfter {
			r.report(c, f)
		}
		r.mu.Unlock()
		err := r.node.Send(ctx, c.owner, q.encode())
		r.mu.Lock()
		if errors.Is(err, swim.ErrNoDelegate) && c.fetch == f { // so it has no registry
			r.finishFetch(c)
		}
		f.unsent = err
		r.mu.Unlock()
		if !receive(ctx, time.After(wait)) {
			return
		}
	}
}

// stalled reports whether the rest of a response seems lost, and does not only
// wait for a callback.
func (r *Registry) stalled(f *fetch) bool {
	return f.response.version > 0 && time.Since(f.paged) > stallTime+node.Of(r.node).CallbackDelay()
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
		r.dropPages(f)
		f.response = p
	case p.version == so.version && p.offset == uint64(len(so.data)):
		so.data = append(so.data, p.data...)
	default:
		r.restart(f) // two responses have crossed
		return true
	}
	r.arrived += len(p.data)
	f.paged, f.refusal = time.Now(), nil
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
		f.refusal = errInvalid
	}
	r.limitPages()
	return valid
}

// restart drops the pages of a fetch. An owner delivers its table once for each
// id, so the next request has another one.
func (r *Registry) restart(f *fetch) {
	r.dropPages(f)
	f.id++
}

func (r *Registry) dropPages(f *fetch) {
	r.arrived -= len(f.response.data)
	f.response = page{}
}

// awaitCopy waits for the present fetch from a member, or from its next process.
// It returns why that fetch has not ended if ctx ends first.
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
			return r.cause(c, f)
		}
		if r.running.Err() != nil {
			return nil
		}
	}
}
