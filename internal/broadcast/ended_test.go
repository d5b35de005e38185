package broadcast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Lists name three broadcasts of a failed process. The gap is told once, and
// only if this node has known the process alive.
func TestListOfAnEndedProcess(t *testing.T) {
	for how, want := range map[string]int{"failed": 3, "failed in solitude": 3, "failed before the join": 0} {
		b := newBench(t)
		b.meet("other")
		if want > 0 {
			b.meet("gone")
		}
		b.until(time.Minute)
		if how == "failed in solitude" { // without an event
			b.members.others[b.members.find("gone")].State = wire.Failed
		} else {
			b.change("gone", 1, wire.Failed)
		}
		b.until(2 * time.Minute)
		for range 2 {
			b.receive("other", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("gone", 4, 0)}})
			b.until(b.now + time.Minute)
		}
		if missed := int(b.m.Stats().Missed); missed != want {
			t.Errorf("%s: %d missed, want %d", how, missed, want)
		}
	}
}
