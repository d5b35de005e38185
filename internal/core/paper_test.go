package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// These tests, and those in lifeguard_test.go, are the rules of the papers, one
// each. SWIM is Das, Gupta and Motivala, DSN 2002.

// SWIM 3.1: one member gets a ping in each protocol period, and an ack within
// the timeout ends the probe.
func TestPaper31EachPeriodOnePing(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	first := b.next(protocol.Ping)
	for i, name := range []string{"b", "c", "d", "b"} {
		ping := first
		if i > 0 {
			ping = b.next(protocol.Ping)
		}
		if want := first.at + time.Duration(i)*time.Second; ping.at != want {
			t.Errorf("period %d begins at %v, want %v", i, ping.at, want)
		}
		if ping.To != addr(name) || ping.Msg.Target != name || ping.Stream || ping.Reply {
			t.Errorf("period %d: %+v, want a ping to %s", i, ping.Packet, name)
		}
		b.now += time.Millisecond
		b.ack(ping.Packet)
		if all := b.until(ping.at + 999*time.Millisecond); len(all) > 0 {
			t.Errorf("period %d: %v after the ack", i, describe(plain(all)))
		}
	}
	if s := b.m.Stats(); s.Probes != 4 || s.ProbesAcked != 4 || s.IndirectProbes != 0 {
		t.Errorf("%+v", s)
	}
}

// SWIM 3.1: the response to a ping is an ack with its sequence number.
func TestPaper31PingIsAcked(t *testing.T) {
	b := newBench(t)
	b.receive("x", wire.Message{Kind: protocol.Ping, Seq: 77, Target: "self"})
	ack := b.only(protocol.Ack)
	if ack.To != addr("x") || ack.Msg.Seq != 77 || protocol.AckTarget(ack.Msg) != "self" || ack.Stream {
		t.Errorf("%+v %+v", ack, ack.Msg)
	}
}

// SWIM 3.1: without an ack in time, k random members get a ping-req. The target
// gets a ping over a stream too, if there are streams.
func TestPaper31IndirectProbe(t *testing.T) {
	for _, k := range []int{1, 3} {
		for _, streams := range []bool{false, true} {
			b := newBench(t, func(c *core.Config) { c.IndirectProbes, c.Streams = k, streams })
			b.meet("b", "c", "d", "e", "f")
			ping := b.next(protocol.Ping)
			if all := b.until(ping.at + 499*time.Millisecond); len(all) > 0 {
				t.Errorf("%v before the timeout", describe(plain(all)))
			}
			asked := plain(b.until(ping.at + 500*time.Millisecond))
			relays := map[string]bool{}
			for _, p := range of(protocol.PingReq, asked) {
				if p.Msg.Target != "b" || p.Msg.Seq != ping.Msg.Seq || p.Stream {
					t.Errorf("asked %+v", p.Msg)
				}
				relays[p.To] = true
			}
			if len(relays) != k || relays[addr("b")] {
				t.Errorf("%v were asked, want %d others than the target", relays, k)
			}
			fallback := of(protocol.Ping, asked)
			if got := len(fallback) == 1 && fallback[0].Stream && fallback[0].To == addr("b"); got != streams {
				t.Errorf("with streams %v, the pings beside: %v", streams, describe(fallback))
			}
		}
	}
}

// SWIM 3.1: an ack from a relay, from the target itself, late or over the
// stream counts like a direct one. All need the sequence number of the period.
func TestPaper31WhoseAckCounts(t *testing.T) {
	for what, test := range map[string]struct {
		answer func(b *bench, seq uint32)
		counts bool
	}{
		"a relay's":          {func(b *bench, seq uint32) { b.receive("c", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"}) }, true},
		"the target's, late": {func(b *bench, seq uint32) { b.receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"}) }, true},
		"the stream's":       {func(b *bench, seq uint32) { ackByStream(b, seq) }, true},
		"of another period": {func(b *bench, seq uint32) {
			b.receive("b", wire.Message{Kind: protocol.Ack, Seq: seq - 1, Target: "b"})
		}, false},
		"of another target":    {func(b *bench, seq uint32) { b.receive("c", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "c"}) }, false},
		"of who was not asked": {func(b *bench, seq uint32) { b.receive("f", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"}) }, false},
		"of a stranger":        {func(b *bench, seq uint32) { b.receive("z", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"}) }, false},
		"of the process before b": {func(b *bench, seq uint32) {
			b.receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b", Sender: wire.Sender{Name: "b", Epoch: 0}})
		}, false},
	} {
		b := newBench(t)
		b.meet("b", "c", "d", "e", "f") // c, d and e get a ping-req
		ping := b.next(protocol.Ping)
		b.until(ping.at + 700*time.Millisecond)
		test.answer(b, ping.Msg.Seq)
		b.until(ping.at + time.Second)
		if got := b.state("b") == wire.Alive; got != test.counts {
			t.Errorf("the ack %s: counted %v, want %v", what, got, test.counts)
		}
	}
}

func ackByStream(b *bench, seq uint32) {
	b.receiveFrom(step.Path{Addr: addr("b"), Stream: true}, "b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
}

// SWIM 3.1: the suspicion comes at the end of the period, not at the timeout of
// the direct ping, even if all relays have sent a nack.
func TestPaper31VerdictAtTheEndOfThePeriod(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	ping := b.next(protocol.Ping)
	for _, name := range []string{"c", "d"} { // all relays send a nack
		b.until(ping.at + 900*time.Millisecond)
		b.receive(name, wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
	}
	b.until(ping.at + time.Second - 1)
	b.want("b", wire.Alive, 0)
	b.until(ping.at + time.Second)
	b.want("b", wire.Suspect, 0)
}

// SWIM 3.1: a relay pings the target and forwards the ack with the sequence
// number of the ping-req.
func TestPaper31Relay(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	ping := b.only(protocol.Ping)
	if ping.To != addr("b") || ping.Msg.Target != "b" || ping.Msg.Sender.Name != "self" {
		t.Fatalf("the relay pings %+v %+v", ping, ping.Msg)
	}
	b.receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"})
	if len(b.packets) > 0 {
		t.Errorf("another's ack was handed on: %v", describe(b.packets))
	}
	b.ack(ping)
	ack := b.only(protocol.Ack)
	if ack.To != addr("c") || ack.Msg.Seq != 9 || ack.Msg.Target != "b" || ack.Msg.Sender.Name != "self" {
		t.Errorf("handed on: %+v %+v", ack, ack.Msg)
	}
	b.ack(ping)
	if len(b.packets) > 0 {
		t.Errorf("handed on twice: %v", describe(b.packets))
	}
}

// SWIM 4.1: ping, ping-req, ack and nack carry updates.
func TestPaper41PiggybackOnEverything(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.GossipInterval = 0 })
	b.meet("b", "c", "d")
	carries := func(p step.Packet) {
		t.Helper()
		if len(about("x", []step.Packet{p})) != 1 {
			t.Errorf("%v to %s carries %+v, and not x", protocol.KindName(p.Msg.Kind), p.To, p.Msg.Updates)
		}
	}
	b.gossip("stranger", claim("x", 1, wire.Left, "")) // an update, sent four times
	carries(b.next(protocol.Ping).Packet)
	carries(b.next(protocol.PingReq).Packet)
	b.news.Add(claim("x", 2, wire.Left, ""))
	b.receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	carries(b.only(protocol.Ack))
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "d"})
	carries(b.only(protocol.Ping))
	carries(b.next(protocol.Nack).Packet)
}

// SWIM 4.1: each update is sent λ·log n times. The logarithm is that to the
// base of 10 of n+1, rounded up, and λ is RetransmitMult. Below 100 members it
// is one more. News is sent more often, which SteadyGossip turns off.
func TestPaper41TransmitLimit(t *testing.T) {
	testenv.Long(t)
	for _, test := range []struct {
		n, lambda, want int
	}{
		{2, 4, 8},
		{9, 4, 8},
		{10, 4, 12},
		{50, 4, 12},
		{99, 4, 12},
		{100, 4, 12},
		{128, 4, 12},
		{1000, 1, 4},
		{128, 1, 3},
		{128, 2, 6},
	} {
		b := newBench(t, func(c *core.Config) {
			c.RetransmitMult, c.ProbeInterval, c.SteadyGossip = test.lambda, time.Hour, true
		})
		for i := 1; i < test.n; i++ {
			b.meet(fmt.Sprint("m", i))
		}
		b.gossip("stranger", claim("m1", 7, wire.Alive, ""))
		if got := len(about("m1", plain(b.until(time.Minute)))); got != test.want {
			t.Errorf("n %d, λ %d: sent %d times, want %d", test.n, test.lambda, got, test.want)
		}
	}
}

// SWIM 4.1: if not all fit, those that were sent fewer times come first.
func TestPaper41FewestSentFirst(t *testing.T) {
	b := newBench(t, func(c *core.Config) {
		c.PacketBytes, c.GossipInterval, c.ProbeInterval, c.RetransmitMult = 120, 0, time.Hour, 4
	})
	b.meet("b", "c", "d", "e", "f", "g", "h", "i", "j")
	names := []string{"c", "d", "e", "f", "g", "h", "i", "j"}
	for _, name := range names {
		b.gossip("stranger", claim(name, 1, wire.Alive, ""))
	}
	times := map[string]int{}
	for range 20 {
		b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		least, most := 99, 0
		for _, u := range b.only(protocol.Ack).Msg.Updates {
			times[u.Name]++
		}
		for _, name := range names {
			least, most = min(least, times[name]), max(most, times[name])
		}
		if most > least+1 {
			t.Fatalf("some were sent %d times and others %d times: %v", most, least, times)
		}
	}
	if times["c"] != 12 { // λ·(⌈log(n+1)⌉+1) = 4·3
		t.Errorf("sent %v, want each 12 times", times)
	}
}

// SWIM 4.3, and the meaning of suspicion in 4.2: suspects get probes and gossip
// until they have failed, and relays ping them too.
func TestPaper42SuspectsTakePart(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.gossip("c", claim("b", 0, wire.Suspect, "c"))
	b.want("b", wire.Suspect, 0)
	if ping := b.next(protocol.Ping); ping.To != addr("b") {
		t.Errorf("the suspect is not probed, but %s", ping.To)
	}
	if got := describe(plain(b.until(b.now + time.Second))); len(got) == 0 {
		t.Error("no gossip")
	}
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	if ping := b.only(protocol.Ping); ping.To != addr("b") {
		t.Errorf("the relay pings %s", ping.To)
	}
	b.gossip("c", proved(claim("b", 0, wire.Failed, "c")))
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 2, Target: "b"})
	if nack := b.only(protocol.Nack); nack.To != addr("c") || nack.Msg.Target != "b" {
		t.Errorf("asked to ping the failed: %+v", nack.Msg)
	}
}
