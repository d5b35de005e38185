package node

import (
	"context"
	"fmt"
	"sync"
)

// maxUnconfirmed is the maximum number of messages to one member that wait for a
// confirmation. Further calls of Send wait until one of them has ended, so that a
// member that does not respond fills no queue that others need.
const maxUnconfirmed = 64

// sendLimits limits the unconfirmed messages to each member.
type sendLimits struct {
	mu     sync.Mutex
	byName map[string]*sendLimit
}

// sendLimit has the places for the messages to one member.
type sendLimit struct {
	places chan struct{}
	calls  int // that have or want a place
}

func newSendLimits() *sendLimits { return &sendLimits{byName: make(map[string]*sendLimit)} }

// enter waits for a place, and returns a function that frees it.
func (l *sendLimits) enter(ctx context.Context, name string, closing <-chan struct{}) (leave func(), err error) {
	l.mu.Lock()
	own := l.byName[name]
	if own == nil {
		own = &sendLimit{places: make(chan struct{}, maxUnconfirmed)}
		l.byName[name] = own
	}
	own.calls++
	l.mu.Unlock()
	end := func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if own.calls--; own.calls == 0 {
			delete(l.byName, name)
		}
	}
	select {
	case own.places <- struct{}{}:
		return func() { <-own.places; end() }, nil
	case <-ctx.Done():
		err = fmt.Errorf("swim: nothing was sent, because %d messages to %q wait for a confirmation: %w", maxUnconfirmed, name, ctx.Err())
	case <-closing:
		err = ErrClosed
	}
	end()
	return nil, err
}
