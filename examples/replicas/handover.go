//go:build unix

package main

import (
	"context"
	"fmt"
	"math"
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
	sweepInterval = time.Minute
	// maxBatch is the maximum number of entries in a request, and maxEntryBytes
	// the maximum size of a key with its value.
	maxBatch, maxEntryBytes = 500, 4 << 10
)

// follow marks the keys of each move as pending. It does so whoever the From of
// the move is: that member may fail, or may not have received the keys yet.
func (s *store) follow(ctx context.Context) {
	changes := s.ring.Changes(ctx)
	before := s.ring.Snapshot()
	s.markMoved([]ring.Range{everything}) // for entries accepted before the first snapshot
	for after := range changes {
		var moved []ring.Range
		for move := range ring.Diff(before, after, copies) {
			moved = append(moved, move.Range)
		}
		s.markMoved(moved)
		before = after
	}
}

var everything = ring.Range{First: 0, Last: math.MaxUint64}

// markMoved marks the keys in some ranges as pending, and those that this node
// does not own.
func (s *store) markMoved(moved []ring.Range) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.entries {
		hash := ring.Hash(key)
		if slices.ContainsFunc(moved, func(r ring.Range) bool { return r.First <= hash && hash <= r.Last }) ||
			!slices.ContainsFunc(s.ring.Snapshot().Owners(key, copies), s.isLocal) {
			s.pending[key] = true
		}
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
			s.markMoved([]ring.Range{everything})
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
	snapshot := s.ring.Snapshot()
	receipts := s.sendToOwners(ctx, snapshot, entries)
	s.mu.Lock()
	defer s.mu.Unlock()
	all := true
	for _, e := range entries {
		owners := snapshot.Owners(e.Key, copies)
		if len(owners) == 0 || receipts[e.Key] < len(owners) {
			all = false
		} else if s.entries[e.Key] == e && s.ring.Snapshot() == snapshot { // otherwise the receipts are outdated
			delete(s.pending, e.Key)
			// While an owner is in its grace, this copy stands in for it.
			if len(owners) == copies && !slices.ContainsFunc(owners, s.isLocal) {
				delete(s.entries, e.Key)
			}
		}
	}
	return all
}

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

// prepareRestart waits until each entry of this node has all its owners, and they
// have confirmed it.
func (s *store) prepareRestart(ctx context.Context) error {
	return retry(ctx, "another owner is missing, or lacks keys", func() bool {
		snapshot, entries := s.ring.Snapshot(), s.all()
		lacksOwner := func(e entry) bool { return len(snapshot.Owners(e.Key, copies)) < copies }
		return !slices.ContainsFunc(entries, lacksOwner) && s.handOver(ctx, entries) && s.ring.Snapshot() == snapshot
	})
}

// retire prepares a departure for good. With a weight of 0 this node owns no
// keys, so it hands all of them over.
func (s *store) retire(ctx context.Context) error {
	if err := s.node.SetMeta(tags.Set(s.node.Local().Meta, "retired", "yes")); err != nil {
		return err
	}
	return retry(ctx, "the new owners lack keys", func() bool {
		return s.ring.Snapshot().Share(s.node.Local().Name) == 0 && len(s.all()) == 0
	})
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
