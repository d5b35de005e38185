package refute_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// judged passes the update that the Machine has failed at its current
// incarnation.
func judged(b *coretest.Bench, by string) {
	b.T.Helper()
	b.Gossip(by, coretest.Update("self", b.M.Local().Incarnation, wire.Failed, by))
}

// The first refutation is immediate. Each further one within a short time is
// delayed twice as long as the one before, up to 16 times ReturnDelay.
func TestReturnsTakeLongerEachTime(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	if got := b.M.Local().Incarnation; got != 1 {
		t.Fatalf("after the first verdict we are at incarnation %d, want 1 at once", got)
	}
	for i, want := range []time.Duration{15, 30, 60, 120, 240, 240} {
		want *= time.Second
		before := b.M.Local().Incarnation
		judged(b, "c")
		barred := 0
		for _, e := range b.Events {
			if e.Kind == step.Barred && e.Count == int(want/time.Second) {
				barred++
			}
		}
		b.KeepWell(want - time.Second)
		if b.M.Local().Incarnation != before || !b.M.OnProbation() || barred != 1 {
			t.Fatalf("verdict %d is refuted within %v; told %d times", i+2, want-time.Second, barred)
		}
		b.KeepWell(2 * time.Second)
		if b.M.Local().Incarnation != before+1 || b.M.OnProbation() {
			t.Fatalf("verdict %d is not refuted after %v", i+2, want+time.Second)
		}
	}
}

// One verdict is forgotten every five minutes, so a rare one is refuted at
// once.
func TestVerdictsAreForgiven(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	for i := range uint32(10) {
		judged(b, "c")
		if b.M.OnProbation() || b.M.Local().Incarnation != i+1 {
			t.Fatalf("verdict %d, five minutes after the one before, is not refuted", i+1)
		}
		b.KeepWell(5 * time.Minute)
	}
	judged(b, "c")
	b.KeepWell(4 * time.Minute)
	judged(b, "c")
	if !b.M.OnProbation() {
		t.Error("one after four minutes is refuted at once")
	}
}

// A problem starts the delay again: a probe without a response, or no packets
// at the end of the delay.
func TestDampingBeginsAgain(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	b.KeepWell(10 * time.Second)
	b.Until(b.Now + 3*time.Second) // no packets arrive
	b.KeepWell(10 * time.Second)
	if !b.M.OnProbation() {
		t.Error("a failed probe is passed over")
	}
	b.KeepWell(10 * time.Second)
	if b.M.OnProbation() {
		t.Error("15 s without another are not enough")
	}
	b = coretest.New(t, func(c *core.Config) { c.Selector = new(coretest.Idle) })
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	b.Until(time.Minute)
	if !b.M.OnProbation() {
		t.Error("it ends though nothing is heard")
	}
	b.Among("c", b.Now+31*time.Second)
	if b.M.OnProbation() {
		t.Error("it does not end, though all is well")
	}
}

// Neither a suspicion with the same incarnation nor a change of metadata ends
// the delay. The change is announced with the refutation.
func TestNothingElseEndsDamping(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	b.Gossip("d", coretest.Update("self", 1, wire.Suspect, "d"))
	b.Gossip("d", coretest.Update("self", 0, wire.Suspect, "d"))
	b.M.SetMeta(b.Now, "new")
	b.M.SetMeta(b.Now, "newer")
	if m := b.M.Local(); m.Incarnation != 1 || m.Meta != "" || !b.M.OnProbation() {
		t.Fatalf("%+v, on probation %v", m, b.M.OnProbation())
	}
	b.KeepWell(16 * time.Second)
	if m := b.M.Local(); m.Incarnation != 2 || m.Meta != "newer" {
		t.Errorf("after it: %+v", m)
	}
}

// Join ends the probation, because the user wants the node back now.
func TestJoinEndsDamping(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	b.M.Join(b.Now, coretest.Addr("d"))
	b.Collect()
	if b.M.OnProbation() || b.M.Local().Incarnation != 2 {
		t.Errorf("on probation %v, at %d", b.M.OnProbation(), b.M.Local().Incarnation)
	}
	if told := coretest.About("self", coretest.Of(protocol.Gossip, b.Packets)); len(told) == 0 || b.Packets[0].To != coretest.Addr("c") {
		t.Errorf("who told us is not told: %v", coretest.Describe(b.Packets))
	}
	judged(b, "c")
	if b.M.OnProbation() {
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
	coretest.ClusterOf(t, s, 16)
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
func TestDampingEndsWhereTheAddressIsInDoubt(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Selector = new(coretest.Idle) })
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	for range 4 {
		b.Until(b.Now + 2*time.Second)
		judged(b, "c")
		failChecks(b, time.Second)
		judged(b, "c")
		if !b.M.Unreached() || !b.M.OnProbation() {
			t.Fatalf("at %v: unreached %v, on probation %v", b.Now, b.M.Unreached(), b.M.OnProbation())
		}
		b.Receive("d", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	}
	if b.M.Unreached() || !b.M.OnProbation() {
		t.Fatalf("before the end of the delay: unreached %v, on probation %v", b.M.Unreached(), b.M.OnProbation())
	}
	b.Among("d", b.Now+4*time.Second)
	if b.M.OnProbation() {
		t.Error("the delay has not ended after 16 s, want 15 s")
	}
}

// A process that was stopped returns at once, whether it reads the suspicion or the
// verdict first. The short pauses of a busy host excuse nothing.
func TestVerdictsAfterAStopDoNotCount(t *testing.T) {
	for pause, waits := range map[time.Duration]bool{5 * time.Second: false, 50 * time.Millisecond: true} {
		b := coretest.New(t)
		b.Meet("b", "c", "d")
		for range 3 {
			b.KeepWell(2 * time.Second)
			b.M.Resumed(b.Now, pause)
			judged(b, "c")
		}
		if got := b.M.OnProbation(); got != waits {
			t.Errorf("after pauses of %v: OnProbation() = %t, want %t", pause, got, waits)
		}
	}
}

// The last of the changes during a probation is announced at its end, also if
// it undoes the others.
func TestAddressThatChangesBackDuringDamping(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	b.M.SetAddr(b.Now, "elsewhere")
	b.M.SetAddr(b.Now, coretest.Addr("self"))
	b.KeepWell(time.Minute)
	if got := b.M.Local().Addr; got != coretest.Addr("self") || b.M.OnProbation() {
		t.Errorf("it announces %q, want %q; on probation: %v", got, coretest.Addr("self"), b.M.OnProbation())
	}
}

// A host that moves during a probation is no longer reached at its old address.
// That must not keep it from returning at the new one.
func TestMoveDuringDamping(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	judged(b, "c")
	judged(b, "c")
	b.M.SetAddr(b.Now, "elsewhere")
	for end := b.Now + time.Minute; b.Now < end && b.M.OnProbation(); {
		judged(b, "c") // each response repeats the verdict
		for _, p := range b.Until(b.Now + 50*time.Millisecond) {
			switch {
			case p.Msg.Kind == protocol.Ping:
				b.Ack(p.Packet)
			case p.Msg.Kind == protocol.PingReq && p.Msg.Target == "self" && p.Msg.Updates[0].Addr == "elsewhere":
				b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
			default:
				nackCheck(b, p.Packet)
			}
		}
	}
	if got := b.M.Local().Addr; got != "elsewhere" || b.M.OnProbation() || b.M.Unreached() {
		t.Errorf("it announces %q; on probation: %v, unreached: %v", got, b.M.OnProbation(), b.M.Unreached())
	}
}

// Whatever makes a node refute during its probation, that ends it, and
// announces the changes that have waited.
func TestEachRefutationEndsDamping(t *testing.T) {
	for name, cause := range map[string]func(b *coretest.Bench){
		"one peer is left": func(b *coretest.Bench) {
			b.Gossip("c", coretest.Update("b", 0, wire.Left, ""), coretest.Update("d", 0, wire.Left, ""))
			judged(b, "c")
		},
		"a later suspicion": func(b *coretest.Bench) { b.Gossip("c", coretest.Update("self", 2, wire.Suspect, "c")) },
		"another epoch":     func(b *coretest.Bench) { b.M.Renew(b.Now) },
	} {
		b := coretest.New(t)
		b.Meet("b", "c", "d")
		judged(b, "c")
		judged(b, "c")
		before := b.M.Local()
		b.M.SetToken(b.Now, "new")
		b.M.SetAddr(b.Now, "elsewhere")
		b.Collect()
		if u := b.Only(protocol.PingReq).Msg.Updates[0]; u.Addr != "elsewhere" || u.Token != "new" {
			t.Errorf("%s: the address check is for %+v", name, u)
		}
		cause(b)
		if got := b.M.Local(); got.Addr != "elsewhere" || got.Token != "new" || !wire.Supersedes(&got, &before) || b.M.OnProbation() {
			t.Errorf("%s: it announces %+v; on probation: %v", name, got, b.M.OnProbation())
		}
	}
}
