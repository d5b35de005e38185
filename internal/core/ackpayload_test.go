package core_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func pings(c *core.Config) { c.Pings = true }

// The current payload is in each ack by packet.
func TestAckCarriesThePayload(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	payload := []byte("load=7")
	b.m.SetAckPayload(b.now, payload)
	payload[0] = 'X' // it was copied
	for _, want := range []string{"load=7", "load=8", ""} {
		b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		if got := b.only(protocol.Ack).Msg; string(got.Payload) != want {
			t.Errorf("an ack says %q, want %q", got.Payload, want)
		}
		switch want {
		case "load=7":
			b.m.SetAckPayload(b.now, []byte("load=8"))
		case "load=8":
			b.m.SetAckPayload(b.now, nil)
		}
	}
	b.m.SetAckPayload(b.now, []byte("load=9"))
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if got := b.only(protocol.Ack).Msg; len(got.Payload) != 0 {
		t.Errorf("an ack over a stream says %q", got.Payload)
	}
}

// The payload comes after the corrections and before gossip. Updates fill the
// rest of the packet, and a short response has no payload.
func TestAckPayloadAmongClaims(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.m.SetAckPayload(b.now, make([]byte, params.MaxAckPayloadBytes))
	for i := range 100 {
		b.gossip("b", claim(fmt.Sprint("n", i), 0, wire.Alive, ""))
	}
	b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	ack := b.only(protocol.Ack).Msg
	if size := b.codec.Size(ack); len(ack.Payload) != params.MaxAckPayloadBytes || size > budget || size < budget-100 {
		t.Errorf("%d bytes of payload and %d claims make %d bytes of %d", len(ack.Payload), len(ack.Updates), size, budget)
	}

	// The response to an unknown address is at most three times as long as
	// the request.
	ping := wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "stranger", Epoch: 1}}
	b.receiveFrom(step.Path{Addr: "anywhere", Bytes: b.codec.Size(&ping)}, "stranger", ping)
	if ack := b.only(protocol.Ack).Msg; len(ack.Payload) != 0 || b.m.Stats().PayloadsShed != 1 {
		t.Errorf("a stranger gets %d bytes, and %d payloads were shed", len(ack.Payload), b.m.Stats().PayloadsShed)
	}
}

// A direct ack is reported with its round-trip time, if the node wants these
// events.
func TestPingIsTold(t *testing.T) {
	b := newBench(t, pings)
	b.meet("b", "c")
	answer := func(by string, seq uint32, payload []byte) { // valid until the test has checked it
		b.m.Receive(b.now, step.Path{Addr: addr(by)}, &wire.Message{
			Kind: protocol.Ack, Seq: seq, Target: "b", Sender: wire.Sender{Name: by, Epoch: 1}, Payload: payload,
		})
		b.collect()
	}
	next := func() (seq uint32) {
		ping := b.next(protocol.Ping)
		for ping.Msg.Target != "b" {
			b.ack(ping.Packet)
			ping = b.next(protocol.Ping)
		}
		return ping.Msg.Seq
	}

	seq := next()
	b.until(b.now + 30*time.Millisecond)
	answer("b", seq, []byte("load=7"))
	e := one(t, b.events)
	if e.After.Name != "b" || e.Took != 30*time.Millisecond || !bytes.Equal(e.Payload, []byte("load=7")) {
		t.Errorf("told %+v", e)
	}
	smoothed, deviation, ok := b.m.RoundTrip("b")
	if smoothed != 30*time.Millisecond || deviation != 15*time.Millisecond || !ok {
		t.Errorf("a round trip takes %v ± %v, %v", smoothed, deviation, ok)
	}

	answer("b", seq, []byte("again"))
	if len(b.events) != 0 {
		t.Errorf("an answer that comes twice is told: %+v", b.events)
	}
	seq = next()
	answer("c", seq, []byte("a relay's"))
	if len(b.events) != 0 {
		t.Errorf("a relay's answer is told: %+v", b.events)
	}
	seq = next()
	answer("b", seq, make([]byte, params.MaxAckPayloadBytes+1))
	if e := one(t, b.events); e.Payload != nil || b.m.Stats().PayloadsShed != 1 {
		t.Errorf("too long a payload is told: %d bytes", len(e.Payload))
	}

	silent := newBench(t)
	silent.meet("b")
	silent.ack(silent.next(protocol.Ping).Packet)
	if len(silent.events) != 0 {
		t.Errorf("told %+v, and nobody asked", silent.events)
	}
}

func one(t *testing.T, events []step.Event) step.Event {
	t.Helper()
	if len(events) != 1 || events[0].Kind != step.Pinged {
		t.Fatalf("events %+v, want one ping", events)
	}
	return events[0]
}

func TestRoundTripOfNobody(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	for _, name := range []string{"self", "b", "stranger"} {
		if smoothed, _, ok := b.m.RoundTrip(name); ok {
			t.Errorf("a round trip to %s takes %v", name, smoothed)
		}
	}
}

// A payload in each ping and ack allocates nothing.
func TestAckPayloadAllocatesNothing(t *testing.T) {
	e := newEngine(t, "self", 8)
	e.m.SetAckPayload(e.now, make([]byte, params.MaxAckPayloadBytes))
	ping := e.encode(&wire.Message{Kind: protocol.Ping, Seq: 7, Target: "self", Sender: wire.Sender{Name: "m1", Epoch: 1}})
	from := step.Path{Addr: addr("m1"), Bytes: len(ping)}
	if n := testing.AllocsPerRun(100, func() {
		if e.receive(from, ping) != 1 {
			t.Fatal("not answered")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
	if err := e.codec.Decode(&e.reply, e.out); err != nil || len(e.reply.Payload) != params.MaxAckPayloadBytes {
		t.Errorf("the ack is %+v, %v", e.reply, err)
	}
}
