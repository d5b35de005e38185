package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/seek"
	"github.com/swim-go/swim/internal/node/snapshot"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// While a node is down, a process of another cluster may get an address that is
// in its snapshot. A join would merge the two clusters for good. So the node
// first asks for the name there, with a request that changes no member list.

// Recognize returns nil if a member of the snapshot runs at a remembered address.
// Any of them will do: the pods of a cluster may restart with each other's
// addresses. But a former member may have taken its name to another cluster, so it
// has to welcome this node.
func (n seeking) Recognize(ctx context.Context, addr, member string, dialTime time.Duration) error {
	if member == "" {
		return nil
	}
	a := answer{by: member, welcome: n.directory.Live() <= 1}
	if n.cfg.rules.namelessResponses { // but only its target responds to a ping
		_, a.err = n.port.Ask(ctx, dialTime, addr, &wire.Message{Kind: protocol.Ping, Sender: n.directory.Sender(), Target: member})
	} else {
		a = n.askName(ctx, addr, dialTime)
	}
	sought := n.snapshot.Sought(n.cfg.Timing.ForgetAfter)
	if a.err == nil && !slices.ContainsFunc(sought, func(m snapshot.Member) bool { return m.Name == a.by && (a.welcome || !m.Former) }) {
		return fmt.Errorf("%w, %q; add it to the seeds if it is of this one", cause.ErrReused, a.by)
	}
	return a.err
}

// welcomes implements core.Config.Welcomes.
func (n *Node) welcomes(name string) bool {
	_, listed := n.machine.Peer(name)
	return listed || n.snapshot.Has(name) || n.machine.Len() <= 1 && len(n.snapshot.Members()) == 0
}

// knocked returns the answer in the response to a knock.
func knocked(response *wire.Message) answer {
	return answer{by: strings.Clone(response.Sender.Name), welcome: *protocol.Verdict(response) == protocol.Welcome}
}

// maxKnocks is the maximum number of packets that askName sends.
const maxKnocks = max(seek.Knocks, int(seek.SnapshotWait/seek.KnockInterval))

// askName asks for the name of the node at an address. As a join does, it tries
// packets if a stream brings no response.
func (n *Node) askName(ctx context.Context, addr string, dialTime time.Duration) answer {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, streaming, problem := make(chan answer, maxKnocks+1), n.layers.Streams != nil, cause.ErrUnanswered
	timer := support.NewStoppedTimer()
	defer timer.Stop()
	ask := func() {
		a := answer{err: support.ErrNotReturned}
		defer func() { answers <- a }()
		request := &wire.Message{Kind: protocol.Compare, Sender: n.directory.Sender(), Payload: protocol.KnockDigests}
		response, err := n.port.Ask(ctx, dialTime, addr, request)
		if a.err = err; err == nil {
			a = knocked(response)
		}
	}
	if streaming {
		// The loop starts it: the caller may be no goroutine of the node, and
		// must not add one while Close waits for the last.
		if err := n.do(ctx, func(time.Duration) { n.RunOnce(ask, nil) }); err != nil {
			return answer{err: err}
		}
	}
	for round := 0; round <= seek.Knocks || streaming; round++ {
		// If the link comes up late, TCP may repeat its request only after
		// Ready has stopped waiting.
		starting := streaming && round < maxKnocks && n.Elapsed() < seek.SnapshotWait && n.directory.Live() <= 1
		if (round < seek.Knocks || starting) && (round > 0 || !streaming) {
			if err := n.knock(ctx, addr, func(a answer) { answers <- a }); err != nil {
				return answer{err: err}
			}
		}
		timer.Reset(max(seek.KnockInterval, n.cfg.Machine.ProbeTimeout))
		select {
		case a := <-answers:
			if a.err == nil || !cause.IsBlocked(a.err) || dialTime > 0 || cause.Mismatch(a.err) != "" {
				return a
			}
			streaming, problem = false, a.err
		case <-timer.C:
		case <-ctx.Done():
			return answer{err: ctx.Err()}
		}
	}
	return answer{err: problem}
}

// knock asks whether a node runs at addr. The answer has its name.
func (n *Node) knock(ctx context.Context, addr string, responded func(answer)) error {
	return n.input(ctx, func(now time.Duration) {
		seq := n.machine.Knock(now, addr)
		n.waiters.add(seq, waiter{knocked: responded})
		time.AfterFunc(seek.Knocks*max(seek.KnockInterval, n.cfg.Machine.ProbeTimeout), func() {
			_ = n.do(n.Context, func(time.Duration) { n.waiters.remove(seq) })
		})
	})
}
