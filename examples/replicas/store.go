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
	ring *ring.Ring
	// send calls accept at another member.
	send func(ctx context.Context, to swim.Member, entries []entry) (receipts []string, err error)

	mu      sync.Mutex
	entries map[string]entry
	pending map[string]bool
}

func newStore(ctx context.Context, node *swim.Node, send func(context.Context, swim.Member, []entry) ([]string, error)) *store {
	s := &store{
		node: node, ring: ring.Follow(ctx, node, options), send: send,
		entries: make(map[string]entry), pending: make(map[string]bool),
	}
	go s.follow(ctx)
	go s.repair(ctx)
	return s
}

// write returns nil when all live owners have the entry. After an error the
// entry is still pending, so it may take effect later.
func (s *store) write(ctx context.Context, e entry) error {
	if size := len(e.Key) + len(e.Value); size > maxEntryBytes {
		return fmt.Errorf("the key and the value have %d bytes; the maximum is %d", size, maxEntryBytes)
	}
	s.mu.Lock()
	s.keep(e)
	e = s.entries[e.Key]
	s.mu.Unlock()
	if !s.handOver(ctx, []entry{e}) {
		return errors.New("an owner has not confirmed the write; try again")
	}
	return nil
}

// accept stores entries from another node, and returns the keys of those that
// this node owns. It refuses the others, so that two nodes with different rings
// cannot both drop a key on each other's receipt.
func (s *store) accept(entries []entry) (receipts []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range entries {
		if slices.ContainsFunc(s.ring.Snapshot().Owners(e.Key, copies), s.isLocal) {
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
		s.entries[e.Key], s.pending[e.Key] = e, true
	}
}

func (s *store) isLocal(m swim.Member) bool { return m.Name == s.node.Local().Name }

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
