package node

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A guest has one rule for a member that responds although it is not alive: it
// joins that member, unless a refutation comes first. The member may be on the
// other side of a partition that has ended, or a restarted process that knows
// no other one. Suspects get their pings from the Machine, and failed members
// from search, until Timing.ForgetAfter has passed. Under the rule FewPackets,
// search uses streams, and a node opens at most one in a round.

// The search runs in steps. These are counted in steps, too.
const (
	// searchSteps is Timing.ReconnectInterval: a step is 1 s by default.
	searchSteps = 10
	// roundSteps is the time between two rounds through all failed members.
	roundSteps = 5
	// recentSteps is the time after a failure in which a member is pinged in
	// each step, since its process may restart.
	recentSteps = 45
	// A member is left alone for refusedSteps after a refusal, and for roundSteps
	// after another join. That doubles up to the maximum while it stays failed.
	refusedSteps, maxRefusedSteps = 60, 960
	maxRetrySteps                 = 30
)

const (
	// searchShare is the average number of members that take each step, in a
	// cluster of any size. So its traffic does not grow with the cluster, and few
	// members join at the same time.
	searchShare = 4
	// maxRecent is the maximum number of pings in a step between two rounds.
	maxRecent = 4
)

// rejoins is the state of that rule.
type rejoins struct {
	lost      lostMembers
	searching bool        // the goroutine of search runs; the turn guards it
	joining   atomic.Bool // there is one join at a time
	joined    atomic.Bool // no round has followed the last one yet
}

func (n *Node) searchStep() time.Duration { return n.cfg.Machine.ReconnectInterval / searchSteps }

// noteLost remembers a member that has failed, and forgets one that has
// returned or left. The caller has the turn.
func (n *Node) noteLost(e *core.Event) {
	if n.layers.guest == nil || e.Kind != core.Changed || n.searchStep() <= 0 {
		return
	}
	r := &n.rejoins
	r.lost.note(n.clock.elapsed(), &e.Before, &e.After)
	if e.After.State == wire.Failed && !r.searching {
		r.searching = true
		n.run(n.search)
	}
}

// search pings failed members until there is none, or this node has left.
func (n *Node) search() {
	r, step := &n.rejoins, n.searchStep()
	var round int64
	for i := n.random.IntN(roundSteps); sleep(between(n.random, step*3/4, step*5/4), n.closing); i++ {
		now, ended := n.clock.elapsed(), true
		_ = n.do(n.context, func(time.Duration) {
			ended = n.hasLeft() || r.lost.expire(now-n.cfg.Timing.ForgetAfter)
			r.searching = !ended
		})
		if ended {
			return
		}
		back := r.lost.takeBack()
		switch {
		case r.joining.Load():
		case n.cfg.Machine.FewPackets:
			if n.takesStep() {
				n.welcomeForeign(back)
			}
			// By the time of day, so that members take turns without a message.
			last := round
			round = time.Now().UnixNano() / int64(roundSteps*step)
			if r.joined.Swap(false) || round != last && n.hasRound(round) {
				count, _ := n.searchers()
				if m, ok := r.lost.pickOne(now, count, n.random); ok {
					n.pingOneLost(m, true)
				}
			}
		case r.joined.Swap(false): // there may be a third side
			n.pingLost(r.lost.pick(now, 0, maxSearched, n.random), false)
		case n.takesStep():
			n.welcomeForeign(back)
			if i%roundSteps == 0 {
				n.pingLost(r.lost.pick(now, 0, maxSearched, n.random), true)
			} else {
				n.pingLost(r.lost.pick(now, now-recentSteps*step, maxRecent, n.random), false)
			}
		}
	}
}

// welcomeForeign helps members of the other protocol that have returned by
// themselves. They do not look for those that they have lost meanwhile.
func (n *Node) welcomeForeign(members []wire.Member) {
	for _, m := range members {
		if n.layers.guest.Foreign(&m) {
			n.welcome(m)
		}
	}
}

// forgotten helps a member that does not list this node, although it should by
// now. Its process has restarted before any member found it failed.
func (n *Node) forgotten(by string) {
	if m, ok := n.directory.Member(by); ok && n.rejoins.lost.renew(n.clock.elapsed(), by, n.cfg.Machine.ReconnectInterval) {
		n.welcome(m)
	}
}

// welcome tells a live member of those that it does not list.
func (n *Node) welcome(m wire.Member) {
	n.runOnce(func() {
		ctx, cancel := context.WithTimeout(n.context, rejoinStreams*n.cfg.StreamTimeout)
		defer cancel()
		if err := n.layers.guest.Welcome(ctx, m); err != nil {
			n.log.debug("reading the list of a member failed", "addr", m.Addr, "error", err)
		}
	}, nil)
}

// searchers returns the number of members that search, this node included, and
// the place of this node among them.
func (n *Node) searchers() (count, place int) {
	count, members := 1, n.directory.List()
	for i := range members {
		if m := &members[i]; m.State == wire.Alive && m.Name != n.directory.Self() && !n.layers.guest.Foreign(m) {
			if count++; m.Name < n.directory.Self() {
				place++
			}
		}
	}
	return count, place
}

// takesStep reports whether this node is among the searchShare of a step.
func (n *Node) takesStep() bool {
	count, _ := n.searchers()
	return n.random.IntN(count) < searchShare
}

// hasRound reports whether this node dials in a round. One node does for each
// failed member, up to searchShare.
func (n *Node) hasRound(round int64) bool {
	count, place := n.searchers()
	share := int64(min(n.rejoins.lost.count(), searchShare))
	return (round*share+int64(place))%int64(count) < share
}

// pingLost pings failed members, and joins the first one that responds. With
// stream, one of them gets a stream too, as a firewall may drop all packets.
func (n *Node) pingLost(members []wire.Member, stream bool) {
	for _, m := range members {
		n.pingOneLost(m, false)
	}
	if stream && len(members) > 0 {
		n.pingOneLost(members[n.random.IntN(len(members))], true)
	}
}

func (n *Node) pingOneLost(m wire.Member, stream bool) {
	n.runOnce(func() {
		ctx, cancel := context.WithTimeout(n.context, roundSteps*n.searchStep())
		defer cancel()
		if n.layers.guest.Responds(ctx, m, stream) {
			n.rejoin(m)
		}
	}, nil)
}

// rejoin joins a member that was not alive when it responded, one at a time.
//
// A member that knows others refutes that by itself, often in the same packet as
// the response. It needs no exchange then, and one could do harm: the user of a
// member that leaves meanwhile may take its state for that of one that stays.
func (n *Node) rejoin(m wire.Member) {
	r := &n.rejoins
	if r.lost.paused(n.clock.elapsed(), m.Name) || !r.joining.CompareAndSwap(false, true) {
		return
	}
	n.runOnce(func() {
		defer r.joining.Store(false)
		if !sleep(n.cfg.Machine.ProbeTimeout, n.closing) || !n.needsJoin(&m) || n.takesPart(n.context) != nil {
			return
		}
		ctx, cancel := context.WithTimeout(n.context, rejoinStreams*n.cfg.StreamTimeout)
		defer cancel()
		n.endRejoin(&m, n.layers.guest.Rejoin(ctx, m))
	}, nil)
}

// applyList merges a member list that the transport has fetched by itself.
func (n *Node) applyList(ctx context.Context, list *wire.Message, from string) error {
	return n.input(ctx, func(now time.Duration) { n.machine.Receive(now, core.Path{Addr: from, Stream: true}, list) })
}

// rejoinStreams is the maximum number of exchanges in such a join.
const rejoinStreams = 3

// needsJoin reports whether a member has not returned by itself.
func (n *Node) needsJoin(m *wire.Member) bool {
	now, known := n.directory.Member(m.Name)
	if !known {
		return n.rejoins.lost.has(m.Name)
	}
	return now.Addr == m.Addr && (now.Incarnation <= m.Incarnation && now.State != wire.Alive || !protocol.Live(now.State))
}

// endRejoin delays the next join of a member, in case this one does not bring it
// back.
func (n *Node) endRejoin(m *wire.Member, err error) {
	r, now, step := &n.rejoins, n.clock.elapsed(), n.searchStep()
	if refusal, ok := errors.AsType[*guest.Refusal](err); ok {
		refusal.Members[m.Name] = true
		r.lost.backOff(now, refusal.Members, refusedSteps*step, maxRefusedSteps*step)
		n.log.info("a failed member responds, but stays apart", "member", m.Name, "addr", m.Addr, "reason", err)
		return
	}
	r.lost.backOff(now, map[string]bool{m.Name: true}, roundSteps*step, maxRetrySteps*step)
	if err != nil {
		n.log.debug("joining a failed member failed", "addr", m.Addr, "error", err)
		return
	}
	r.joined.Store(true)
	n.log.info("joined a member that responds again", "member", m.Name, "addr", m.Addr)
}
