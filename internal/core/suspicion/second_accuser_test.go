package suspicion_test

import (
	"testing"
	"time"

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
