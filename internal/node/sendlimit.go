package node

import (
	"context"
	"fmt"
	"sync"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/node/cause"
)

// sendLimits limits the unconfirmed messages to each member.
type sendLimits struct {
	mu     sync.Mutex
	byName map[string]*sendLimit
}

// sendLimit has the slots for the messages to one member.
type sendLimit struct {
	slots chan struct{}
	calls int // that have or want a slot
}

func newSendLimits() *sendLimits { return &sendLimits{byName: make(map[string]*sendLimit)} }

// enter waits for a slot, and returns a function that frees it.
func (l *sendLimits) enter(ctx context.Context, name string, closing <-chan struct{}) (leave func(), err error) {
	l.mu.Lock()
	own := l.byName[name]
	if own == nil {
		own = &sendLimit{slots: make(chan struct{}, params.MaxUnconfirmed)}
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
	case own.slots <- struct{}{}:
		return func() { <-own.slots; end() }, nil
	case <-ctx.Done():
		err = fmt.Errorf("swim: nothing was sent, because %d messages to %q wait for a confirmation: %w", params.MaxUnconfirmed, name, ctx.Err())
	case <-closing:
		err = cause.ErrClosed
	}
	end()
	return nil, err
}
