package node

import (
	"context"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/core"
)

// Ping pings a member once and returns the round-trip time.
func (n *Node) Ping(ctx context.Context, name string) (time.Duration, error) {
	if name == n.directory.Self() {
		return 0, n.takesPart(ctx)
	}
	// A later response is of no use to the protocol either.
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Machine.ProbeInterval)
	defer cancel()
	select {
	case n.pinging <- struct{}{}:
		defer func() { <-n.pinging }()
	case <-ctx.Done():
		return 0, fmt.Errorf("swim: nothing was sent, because %d pings are under way: %w", core.MaxPings, ctx.Err())
	case <-n.closing:
		return 0, ErrClosed
	}
	ended := make(chan answer, 1)
	var seq uint32
	known := false
	err := n.input(ctx, func(now time.Duration) {
		if seq, known = n.machine.Ping(now, name); known {
			n.waiters.add(seq, waiter{ctx: ctx, ended: ended})
		}
	})
	if err != nil {
		return 0, err
	}
	if !known {
		return 0, unknown(name)
	}
	a := n.await(ctx, seq, ended, (*core.Machine).StopPing)
	if a.err != nil && ctx.Err() != nil {
		return 0, fmt.Errorf("%w: %q did not respond to a ping; the packet or its response was lost: %w", ErrUnconfirmed, name, a.err)
	}
	return a.took, a.err
}
