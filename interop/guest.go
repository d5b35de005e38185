package interop

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/swim-go/swim/internal/layer/unwrap"
)

// errUnmet reports a node that has not called Meet.
var errUnmet = errors.New("swim: a wrapper hides the interop.Transport from its node; " +
	"embed it, or give the wrapper a method Unwrap() any that returns it")

// met returns errUnmet if the transport has no node.
func (t *Transport) met() error {
	if t.host.Member == nil {
		return errUnmet
	}
	return nil
}

// TrustsNetwork is called by the node.
func (t *Transport) TrustsNetwork() bool {
	_, certified := unwrap.FindOfPackets[interface {
		ReadPacketIdentity([]byte) (int, string, string, error)
	}](t.sockets)
	return !certified && t.acceptsPlain()
}

// Unwrap hides the socket from the node, which would compare the name in its
// certificate with messages that name no sender.
func (*stream) Unwrap() any { return nil }

// skipTime is the maximum time for which the node waits for SkipStreamPing.
const skipTime = 50 * time.Millisecond

// SkipsStreamPing is called by the node. The node stands still meanwhile, and
// the callback may wait for it, or for a lock of a user that does. So there is
// one call at a time, and without an answer the ping is sent.
func (t *Transport) SkipsStreamPing(name string) bool {
	skips := t.awaitSkip(name)
	if !skips && t.sparing() != nil {
		t.probed.Store(new(name))
	}
	return skips
}

func (t *Transport) awaitSkip(name string) bool {
	if t.cfg.Callbacks.SkipStreamPing == nil || !t.skipping.CompareAndSwap(false, true) {
		return false
	}
	answer := make(chan bool, 1)
	go func() {
		skip := t.skipsStreamPing(name)
		t.skipping.Store(false)
		answer <- skip
	}()
	select {
	case skip := <-answer:
		return skip
	case <-time.After(skipTime):
		return false
	}
}

// dial opens a stream of the node. Sparing sockets may send no packets meanwhile,
// so the dial for a ping gets only the time of its probe, as in memberlist.
func (t *Transport) dial(ctx context.Context, to string) (net.Conn, error) {
	if name := t.probed.Load(); name != nil && *name == t.sources.name(to) && t.probed.CompareAndSwap(name, nil) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, t.host.ProbeInterval)
		defer cancel()
	}
	return t.sockets.DialStream(ctx, to)
}

func (t *Transport) skipsStreamPing(name string) bool {
	skip := t.cfg.Callbacks.SkipStreamPing
	return skip != nil && skip(t.Spelling(name))
}
