package port

import (
	"testing"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func TestProbesOvertakePayloads(t *testing.T) {
	for kind, room := range map[uint8]uint64{protocol.Broadcast: outboxForBroadcasts, protocol.User: outboxPackets} {
		p := &Port{Env: &support.Env{Counters: new(support.Counters)}, cfg: Config{Codec: codec.Msgpack{}, MessageBytes: 1400}}
		o := &p.outbox
		o.waiting, o.urgent = make(chan *outbound, outboxPackets), make(chan *outbound, urgentPackets) // without a writer
		send := func(kind uint8) error {
			return p.Send(&step.Packet{To: "b", Msg: &wire.Message{Kind: kind}}, false, false)
		}
		for range 2 * outboxPackets {
			_ = send(kind)
		}
		if err := send(protocol.Ack); err != nil || p.Counters.OutboxFull.Load() != 2*outboxPackets-room {
			t.Errorf("an ack: %v; %d packets were dropped", err, p.Counters.OutboxFull.Load())
		}
		if next := p.nextPacket(o.urgent, o.waiting); next.kind != protocol.Ack {
			t.Errorf("a %s is sent before the ack", protocol.KindName(next.kind))
		}
	}
}

func TestOwnDepartureOvertakesNoPayload(t *testing.T) {
	for leaver, want := range map[string]bool{"a": false, "b": true} {
		ping := &wire.Message{Kind: protocol.Ping, Sender: wire.Sender{Name: "a"}}
		ping.Updates = []wire.Update{{Member: wire.Member{Name: leaver, State: wire.Left}}}
		if got := isUrgent(ping); got != want {
			t.Errorf("a ping of a with the departure of %s: urgent %v, want %v", leaver, got, want)
		}
	}
}
