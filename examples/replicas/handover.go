//go:build unix

package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ring"
	"github.com/swim-go/swim/tags"
)

const (
	retryInterval = 200 * time.Millisecond
	// sweepInterval is the time between two hand-overs of all entries. They find
	// copies that were lost in a change which this node has not seen.
	sweepInterval = 5 * time.Minute
	// maxBatch is the maximum number of entries in a request, and maxEntryBytes
	// the maximum size of a key with its value.
	maxBatch, maxEntryBytes = 500, 4 << 10
)

// follow marks the keys of each move as pending. It does so whoever the From of
// the move is: that member may fail, or may not have received the keys yet.
func (s *store) follow(before *ring.Snapshot, changes <-chan *ring.Snapshot) {
	for after := range changes {
		moved := union(ring.Diff(before, after, copies))
		s.mu.Lock()
		s.placement = after
		s.changes++
		for key := range s.entries {
			if moved.contain(key) {
				s.mark(key, s.changes)
			} else if !s.owns(key) {
				s.mark(key, unmoved)
			}
		}
		s.mu.Unlock()
		before = after
	}
}

// markAll makes all keys pending.
func (s *store) markAll(change int) {
	for key := range s.entries {
		s.mark(key, change)
	}
}

// repair hands the pending entries over until ctx ends.
func (s *store) repair(ctx context.Context) {
	retry, sweep := time.Tick(retryInterval), time.Tick(sweepInterval)
	for {
		select {
		case <-retry:
			s.handOver(ctx, s.pendingEntries())
		case <-sweep:
			s.mu.Lock()
			s.markAll(unmoved)
			s.mu.Unlock()
		case <-ctx.Done():
			return
		}
	}
}

func (s *store) pendingEntries() (entries []entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.pending {
		entries = append(entries, s.entries[key])
	}
	return entries
}

// handOver sends entries to their owners, and reports whether all have confirmed
// them. It drops the confirmed entries that this node does not own.
func (s *store) handOver(ctx context.Context, entries []entry) bool {
	s.mu.Lock()
	placement, change := s.placement, s.changes
	s.mu.Unlock()
	receipts := s.sendToOwners(ctx, placement, entries)
	s.mu.Lock()
	defer s.mu.Unlock()
	all := true
	for _, e := range entries {
		owners := len(placement.Owners(e.Key, copies))
		moved, pending := s.pending[e.Key]
		switch {
		case owners == 0 || receipts[e.Key] < owners:
			all = false
		case !pending: // another call was faster
		case moved > change: // the owners have changed since, so the key stays pending
		case s.entries[e.Key] != e: // the move is done, but a later write is pending
			s.pending[e.Key] = unmoved
		default:
			delete(s.pending, e.Key)
			// While an owner is in its grace, this copy stands in for it.
			if !s.lacksOwner(e.Key) && !s.owns(e.Key) {
				delete(s.entries, e.Key)
			}
		}
	}
	return all
}

func (s *store) lacksOwner(key string) bool { return len(s.placement.Owners(key, copies)) < copies }

// sendToOwners returns the number of owners that have each key. It sends to all
// members at once, so that one which hangs delays no other.
func (s *store) sendToOwners(ctx context.Context, snapshot *ring.Snapshot, entries []entry) map[string]int {
	receipts, batches := make(map[string]int), make(map[swim.Member][]entry)
	for _, e := range entries {
		for _, owner := range snapshot.Owners(e.Key, copies) {
			if s.isLocal(owner) {
				receipts[e.Key]++
			} else {
				batches[owner] = append(batches[owner], e)
			}
		}
	}
	var mu sync.Mutex
	var sending sync.WaitGroup
	for owner, entries := range batches {
		sending.Go(func() {
			for batch := range slices.Chunk(entries, maxBatch) {
				keys, err := s.send(ctx, owner, batch)
				if err != nil {
					return
				}
				mu.Lock()
				for _, key := range keys {
					receipts[key]++
				}
				mu.Unlock()
			}
		})
	}
	sending.Wait()
	return receipts
}

// prepareRestart waits until the owners have confirmed each entry, and no key of
// this node lacks an owner. New writes do not delay it: their senders see to them.
func (s *store) prepareRestart(ctx context.Context) error {
	s.mu.Lock()
	s.changes++
	s.markAll(s.changes)
	s.mu.Unlock()
	return retry(ctx, "another owner is missing, or lacks keys", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		for key := range s.entries {
			if s.pending[key] != unmoved || s.owns(key) && s.lacksOwner(key) {
				return false
			}
		}
		return true
	})
}

// retire prepares a departure for good. With a weight of 0 this node owns no
// keys, so it hands all of them over.
func (s *store) retire(ctx context.Context) error {
	if err := s.setTag("retired", "yes"); err != nil {
		return err
	}
	return retry(ctx, "the new owners lack keys", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.placement.Share(s.name) == 0 && len(s.entries) == 0
	})
}

// setTag changes one tag. Without the lock, a change of another tag could undo it.
func (s *store) setTag(key, value string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.node.SetMeta(tags.Set(s.node.Local().Meta, key, value))
}

// retry calls done until it returns true.
func retry(ctx context.Context, problem string, done func() bool) error {
	for !done() {
		select {
		case <-time.After(retryInterval):
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", problem, ctx.Err())
		}
	}
	return nil
}
