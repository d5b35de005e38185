package core_test

import (
	"slices"
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A sender that was rolled back uses a number again, with another stamp.
func TestStampTellsMessagesApart(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	for _, stage := range []struct {
		stamp     uint32
		delivered bool
	}{{1, true}, {1, false}, {2, true}, {2, false}} {
		msg := wire.Message{Kind: protocol.User, Seq: 7, Target: "self"}
		*protocol.TargetEpoch(&msg), *protocol.Stamp(&msg) = 1, stage.stamp
		b.receive("b", msg)
		if got := slices.ContainsFunc(b.events, func(e step.Event) bool { return e.Kind == step.Delivered }); got != stage.delivered {
			t.Errorf("with the stamp %d it is delivered: %v", stage.stamp, got)
		}
	}
}

// A process with a lower epoch at the address of a member must not keep that alive.
func TestRelayForwardsNoAckOfAnotherProcess(t *testing.T) {
	for epoch, forwarded := range map[uint64]int{1: 0, 5: 1} {
		b, target := newBench(t), claim("c", 0, wire.Alive, "")
		target.Epoch = 5
		b.meet("b")
		b.gossip("b", target)
		b.receive("b", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "c"})
		ping := of(protocol.Ping, b.packets)[0].Msg
		b.receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Seq, Sender: wire.Sender{Name: "c", Epoch: epoch}})
		if acks := of(protocol.Ack, b.packets); len(acks) != forwarded {
			t.Errorf("after an ack of epoch %d: %v", epoch, describe(b.packets))
		}
	}
}

// A probe has a digest, and shows that the announced address works again. Only the
// ping of the check is for the address that is being tried.
func TestOnlyItsOwnPingEndsATrial(t *testing.T) {
	for digest, want := range map[uint32]string{0: "other", 77: addr("self")} {
		b := newBench(t)
		b.m.CheckAddress(b.now, addr("b"))
		b.collect()
		seq := of(protocol.PingReq, b.packets)[0].Msg.Seq
		for range 3 {
			b.receive("b", wire.Message{Kind: protocol.Nack, Seq: seq, Target: "self"})
		}
		b.m.SetOtherAddrs(b.now, []string{"other"})
		ping := wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"}
		*protocol.ViewDigest(&ping) = digest
		if b.receive("b", ping); b.m.Local().Addr != want {
			t.Errorf("after a ping with the digest %d it announces %s, want %s", digest, b.m.Local().Addr, want)
		}
	}
}
