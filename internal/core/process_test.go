package core_test

import (
	"slices"
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// A sender that was rolled back uses a number again, with another stamp.
func TestStampTellsMessagesApart(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	for _, stage := range []struct {
		stamp     uint32
		delivered bool
	}{{1, true}, {1, false}, {2, true}, {2, false}} {
		msg := wire.Message{Kind: protocol.User, Seq: 7, Target: "self"}
		*protocol.TargetEpoch(&msg), *protocol.Stamp(&msg) = 1, stage.stamp
		b.Receive("b", msg)
		if got := slices.ContainsFunc(b.Events, func(e step.Event) bool { return e.Kind == step.Delivered }); got != stage.delivered {
			t.Errorf("with the stamp %d it is delivered: %v", stage.stamp, got)
		}
	}
}

// A process with a lower epoch at the address of a member must not keep that alive.
func TestRelayForwardsNoAckOfAnotherProcess(t *testing.T) {
	for epoch, forwarded := range map[uint64]int{1: 0, 5: 1} {
		b, target := coretest.New(t), coretest.Update("c", 0, wire.Alive, "")
		target.Epoch = 5
		b.Meet("b")
		b.Gossip("b", target)
		b.Receive("b", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "c"})
		ping := coretest.Of(protocol.Ping, b.Packets)[0].Msg
		b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Seq, Sender: wire.Sender{Name: "c", Epoch: epoch}})
		if acks := coretest.Of(protocol.Ack, b.Packets); len(acks) != forwarded {
			t.Errorf("after an ack of epoch %d: %v", epoch, coretest.Describe(b.Packets))
		}
	}
}
