package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Rejoin sends the same requests as Join, but does not end a probation.
func TestRejoinDoesNotEndProbation(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	id := b.m.Rejoin(b.now, addr("d"))
	b.collect()
	asked := of(protocol.Sync, b.packets)
	if len(asked) != 1 || asked[0].To != addr("d") || !asked[0].Stream || asked[0].Msg.Seq != id {
		t.Fatalf("%v", describe(b.packets))
	}
	if !b.m.OnProbation() || b.m.Local().Incarnation != 1 {
		t.Error("it ends probation")
	}
	b.receive("d", wire.Message{Kind: protocol.SyncReply, Seq: id})
	if len(b.events) != 1 || b.events[0].Kind != step.Synced || b.events[0].Seq != id || b.events[0].By != "d" {
		t.Errorf("%+v", b.events)
	}
	if !b.m.OnProbation() {
		t.Error("the answer ends probation")
	}
	b.keepWell(16 * time.Second)
	if b.m.OnProbation() {
		t.Error("probation does not end when it should")
	}
}

// Joins without a response end, and their number is limited.
func TestRejoinIsBounded(t *testing.T) {
	b := newBench(t)
	unanswered := 0
	for range 100 {
		b.m.Rejoin(b.now, addr("silent"))
		b.collect()
		for _, e := range b.events {
			if e.Kind == step.Unanswered {
				unanswered++
			}
		}
	}
	if got := b.m.Stats().JoinsShed; unanswered != 36 || got != 36 {
		t.Errorf("%d were unanswered at once, %d shed; want all but 64", unanswered, got)
	}
}
