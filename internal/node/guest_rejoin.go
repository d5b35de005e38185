package node

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/support"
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

// search pings the failed members of a guest, and joins the members that
// respond.
type search struct {
	*support.Env
	node      *Node
	cfg       *Config
	guest     guest.Transport
	directory *directory.Directory

	lost      lostMembers
	searching bool        // the goroutine of pingAll runs; the node's lock guards it
	joining   atomic.Bool // there is one join at a time
	joined    atomic.Bool // no round has followed the last one yet
}

func (s *search) step() time.Duration { return s.cfg.Machine.ReconnectInterval / searchSteps }

// noteLost remembers a member that has failed, and forgets one that has
// returned or left. The caller holds the lock.
func (s *search) noteLost(e *step.Event) {
	if e.Kind != step.Changed || s.step() <= 0 {
		return
	}
	s.lost.note(s.Elapsed(), &e.Before, &e.After)
	if e.After.State == wire.Failed && !s.searching {
		s.searching = true
		s.Run(s.pingAll)
	}
}

// pingAll pings failed members until there is none, or this node has left.
func (s *search) pingAll() {
	step := s.step()
	var round int64
	for i := s.Random.IntN(roundSteps); support.Sleep(support.Between(s.Random, step*3/4, step*5/4), s.Closing); i++ {
		now, ended := s.Elapsed(), true
		_ = s.node.do(s.Context, func(time.Duration) {
			ended = s.node.hasLeft() || s.lost.expire(now-s.cfg.Timing.ForgetAfter)
			s.searching = !ended
		})
		if ended {
			return
		}
		back := s.lost.takeBack()
		switch {
		case s.joining.Load():
		case s.cfg.Machine.FewPackets:
			if s.takesStep() {
				s.welcomeForeign(back)
			}
			// By the time of day, so that members take turns without a message.
			last := round
			round = time.Now().UnixNano() / int64(roundSteps*step)
			if s.joined.Swap(false) || round != last && s.hasRound(round) {
				count, _ := s.searchers()
				if m, ok := s.lost.pickOne(now, count, s.Random); ok {
					s.pingOneLost(m, true)
				}
			}
		case s.joined.Swap(false): // there may be a third side
			s.pingLost(s.lost.pick(now, 0, maxSearched, s.Random), false)
		case s.takesStep():
			s.welcomeForeign(back)
			if i%roundSteps == 0 {
				s.pingLost(s.lost.pick(now, 0, maxSearched, s.Random), true)
			} else {
				s.pingLost(s.lost.pick(now, now-recentSteps*step, maxRecent, s.Random), false)
			}
		}
	}
}

// welcomeForeign helps members of the other protocol that have returned by
// themselves. They do not look for those that they have lost meanwhile.
func (s *search) welcomeForeign(members []wire.Member) {
	for _, m := range members {
		if s.guest.Foreign(&m) {
			s.welcome(m)
		}
	}
}

// forgotten helps a member that does not list this node, although it should by
// now. Its process has restarted before any member found it failed.
func (s *search) forgotten(by string) {
	if m, ok := s.directory.Member(by); ok && s.lost.renew(s.Elapsed(), by, s.cfg.Machine.ReconnectInterval) {
		s.welcome(m)
	}
}

// welcome tells a live member of those that it does not list.
func (s *search) welcome(m wire.Member) {
	s.RunOnce(func() {
		ctx, cancel := context.WithTimeout(s.Context, rejoinStreams*s.cfg.StreamTimeout)
		defer cancel()
		if err := s.guest.Welcome(ctx, m); err != nil {
			s.Log.Debug("reading the list of a member failed", "addr", m.Addr, "error", err)
		}
	}, nil)
}

// searchers returns the number of members that search, this node included, and
// the place of this node among them.
func (s *search) searchers() (count, place int) {
	count = 1
	var m wire.Member // escapes, so there is one for the whole loop
	for m = range s.directory.All() {
		if m.State == wire.Alive && m.Name != s.directory.Self() && !s.guest.Foreign(&m) {
			if count++; m.Name < s.directory.Self() {
				place++
			}
		}
	}
	return count, place
}

// takesStep reports whether this node is among the searchShare of a step.
func (s *search) takesStep() bool {
	count, _ := s.searchers()
	return s.Random.IntN(count) < searchShare
}

// hasRound reports whether this node dials in a round. One node does for each
// failed member, up to searchShare.
func (s *search) hasRound(round int64) bool {
	count, place := s.searchers()
	share := int64(min(s.lost.count(), searchShare))
	return (round*share+int64(place))%int64(count) < share
}

// pingLost pings failed members, and joins the first one that responds. With
// stream, one of them gets a stream too, as a firewall may drop all packets.
func (s *search) pingLost(members []wire.Member, stream bool) {
	for _, m := range members {
		s.pingOneLost(m, false)
	}
	if stream && len(members) > 0 {
		s.pingOneLost(members[s.Random.IntN(len(members))], true)
	}
}

func (s *search) pingOneLost(m wire.Member, stream bool) {
	s.RunOnce(func() {
		ctx, cancel := context.WithTimeout(s.Context, roundSteps*s.step())
		defer cancel()
		if s.guest.Responds(ctx, m, stream) {
			s.rejoin(m)
		}
	}, nil)
}

// rejoin joins a member that was not alive when it responded, one at a time.
//
// A member that knows others refutes that by itself, often in the same packet as
// the response. It needs no exchange then, and one could do harm: the user of a
// member that leaves meanwhile may take its state for that of one that stays.
func (s *search) rejoin(m wire.Member) {
	if s.lost.paused(s.Elapsed(), m.Name) || !s.joining.CompareAndSwap(false, true) {
		return
	}
	s.RunOnce(func() {
		defer s.joining.Store(false)
		if !support.Sleep(s.cfg.Machine.ProbeTimeout, s.Closing) || !s.needsJoin(&m) || s.node.takesPart(s.Context) != nil {
			return
		}
		ctx, cancel := context.WithTimeout(s.Context, rejoinStreams*s.cfg.StreamTimeout)
		defer cancel()
		s.endRejoin(&m, s.guest.Rejoin(ctx, m))
	}, nil)
}

// rejoinStreams is the maximum number of exchanges in such a join.
const rejoinStreams = 3

// needsJoin reports whether a member has not returned by itself.
func (s *search) needsJoin(m *wire.Member) bool {
	now, known := s.directory.Member(m.Name)
	if !known {
		return s.lost.has(m.Name)
	}
	return now.Addr == m.Addr && (now.Incarnation <= m.Incarnation && now.State != wire.Alive || !protocol.Live(now.State))
}

// endRejoin delays the next join of a member, in case this one does not bring it
// back.
func (s *search) endRejoin(m *wire.Member, err error) {
	now, step := s.Elapsed(), s.step()
	if refusal, ok := errors.AsType[*guest.Refusal](err); ok {
		refusal.Members[m.Name] = true
		s.lost.backOff(now, refusal.Members, refusedSteps*step, maxRefusedSteps*step)
		s.Log.Info("a failed member responds, but stays apart", "member", m.Name, "addr", m.Addr, "reason", err)
		return
	}
	s.lost.backOff(now, map[string]bool{m.Name: true}, roundSteps*step, maxRetrySteps*step)
	if err != nil {
		s.Log.Debug("joining a failed member failed", "addr", m.Addr, "error", err)
		return
	}
	s.joined.Store(true)
	s.Log.Info("joined a member that responds again", "member", m.Name, "addr", m.Addr)
}
