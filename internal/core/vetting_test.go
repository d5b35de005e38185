package core_test

import (
	"slices"
	"testing"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// admitted returns a strict Machine that lists epoch 2 of x.
func admitted(t *testing.T) *bench {
	b, x := newBench(t, strict), tokened(claim("x", 0, wire.Alive, ""), "good")
	x.Epoch = 2
	b.answer("x", x)
	return b
}

func (b *bench) hasEvent(kind step.EventKind) bool {
	return slices.ContainsFunc(b.events, func(e step.Event) bool { return e.Kind == kind })
}

// Another process with the name of a member ends no probe, is no contact, and
// has no message delivered. It does end a ping of the user.
func TestRestartNeedsAdmission(t *testing.T) {
	for epoch, listed := range map[uint64]bool{1: false, 2: true, 3: false} {
		b, x := admitted(t), wire.Sender{Name: "x", Epoch: epoch}
		b.receive("x", wire.Message{Kind: protocol.Ack, Sender: x, Seq: b.next(protocol.Ping).Msg.Seq})
		if acked := b.m.Stats().ProbesAcked; (acked == 1) != listed {
			t.Errorf("epoch %d: %d probes acked", epoch, acked)
		}
		if since, _ := b.m.Silence(b.now); (since == 0) != listed {
			t.Errorf("epoch %d: no answer for %v", epoch, since)
		}
		user := wire.Message{Kind: protocol.User, Sender: x, Target: "self"}
		*protocol.TargetEpoch(&user) = 1
		if b.receive("x", user); b.hasEvent(step.Delivered) != listed || (b.m.Stats().ClaimsRefused == 0) != listed {
			t.Errorf("epoch %d: a message causes %+v", epoch, b.events)
		}
		seq, _ := b.m.Ping(b.now, "x")
		if b.receive("x", wire.Message{Kind: protocol.Ack, Sender: x, Seq: seq}); !b.hasEvent(step.Acknowledged) {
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
		b, own := admitted(t), claim("x", 0, wire.Alive, "")
		if test.accused {
			b.gossip("z", wire.Update{From: "z", Member: wire.Member{Name: "x", Addr: own.Addr, Token: "good", Epoch: 2, State: wire.Suspect}})
		}
		own.Epoch = 3
		seq := b.m.Join(b.now, addr("x"))
		b.receive("x", wire.Message{
			Kind: test.kind, Seq: seq, Target: test.target, Sender: wire.Sender{Name: "x", Epoch: 3},
			Updates: []wire.Update{tokened(claim("y", 0, wire.Alive, ""), "good"), own},
		})
		if _, known := b.m.Member("y"); known == test.dropped || (b.m.Stats().ClaimsRefused == 2) != test.dropped {
			t.Errorf("%+v: y is known: %v; %d updates refused", test, known, b.m.Stats().ClaimsRefused)
		}
		switch test.kind {
		case protocol.Sync:
			b.only(protocol.Refusal)
		case protocol.SyncReply:
			if e := b.events; len(e) != 1 || e[0].Kind != step.Refused || e[0].Seq != seq || e[0].By != "self" || e[0].Text != "no good token" {
				t.Errorf("the join ends with %+v", e)
			}
		}
	}
}

func TestSenderIsVettedOnce(t *testing.T) {
	calls := 0
	b := newBench(t, func(c *core.Config) { c.Admit = func(wire.Member) error { calls++; return nil } })
	b.receive("x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{claim("x", 0, wire.Alive, ""), claim("y", 0, wire.Alive, "")}})
	if calls != 2 {
		t.Errorf("%d calls of Admit for two members", calls)
	}
}
