package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Only the member itself, by packet, answers a ping for the user.
func TestPingIsAnsweredByTheMemberItself(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.meet("c")
	for _, name := range []string{"self", "x"} {
		if _, known := b.m.Ping(b.now, name); known {
			t.Errorf("pings %s", name)
		}
	}
	seq, _ := b.m.Ping(b.now, "b")
	b.now += 5 * time.Millisecond
	ack := wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"}
	b.receive("c", ack)
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "b", ack)
	if b.count(step.Acknowledged) != 0 {
		t.Error("another member, or a stream, has answered")
	}
	b.receive("b", ack)
	if events := b.m.Events(); len(events) != 1 || events[0].Seq != seq || events[0].Took != 5*time.Millisecond || events[0].By != "b" {
		t.Errorf("%+v", events)
	}
	b.receive("b", ack)
	if len(b.m.Events()) != 0 {
		t.Error("answered twice")
	}
	if late := b.m.Stats().MessagesLate; late != 3 {
		t.Errorf("%d late messages, want 3", late)
	}
}

// A ping too many ends the oldest one.
func TestPingsAreBounded(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	var seqs []uint32
	for range params.MaxPings + 1 {
		seq, _ := b.m.Ping(b.now, "b")
		seqs = append(seqs, seq)
	}
	answered := 0
	for _, seq := range seqs {
		b.receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		answered += b.count(step.Acknowledged)
	}
	if answered != params.MaxPings || b.m.Stats().MessagesLate != 1 {
		t.Errorf("%d of %d pings were answered", answered, len(seqs))
	}
}
