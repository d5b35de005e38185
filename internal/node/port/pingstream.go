package port

import (
	"context"
	"slices"
	"sync"

	"github.com/swim-go/swim/internal/node/cause"
)

// pingStreams has the open streams with a ping, the oldest first. Most of them
// lead to members whose hosts have vanished: other members respond within
// milliseconds. If half of a cluster vanishes where packets are blocked, these
// streams would take all slots until Limits.StreamTimeout, the living members
// would get no pings, and would be declared failed. So the oldest stream gives
// its slot to any other stream that finds no free slot.
type pingStreams struct {
	mu   sync.Mutex
	open []*pingStream
}

type pingStream struct{ end context.CancelCauseFunc }

// add adds a stream, which end ends with the reason.
func (p *pingStreams) add(end context.CancelCauseFunc) *pingStream {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &pingStream{end}
	p.open = append(p.open, s)
	return s
}

// remove removes a stream and reports whether it still had its slot.
func (p *pingStreams) remove(s *pingStream) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.open, s)
	if i >= 0 {
		p.open = slices.Delete(p.open, i, i+1)
	}
	return i >= 0
}

// replace ends the oldest stream, and reports whether there was one. Its slot
// belongs to the caller.
func (p *pingStreams) replace() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.open) == 0 {
		return false
	}
	p.open[0].end(cause.ErrBusy)
	p.open = slices.Delete(p.open, 0, 1)
	return true
}
