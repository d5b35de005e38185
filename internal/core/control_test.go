package core_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// The silence of a suspect counts only beside a control.

// accusing returns a Machine that suspects b because of some accusers, and the
// request of its first last call.
func accusing(t *testing.T, accusers ...string) (*bench, sent) {
	b := newBench(t, noProbes)
	b.meet("b", "c", "d", "e")
	for _, accuser := range accusers {
		b.gossip("c", claim("b", 3, wire.Suspect, accuser))
	}
	return b, b.next(protocol.PingReq)
}

func (b *bench) nack(seq uint32, target string) {
	b.receive("d", wire.Message{Kind: protocol.Nack, Seq: seq, Target: target})
}

func TestOnlyAControlAllowsTheVerdict(t *testing.T) {
	for name, test := range map[string]struct {
		respond func(b *bench, seq uint32)
		want    wire.State
	}{
		"the nack":           {func(b *bench, seq uint32) { b.nack(seq, "b") }, wire.Failed},
		"a late nack":        {func(b *bench, seq uint32) { b.until(b.now + 5*time.Second); b.nack(seq, "b") }, wire.Failed},
		"a short pause":      {func(b *bench, seq uint32) { b.m.Resumed(b.now, time.Second); b.nack(seq, "b") }, wire.Failed},
		"nothing":            {func(*bench, uint32) {}, wire.Suspect},
		"another answer":     {func(b *bench, _ uint32) { b.answer("d") }, wire.Suspect},
		"an earlier request": {func(b *bench, seq uint32) { b.nack(seq-1, "b") }, wire.Suspect},
		"another target":     {func(b *bench, seq uint32) { b.nack(seq, "e") }, wire.Suspect},
		"before a pause":     {func(b *bench, seq uint32) { b.nack(seq, "b"); b.m.Resumed(b.now, 2*time.Hour) }, wire.Suspect},
		"during a pause":     {func(b *bench, seq uint32) { b.m.Resumed(b.now, 2*time.Hour); b.nack(seq, "b") }, wire.Suspect},
		"the suspect acks": {func(b *bench, seq uint32) {
			b.receive("d", wire.Message{Kind: protocol.Ack, Seq: seq, Target: "b"})
		}, wire.Suspect},
	} {
		t.Run(name, func(t *testing.T) {
			b, call := accusing(t, "c", "d")
			test.respond(b, call.Msg.Seq)
			b.until(b.now + 10*time.Second)
			b.want("b", test.want, 3)
			b.among("d", b.now+9*time.Second)
			b.want("b", wire.Failed, 3)
		})
	}
}

// Copies of a nack, which several relays or the network make, are one control.
func TestSingleAccuserNeedsThreeControls(t *testing.T) {
	b, call := accusing(t, "c")
	for range 2 {
		for range 3 {
			b.nack(call.Msg.Seq, "b")
		}
		call = b.next(protocol.PingReq)
		b.want("b", wire.Suspect, 3)
	}
	b.nack(call.Msg.Seq, "b")
	b.until(call.at + 500*time.Millisecond)
	b.want("b", wire.Failed, 3)
}

func TestLastCallsWithoutControlsBecomeRare(t *testing.T) {
	b, _ := accusing(t, "c", "d")
	b.until(time.Minute)
	if n := len(of(protocol.PingReq, plain(b.until(time.Minute+80*time.Second)))); n != 10*3 {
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
		for _, name := range numbered(5) {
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
			b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, opener, wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
			b.until(b.now + time.Second)
		}
		b.want("b", want, 3)
	}
}

// Each pause voids the last call, but not without end.
func TestVerdictComesDespiteEndlessPauses(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e")
	b.gossip("c", claim("b", 3, wire.Suspect, "c"), claim("b", 3, wire.Suspect, "d"))
	for b.now < 32*time.Second {
		b.m.Resumed(b.now, 2*time.Second)
		b.keepWell(300 * time.Millisecond)
	}
	b.want("b", wire.Failed, 3)
}

// The suspicions of a node that was cut off would make healthy members suspect
// on the other side.
func TestSuspicionWithoutControlIsNotPassedOn(t *testing.T) {
	b, first := accusing(t, "c")
	b.answer("d")
	if again := b.next(protocol.PingReq); len(first.Msg.Updates) != 1 || len(again.Msg.Updates) != 0 {
		t.Errorf("the relays are told %+v, and then %+v", first.Msg.Updates, again.Msg.Updates)
	}
}
