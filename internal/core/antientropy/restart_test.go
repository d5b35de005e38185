package antientropy_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// A message from a restarted member brings about a comparison at once, in which
// this node introduces itself. The member may know nobody.
func TestRestartedMemberIsCompared(t *testing.T) {
	second := wire.Sender{Name: "x", Epoch: 2}
	moved := step.Path{Addr: "elsewhere"}
	for what, test := range map[string]struct {
		from step.Path
		msg  wire.Message
		to   string // of the Compare, or "" if there is none
	}{
		"a ping":               {moved, wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"}, "elsewhere"},
		"a ping over a stream": {step.Path{Addr: "its port", Stream: true}, wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"}, coretest.Addr("x")},
		"a refutation":         {moved, wire.Message{Kind: protocol.Gossip}, "elsewhere"},
		"a join":               {step.Path{Addr: "its port", Stream: true}, wire.Message{Kind: protocol.Sync, Seq: 1}, ""},
		"a message of the earlier process": {
			moved, wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "x", Epoch: 1}}, "",
		},
	} {
		b := coretest.New(t)
		b.Meet("x", "y")
		if test.msg.Sender.Name == "" {
			test.msg.Sender = second
		}
		b.ReceiveFrom(test.from, "x", test.msg)
		compares := coretest.Of(protocol.Compare, b.Packets)
		if test.to == "" {
			if len(compares) > 0 {
				t.Errorf("%s brings about %v", what, coretest.Describe(compares))
			}
			continue
		}
		if len(compares) != 1 || compares[0].To != test.to {
			t.Fatalf("%s brings about %v, want a Compare to %s", what, coretest.Describe(b.Packets), test.to)
		}
		b.ReceiveFrom(test.from, "x", wire.Message{
			Kind: protocol.Comparison, Seq: compares[0].Msg.Seq, Sender: second, Payload: []byte{1},
		})
		if rows := b.Only(protocol.Sync); len(coretest.About("self", []step.Packet{rows})) != 1 || rows.To != test.to {
			t.Errorf("%s: then it sends %+v to %s", what, rows.Msg, rows.To)
		}
	}
}

// A forged packet of a restarted member keeps no other comparison from starting.
func TestForgedRestartYields(t *testing.T) {
	b := coretest.New(t, coretest.Comparing)
	b.Meet("x", "y")
	first := b.Next(protocol.Compare)
	b.Compare(first.Msg.Seq, 0, 0)
	due := first.At + 10*time.Second
	b.Until(due - 100*time.Millisecond)
	forged := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "x", Epoch: 2}}
	b.ReceiveFrom(step.Path{Addr: "nowhere"}, "x", forged)
	b.Only(protocol.Compare)
	b.ReceiveFrom(step.Path{Addr: "nowhere"}, "x", forged)
	if len(coretest.Of(protocol.Compare, b.Packets)) > 0 {
		t.Error("a second one brings about another comparison")
	}
	if q := b.Next(protocol.Compare); q.At != due || q.To == "nowhere" {
		t.Errorf("the next comparison is at %v with %s, want %v and a member", q.At, q.To, due)
	}
}

// In a full table, a message of a restarted member may replace the member itself.
func TestReplacedRestartIsNotCompared(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.MaxMembers = 3 })
	b.Meet("x", "y")
	b.Gossip("y", coretest.Proved(coretest.Update("x", 0, wire.Failed, "y")))
	b.Receive("x", wire.Message{
		Kind: protocol.Gossip, Sender: wire.Sender{Name: "x", Epoch: 2}, Updates: []wire.Update{coretest.Update("z", 0, wire.Alive, "")},
	})
	if b.State("x") != 0 || len(coretest.Of(protocol.Compare, b.Packets)) > 0 {
		t.Errorf("x is %v, and there are %v", b.State("x"), coretest.Describe(b.Packets))
	}
}
