package node

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// maxStateCalls is the maximum number of exchanges that wait for a
// StateDelegate. Further ones end at once.
const maxStateCalls = 16

var errStateCallback = fmt.Errorf("swim: a callback of the StateDelegate has not returned: %w", errNotReturned)

var (
	errDelegateBusy = errors.New("swim: too many exchanges wait for the StateDelegate")
	errDelegateLate = errors.New("swim: the Delegate has not returned from a callback")
)

// stateCall is a call of a StateDelegate that an exchange waits for. Either the
// Delegate's goroutine takes it and makes the call, or the exchange takes it
// back.
type stateCall struct {
	call     func(*Delegate)
	taken    atomic.Bool
	done     chan struct{}
	returned bool // set before done is closed, unless the callback has panicked or ended its goroutine
}

// callState has the Delegate's goroutine run call, and returns when it has
// returned. After an error, call may still be running: the caller must not read
// its results.
func (d *delivery) callState(ctx context.Context, call func(*Delegate)) error {
	c := &stateCall{call: call, done: make(chan struct{})}
	select {
	case d.stateCalls <- c:
	default:
		d.counters.StatesFull.Add(1)
		return errDelegateBusy
	}
	select {
	case <-c.done:
		if !c.returned {
			return errStateCallback
		}
		return ctx.Err()
	case <-ctx.Done():
		c.taken.Store(true)
		return fmt.Errorf("%w: %w", errDelegateLate, ctx.Err())
	}
}

// notifyState makes a call that was not taken back.
func (d *delivery) notifyState(c *stateCall) {
	if d.delegate.LocalState == nil || !c.taken.CompareAndSwap(false, true) {
		return
	}
	d.afterEvents(func() {
		defer close(c.done)
		c.call(&d.delegate)
		c.returned = true
	})
}

// awaitStateCall calls the StateDelegate, and waits while its queue is full. The
// other protocol has no request to retry, so the join would succeed without the
// state.
func (d *delivery) awaitStateCall(ctx context.Context, call func(*Delegate)) error {
	for {
		err := d.callState(ctx, call)
		if !errors.Is(err, errDelegateBusy) || !sleep(minBusyPause, ctx.Done()) {
			return err
		}
	}
}
