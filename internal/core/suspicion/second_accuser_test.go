package suspicion_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// A suspicion from a member list needs two accusers.
func TestTwoConfirmASuspicionOutOfATable(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d", "e")
	b.Receive("c", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{coretest.Update("b", 0, wire.Failed, "")}})
	b.Until(time.Second)
	b.Want("b", wire.Suspect, 0)
	b.Gossip("d", coretest.Update("b", 0, wire.Suspect, "d"))
	b.Gossip("e", coretest.Update("b", 0, wire.Suspect, "e"))
	b.Among("d", 10*time.Minute)
	b.Want("b", wire.Failed, 0)
}

// The possible second accuser has left.
func TestSecondAccuserLeaves(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	b.Gossip("c")
	name := b.SuspectByProbe()
	other := map[string]string{"b": "c", "c": "b"}[name]
	b.Gossip(other, coretest.Update(other, 1, wire.Left, ""))
	end := b.Now + 10*time.Minute
	for b.Now < end {
		b.Until(min(b.M.Deadline(), end))
		for _, p := range b.Packets {
			if p.To == coretest.Addr("self") { // packets arrive
				b.M.Receive(b.Now, step.Path{Addr: coretest.Addr("self")}, p.Msg)
				b.Collect()
			}
		}
	}
	b.Want(name, wire.Failed, 0)
}

// A greater cause is gossiped, also while the first accusation of the same
// accuser is still queued.
func TestGreaterCauseIsGossiped(t *testing.T) {
	for _, accuser := range []string{"self", "b"} {
		b := coretest.New(t)
		b.Meet("a", "b", "c", "d")
		if accuser == "self" {
			b.SuspectByProbe()
			b.M.Accuse(b.Now, "a", 1)
		} else {
			u := coretest.Update("a", 0, wire.Suspect, accuser)
			b.Gossip("c", coretest.Unanswered(u))
			u.Cause = wire.Ended
			b.Gossip("c", u)
		}
		if got := b.Next(protocol.Gossip).Msg.Updates; len(got) != 1 || got[0].Cause != wire.Ended || got[0].From != accuser {
			t.Errorf("accused by %s: gossips %+v", accuser, got)
		}
	}
}

// The process of a member ends after it has left. Members that heard only of
// that end would declare it failed.
func TestGreaterCauseKeepsAQueuedDeparture(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Identified = true })
	b.Meet("a", "b", "c", "d")
	b.Gossip("b", coretest.Update("a", 1, wire.Left, ""))
	b.M.Accuse(b.Now, "a", 1)
	if got := b.Next(protocol.Gossip).Msg.Updates; len(got) != 1 || got[0].State != wire.Left {
		t.Errorf("gossips %+v", got)
	}
}

func TestGreaterCauseKeepsTheOtherAccusers(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c", "d")
	u := coretest.Update("a", 0, wire.Suspect, "b")
	b.Gossip("d", u, coretest.Update("a", 0, wire.Suspect, "c"))
	u.Cause = wire.Ended
	b.Gossip("d", u)
	causes := map[string]wire.Cause{}
	for _, u := range coretest.About("a", coretest.Of(protocol.Gossip, coretest.Plain(b.Until(b.Now+100*time.Millisecond)))) {
		causes[u.From] = u.Cause
	}
	if causes["b"] != wire.Ended || causes["c"] != wire.Ended {
		t.Errorf("gossips the accusers and causes %v", causes)
	}
}

// A failure is passed on while this node checks it, and not again afterwards.
func TestGreaterCauseKeepsAQueuedFailure(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c", "d")
	u := coretest.Update("a", 0, wire.Suspect, "b")
	b.Gossip("b", u, coretest.Update("a", 0, wire.Failed, "b"))
	u.Cause = wire.Ended
	b.Gossip("b", u)
	if got := b.Next(protocol.Gossip).Msg.Updates; len(got) != 1 || got[0].State != wire.Failed {
		t.Errorf("gossips %+v", got)
	}
}
