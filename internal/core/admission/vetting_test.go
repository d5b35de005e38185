package admission_test

import (
	"slices"
	"testing"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// admitted returns a strict Machine that lists epoch 2 of x.
func admitted(t *testing.T) *coretest.Bench {
	b, x := coretest.New(t, strict), tokened(coretest.Update("x", 0, wire.Alive, ""), "good")
	x.Epoch = 2
	b.Answer("x", x)
	return b
}

func hasEvent(b *coretest.Bench, kind step.EventKind) bool {
	return slices.ContainsFunc(b.Events, func(e step.Event) bool { return e.Kind == kind })
}

// Another process with the name of a member ends no probe, is no contact, and
// has no message delivered. It does end a ping of the user.
func TestRestartNeedsAdmission(t *testing.T) {
	for epoch, listed := range map[uint64]bool{1: false, 2: true, 3: false} {
		b, x := admitted(t), wire.Sender{Name: "x", Epoch: epoch}
		b.Receive("x", wire.Message{Kind: protocol.Ack, Sender: x, Seq: b.Next(protocol.Ping).Msg.Seq})
		if acked := b.M.Stats().ProbesAcked; (acked == 1) != listed {
			t.Errorf("epoch %d: %d probes acked", epoch, acked)
		}
		if since := b.M.Standing(b.Now).Silence; (since == 0) != listed {
			t.Errorf("epoch %d: no answer for %v", epoch, since)
		}
		user := wire.Message{Kind: protocol.User, Sender: x, Target: "self"}
		*protocol.TargetEpoch(&user) = 1
		if b.Receive("x", user); hasEvent(b, step.Delivered) != listed || (b.M.Stats().ClaimsRefused == 0) != listed {
			t.Errorf("epoch %d: a message causes %+v", epoch, b.Events)
		}
		seq, _ := b.M.Ping(b.Now, "x")
		if b.Receive("x", wire.Message{Kind: protocol.Ack, Sender: x, Seq: seq}); !hasEvent(b, step.Acknowledged) {
			t.Errorf("epoch %d: the ping of the user goes on", epoch)
		}
	}
}

// The other updates of a rejected sender are dropped if they could merge two
// clusters, or if the sender is accused.
func TestRejectedSenderBringsNoMembers(t *testing.T) {
	for _, test := range []struct {
		kind    uint8
		target  string
		accused bool
		dropped bool
	}{
		{kind: protocol.Sync, dropped: true},
		{kind: protocol.SyncReply, dropped: true},
		{kind: protocol.PingReq, target: "x", dropped: true},
		{kind: protocol.PingReq, target: "z"},
		{kind: protocol.Gossip, accused: true, dropped: true},
		{kind: protocol.Gossip},
	} {
		b, own := admitted(t), coretest.Update("x", 0, wire.Alive, "")
		if test.accused {
			b.Gossip("z", wire.Update{From: "z", Member: wire.Member{Name: "x", Addr: own.Addr, Token: "good", Epoch: 2, State: wire.Suspect}})
		}
		own.Epoch = 3
		seq := b.M.Join(b.Now, coretest.Addr("x"))
		b.Receive("x", wire.Message{
			Kind: test.kind, Seq: seq, Target: test.target, Sender: wire.Sender{Name: "x", Epoch: 3},
			Updates: []wire.Update{tokened(coretest.Update("y", 0, wire.Alive, ""), "good"), own},
		})
		if _, known := b.M.Member("y"); known == test.dropped || (b.M.Stats().ClaimsRefused == 2) != test.dropped {
			t.Errorf("%+v: y is known: %v; %d updates refused", test, known, b.M.Stats().ClaimsRefused)
		}
		switch test.kind {
		case protocol.Sync:
			b.Only(protocol.Refusal)
		case protocol.SyncReply:
			if e := b.Events; len(e) != 1 || e[0].Kind != step.Refused || e[0].Seq != seq || e[0].By != "self" || e[0].Text != "no good token" {
				t.Errorf("the join ends with %+v", e)
			}
		}
	}
}

func TestSenderIsVettedOnce(t *testing.T) {
	calls := 0
	b := coretest.New(t, func(c *core.Config) { c.Admit = func(wire.Member) error { calls++; return nil } })
	b.Receive("x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{coretest.Update("x", 0, wire.Alive, ""), coretest.Update("y", 0, wire.Alive, "")}})
	if calls != 2 {
		t.Errorf("%d calls of Admit for two members", calls)
	}
}
