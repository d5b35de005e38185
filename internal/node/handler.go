package node

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A Node is the handler of its port. These methods are the way from the
// goroutines of the port to the one that has the turn.

// admitPacket reports whether a packet passes Config.Merge and Config.Admit.
func (n *Node) admitPacket(in *inbound, now time.Duration) bool {
	if !n.admission.limitPacket(in, now) {
		return false
	}
	n.logMisnamed(in)
	return true
}

// logMisnamed logs a message in another's name, which the Machine will drop. The
// port has logged those without a verified name.
func (n *Node) logMisnamed(in *inbound) {
	if in.from.Allows(in.msg.Sender.Name) || in.from.Identity == unidentified {
		return
	}
	n.port.noteRefusal(n.port.sourceOf(&in.from, in.from.Addr), otherCertificate)
	if n.warnings.Allow(n.clock.elapsed(), "") {
		n.log.warn("a node has the certificate of another one", "from", in.from.Addr, "error", misnamed(in))
	}
}

// takePacket processes a packet at once, or queues it for the loop.
func (n *Node) takePacket(in *inbound) bool {
	if n.receiveNow(in) {
		return true
	}
	select {
	case n.inbox <- in:
		return true
	case <-n.closing:
		return false
	}
}

// receiveNow processes a packet in the goroutine that has read it, if the loop
// waits. Most packets are pings and acks, and to wake another goroutine costs
// more than to process them. It returns false if the packet has to go through
// the inbox.
func (n *Node) receiveNow(in *inbound) bool {
	if len(n.inbox) > 0 || !n.turn.TryLock() { // earlier packets come first
		return false
	}
	defer n.turn.Unlock()
	returned := false
	defer onGoexit(&returned, func() { n.stop(errLoopEnded) }) // in the middle of an input
	if n.context.Err() == nil {
		n.receive(in)
		n.arm()
	}
	returned = true
	return true
}

// submit gives a message from a stream to the loop and returns the response, or
// nil if there is none. The caller holds a coding place, for refuseMerge.
func (n *Node) submit(ctx context.Context, in *inbound) (*wire.Message, error) {
	n.logMisnamed(in)
	if err := n.admission.vetSender(&in.msg); err != nil {
		return nil, err
	}
	n.admission.vet(&in.msg)
	if refusal := n.admission.refuseMerge(ctx, &in.msg); refusal != nil {
		return refusal, nil
	}
	select {
	case n.inbox <- in:
	case <-n.closing:
		return nil, ErrClosed
	}
	select {
	case response := <-in.reply:
		return response, nil
	case <-n.closing:
		return nil, ErrClosed
	}
}

// unanswered returns why the Machines have not responded to a request, or nil
// if that is not known.
func (n *Node) unanswered(request *wire.Message) error {
	switch {
	case request.Sender.Name == n.directory.Self():
		return errNamesake
	case request.Kind == protocol.User && n.busy(request.Sender.Name):
		return errSlowDelegate
	case request.Kind == protocol.Watch:
		return errWatch
	case request.Kind == protocol.UserState && n.cfg.Machine.MaxStateBytes == 0:
		return errStateless
	}
	return nil
}

// fillState completes a response with the state of the StateDelegate.
func (n *Node) fillState(ctx context.Context, response *wire.Message) error {
	return n.states.fill(ctx, response)
}

// accepted tells the loop that a host has accepted the stream of a ping.
func (n *Node) accepted(seq uint32) { n.failed(failure{seq: seq, accepted: true}) }

// failed tells the loop of a failure.
func (n *Node) failed(f failure) {
	select {
	case n.failures <- f:
	case <-n.closing:
	}
}
