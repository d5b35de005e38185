package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// These tests, and those in lifeguard_test.go, are the rules of the papers, one
// each. SWIM is Das, Gupta and Motivala, DSN 2002.

// SWIM 3.1: one member gets a ping in each protocol period, and an ack within
// the timeout ends the probe.
func TestPaper31EachPeriodOnePing(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	first := b.Next(protocol.Ping)
	for i, name := range []string{"b", "c", "d", "b"} {
		ping := first
		if i > 0 {
			ping = b.Next(protocol.Ping)
		}
		if want := first.At + time.Duration(i)*time.Second; ping.At != want {
			t.Errorf("period %d begins at %v, want %v", i, ping.At, want)
		}
		if ping.To != coretest.Addr(name) || ping.Msg.Target != name || ping.Stream || ping.Reply {
			t.Errorf("period %d: %+v, want a ping to %s", i, ping.Packet, name)
		}
		b.Now += time.Millisecond
		b.Ack(ping.Packet)
		if all := b.Until(ping.At + 999*time.Millisecond); len(all) > 0 {
			t.Errorf("period %d: %v after the ack", i, coretest.Describe(coretest.Plain(all)))
		}
	}
	if s := b.M.Stats(); s.Probes != 4 || s.ProbesAcked != 4 || s.IndirectProbes != 0 {
		t.Errorf("%+v", s)
	}
}

// SWIM 3.1: the response to a ping is an ack with its sequence number.
func TestPaper31PingIsAcked(t *testing.T) {
	b := coretest.New(t)
	b.Receive("x", wire.Message{Kind: protocol.Ping, Seq: 77, Target: "self"})
	ack := b.Only(protocol.Ack)
	if ack.To != coretest.Addr("x") || ack.Msg.Seq != 77 || protocol.AckTarget(ack.Msg) != "self" || ack.Stream {
		t.Errorf("%+v %+v", ack, ack.Msg)
	}
}

// SWIM 3.1: without an ack in time, k random members get a ping-req. The target
// gets a ping over a stream too, if there are streams.
func TestPaper31IndirectProbe(t *testing.T) {
	for _, k := range []int{1, 3} {
		for _, streams := range []bool{false, true} {
			b := coretest.New(t, func(c *core.Config) { c.IndirectProbes, c.Streams = k, streams })
			b.Meet("b", "c", "d", "e", "f")
			ping := b.Next(protocol.Ping)
			if all := b.Until(ping.At + 499*time.Millisecond); len(all) > 0 {
				t.Errorf("%v before the timeout", coretest.Describe(coretest.Plain(all)))
			}
			asked := coretest.Plain(b.Until(ping.At + 500*time.Millisecond))
			relays := map[string]bool{}
			for _, p := range coretest.Of(protocol.PingReq, asked) {
				if p.Msg.Target != "b" || p.Msg.Seq != ping.Msg.Seq || p.Stream {
					t.Errorf("asked %+v", p.Msg)
				}
				relays[p.To] = true
			}
			if len(relays) != k || relays[coretest.Addr("b")] {
				t.Errorf("%v were asked, want %d others than the target", relays, k)
			}
			fallback := coretest.Of(protocol.Ping, asked)
			if got := len(fallback) == 1 && fallback[0].Stream && fallback[0].To == coretest.Addr("b"); got != streams {
				t.Errorf("with streams %v, the pings beside: %v", streams, coretest.Describe(fallback))
			}
		}
	}
}

// SWIM 3.1: an ack from a relay, from the target itself, late or over the
// stream counts like a direct one. All need the sequence number of the period.
func TestPaper31WhoseAckCounts(t *testing.T) {
	for what, test := range map[string]struct {
		answer func(b *coretest.Bench, seq uint32)
		counts bool
	}{
		"a relay's": {func(b *coretest.Bench, seq uint32) {
			b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		}, true},
		"the target's, late": {func(b *coretest.Bench, seq uint32) {
			b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		}, true},
		"the stream's": {func(b *coretest.Bench, seq uint32) { ackByStream(b, seq) }, true},
		"of another period": {func(b *coretest.Bench, seq uint32) {
			b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: seq - 1, Target: "b"})
		}, false},
		"of another target": {func(b *coretest.Bench, seq uint32) {
			b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "c"})
		}, false},
		"of who was not asked": {func(b *coretest.Bench, seq uint32) {
			b.Receive("f", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		}, false},
		"of a stranger": {func(b *coretest.Bench, seq uint32) {
			b.Receive("z", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		}, false},
		"of the process before b": {func(b *coretest.Bench, seq uint32) {
			b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b", Sender: wire.Sender{Name: "b", Epoch: 0}})
		}, false},
	} {
		b := coretest.New(t)
		b.Meet("b", "c", "d", "e", "f") // c, d and e get a ping-req
		ping := b.Next(protocol.Ping)
		b.Until(ping.At + 700*time.Millisecond)
		test.answer(b, ping.Msg.Seq)
		b.Until(ping.At + time.Second)
		if got := b.State("b") == wire.Alive; got != test.counts {
			t.Errorf("the ack %s: counted %v, want %v", what, got, test.counts)
		}
	}
}

func ackByStream(b *coretest.Bench, seq uint32) {
	b.ReceiveFrom(step.Path{Addr: coretest.Addr("b"), Stream: true}, "b", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
}

// SWIM 3.1: the suspicion comes at the end of the period, not at the timeout of
// the direct ping, even if all relays have sent a nack.
func TestPaper31VerdictAtTheEndOfThePeriod(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	ping := b.Next(protocol.Ping)
	for _, name := range []string{"c", "d"} { // all relays send a nack
		b.Until(ping.At + 900*time.Millisecond)
		b.Receive(name, wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
	}
	b.Until(ping.At + time.Second - 1)
	b.Want("b", wire.Alive, 0)
	b.Until(ping.At + time.Second)
	b.Want("b", wire.Suspect, 0)
}

// SWIM 3.1: a relay pings the target and forwards the ack with the sequence
// number of the ping-req.
func TestPaper31Relay(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	ping := b.Only(protocol.Ping)
	if ping.To != coretest.Addr("b") || ping.Msg.Target != "b" || ping.Msg.Sender.Name != "self" {
		t.Fatalf("the relay pings %+v %+v", ping, ping.Msg)
	}
	b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"})
	if len(b.Packets) > 0 {
		t.Errorf("another's ack was handed on: %v", coretest.Describe(b.Packets))
	}
	b.Ack(ping)
	ack := b.Only(protocol.Ack)
	if ack.To != coretest.Addr("c") || ack.Msg.Seq != 9 || ack.Msg.Target != "b" || ack.Msg.Sender.Name != "self" {
		t.Errorf("handed on: %+v %+v", ack, ack.Msg)
	}
	b.Ack(ping)
	if len(b.Packets) > 0 {
		t.Errorf("handed on twice: %v", coretest.Describe(b.Packets))
	}
}

// SWIM 4.1: ping, ping-req, ack and nack carry updates.
func TestPaper41PiggybackOnEverything(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.GossipInterval = 0 })
	b.Meet("b", "c", "d")
	carries := func(p step.Packet) {
		t.Helper()
		if len(coretest.About("x", []step.Packet{p})) != 1 {
			t.Errorf("%v to %s carries %+v, and not x", protocol.KindName(p.Msg.Kind), p.To, p.Msg.Updates)
		}
	}
	b.Gossip("stranger", coretest.Update("x", 1, wire.Left, "")) // an update, sent four times
	carries(b.Next(protocol.Ping).Packet)
	carries(b.Next(protocol.PingReq).Packet)
	b.News.Add(coretest.Update("x", 2, wire.Left, ""))
	b.Receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	carries(b.Only(protocol.Ack))
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "d"})
	carries(b.Only(protocol.Ping))
	carries(b.Next(protocol.Nack).Packet)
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
		b := coretest.New(t, func(c *core.Config) {
			c.RetransmitMult, c.ProbeInterval, c.SteadyGossip = test.lambda, time.Hour, true
		})
		for i := 1; i < test.n; i++ {
			b.Meet(fmt.Sprint("m", i))
		}
		b.Gossip("stranger", coretest.Update("m1", 7, wire.Alive, ""))
		if got := len(coretest.About("m1", coretest.Plain(b.Until(time.Minute)))); got != test.want {
			t.Errorf("n %d, λ %d: sent %d times, want %d", test.n, test.lambda, got, test.want)
		}
	}
}

// SWIM 4.1: if not all fit, those that were sent fewer times come first.
func TestPaper41FewestSentFirst(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) {
		c.PacketBytes, c.GossipInterval, c.ProbeInterval, c.RetransmitMult = 120, 0, time.Hour, 4
	})
	b.Meet("b", "c", "d", "e", "f", "g", "h", "i", "j")
	names := []string{"c", "d", "e", "f", "g", "h", "i", "j"}
	for _, name := range names {
		b.Gossip("stranger", coretest.Update(name, 1, wire.Alive, ""))
	}
	times := map[string]int{}
	for range 20 {
		b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		least, most := 99, 0
		for _, u := range b.Only(protocol.Ack).Msg.Updates {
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
	b := coretest.New(t)
	b.Meet("b", "c")
	b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c"))
	b.Want("b", wire.Suspect, 0)
	if ping := b.Next(protocol.Ping); ping.To != coretest.Addr("b") {
		t.Errorf("the suspect is not probed, but %s", ping.To)
	}
	if got := coretest.Describe(coretest.Plain(b.Until(b.Now + time.Second))); len(got) == 0 {
		t.Error("no gossip")
	}
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	if ping := b.Only(protocol.Ping); ping.To != coretest.Addr("b") {
		t.Errorf("the relay pings %s", ping.To)
	}
	b.Gossip("c", coretest.Proved(coretest.Update("b", 0, wire.Failed, "c")))
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 2, Target: "b"})
	if nack := b.Only(protocol.Nack); nack.To != coretest.Addr("c") || nack.Msg.Target != "b" {
		t.Errorf("asked to ping the failed: %+v", nack.Msg)
	}
}
