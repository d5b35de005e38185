package node

import (
	"context"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/wire"
)

// command is a call of the API that the loop runs. A command that gives the
// Machine an input has to flush its outputs, and only then: outputs stay until
// the next input, so a second flush would send them twice.
type command struct {
	run  func(now time.Duration)
	done chan<- struct{}
}

// do runs f in the loop and returns when it has returned. After an error f has
// not run and will not.
func (n *Node) do(ctx context.Context, f func(now time.Duration)) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("swim: nothing was done: %w", err)
	}
	done := make(chan struct{})
	select {
	case n.commands <- command{f, done}:
		select {
		case <-done:
			return nil
		case <-n.ended:
		}
		select {
		case <-done:
			return nil
		default:
			return cause.ErrClosed // a layer has ended the loop
		}
	case <-ctx.Done():
		return fmt.Errorf("swim: nothing was done: %w", ctx.Err())
	case <-n.Closing:
		return cause.ErrClosed
	}
}

// input runs f, which gives the Machine an input, and passes its outputs on. It
// returns ErrClosed if the node has left.
func (n *Node) input(ctx context.Context, f func(now time.Duration)) error {
	var left bool
	err := n.do(ctx, func(now time.Duration) {
		if left = n.hasLeft(); !left {
			f(now)
			n.flush(nil)
		}
	})
	if err == nil && left {
		return cause.ErrClosed
	}
	return err
}

// takesPart returns ErrClosed if the node has left or is closed.
func (n *Node) takesPart(ctx context.Context) error {
	var left bool
	err := n.do(ctx, func(time.Duration) { left = n.hasLeft() })
	if err == nil && left {
		return cause.ErrClosed
	}
	return err
}

// look runs f, which reads the Machine and changes nothing. It also works after
// the node has stopped.
func (n *Node) look(f func()) {
	if n.do(context.Background(), func(time.Duration) { f() }) != nil {
		<-n.ended
		f()
	}
}

// hasLeft reports whether the node has left its cluster. The loop calls it.
func (n *Node) hasLeft() bool { return n.machine.Local().State == wire.Left }
