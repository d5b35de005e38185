package node

import (
	"context"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

// addressCheck is the check whether other members reach this node at the address
// that it announces. The lock guards it.
type addressCheck struct {
	ended     chan struct{} // closed at its end; nil if none is pending
	unreached bool          // the result of the last one
	// by is the last member that has not reached the address, and seen the source of
	// the packets that it gets from this node.
	by, seen string
	sharer   Member // the last one that has announced the same address
	sought   string // the announced address for which seekIfUnreached has last acted
}

// checkAddress starts a check through the node at an address, unless this node
// is known to be reached.
func (n *Node) checkAddress(through string) {
	_ = n.input(n.Context, func(now time.Duration) {
		if n.machine.CheckAddress(now, through) && n.check.ended == nil {
			n.check.ended = make(chan struct{})
		}
	})
}

// awaitCheck waits for the end of a pending check. It takes less than eight probe
// timeouts.
func (n *Node) awaitCheck(ctx context.Context) {
	var ended chan struct{}
	if n.do(ctx, func(time.Duration) { ended = n.check.ended }) != nil || ended == nil {
		return
	}
	select {
	case <-ended:
	case <-ctx.Done():
	case <-n.Closing:
	}
}

// addressChecked reports the result of a check to the user, if it is news or Join
// waits for it.
func (n *Node) addressChecked(e *step.Event) {
	before, waits := n.check.unreached, n.check.ended != nil
	if waits {
		close(n.check.ended)
		n.check.ended = nil
	}
	n.check.unreached = n.machine.Unreached()
	if e.By != "" {
		n.check.by, n.check.seen = e.By, support.Printable(e.Text)
	}
	addr := n.machine.Local().Addr
	switch {
	case n.check.unreached && (!before || waits):
		n.Log.Warn("announced address not reached by another member",
			"announced", addr, "seen", n.check.seen, "by", n.check.by, "remedy", advertiseRemedy)
		n.follower.next = min(n.follower.next, n.now())
	case before && !n.check.unreached:
		n.Log.Info("announced address reached again", "announced", addr)
	}
}

// seekIfUnreached lets an isolated node contact its seeds now, if the members
// cannot find it. Other nodes wait for their next round: after a short outage
// of the network, all of them would fetch the member list from the seeds.
//
// It does so once for each address. If that stays wrong, another isolation
// follows each join.
func (n *Node) seekIfUnreached() {
	addr := n.machine.Local().Addr
	reached := n.machine.Reached() && !n.machine.Unreached()
	if n.seeker != nil && !reached && addr != n.check.sought {
		n.check.sought = addr
		n.seeker.Wake()
	}
}

// noteSharedAddress warns of a member that announces the address of this node. It
// has to be the sender of the message in: otherwise it may be an ended process that
// had the address before. No check can tell, since its requests come back here.
func (n *Node) noteSharedAddress(m *Member, in *port.Inbound) {
	if in == nil || in.Msg.Sender.Name != m.Name || !protocol.Live(m.State) || m.Addr != n.machine.Local().Addr {
		return
	}
	if n.check.sharer = *m; n.MayWarn() {
		n.Log.Warn("another member announces the address of this node", "announced", m.Addr, "member", m.Name, "remedy", advertiseRemedy)
	}
}

const advertiseRemedy = "set Config.Advertise to an address at which the hosts of all members reach this one"

// addressProblem returns what is wrong with the announced address, or "". The loop
// calls it.
func (n *Node) addressProblem() string {
	c, addr := &n.check, n.machine.Local().Addr
	sharer, _ := n.machine.Member(c.sharer.Name)
	switch {
	case sharer.Addr == addr && sharer.Epoch == c.sharer.Epoch && !n.machine.Reached():
		return fmt.Sprintf("announces %s, as %s does", addr, sharer.Name)
	case c.unreached:
		return fmt.Sprintf("announces %s, where %s does not reach it; its packets come from %s", addr, c.by, c.seen)
	}
	return ""
}

// addressRemedy returns the remedy for the silence of other members: the usual
// one, unless the address explains it.
func (n *Node) addressRemedy(usual string) string {
	if problem := n.addressProblem(); problem != "" {
		return "this node " + problem + "; " + advertiseRemedy
	}
	return usual
}
