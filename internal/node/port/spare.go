package port

import (
	"context"
	"slices"
	"sync"

	"github.com/swim-go/swim/internal/node/cause"
)

// spareStreams has the streams that give their slot to any other stream that
// finds no free slot: first idle streams for messages, and then streams with a
// ping, the oldest first.
//
// Most of the latter lead to members whose hosts have vanished: other members
// respond within milliseconds. If half of a cluster vanishes where packets are
// blocked, these streams would take all slots until Limits.StreamTimeout, the
// living members would get no pings, and would be declared failed.
type spareStreams struct {
	mu   sync.Mutex
	open []*spareStream
}

type spareStream struct{ end context.CancelCauseFunc }

// add adds a stream, which end ends with the reason.
func (p *spareStreams) add(end context.CancelCauseFunc, idle bool) *spareStream {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &spareStream{end}
	if idle {
		p.open = slices.Insert(p.open, 0, s)
	} else {
		p.open = append(p.open, s)
	}
	return s
}

// remove removes a stream and reports whether it still had its slot.
func (p *spareStreams) remove(s *spareStream) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.open, s)
	if i >= 0 {
		p.open = slices.Delete(p.open, i, i+1)
	}
	return i >= 0
}

// replace ends the first stream, and reports whether there was one. Its slot
// belongs to the caller.
func (p *spareStreams) replace() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.open) == 0 {
		return false
	}
	p.open[0].end(cause.ErrBusy)
	p.open = slices.Delete(p.open, 0, 1)
	return true
}
