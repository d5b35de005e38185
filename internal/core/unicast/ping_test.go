package unicast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Only the member itself, by packet, answers a ping for the user.
func TestPingIsAnsweredByTheMemberItself(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.Meet("c")
	for _, name := range []string{"self", "x"} {
		if _, known := b.M.Ping(b.Now, name); known {
			t.Errorf("pings %s", name)
		}
	}
	seq, _ := b.M.Ping(b.Now, "b")
	b.Now += 5 * time.Millisecond
	ack := wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"}
	b.Receive("c", ack)
	b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "b", ack)
	if b.Count(step.Acknowledged) != 0 {
		t.Error("another member, or a stream, has answered")
	}
	b.Receive("b", ack)
	if events := b.M.Events(); len(events) != 1 || events[0].Seq != seq || events[0].Took != 5*time.Millisecond || events[0].By != "b" {
		t.Errorf("%+v", events)
	}
	b.Receive("b", ack)
	if len(b.M.Events()) != 0 {
		t.Error("answered twice")
	}
	if late := b.M.Stats().MessagesLate; late != 3 {
		t.Errorf("%d late messages, want 3", late)
	}
}

// A ping too many ends the oldest one.
func TestPingsAreBounded(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	var seqs []uint32
	for range params.MaxPings + 1 {
		seq, _ := b.M.Ping(b.Now, "b")
		seqs = append(seqs, seq)
	}
	answered := 0
	for _, seq := range seqs {
		b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		answered += b.Count(step.Acknowledged)
	}
	if answered != params.MaxPings || b.M.Stats().MessagesLate != 1 {
		t.Errorf("%d of %d pings were answered", answered, len(seqs))
	}
}
