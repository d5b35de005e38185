package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// The suspicion arrives before the departure that it stands for.
func TestSecondHandAfterTable(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes, func(c *core.Config) { c.Identified = true })
	hear := func(sender string, msg wire.Message) {
		b.ReceiveFrom(step.Path{Addr: coretest.Addr(sender), Identity: sender}, sender, msg)
	}
	for _, name := range []string{"b", "c", "d"} {
		hear(name, wire.Message{Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update(name, 0, wire.Alive, "")}})
	}
	// c knows from another member that b has left, and sends its list.
	hear("c", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{coretest.Update("b", 1, wire.Suspect, "")}})
	hear("d", wire.Message{Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update("b", 1, wire.Left, "")}})
	b.KeepWell(3 * time.Second) // less than an unconfirmed suspicion
	b.Want("b", wire.Left, 1)
}

// A rolling deployment with verified senders: one member leaves, another joins.
func TestJoinerDuringSecondHandDeparture(t *testing.T) {
	testenv.Long(t)
	for i, wait := range []int{100, 300, 500, 800, 1000, 1200, 1500, 1800, 2100, 2500} {
		s := sim.New(uint64(i + 1))
		s.Configure = func(_ *sim.Node, c *core.Config) { c.Identified = true }
		coretest.ClusterOf(t, s, 16)
		gone := s.Node("n5")
		s.Leave(gone)
		s.At(s.Now()+50*time.Millisecond, func() { s.Crash(gone) })
		s.Run(s.Now() + time.Duration(wait)*time.Millisecond)
		j := s.Start("joiner")
		s.Join(j, fmt.Sprint("n", 7))
		s.Run(s.Now() + 5*time.Minute)
		for _, n := range s.Nodes() {
			if m, ok := n.M.Member("n5"); n.Up() && ok && m.State != wire.Left {
				t.Errorf("joined %d ms after the departure: 5 minutes later %s holds n5 for %v; agrees %v", wait, n.Name, m.State, n.M.Agrees())
			}
		}
	}
}

// A departure reported by another member leaves time for the response to the
// final probe.
func TestSecondHandLeavesTheFinalProbeItsTime(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes, func(c *core.Config) { c.Identified = true })
	hear := func(sender string, msg wire.Message) {
		b.ReceiveFrom(step.Path{Addr: coretest.Addr(sender), Identity: sender}, sender, msg)
	}
	for _, name := range []string{"b", "c", "d", "e"} {
		hear(name, wire.Message{Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update(name, 0, wire.Alive, "")}})
	}
	hear("c", wire.Message{Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update("b", 0, wire.Suspect, "c")}})
	// Without a confirmation it is postponed again and again.
	var called time.Duration
	for end := b.Now + 2*time.Minute; b.Now < end; {
		b.Until(min(b.M.Deadline(), end))
		if len(coretest.Of(protocol.PingReq, b.Packets)) > 0 {
			called = b.Now
		}
		hear("d", wire.Message{Kind: protocol.Gossip})
		if called == b.Now && called > time.Minute {
			break
		}
	}
	b.Want("b", wire.Suspect, 0)
	b.Until(b.Now + 5*time.Millisecond)
	hear("d", wire.Message{Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update("b", 0, wire.Left, "")}})
	b.Until(b.Now + 10*time.Millisecond)
	b.Want("b", wire.Suspect, 0)
}

// A member has left by hearsay, and the others follow. The last node is alone
// before that suspicion ends, and reports no failure.
func TestSecondHandDepartureWhileAlone(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Identified, c.SuspicionMult = true, 100 })
	tell := func(by string, u wire.Update) {
		b.ReceiveFrom(step.Path{Addr: coretest.Addr(by), Identity: by}, by, wire.Message{Kind: protocol.Gossip, Updates: []wire.Update{u}})
	}
	tell("b", coretest.Update("b", 0, wire.Alive, ""))
	tell("c", coretest.Update("c", 0, wire.Alive, ""))
	tell("c", coretest.Update("b", 1, wire.Left, ""))
	tell("c", coretest.Update("c", 1, wire.Left, ""))
	b.Until(time.Minute)
	b.Want("b", wire.Left, 1)
}
