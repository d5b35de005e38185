package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/wire"
)

// Some transports make this node a guest in a cluster of another protocol; see
// package guest. Nodes of memberlist are the only ones so far, and the numbers
// here are theirs.

// errGuest reports a call that needs other swim nodes.
var errGuest = errors.New("swim: the Transport joins a cluster of another protocol, which has no counterpart of this call")

// rules adapt a node to a cluster of another protocol, as core.Rules do with
// its Machine. Among swim nodes, none is set.
type rules struct {
	// noBroadcasts: the members do not know the protocol of Broadcast.
	noBroadcasts bool
	// noReceipts: they do not confirm messages, as Send needs it.
	noReceipts bool
	// plainJoins: a join is one stream, and takes no longer. It does not go on
	// in packets or wait for an address check. No ping comes before it, since
	// that could make this node a member.
	plainJoins bool
	// namelessResponses: a response does not name its sender.
	namelessResponses bool
}

// asGuest returns the configuration of a guest.
func (c Config) asGuest(pace guest.Pace) Config {
	m := &c.Machine
	m.Rules = core.Rules{
		WholeLists: true, FewStreams: true, SteadyGossip: true, OneWayGossip: true, TrustedReturns: true, LongAckPayloads: true,
	}
	c.rules = rules{noBroadcasts: true, noReceipts: true, plainJoins: true, namelessResponses: true}
	// A member that does not refute at once is forgotten there.
	m.ReturnDelay = 0
	m.PauseGrace = 0 // the other protocol cannot pass on that a process is paused
	// The others forget a member after this time too, and a restarted process
	// begins again with the lowest incarnation.
	m.ForgetAfter = pace.ForgetAfter
	m.DisableCrashDetection = true
	m.MaxStateBytes = 0 // the transport exchanges the states
	c.Timing.DisableCrashDetection = true
	c.CompressPackets, c.CompressStreams = false, false
	return c
}

// meet tells the transport of a guest about the node.
func (n *Node) meet(t guest.Transport) {
	host := guest.Host{Name: n.directory.Self(), Member: n.directory.Member, Members: n.directory.List}
	host.Message, host.Rejoin = n.guestMessage, n.rejoin
	if n.cfg.Delegate.LocalState != nil {
		host.LocalState, host.MergeState = n.guestState, n.mergeGuestState
	}
	t.Meet(host)
}

// rejoin exchanges member lists with a member that was not alive when it
// responded, one at a time.
//
// A member that knows others refutes that by itself, often in the same packet as
// the response. It needs no exchange then, and one could do harm: the user of a
// member that leaves meanwhile may take its state for that of one that stays.
func (n *Node) rejoin(m wire.Member) {
	if !n.rejoining.CompareAndSwap(false, true) {
		return
	}
	n.runOnce(func() {
		defer n.rejoining.Store(false)
		if !sleep(n.cfg.Machine.ProbeTimeout, n.closing) {
			return
		}
		if now, _ := n.directory.Member(m.Name); now.Incarnation > m.Incarnation {
			return
		}
		ctx, cancel := context.WithTimeout(n.context, n.cfg.StreamTimeout)
		defer cancel()
		if err := n.join(ctx, m.Addr, 0, (*core.Machine).Rejoin); err != nil {
			n.log.debug("joining a failed member failed", "addr", m.Addr, "error", err)
		}
	}, nil)
}

// guestMessage queues a message for the user.
func (n *Node) guestMessage(name, addr string, payload []byte) {
	from, ok := n.directory.Member(name)
	if !ok {
		from = wire.Member{Addr: addr, State: wire.Alive}
	}
	_ = n.do(n.context, func(time.Duration) {
		if n.cfg.Delegate.Message == nil {
			n.counters.Unexpected.Add(1)
			return
		}
		n.delivery.message(from, payload)
	})
}

// guestState returns the state of the user, or none if the Delegate is too slow.
func (n *Node) guestState(join bool) (own []byte) {
	ctx, cancel := context.WithTimeout(n.context, n.cfg.StreamTimeout/stateShare)
	defer cancel()
	var state []byte
	err := n.delivery.awaitStateCall(ctx, func(d *Delegate) { state = slices.Clone(d.LocalState(join)) })
	if err != nil || len(state) > guest.MaxStateBytes {
		if err == nil {
			n.counters.StatesOversized.Add(1)
			err = errStateSize
		}
		n.log.warn("the state of the StateDelegate was not sent", "error", err)
		return nil
	}
	n.counters.StatesSent.Add(1)
	return state
}

func (n *Node) mergeGuestState(from string, state []byte, join bool) {
	ctx, cancel := context.WithTimeout(n.context, n.cfg.StreamTimeout/stateShare)
	defer cancel()
	member, ok := n.directory.Member(from)
	if !ok { // it has just joined, or its list does not tell its name
		member = wire.Member{Name: from, State: wire.Alive}
	}
	if err := n.delivery.awaitStateCall(ctx, func(d *Delegate) { d.MergeState(&member, state, join) }); err != nil {
		n.log.warn("the state of a member was not merged", "from", from, "error", err)
		return
	}
	n.counters.StatesMerged.Add(1)
}
