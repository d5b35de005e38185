package port

import (
	"testing"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func TestBroadcastsLeaveRoomForProbes(t *testing.T) {
	p := &Port{Env: &support.Env{Counters: new(support.Counters)}, cfg: Config{Codec: codec.Msgpack{}, MessageBytes: 1400}}
	p.outbox.waiting = make(chan *outbound, outboxPackets) // without a writer
	send := func(kind uint8) error {
		return p.Send(&step.Packet{To: "b", Msg: &wire.Message{Kind: kind}}, false, false)
	}
	for range outboxPackets {
		_ = send(protocol.Broadcast)
	}
	if err := send(protocol.Ack); err != nil || p.Counters.OutboxFull.Load() != outboxPackets-outboxForBroadcasts {
		t.Errorf("an ack: %v; %d packets were dropped", err, p.Counters.OutboxFull.Load())
	}
}
