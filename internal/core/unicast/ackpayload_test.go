package unicast_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

func pings(c *core.Config) { c.Pings = true }

// The current payload is in each ack by packet.
func TestAckCarriesThePayload(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	payload := []byte("load=7")
	b.M.SetAckPayload(b.Now, payload)
	payload[0] = 'X' // it was copied
	for _, want := range []string{"load=7", "load=8", ""} {
		b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		if got := b.Only(protocol.Ack).Msg; string(got.Payload) != want {
			t.Errorf("an ack says %q, want %q", got.Payload, want)
		}
		switch want {
		case "load=7":
			b.M.SetAckPayload(b.Now, []byte("load=8"))
		case "load=8":
			b.M.SetAckPayload(b.Now, nil)
		}
	}
	b.M.SetAckPayload(b.Now, []byte("load=9"))
	b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if got := b.Only(protocol.Ack).Msg; len(got.Payload) != 0 {
		t.Errorf("an ack over a stream says %q", got.Payload)
	}
}

// The payload comes after the corrections and before gossip. Updates fill the
// rest of the packet, and a short response has no payload.
func TestAckPayloadAmongClaims(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.M.SetAckPayload(b.Now, make([]byte, params.MaxAckPayloadBytes))
	for i := range 100 {
		b.Gossip("b", coretest.Update(fmt.Sprint("n", i), 0, wire.Alive, ""))
	}
	b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	ack := b.Only(protocol.Ack).Msg
	if size := b.Codec.Size(ack); len(ack.Payload) != params.MaxAckPayloadBytes || size > coretest.Budget || size < coretest.Budget-100 {
		t.Errorf("%d bytes of payload and %d claims make %d bytes of %d", len(ack.Payload), len(ack.Updates), size, coretest.Budget)
	}

	// The response to an unknown address is at most three times as long as
	// the request.
	ping := wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "stranger", Epoch: 1}}
	b.ReceiveFrom(step.Path{Addr: "anywhere", Bytes: b.Codec.Size(&ping)}, "stranger", ping)
	if ack := b.Only(protocol.Ack).Msg; len(ack.Payload) != 0 || b.M.Stats().PayloadsShed != 1 {
		t.Errorf("a stranger gets %d bytes, and %d payloads were shed", len(ack.Payload), b.M.Stats().PayloadsShed)
	}
}

// A direct ack is reported with its round-trip time, if the node wants these
// events.
func TestPingIsTold(t *testing.T) {
	b := coretest.New(t, pings)
	b.Meet("b", "c")
	answer := func(by string, seq uint32, payload []byte) { // valid until the test has checked it
		b.M.Receive(b.Now, step.Path{Addr: coretest.Addr(by)}, &wire.Message{
			Kind: protocol.Ack, Seq: seq, Target: "b", Sender: wire.Sender{Name: by, Epoch: 1}, Payload: payload,
		})
		b.Collect()
	}
	next := func() (seq uint32) {
		ping := b.Next(protocol.Ping)
		for ping.Msg.Target != "b" {
			b.Ack(ping.Packet)
			ping = b.Next(protocol.Ping)
		}
		return ping.Msg.Seq
	}

	seq := next()
	b.Until(b.Now + 30*time.Millisecond)
	answer("b", seq, []byte("load=7"))
	e := one(t, b.Events)
	if e.After.Name != "b" || e.Took != 30*time.Millisecond || !bytes.Equal(e.Payload, []byte("load=7")) {
		t.Errorf("told %+v", e)
	}
	smoothed, deviation, ok := b.M.RoundTrip("b")
	if smoothed != 30*time.Millisecond || deviation != 15*time.Millisecond || !ok {
		t.Errorf("a round trip takes %v ± %v, %v", smoothed, deviation, ok)
	}

	answer("b", seq, []byte("again"))
	if len(b.Events) != 0 {
		t.Errorf("an answer that comes twice is told: %+v", b.Events)
	}
	seq = next()
	answer("c", seq, []byte("a relay's"))
	if len(b.Events) != 0 {
		t.Errorf("a relay's answer is told: %+v", b.Events)
	}
	seq = next()
	answer("b", seq, make([]byte, params.MaxAckPayloadBytes+1))
	if e := one(t, b.Events); e.Payload != nil || b.M.Stats().PayloadsShed != 1 {
		t.Errorf("too long a payload is told: %d bytes", len(e.Payload))
	}

	silent := coretest.New(t)
	silent.Meet("b")
	silent.Ack(silent.Next(protocol.Ping).Packet)
	if len(silent.Events) != 0 {
		t.Errorf("told %+v, and nobody asked", silent.Events)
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
	b := coretest.New(t)
	b.Meet("b")
	for _, name := range []string{"self", "b", "stranger"} {
		if smoothed, _, ok := b.M.RoundTrip(name); ok {
			t.Errorf("a round trip to %s takes %v", name, smoothed)
		}
	}
}
