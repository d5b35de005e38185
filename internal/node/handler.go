package node

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// portHandler is a node as its port sees it. Here packets and streams enter:
// these methods are the way from the goroutines of the port to the Machines.
type portHandler struct{ *Node }

// AdmitPacket reports whether a packet passes Config.Merge and Config.Admit.
func (n portHandler) AdmitPacket(in *port.Inbound, now time.Duration) bool {
	return n.admission.limitPacket(in, now)
}

// Take processes a message at once, or queues it for the loop.
func (n portHandler) Take(in *port.Inbound) bool {
	if n.receiveNow(in) {
		return true
	}
	select {
	case n.inbox <- in:
		return true
	case <-n.Closing:
		return false
	}
}

// receiveNow processes a message in the goroutine that has read it, if the loop
// waits. Most packets are pings and acks, and to wake another goroutine costs
// more than to process them. It returns false if the message has to go through
// the inbox.
func (n portHandler) receiveNow(in *port.Inbound) bool {
	if len(n.inbox) > 0 || !n.lock.TryLock() { // earlier packets come first
		return false
	}
	defer n.lock.Unlock()
	returned := false
	defer support.OnGoexit(&returned, func() { n.stop(errLoopEnded) }) // in the middle of an input
	if n.Context.Err() == nil {
		n.receive(in)
		n.arm()
	}
	returned = true
	return true
}

// Submit processes a message from a stream and returns the response, or nil
// if there is none. The caller holds a coding slot, for refuseMerge.
func (n portHandler) Submit(ctx context.Context, in *port.Inbound) (*wire.Message, error) {
	if err := n.admission.vetSender(&in.Msg); err != nil {
		return nil, err
	}
	n.admission.vet(&in.Msg)
	if refusal := n.admission.refuseMerge(ctx, &in.Msg); refusal != nil {
		return refusal, nil
	}
	if !n.Take(in) {
		return nil, cause.ErrClosed
	}
	select {
	case response := <-in.Reply:
		if in.Waits {
			return nil, cause.ErrSlowDelegate
		}
		return response, nil
	case <-n.Closing:
		return nil, cause.ErrClosed
	}
}

// AwaitRoom waits for the Delegate, unless it is blocked.
func (n portHandler) AwaitRoom(ctx context.Context, sender string) bool {
	return n.delivery.AwaitRoom(ctx, sender, blockedAfter)
}

// blockedAfter is the time without a message leaving a full queue after which
// the Delegate counts as blocked. Its senders are told that, instead of waiting.
const blockedAfter = time.Second

// Unanswered returns why the Machines have not responded to a request, or nil
// if that is not known.
func (n portHandler) Unanswered(request *wire.Message) error {
	switch {
	case request.Sender.Name == n.directory.Self():
		return cause.ErrNamesake
	case request.Kind == protocol.User && n.busy(request.Sender.Name):
		return cause.ErrSlowDelegate
	case request.Kind == protocol.Watch:
		return cause.ErrWatch
	case request.Kind == protocol.UserState && n.cfg.Machine.MaxStateBytes == 0:
		return cause.ErrStateless
	case request.Kind == protocol.UserState && len(request.Payload) > n.cfg.Machine.MaxStateBytes:
		return cause.ErrStateSize
	}
	return nil
}

// FillState completes a response with the state of the StateDelegate.
func (n portHandler) FillState(ctx context.Context, response *wire.Message) error {
	return n.states.fill(ctx, response)
}

// Failed tells the loop of a failure.
func (n portHandler) Failed(f port.Failure) {
	select {
	case n.failures <- f:
	case <-n.Closing:
	}
}

// Stop stops the node.
func (n portHandler) Stop(err error) { n.stop(err) }
