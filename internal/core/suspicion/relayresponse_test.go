package suspicion_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// The silence of a suspect counts only beside a control.

// accusing returns a Machine that suspects b because of some accusers, and the
// request of its first final probe.
func accusing(t *testing.T, accusers ...string) (*coretest.Bench, coretest.Sent) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d", "e")
	for _, accuser := range accusers {
		b.Gossip("c", coretest.Update("b", 3, wire.Suspect, accuser))
	}
	return b, b.Next(protocol.PingReq)
}

func nack(b *coretest.Bench, seq uint32, target string) {
	b.Receive("d", wire.Message{Kind: protocol.Nack, Seq: seq, Target: target})
}

func TestOnlyAControlAllowsTheVerdict(t *testing.T) {
	for name, test := range map[string]struct {
		respond func(b *coretest.Bench, seq uint32)
		want    wire.State
	}{
		"the nack":           {func(b *coretest.Bench, seq uint32) { nack(b, seq, "b") }, wire.Failed},
		"a late nack":        {func(b *coretest.Bench, seq uint32) { b.Until(b.Now + 5*time.Second); nack(b, seq, "b") }, wire.Failed},
		"a short pause":      {func(b *coretest.Bench, seq uint32) { b.M.Resumed(b.Now, time.Second); nack(b, seq, "b") }, wire.Failed},
		"nothing":            {func(*coretest.Bench, uint32) {}, wire.Suspect},
		"another answer":     {func(b *coretest.Bench, _ uint32) { b.Answer("d") }, wire.Suspect},
		"an earlier request": {func(b *coretest.Bench, seq uint32) { nack(b, seq-1, "b") }, wire.Suspect},
		"another target":     {func(b *coretest.Bench, seq uint32) { nack(b, seq, "e") }, wire.Suspect},
		"before a pause":     {func(b *coretest.Bench, seq uint32) { nack(b, seq, "b"); b.M.Resumed(b.Now, 2*time.Hour) }, wire.Suspect},
		"during a pause":     {func(b *coretest.Bench, seq uint32) { b.M.Resumed(b.Now, 2*time.Hour); nack(b, seq, "b") }, wire.Suspect},
		"the suspect acks": {func(b *coretest.Bench, seq uint32) {
			b.Receive("d", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		}, wire.Suspect},
	} {
		t.Run(name, func(t *testing.T) {
			b, call := accusing(t, "c", "d")
			test.respond(b, call.Msg.Seq)
			b.Until(b.Now + 10*time.Second)
			b.Want("b", test.want, 3)
			b.Among("d", b.Now+9*time.Second)
			b.Want("b", wire.Failed, 3)
		})
	}
}

// Copies of a nack, which several relays or the network make, are one control.
func TestSingleAccuserNeedsThreeControls(t *testing.T) {
	b, call := accusing(t, "c")
	for range 2 {
		for range 3 {
			nack(b, call.Msg.Seq, "b")
		}
		call = b.Next(protocol.PingReq)
		b.Want("b", wire.Suspect, 3)
	}
	nack(b, call.Msg.Seq, "b")
	b.Until(call.At + 500*time.Millisecond)
	b.Want("b", wire.Failed, 3)
}

func TestFinalProbesWithoutControlsBecomeRare(t *testing.T) {
	b, _ := accusing(t, "c", "d")
	b.Until(time.Minute)
	if n := len(coretest.Of(protocol.PingReq, coretest.Plain(b.Until(time.Minute+80*time.Second)))); n != 10*3 {
		t.Errorf("%d requests in 80 s, want one to each of 3 relays in every 8 s", n)
	}
}

// Controls come in each way that members reach each other. Without any, the
// verdict would take 30 s or more.
func TestVanishedHostFailsWithAnyControl(t *testing.T) {
	for name, set := range map[string]func(*sim.Sim){
		"no relays":       func(s *sim.Sim) { s.Params.IndirectProbes = 0 },
		"few packets":     func(s *sim.Sim) { s.Params.FewPackets = true },
		"packets blocked": func(s *sim.Sim) { s.Net.DropsPackets = func(_, _ string) bool { return true } },
		"far relays":      func(s *sim.Sim) { s.Net.Delay = func(*rand.Rand) time.Duration { return 150 * time.Millisecond } },
	} {
		s := sim.New(1)
		set(s)
		for _, name := range coretest.Numbered(5) {
			s.Start(name)
		}
		s.Introduce(s.Nodes())
		s.Run(time.Minute)
		s.Vanish(s.Node("m0"))
		lists := func(n *sim.Node) bool { return n.Up() && n.M.Len() != 4 }
		if !s.RunUntil(s.Now()+8*time.Second, func() bool { return !slices.ContainsFunc(s.Nodes(), lists) }) {
			t.Errorf("%s: the member is still listed after 8 s", name)
		}
	}
}

// No request of this node gets a response, but another member opens streams to
// it. So it is never alone.
func TestStreamsOfOthersEndASuspicion(t *testing.T) {
	for opener, want := range map[string]wire.State{"d": wire.Failed, "b": wire.Suspect} {
		b, _ := accusing(t, "c")
		for range 30 {
			b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, opener, wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
			b.Until(b.Now + time.Second)
		}
		b.Want("b", want, 3)
	}
}

// Each pause voids the final probe, but not without end.
func TestVerdictComesDespiteEndlessPauses(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d", "e")
	b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "c"), coretest.Update("b", 3, wire.Suspect, "d"))
	for b.Now < 32*time.Second {
		b.M.Resumed(b.Now, 2*time.Second)
		b.KeepWell(300 * time.Millisecond)
	}
	b.Want("b", wire.Failed, 3)
}

// The suspicions of a node that was cut off would make healthy members suspect
// on the other side.
func TestSuspicionWithoutControlIsNotPassedOn(t *testing.T) {
	b, first := accusing(t, "c")
	b.Answer("d")
	if again := b.Next(protocol.PingReq); len(first.Msg.Updates) != 1 || len(again.Msg.Updates) != 0 {
		t.Errorf("the relays are told %+v, and then %+v", first.Msg.Updates, again.Msg.Updates)
	}
}

// Where relays get pings, each of many suspects needs the ack to its own.
func TestAcksOfRelaysCountForManySuspects(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes, func(c *core.Config) { c.IndirectProbes = 0 })
	b.Meet("relay")
	names := coretest.Numbered(300)
	var joins, accusations []wire.Update
	for _, name := range names {
		joins = append(joins, coretest.Update(name, 0, wire.Alive, ""))
		accusations = append(accusations, coretest.Update(name, 0, wire.Suspect, "relay"))
	}
	b.Answer("relay", joins...)
	b.TickByTick(11*time.Hour, func() { // beyond the join storm
		for _, p := range coretest.Of(protocol.Ping, b.Packets) {
			b.Ack(p)
		}
	})
	for _, name := range names {
		b.M.Accuse(b.Now, name, 1)
	}
	b.Gossip("relay", accusations...)
	for _, p := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(b.Now+2700*time.Millisecond))) {
		if p.Msg.Target == "relay" {
			b.Ack(p)
		}
	}
	b.Until(b.Now + time.Second)
	if live := b.M.Len(); live != 2 {
		t.Errorf("%d live members, want 2", live)
	}
}

func TestAckOfTheSuspectIsNoResponseOfARelay(t *testing.T) {
	for sender, want := range map[string]wire.State{"relay": wire.Failed, "a": wire.Suspect} {
		b := coretest.New(t, coretest.NoProbes, func(c *core.Config) { c.IndirectProbes = 0 })
		b.Meet("relay", "a")
		b.M.Accuse(b.Now, "a", 1)
		b.Gossip("relay", coretest.Update("a", 0, wire.Suspect, "relay"))
		p := b.Next(protocol.Ping)
		for _, ping := range coretest.Of(protocol.Ping, b.Packets) {
			if ping.Msg.Target == "relay" {
				b.Receive(sender, wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq})
			}
		}
		b.Until(p.At + time.Second)
		b.Want("a", want, 0)
		if late := b.M.Stats().MessagesLate; late != 0 {
			t.Errorf("%d late responses", late)
		}
	}
}
