package broadcast_test

import (
	"testing"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A node notices broadcasts in its name that it has not sent.
func TestForgedBroadcastIsNoticed(t *testing.T) {
	for _, kind := range []uint8{protocol.Broadcast, protocol.Fetch} {
		b := newBench(t)
		b.meet("x")
		b.broadcast("c", "", []byte("p"))
		say := func(seq uint64) {
			forged := wire.Broadcast{Origin: "self", Epoch: 1, Seq: seq, Channel: "c", Payload: []byte("p")}
			if kind == protocol.Fetch {
				forged = know("self", seq+1, 0)
			}
			b.receive("x", wire.Message{Kind: kind, Broadcasts: []wire.Broadcast{forged}})
		}
		if say(1); b.m.Forged() {
			t.Errorf("%s: its own was taken for forged", protocol.KindName(kind))
		}
		if say(2); !b.m.Forged() {
			t.Errorf("%s: a forged one is not noticed", protocol.KindName(kind))
		}
	}
}
