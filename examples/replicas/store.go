//go:build unix

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ring"
	"github.com/swim-go/swim/tags"
)

// copies is the number of members that keep each key.
const copies = 2

// options is the same on all nodes.
var options = ring.Options{
	Grace: 15 * time.Second,
	Zone:  func(m swim.Member) string { return tags.Get(m.Meta, "zone") },
	Weight: func(m swim.Member) int {
		if tags.Get(m.Meta, "retired") != "" {
			return 0
		}
		return 1
	},
}

// entry is a value of a key. The client chooses the version: if a node did, a
// request that has waited in a pause would overwrite later values.
type entry struct {
	Key, Value string
	Version    int64
}

// newer reports whether e replaces old. All nodes break a tie in the same way.
func (e entry) newer(old entry) bool {
	return cmp.Or(cmp.Compare(e.Version, old.Version), cmp.Compare(e.Value, old.Value)) > 0
}

// store has the entries of one node. It keeps one rule: an entry is pending
// until all its owners have confirmed it, and only then may a node drop it.
type store struct {
	node *swim.Node
	name string
	ring *ring.Ring
	// send calls accept at another member.
	send func(ctx context.Context, to swim.Member, entries []entry) (receipts []string, err error)

	mu      sync.Mutex
	entries map[string]entry
	// placement is the ring by which the store works, and changes the number of
	// its changes. Both change together with the marks in pending.
	placement *ring.Snapshot
	changes   int
	// pending has, for each key, the last change that has moved it, or unmoved.
	// Receipts from before that change do not count.
	pending map[string]int
}

// unmoved marks a key that is pending although its owners are the same. It is 0,
// so that a key which is not pending has not moved either.
const unmoved = 0

func newStore(ctx context.Context, node *swim.Node, send func(context.Context, swim.Member, []entry) ([]string, error)) *store {
	s := &store{
		node: node, name: node.Local().Name, ring: ring.Follow(ctx, node, options), send: send,
		entries: make(map[string]entry), pending: make(map[string]int),
	}
	changes := s.ring.Changes(ctx)
	s.placement = s.ring.Snapshot()
	go s.follow(s.placement, changes)
	go s.repair(ctx)
	return s
}

// write returns nil when all live owners have the entries. After an error
// they are still pending, so they may take effect later.
func (s *store) write(ctx context.Context, entries ...entry) error {
	for _, e := range entries {
		if size := len(e.Key) + len(e.Value); size > maxEntryBytes {
			return fmt.Errorf("the key and the value have %d bytes; the maximum is %d", size, maxEntryBytes)
		}
	}
	if options.Weight(s.node.Local()) == 0 { // or it would never be empty
		return errors.New("this node is retiring; use another one")
	}
	s.mu.Lock()
	newest := make(map[string]entry)
	for _, e := range entries {
		s.keep(e)
		newest[e.Key] = s.entries[e.Key]
	}
	s.mu.Unlock()
	if !s.handOver(ctx, slices.Collect(maps.Values(newest))) {
		return errors.New("an owner has not confirmed the write; try again")
	}
	return nil
}

// read returns the newest copy of a key, or the zero entry. fetch calls get at a
// member.
func (s *store) read(key string, fetch func(swim.Member) (entry, error)) (newest entry, err error) {
	snapshot := s.ring.Snapshot()
	owners := snapshot.Owners(key, copies)
	if len(owners) == 0 {
		return entry{}, errors.New("all owners of the key are away; try again")
	}
	// New owners lack the key until the hand-over. So if they have none, ask the
	// other members, and then the owners again: it may have moved meanwhile.
	others := slices.DeleteFunc(s.node.Members(), func(m swim.Member) bool { return slices.Contains(owners, m) })
	for _, members := range [][]swim.Member{owners, others, owners} {
		for _, m := range members {
			e, err := fetch(m)
			if err != nil {
				return entry{}, err
			}
			if e.newer(newest) {
				newest = e
			}
		}
		if newest != (entry{}) {
			return newest, nil
		}
	}
	if len(owners) < copies {
		return entry{}, errors.New("the key was not found, but one of its owners is missing; try again")
	}
	return entry{}, nil
}

// accept stores entries from another node, and returns the keys of those that
// this node owns. It refuses the others, so that two nodes with different rings
// cannot both drop a key on each other's receipt.
func (s *store) accept(entries []entry) (receipts []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range entries {
		if s.owns(e.Key) {
			s.keep(e)
			receipts = append(receipts, e.Key)
		}
	}
	return receipts
}

// keep stores an entry if it is new. It is pending here too, since its sender
// may know other owners, or end before it has reached them.
func (s *store) keep(e entry) {
	if old, ok := s.entries[e.Key]; !ok || e.newer(old) {
		s.entries[e.Key] = e
		s.mark(e.Key, unmoved)
	}
}

// mark makes a key pending.
func (s *store) mark(key string, change int) { s.pending[key] = max(s.pending[key], change) }

func (s *store) owns(key string) bool {
	return slices.ContainsFunc(s.placement.Owners(key, copies), s.isLocal)
}

func (s *store) isLocal(m swim.Member) bool { return m.Name == s.name }

func (s *store) get(key string) entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries[key]
}

func (s *store) all() []entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.entries))
}
