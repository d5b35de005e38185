package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A suspicion from a member list needs two accusers.
func TestTwoConfirmASuspicionOutOfATable(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet("b", "c", "d", "e")
	b.receive("c", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{claim("b", 0, wire.Failed, "")}})
	b.until(time.Second)
	b.want("b", wire.Suspect, 0)
	b.gossip("d", claim("b", 0, wire.Suspect, "d"))
	b.gossip("e", claim("b", 0, wire.Suspect, "e"))
	b.among("d", 10*time.Minute)
	b.want("b", wire.Failed, 0)
}

// The possible second accuser has left.
func TestSecondAccuserLeaves(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.gossip("c")
	name := b.suspectByProbe()
	other := map[string]string{"b": "c", "c": "b"}[name]
	b.gossip(other, claim(other, 1, wire.Left, ""))
	end := b.now + 10*time.Minute
	for b.now < end {
		b.until(min(b.m.Deadline(), end))
		for _, p := range b.packets {
			if p.To == addr("self") { // packets arrive
				b.m.Receive(b.now, step.Path{Addr: addr("self")}, p.Msg)
				b.collect()
			}
		}
	}
	b.want(name, wire.Failed, 0)
}
