package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A firewall rejects the streams to the only other member, and a few pings in a row are
// lost. That is no crash. If all are lost, it is one.
func TestRefusalNeedsManyLostPings(t *testing.T) {
	for _, lost := range []int{1, 2, 3, 4, 1000} {
		b := newBench(t)
		b.meet("b")
		pings, failed := 0, false
		for b.now < 6*time.Second {
			for out := plain(b.until(b.m.Deadline())); len(out) > 0; out = out[1:] {
				failed = failed || b.state("b") == wire.Failed
				switch p := out[0]; {
				case p.Msg.Kind != protocol.Ping:
				case p.Stream:
					b.m.Unsent(b.now, p.Msg.Seq, core.PortClosed)
					b.collect()
					out = append(out, b.packets...)
				case pings < lost:
					pings++
				default:
					b.receive("b", wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq})
				}
			}
		}
		if want := lost == 1000; failed != want || (b.m.Stats().SuspicionsRaised > 0) != want {
			t.Errorf("%d pings lost: failed = %t, want %t; %d suspicions", lost, failed, want, b.m.Stats().SuspicionsRaised)
		}
	}
}

// Two members that both probe slowly hear nothing for longer than isolationPeriods,
// without the loss of a packet.
func TestSlowProbesAreNoIsolation(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	for i := range uint32(8) {
		b.gossip("b", claim("self", i, wire.Suspect, "b"))
	}
	for range 4 {
		ping := b.next(protocol.Ping)
		if b.m.Isolated() {
			t.Fatalf("isolated at %v, although all pings were answered", b.now)
		}
		b.ack(ping.Packet)
	}
}

// The ack of a repeated ping would count the timeout as part of the round trip.
func TestRepeatedPingMeasuresNoRoundTrip(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	ping := b.next(protocol.Ping)
	b.next(protocol.Ping) // over a stream
	b.m.Unsent(b.now, ping.Msg.Seq, core.PortClosed)
	b.ack(ping.Packet)
	if rtt, _, ok := b.m.RoundTrip("b"); ok || b.m.Stats().ProbesAcked != 1 {
		t.Errorf("round trip %v after %d acked probes, want none after 1", rtt, b.m.Stats().ProbesAcked)
	}
}
