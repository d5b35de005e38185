// Package registry lets each member publish keys that all members read from
// memory. The entries of a member vanish when it fails or leaves, and return
// with it.
//
// Give [Registry.Delegate] to the node, and call [Registry.Set]. Each member is
// the owner of its own table, and the only one that changes it; several owners
// may use the same key. Every node keeps a copy of each table. A copy is always
// a state that the table has had, and never goes back to an earlier one. There
// are no locks or unique keys, and a restarted member begins with an empty table.
// After [swim.Node.Leave], the copies are no longer kept up to date.
//
// Keys have up to 256 bytes and values up to 64 KiB, of any content.
// docs/registry.md has an example, the traps, and what happens in a partition.
package registry

// An owner counts its changes in a version, and broadcasts them in batches
// (publish.go). A reader applies a batch if its copy has the version at which
// the batch begins. Otherwise, and whenever an owner joins, it fetches the whole
// table (follow.go). Only owners serve tables, and a table replaces the copy.
// So there are no tombstones, and the entries of a dead member cannot return.

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/layer/nest"
)

// Options configures a [Registry].
type Options struct {
	// Owners reports whether this node copies the table of a member. It may
	// depend on the member's name and metadata, and must not block. Set it if
	// some members have no registry: they never respond, so Ready would wait
	// for them. Default: all members.
	Owners func(swim.Member) bool
	// Bytes is the maximum size of all tables on this node. An entry counts
	// with its key, its value and 64 bytes. If the tables do not fit, the
	// largest copies are dropped until they do. Default: 64 MiB.
	Bytes int
}

// Entry is a key that a member has published.
type Entry struct{ Owner, Key, Value string }

// Stats describes a [Registry].
type Stats struct {
	// Entries and Bytes are the size of all tables, this node's included.
	// Behind is the number of owners whose copy is missing or outdated,
	// because it is being fetched or does not fit.
	Entries, Bytes, Behind int
	// Fetches is the number of times that this node began to fetch a table.
	Fetches uint64
	// Dropped is the number of invalid payloads from other members.
	Dropped uint64
}

// Registry has the table of one node and its copies of the others. All methods
// are safe for concurrent use.
type Registry struct {
	next    swim.Delegate
	options Options

	started  chan struct{} // closed when node is set
	node     *swim.Node
	running  context.Context // ends when the node stops
	stop     context.CancelFunc
	slots    chan struct{} // a semaphore for fetches
	observer sync.Mutex    // keeps the readings of a member in order

	mu sync.RWMutex // guards all below
	store
	publisher
	replicas         map[string]*replica // by owner
	held, arrived    int                 // the sums for all fetches
	fetchTime        time.Duration       // the smoothed duration of a fetch
	fetches, dropped uint64
}

// New returns a Registry for one node. It passes all callbacks on to next,
// which may be nil, except those with its own payloads.
func New(next swim.Delegate, options Options) *Registry {
	if next == nil {
		next = swim.DelegateFuncs{}
	}
	if options.Bytes <= 0 {
		options.Bytes = defaultBytes
	}
	running, stop := context.WithCancel(context.Background())
	return &Registry{
		next: next, options: options, running: running, stop: stop,
		started: make(chan struct{}), slots: make(chan struct{}, maxFetches),
		store: newStore(), publisher: newPublisher(), replicas: make(map[string]*replica),
	}
}

// Delegate returns the delegate for [swim.Config], or for another package that
// wraps one. It is a [swim.StateDelegate] or [swim.PingDelegate] if next is one.
func (r *Registry) Delegate() swim.Delegate { return nest.Delegate(delegate{r}, r.next) }

// Set publishes an entry. It never waits for the network, and this node can
// read the entry at once. It also works before the node has started; until
// then, the Owner of the entry is "".
//
// Set returns a [swim.SizeError] if the key or the value is too long, or if this
// node's table would exceed Options.Bytes. After the node has left or stopped, it
// returns [swim.ErrClosed].
func (r *Registry) Set(key, value string) error { return r.write([]edit{{key: key, value: value}}) }

// SetAll is [Registry.Set] for several entries, and keeps the others. After an
// error nothing has changed. Every copy has either all of the entries or none.
func (r *Registry) SetAll(entries map[string]string) error {
	edits := make([]edit, 0, len(entries))
	for key, value := range entries {
		edits = append(edits, edit{key: key, value: value})
	}
	slices.SortFunc(edits, byKey) // the index is much faster in order
	return r.write(edits)
}

// Delete removes entries of this node, all at once. It ignores unknown keys.
func (r *Registry) Delete(keys ...string) {
	edits := make([]edit, len(keys))
	for i, key := range keys {
		edits[i] = edit{key: key, removed: true}
	}
	slices.SortFunc(edits, byKey)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.publish(edits)
}

// write publishes entries with different keys, unless they exceed a limit.
func (r *Registry) write(edits []edit) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.node != nil && (r.node.Err() != nil || r.node.Local().State == swim.Left) {
		return swim.ErrClosed
	}
	bytes := r.own.bytes
	for _, e := range edits {
		if len(e.key) > maxKeyBytes {
			return &swim.SizeError{What: "key", Bytes: len(e.key), Limit: maxKeyBytes}
		}
		if len(e.value) > maxValueBytes {
			return &swim.SizeError{What: "value", Bytes: len(e.value), Limit: maxValueBytes}
		}
		bytes += e.size() - r.own.sizeOf(e.key)
	}
	if bytes > r.options.Bytes {
		return &swim.SizeError{What: "table", Bytes: bytes, Limit: r.options.Bytes}
	}
	r.publish(edits)
	r.evict()
	return nil
}

// Get returns the value that the named member has published under a key.
func (r *Registry) Get(owner, key string) (string, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.get(owner, key)
}

// found has buffers for Lookup, so that it allocates nothing.
var found = sync.Pool{New: func() any { return new([]Entry) }}

// Lookup iterates over the entries with a key, sorted by owner. It yields those
// that exist when the loop begins, and the loop may call any method.
func (r *Registry) Lookup(key string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		entries := found.Get().(*[]Entry)
		r.mu.RLock()
		for _, t := range r.holders.m[key] {
			*entries = append(*entries, Entry{t.owner, key, t.entries.m[key]})
		}
		r.mu.RUnlock()
		for _, e := range *entries {
			if !yield(e) {
				break
			}
		}
		clear(*entries)
		*entries = (*entries)[:0]
		found.Put(entries)
	}
}

// All is [Registry.Lookup] for all keys with a prefix, sorted by key and owner.
// Its cost follows the number of results, and the loop delays no other call.
func (r *Registry) All(prefix string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		r.mu.RLock()
		runs := r.sorted.lend(make([][]Entry, 0, 8), prefix)
		r.mu.RUnlock()
		each(runs)(yield)
	}
}

// Ready waits for [swim.Node.Ready], and then until this node has the table of
// each owner that is live at that moment. It stops waiting for an owner that
// fails or leaves. Do not call it from a callback: tables arrive in callbacks.
//
// The error wraps that of ctx or of the node, and names each missing owner with
// the cause.
func (r *Registry) Ready(ctx context.Context) error {
	if !await(ctx, r.started) {
		return fmt.Errorf("registry: no node has started; set swim.Config.Delegate to Registry.Delegate: %w", ctx.Err())
	}
	if err := r.node.Ready(ctx); err != nil {
		return err
	}
	members := r.node.Members()
	for _, m := range members {
		r.observe(m.Name) // its event may still be on the way
	}
	var missing []string
	for _, m := range members {
		if problem := r.awaitCopy(ctx, m.Name); problem != nil {
			missing = append(missing, fmt.Sprintf("%s (%v)", m.Name, problem))
		}
	}
	if len(missing) == 0 {
		return r.node.Err()
	}
	return fmt.Errorf("registry: %s: %w", missingTables(missing), ctx.Err())
}

// await reports whether done is closed before ctx ends, or was already.
func await(ctx context.Context, done <-chan struct{}) bool {
	select {
	case <-done:
	case <-ctx.Done():
	}
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// Stats returns the present numbers.
func (r *Registry) Stats() Stats {
	r.mu.RLock()
	defer r.mu.RUnlock()
	s := Stats{Entries: r.entries, Bytes: r.bytes, Fetches: r.fetches, Dropped: r.dropped}
	for _, c := range r.replicas {
		if c.fetch != nil {
			s.Behind++
		}
	}
	return s
}

// get returns the value of an entry.
func (r *Registry) get(owner, key string) (value string, ok bool) {
	if owner == r.own.owner {
		value, ok = r.own.entries.m[key]
	} else if c := r.replicas[owner]; c != nil {
		value, ok = c.entries.m[key]
	}
	return value, ok
}
