package delivery

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
)

// maxStateCalls is the maximum number of exchanges that wait for a
// StateDelegate. Further exchanges end at once.
const maxStateCalls = 16

// statePollPause is the time after which a full queue is tried again.
const statePollPause = 100 * time.Millisecond

// stateCall is a call of a StateDelegate that an exchange waits for. Either the
// Delegate's goroutine takes it and makes the call, or the exchange takes it
// back.
type stateCall struct {
	call     func(*Callbacks)
	taken    atomic.Bool
	done     chan struct{}
	returned bool // set before done is closed, unless the callback has panicked or ended its goroutine
}

// CallState has the Delegate's goroutine run call, and returns when it has
// returned. After an error, call may still be running: the caller must not read
// its results.
func (d *Delivery) CallState(ctx context.Context, call func(*Callbacks)) error {
	c := &stateCall{call: call, done: make(chan struct{})}
	select {
	case d.stateCalls <- c:
	default:
		d.Counters.StatesFull.Add(1)
		return cause.ErrDelegateBusy
	}
	select {
	case <-c.done:
		if !c.returned {
			return cause.ErrStateCallback
		}
		return ctx.Err()
	case <-ctx.Done():
		c.taken.Store(true)
		return fmt.Errorf("%w: %w", cause.ErrDelegateLate, ctx.Err())
	}
}

// notifyState makes a call that was not taken back.
func (d *Delivery) notifyState(c *stateCall) {
	if d.delegate.LocalState == nil || !c.taken.CompareAndSwap(false, true) {
		return
	}
	d.afterEvents(func() {
		defer close(c.done)
		c.call(&d.delegate)
		c.returned = true
	})
}

// AwaitStateCall calls the StateDelegate, and waits while its queue is full.
// The protocol of a guest has no request to retry, so the join would succeed
// without the state.
func (d *Delivery) AwaitStateCall(ctx context.Context, call func(*Callbacks)) error {
	for {
		err := d.CallState(ctx, call)
		if !errors.Is(err, cause.ErrDelegateBusy) || !support.Sleep(statePollPause, ctx.Done()) {
			return err
		}
	}
}
