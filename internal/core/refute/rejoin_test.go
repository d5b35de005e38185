package refute_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Rejoin sends the same requests as Join, but does not end a probation.
func TestRejoinDoesNotEndDamping(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	id := b.M.Rejoin(b.Now, coretest.Addr("d"))
	b.Collect()
	asked := coretest.Of(protocol.Sync, b.Packets)
	if len(asked) != 1 || asked[0].To != coretest.Addr("d") || !asked[0].Stream || asked[0].Msg.Seq != id {
		t.Fatalf("%v", coretest.Describe(b.Packets))
	}
	if !b.M.OnProbation() || b.M.Local().Incarnation != 1 {
		t.Error("it ends probation")
	}
	b.Receive("d", wire.Message{Kind: protocol.SyncReply, Seq: id})
	if len(b.Events) != 1 || b.Events[0].Kind != step.Synced || b.Events[0].Seq != id || b.Events[0].By != "d" {
		t.Errorf("%+v", b.Events)
	}
	if !b.M.OnProbation() {
		t.Error("the answer ends probation")
	}
	b.KeepWell(16 * time.Second)
	if b.M.OnProbation() {
		t.Error("probation does not end when it should")
	}
}

// Joins without a response end, and their number is limited.
func TestRejoinIsBounded(t *testing.T) {
	b := coretest.New(t)
	unanswered := 0
	for range 100 {
		b.M.Rejoin(b.Now, coretest.Addr("silent"))
		b.Collect()
		for _, e := range b.Events {
			if e.Kind == step.Unanswered {
				unanswered++
			}
		}
	}
	if got := b.M.Stats().JoinsShed; unanswered != 36 || got != 36 {
		t.Errorf("%d were unanswered at once, %d shed; want all but 64", unanswered, got)
	}
}
