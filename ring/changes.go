package ring

import (
	"context"
	"slices"

	"github.com/swim-go/swim"
)

// maxSkipped is the maximum number of snapshots that are kept for a busy reader
// of Changes.
const maxSkipped = 64

// Changes returns a channel that receives a snapshot after each change that
// moves keys, and when a member's grace begins. The channel is closed when ctx
// ends or the ring no longer follows its node.
//
// Take the first snapshot after the call of Changes. Then pass each snapshot to
// [Diff], together with the one before it.
//
// A reader that is busy receives only the latest snapshot, even if that equals
// the one before. Diff still reports the keys that were written to other owners
// in between. If the reader has skipped more than 64 snapshots, Diff reports
// that any key may have to move from this node.
func (r *Ring) Changes(ctx context.Context) <-chan *Snapshot {
	changes := make(chan *Snapshot)
	at := r.current.Load()
	go func() {
		defer close(changes)
		var unread *Snapshot
		for {
			out, done := changes, r.done
			if unread == nil {
				out = nil // nothing to report
			} else {
				done = nil // report the last change before the end
			}
			select {
			case out <- unread:
				unread = nil
			case <-at.replaced:
				before := at.snapshot
				if at = at.next; unread != nil {
					unread = at.snapshot.skipping(unread)
				} else if !before.sameKeys(at.snapshot) {
					unread = at.snapshot
				}
			case <-done:
				if r.current.Load() == at { // there is no last change
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}()
	return changes
}

// skipping returns a copy of s for a reader that has not received an earlier
// snapshot, nor those which that one has skipped.
func (s *Snapshot) skipping(unread *Snapshot) *Snapshot {
	next, last := *s, *unread
	last.skipped = nil
	next.skipped = slices.DeleteFunc(append(slices.Clone(unread.skipped), &last), s.sameKeys)
	if len(next.skipped) > maxSkipped {
		// A ring on which this node had all keys covers whatever it was sent.
		local := swim.Member{Name: s.local}
		if i, ok := s.index(s.local); ok {
			local = s.members[i]
		}
		alone := New([]swim.Member{local}, Options{})
		alone.version = unread.version
		next.skipped = []*Snapshot{alone}
	}
	return &next
}
