package core_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// judged passes the update that the Machine has failed at its current
// incarnation.
func (b *bench) judged(by string) {
	b.t.Helper()
	b.gossip(by, claim("self", b.m.Local().Incarnation, wire.Failed, by))
}

// keepWell advances the time and acks all pings. No last call reaches its suspect.
func (b *bench) keepWell(d time.Duration) {
	b.t.Helper()
	for end := b.now + d; b.now < end; {
		for _, s := range b.until(min(b.now+50*time.Millisecond, end)) {
			if s.Msg.Kind == protocol.Ping {
				b.ack(s.Packet)
			} else if s.Msg.Kind == protocol.PingReq {
				b.nackSuspects(s.To[len("at "):], []sent{s})
			}
		}
	}
}

// The first refutation is immediate. Each further one within a short time is
// delayed twice as long as the one before, up to 16 times ReturnDelay.
func TestReturnsTakeLongerEachTime(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	if got := b.m.Local().Incarnation; got != 1 {
		t.Fatalf("after the first verdict we are at incarnation %d, want 1 at once", got)
	}
	for i, want := range []time.Duration{15, 30, 60, 120, 240, 240} {
		want *= time.Second
		before := b.m.Local().Incarnation
		b.judged("c")
		barred := 0
		for _, e := range b.events {
			if e.Kind == step.Barred && e.Count == int(want/time.Second) {
				barred++
			}
		}
		b.keepWell(want - time.Second)
		if b.m.Local().Incarnation != before || !b.m.OnProbation() || barred != 1 {
			t.Fatalf("verdict %d is refuted within %v; told %d times", i+2, want-time.Second, barred)
		}
		b.keepWell(2 * time.Second)
		if b.m.Local().Incarnation != before+1 || b.m.OnProbation() {
			t.Fatalf("verdict %d is not refuted after %v", i+2, want+time.Second)
		}
	}
}

// One verdict is forgotten every five minutes, so a rare one is refuted at
// once.
func TestVerdictsAreForgiven(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	for i := range uint32(10) {
		b.judged("c")
		if b.m.OnProbation() || b.m.Local().Incarnation != i+1 {
			t.Fatalf("verdict %d, five minutes after the one before, is not refuted", i+1)
		}
		b.keepWell(5 * time.Minute)
	}
	b.judged("c")
	b.keepWell(4 * time.Minute)
	b.judged("c")
	if !b.m.OnProbation() {
		t.Error("one after four minutes is refuted at once")
	}
}

// A problem starts the delay again: a probe without a response, or no packets
// at the end of the delay.
func TestProbationBeginsAgain(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	b.keepWell(10 * time.Second)
	b.until(b.now + 3*time.Second) // no packets arrive
	b.keepWell(10 * time.Second)
	if !b.m.OnProbation() {
		t.Error("a failed probe is passed over")
	}
	b.keepWell(10 * time.Second)
	if b.m.OnProbation() {
		t.Error("15 s without another are not enough")
	}
	b = newBench(t, func(c *core.Config) { c.Selector = new(idle) })
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	b.until(time.Minute)
	if !b.m.OnProbation() {
		t.Error("it ends though nothing is heard")
	}
	b.among("c", b.now+31*time.Second)
	if b.m.OnProbation() {
		t.Error("it does not end, though all is well")
	}
}

// idle is a MemberSelector without probes.
type idle struct{ inOrder }

func (*idle) Next(*rand.Rand) (wire.Ref, bool) { return 0, false }

// Neither a suspicion with the same incarnation nor a change of metadata ends
// the delay. The change is announced with the refutation.
func TestNothingElseEndsProbation(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	b.gossip("d", claim("self", 1, wire.Suspect, "d"))
	b.gossip("d", claim("self", 0, wire.Suspect, "d"))
	b.m.SetMeta(b.now, "new")
	b.m.SetMeta(b.now, "newer")
	if m := b.m.Local(); m.Incarnation != 1 || m.Meta != "" || !b.m.OnProbation() {
		t.Fatalf("%+v, on probation %v", m, b.m.OnProbation())
	}
	b.keepWell(16 * time.Second)
	if m := b.m.Local(); m.Incarnation != 2 || m.Meta != "newer" {
		t.Errorf("after it: %+v", m)
	}
}

// Join ends the probation, because the user wants the node back now.
func TestJoinEndsProbation(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	b.m.Join(b.now, addr("d"))
	b.collect()
	if b.m.OnProbation() || b.m.Local().Incarnation != 2 {
		t.Errorf("on probation %v, at %d", b.m.OnProbation(), b.m.Local().Incarnation)
	}
	if told := about("self", of(protocol.Gossip, b.packets)); len(told) == 0 || b.packets[0].To != addr("c") {
		t.Errorf("who told us is not told: %v", describe(b.packets))
	}
	b.judged("c")
	if b.m.OnProbation() {
		t.Error("the verdicts from before are not forgotten")
	}
}

// A member that receives nothing for 20 s in every 40 s stays out instead of
// flapping (Rapid's flip-flop). When its packets arrive again, it returns.
func TestFlippingMemberSettles(t *testing.T) {
	s := sim.New(7)
	s.Net.Streams = false
	s.Net.LossIn = map[string]float64{}
	verdicts := 0
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.After.State == wire.Failed && e.Before.State != wire.Failed && n.Name == "n0" {
			if verdicts++; e.After.Name != "n5" {
				t.Errorf("%s is declared failed", e.After.Name)
			}
		}
	}
	clusterOf(t, s, 16)
	for range 15 {
		s.Net.LossIn["n5"] = 1
		s.Run(s.Now() + 20*time.Second)
		s.Net.LossIn["n5"] = 0
		s.Run(s.Now() + 20*time.Second)
	}
	if m, _ := s.Node("n0").M.Member("n5"); verdicts > 4 || m.State != wire.Failed {
		t.Errorf("declared failed %d times in ten minutes, and is held for %v", verdicts, m.State)
	}
	if !s.RunUntil(s.Now()+5*time.Minute, func() bool { return sim.Disagreement(s) == "" }) {
		t.Errorf("five minutes later: %s", sim.Disagreement(s))
	}
}

// Where many packets are lost, a node seems to be unreached now and then. That
// does not start the delay again, or it would never end.
func TestProbationEndsWhereTheAddressIsInDoubt(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.Selector = new(idle) })
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	for range 4 {
		b.until(b.now + 2*time.Second)
		b.judged("c")
		b.failChecks(time.Second)
		b.judged("c")
		if !b.m.Unreached() || !b.m.OnProbation() {
			t.Fatalf("at %v: unreached %v, on probation %v", b.now, b.m.Unreached(), b.m.OnProbation())
		}
		b.receive("d", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	}
	if b.m.Unreached() || !b.m.OnProbation() {
		t.Fatalf("before the end of the delay: unreached %v, on probation %v", b.m.Unreached(), b.m.OnProbation())
	}
	b.among("d", b.now+4*time.Second)
	if b.m.OnProbation() {
		t.Error("the delay has not ended after 16 s, want 15 s")
	}
}

// A process that was stopped returns at once, whether it reads the suspicion or the
// verdict first. The short pauses of a busy host excuse nothing.
func TestVerdictsAfterAStopDoNotCount(t *testing.T) {
	for pause, waits := range map[time.Duration]bool{5 * time.Second: false, 50 * time.Millisecond: true} {
		b := newBench(t)
		b.meet("b", "c", "d")
		for range 3 {
			b.keepWell(2 * time.Second)
			b.m.Resumed(b.now, pause)
			b.judged("c")
		}
		if got := b.m.OnProbation(); got != waits {
			t.Errorf("after pauses of %v: OnProbation() = %t, want %t", pause, got, waits)
		}
	}
}

// The last of the changes during a probation is announced at its end, also if
// it undoes the others.
func TestAddressThatChangesBackDuringProbation(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	b.m.SetAddr(b.now, "elsewhere")
	b.m.SetAddr(b.now, addr("self"))
	b.keepWell(time.Minute)
	if got := b.m.Local().Addr; got != addr("self") || b.m.OnProbation() {
		t.Errorf("it announces %q, want %q; on probation: %v", got, addr("self"), b.m.OnProbation())
	}
}

// A host that moves during a probation is no longer reached at its old address.
// That must not keep it from returning at the new one.
func TestMoveDuringProbation(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.judged("c")
	b.judged("c")
	b.m.SetAddr(b.now, "elsewhere")
	for end := b.now + time.Minute; b.now < end && b.m.OnProbation(); {
		b.judged("c") // each response repeats the verdict
		for _, p := range b.until(b.now + 50*time.Millisecond) {
			switch {
			case p.Msg.Kind == protocol.Ping:
				b.ack(p.Packet)
			case p.Msg.Kind == protocol.PingReq && p.Msg.Target == "self" && p.Msg.Updates[0].Addr == "elsewhere":
				b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
			default:
				b.nackCheck(p.Packet)
			}
		}
	}
	if got := b.m.Local().Addr; got != "elsewhere" || b.m.OnProbation() || b.m.Unreached() {
		t.Errorf("it announces %q; on probation: %v, unreached: %v", got, b.m.OnProbation(), b.m.Unreached())
	}
}

// Whatever makes a node refute during its probation, that ends it, and
// announces the changes that have waited.
func TestEachRefutationEndsAProbation(t *testing.T) {
	for name, cause := range map[string]func(b *bench){
		"one peer is left": func(b *bench) {
			b.gossip("c", claim("b", 0, wire.Left, ""), claim("d", 0, wire.Left, ""))
			b.judged("c")
		},
		"a later suspicion": func(b *bench) { b.gossip("c", claim("self", 2, wire.Suspect, "c")) },
		"another epoch":     func(b *bench) { b.m.Renew(b.now) },
	} {
		b := newBench(t)
		b.meet("b", "c", "d")
		b.judged("c")
		b.judged("c")
		before := b.m.Local()
		b.m.SetToken(b.now, "new")
		b.m.SetAddr(b.now, "elsewhere")
		b.collect()
		if u := b.only(protocol.PingReq).Msg.Updates[0]; u.Addr != "elsewhere" || u.Token != "new" {
			t.Errorf("%s: the address check is for %+v", name, u)
		}
		cause(b)
		if got := b.m.Local(); got.Addr != "elsewhere" || got.Token != "new" || !wire.Supersedes(&got, &before) || b.m.OnProbation() {
			t.Errorf("%s: it announces %+v; on probation: %v", name, got, b.m.OnProbation())
		}
	}
}
