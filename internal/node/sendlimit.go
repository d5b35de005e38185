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
	unused sync.Pool
}

// sendLimit has the slots for the messages to one member.
type sendLimit struct {
	name  string
	slots chan struct{}
	calls int // that have or want a slot
}

func newSendLimits() *sendLimits { return &sendLimits{byName: make(map[string]*sendLimit)} }

// enter waits for a slot. After success, the caller has to call leave.
func (l *sendLimits) enter(ctx context.Context, name string, closing <-chan struct{}) (own *sendLimit, err error) {
	own = l.beginCall(name)
	select {
	case own.slots <- struct{}{}:
		return own, nil
	case <-ctx.Done():
		err = fmt.Errorf("swim: nothing was sent, because %d messages to %q wait for a confirmation: %w", params.MaxUnconfirmed, name, ctx.Err())
	case <-closing:
		err = cause.ErrClosed
	}
	l.endCall(own)
	return nil, err
}

func (l *sendLimits) leave(own *sendLimit) {
	<-own.slots
	l.endCall(own)
}

func (l *sendLimits) beginCall(name string) *sendLimit {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.byName[name]
	if own == nil {
		own, _ = l.unused.Get().(*sendLimit)
		if own == nil {
			own = &sendLimit{slots: make(chan struct{}, params.MaxUnconfirmed)}
		}
		own.name = name
		l.byName[name] = own
	}
	own.calls++
	return own
}

func (l *sendLimits) endCall(own *sendLimit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	own.calls--
	if own.calls == 0 {
		delete(l.byName, own.name)
		l.unused.Put(own)
	}
}
