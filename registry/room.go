package registry

import (
	"fmt"
	"math"
	"time"
)

// Options.Bytes limits all tables together, and again the pages of all tables
// that are still arriving. A size that an owner only announces takes no room.

// room returns the maximum size of a table that may replace a copy. It may take
// the place of a larger copy, so that one owner cannot keep all others out.
func (r *Registry) room(c *replica) int {
	room := r.options.Bytes - r.bytes + c.bytes
	if largest := r.largest(); largest != nil {
		room = max(room, largest.bytes-1)
	}
	return room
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
	r.refuse(c, size)
}

// refuse drops the response of a fetch, because the table does not fit.
func (r *Registry) refuse(c *replica, size int) {
	r.restart(c.fetch)
	others := r.bytes - c.bytes + r.arrived
	c.fetch.refusal = fmt.Errorf("its %d bytes do not fit beside %d others; raise Options.Bytes, which is %d", size, others, r.options.Bytes)
	r.report(c, c.fetch)
}

// limitPages drops unfinished tables until their pages fit Options.Bytes. A table
// whose pages have stopped goes first. Then the largest goes, however much of it
// has arrived, so that the smallest always gets through.
func (r *Registry) limitPages() {
	rank := func(f *fetch) uint64 {
		if len(f.response.data) > 0 && time.Since(f.paged) > 2*pageTime {
			return math.MaxUint64
		}
		return f.response.size
	}
	for r.arrived > r.options.Bytes {
		var first *replica
		for _, c := range r.replicas {
			if c.fetch != nil && (first == nil || rank(c.fetch) > rank(first.fetch)) {
				first = c
			}
		}
		r.refuse(first, int(first.fetch.response.size))
	}
}
