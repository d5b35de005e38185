package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// practise acks probes of b, the only member, after the given delays.
func practise(b *coretest.Bench, delays ...time.Duration) {
	b.T.Helper()
	for _, d := range delays {
		ping := b.Next(protocol.Ping)
		b.Until(ping.At + d)
		b.Ack(ping.Packet)
	}
}

func repeat(d time.Duration, n int) (all []time.Duration) {
	for range n {
		all = append(all, d)
	}
	return all
}

// The timeout is twice the usual round-trip time, between a fifth of
// ProbeTimeout and all of it, and ProbeTimeout for a member that has never
// responded. The suspicion comes ProbeTimeout after the relays were requested.
func TestRoundTripSetsTheTimeout(t *testing.T) {
	const ms = time.Millisecond
	for _, test := range []struct {
		what     string
		delays   []time.Duration
		from, to time.Duration
	}{
		{"no answer yet", nil, 500 * ms, 500 * ms},
		{"a millisecond: the floor", repeat(ms, 20), 100 * ms, 100 * ms},
		{"80 ms, steady: 2·(80 + 4·0)", repeat(80*ms, 60), 160 * ms, 165 * ms},
		{"80 ms, once: 2·(80 + 4·40)", repeat(80*ms, 1), 480 * ms, 480 * ms},
		{"400 ms: the ceiling", repeat(400*ms, 20), 500 * ms, 500 * ms},
		{"now 10 ms, now 110 ms", repeatPair(10*ms, 110*ms, 20), 500 * ms, 500 * ms},
	} {
		b := coretest.New(t)
		b.Meet("b")
		practise(b, test.delays...)
		b.Meet("c", "d")
		ping := b.Next(protocol.Ping)
		for ping.Msg.Target != "b" {
			b.Ack(ping.Packet)
			ping = b.Next(protocol.Ping)
		}
		relays := b.Next(protocol.PingReq)
		if waited := relays.At - ping.At; waited < test.from || waited > test.to {
			t.Errorf("%s: relays are asked after %v, want %v to %v", test.what, waited, test.from, test.to)
		}
		for b.State("b") == wire.Alive {
			b.Until(b.M.Deadline())
		}
		if want := relays.At + 500*ms; b.Now != want {
			t.Errorf("%s: the verdict falls %v after the relays were asked, want %v", test.what, b.Now-relays.At, want-relays.At)
		}
	}
}

func repeatPair(a, b time.Duration, n int) (all []time.Duration) {
	for range n {
		all = append(all, a, b)
	}
	return all
}

// The response of a relay or over a stream does not change the round-trip time.
func TestRoundTripIsTheMembersOwn(t *testing.T) {
	for what, answer := range map[string]func(b *coretest.Bench, seq uint32){
		"a relay": func(b *coretest.Bench, seq uint32) {
			b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		},
		"a stream": ackByStream,
	} {
		b := coretest.New(t)
		b.Meet("b")
		practise(b, repeat(time.Millisecond, 20)...)
		b.Meet("c")
		ping := b.Next(protocol.Ping)
		for ping.Msg.Target != "b" {
			b.Ack(ping.Packet)
			ping = b.Next(protocol.Ping)
		}
		b.Until(ping.At + 400*time.Millisecond)
		answer(b, ping.Msg.Seq)
		b.Ack(b.Next(protocol.Ping).Packet) // of c
		ping = b.Next(protocol.Ping)
		if waited := b.Next(protocol.PingReq).At - ping.At; ping.Msg.Target != "b" || waited != 100*time.Millisecond {
			t.Errorf("after an answer by %s %s is waited for %v", what, ping.Msg.Target, waited)
		}
	}
}

// A member that has moved gets the full timeout.
func TestRoundTripEndsWithTheAddress(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	practise(b, repeat(time.Millisecond, 5)...)
	meta := coretest.Update("b", 1, wire.Alive, "")
	meta.Meta = "other"
	b.Gossip("b", meta)
	if _, _, known := b.M.RoundTrip("b"); !known {
		t.Error("a change of metadata ends it")
	}
	moved := coretest.Update("b", 2, wire.Alive, "")
	moved.Addr = "elsewhere"
	b.Gossip("b", moved)
	if d, _, known := b.M.RoundTrip("b"); known {
		t.Errorf("at its new address it is taken to answer within %v", d)
	}
}
