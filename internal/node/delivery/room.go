package delivery

import (
	"context"
	"slices"
	"time"
)

// waiter is a message that waits for room in the queue.
type waiter struct {
	sender string
	turn   chan struct{} // closed when there is room
}

// HasRoom reports whether a message of a sender would be queued.
func (d *Delivery) HasRoom(sender string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.senders.fits(sender, 1)
}

// AwaitRoom waits for the turn of a sender. Another may take the room first. It
// returns false if ctx ends, or if the queue has not moved for blockedAfter.
func (d *Delivery) AwaitRoom(ctx context.Context, sender string, blockedAfter time.Duration) bool {
	w := waiter{sender, make(chan struct{})}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.waiting = append(d.waiting, w)
	for !d.senders.fits(sender, 1) {
		patience := blockedAfter - time.Since(d.movedAt)
		if patience <= 0 || ctx.Err() != nil || d.closed() {
			break
		}
		d.mu.Unlock()
		called := d.wait(ctx, w, patience)
		d.mu.Lock()
		if called {
			return true
		}
	}
	d.waiting = slices.DeleteFunc(d.waiting, func(o waiter) bool { return o.turn == w.turn })
	return d.senders.fits(sender, 1)
}

func (d *Delivery) wait(ctx context.Context, w waiter, most time.Duration) (called bool) {
	select {
	case <-w.turn:
		return true
	case <-time.After(most):
	case <-ctx.Done():
	case <-d.Closing:
	}
	return false
}

// freeRoom notes that a message has left the queue, and calls the oldest waiter
// that fits.
func (d *Delivery) freeRoom(sender string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.senders.remove(sender, 1)
	d.movedAt = time.Now()
	if i := slices.IndexFunc(d.waiting, func(w waiter) bool { return d.senders.fits(w.sender, 1) }); i >= 0 {
		close(d.waiting[i].turn)
		d.waiting = slices.Delete(d.waiting, i, i+1)
	}
}
