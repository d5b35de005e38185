package status

import (
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
)

// maxChanges is the number of events that are kept.
const maxChanges = 1024

// history is the recent past of a node.
type history struct {
	ended chan struct{} // closed after the last change

	mu      sync.Mutex
	changes []control.Change // the latest last; readers share the elements
	total   uint64           // the number of changes since the start
	more    chan struct{}    // closed at the next change, or nil
}

func (h *history) note(e *swim.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := control.Change{At: time.Now(), Event: *e}
	if len(h.changes) == maxChanges {
		h.changes = h.changes[1:]
	}
	h.changes = append(h.changes, c)
	h.total++
	if h.more != nil {
		close(h.more)
		h.more = nil
	}
}

// after returns the kept changes that follow the first seen ones, the number of
// all changes, and a channel that is closed at the next one.
func (h *history) after(seen uint64) (changes []control.Change, total uint64, more <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.more == nil {
		h.more = make(chan struct{})
	}
	n := int(min(h.total-seen, uint64(len(h.changes))))
	return h.changes[len(h.changes)-n:], h.total, h.more
}

// latest returns the events, the latest first.
func (h *history) latest() []control.Change {
	h.mu.Lock()
	defer h.mu.Unlock()
	changes := slices.Clone(h.changes)
	slices.Reverse(changes)
	return changes
}
