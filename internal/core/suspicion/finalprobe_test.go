package suspicion_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Rules between a suspicion and a failure that are not in the papers.

// finalProbe advances until a suspect gets its final probe.
func finalProbe(b *coretest.Bench, name string) coretest.Sent {
	b.T.Helper()
	b.News.Forget(name)
	s := b.Next(protocol.Gossip)
	if s.To != coretest.Addr(name) {
		b.T.Fatalf("at %v %s gets %v", s.At, s.To, s.Msg)
	}
	return s
}

// Before a member fails, it gets the suspicion again, and one relay is
// requested to ping it. Both happen once, ProbeTimeout before the end.
func TestFinalProbeComesBeforeTheVerdict(t *testing.T) {
	t.Run("accuser", func(t *testing.T) { testFinalProbe(t, "self") })
	t.Run("hearsay", func(t *testing.T) { testFinalProbe(t, "d") })
}

func testFinalProbe(t *testing.T, second string) {
	b := coretest.New(t)
	b.Meet("b", "c", "d", "e")
	if second == "self" {
		b.SuspectByProbe()
	}
	b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c"), coretest.Update("b", 0, wire.Suspect, "d"))
	b.News.Forget("b")
	at, all := b.Fails("b", "d")
	probes := map[uint32]bool{0: false}
	for _, s := range all {
		probes[s.Msg.Seq] = probes[s.Msg.Seq] || s.Msg.Kind == protocol.Ping
	}
	all = slices.DeleteFunc(all, func(s coretest.Sent) bool {
		return probes[s.Msg.Seq] || s.Msg.Kind == protocol.Gossip && s.To != coretest.Addr("b")
	})
	told, asked := 0, 0
	for _, s := range all {
		switch {
		case s.At == at: // gossip about the failure
			continue
		case s.At != at-500*time.Millisecond:
			t.Errorf("%v before the verdict: %+v", at-s.At, s.Msg)
		case s.Msg.Kind == protocol.Gossip && s.To == coretest.Addr("b"):
			if told++; len(s.Msg.Updates) != 1 || s.Msg.Updates[0].State != wire.Suspect {
				t.Errorf("the suspect is told %+v", s.Msg.Updates)
			}
		case s.Msg.Kind == protocol.PingReq && s.Msg.Target == "b" && s.To != coretest.Addr("b"):
			asked++
		}
	}
	if told != 1 || asked != 1 {
		t.Errorf("the suspect is told %d times, %d relays are asked, want 1 and 1, in %v", told, asked, coretest.Describe(coretest.Plain(all)))
	}
}

// The response saves the suspect.
func TestFinalProbeIsAnswered(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d", "e")
	b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "c"), coretest.Update("b", 3, wire.Suspect, "d"))
	call := finalProbe(b, "b")
	b.Until(call.At + 499*time.Millisecond)
	b.Gossip("b", coretest.Update("b", 4, wire.Alive, ""))
	b.Among("d", b.Now+time.Hour/4)
	b.Want("b", wire.Alive, 4)
}

// A final probe without space for the suspicion is not sent.
func TestConfrontIsNeverEmpty(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes, func(c *core.Config) { c.PacketBytes = 200 })
	b.Meet("c", "d", "e")
	for _, accuser := range []string{"c", "d"} {
		large := coretest.Update("b", 3, wire.Suspect, accuser)
		large.Meta = strings.Repeat("v", 1000)
		b.Gossip("c", large)
	}
	_, all := b.Fails("b", "d")
	for _, p := range coretest.Of(protocol.Gossip, coretest.Plain(all)) {
		if len(p.Msg.Updates) == 0 {
			t.Fatalf("empty gossip to %s", p.To)
		}
	}
}

// A late confirmation causes the final probe at once. The response to it has its
// time, even if another confirmation arrives.
func TestLateConfirmationLeavesTheFinalProbe(t *testing.T) {
	b := coretest.SuspectingWith(t, coretest.NoProbes, func(c *core.Config) { c.SuspicionMult, c.SuspicionMaxMult, c.Confirmations = 4, 6, 2 })
	b.Among("d", 20*time.Second)
	b.Gossip("g", coretest.Update("b", 3, wire.Suspect, "e"))
	call := b.Now
	b.News.Forget("b")
	first := b.Until(call)
	if told := coretest.About("b", coretest.Of(protocol.Gossip, b.Packets)); len(told) != 1 {
		t.Errorf("no final probe, but %v", coretest.Describe(b.Packets))
	}
	b.RespondAsRelay("d", first)
	b.Until(call + 200*time.Millisecond)
	b.Gossip("g", coretest.Update("b", 3, wire.Suspect, "f"))
	if at, _ := b.Fails("b", "d"); at != call+500*time.Millisecond {
		t.Errorf("the verdict falls %v after the final probe", at-call)
	}
}

// Nodes whose own probe failed wait no longer than necessary, also if they
// heard of the suspicion before. The others wait longer, each for another time.
func TestSecondHandWaitsLonger(t *testing.T) {
	const least = 1464 * time.Millisecond // 200 ms·(log2 5 + 5)
	single := func(c *core.Config) { c.Confirmations = 0 }
	b := coretest.New(t, single)
	b.Meet("b", "c", "d", "e")
	name := b.SuspectByProbe()
	began := b.Now
	if at, _ := b.Fails(name, "c"); (at - began).Truncate(time.Millisecond) != least {
		t.Errorf("after a probe of our own %v, want %v", at-began, least)
	}
	b = coretest.New(t, func(c *core.Config) { c.SuspicionMult = 2 })
	b.Meet("b", "c", "d", "e")
	began = b.Next(protocol.Ping).At
	b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c"))
	if at, _ := b.Fails("b", "d"); (at - began).Truncate(time.Millisecond) != 2*least {
		t.Errorf("after hearsay and a probe of our own %v, want %v", at-began, 2*least)
	}
	waits := map[time.Duration]bool{}
	for seed := range uint64(20) {
		b := coretest.New(t, single, coretest.NoProbes, func(c *core.Config) { c.Seed = seed })
		b.Meet("b", "c", "d", "e")
		b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c"))
		at, _ := b.Fails("b", "d")
		waits[at] = true
		// a final probe, a gossip interval, and up to a quarter of the time
		if at < least+700*time.Millisecond || at > least+700*time.Millisecond+(least+time.Millisecond)/4 {
			t.Errorf("seed %d: after hearsay %v", seed, at)
		}
	}
	if len(waits) < 15 {
		t.Errorf("20 nodes wait for %d different times", len(waits))
	}
}

// One more independent accuser is enough (K = 1). A sync contains none, and the
// second one is not gossiped. A single accuser waits for two more controls.
func TestOneConfirmationIsEnough(t *testing.T) {
	const least = 4 * 1634 * time.Millisecond // 4·200 ms·(log2 9 + 5)
	const patience = 700*time.Millisecond + 1634*time.Millisecond/4
	for accusers, want := range map[string]time.Duration{"": 3*least + time.Second, "c": 3*least + time.Second, "d": least, "de": least} {
		b := coretest.SuspectingWith(t, coretest.NoProbes, func(c *core.Config) { c.SuspicionMult = 4 })
		b.News.Forget("b")
		for _, a := range accusers {
			b.Gossip("g", coretest.Update("b", 3, wire.Suspect, string(a)))
		}
		b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "h", wire.Message{
			Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{coretest.Update("b", 3, wire.Failed, "h")},
		})
		told := map[string]bool{}
		for _, u := range coretest.About("b", coretest.Plain(b.Until(time.Second))) {
			told[u.From] = true
		}
		if told["d"] != (want == least) || told["e"] {
			t.Errorf("accused by %q, told of %v", accusers, told)
		}
		if at, _ := b.Fails("b", "g"); at < want+700*time.Millisecond || at > want+patience+20*time.Millisecond {
			t.Errorf("accused by %q: failed after %v, want %v", accusers, at, want)
		}
	}
}

// A failed probe degrades the local health only without a nack.
func TestANackClearsUs(t *testing.T) {
	for _, test := range []struct {
		what  string
		peers []string
		nacks []string
		want  int
	}{
		{"both nacks", []string{"b", "c", "d"}, []string{"c", "d"}, 0},
		{"one nack", []string{"b", "c", "d"}, []string{"d"}, 0},
		{"no nack", []string{"b", "c", "d"}, nil, 1},
		{"the nack of who was not asked", []string{"b", "c", "d"}, []string{"x"}, 1},
		{"nobody to ask", []string{"b"}, nil, 1},
	} {
		b := coretest.New(t)
		b.Meet(test.peers...)
		ping := b.Next(protocol.Ping)
		b.Until(ping.At + 900*time.Millisecond)
		for _, name := range test.nacks {
			b.Receive(name, wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
		}
		b.Until(ping.At + time.Second)
		if got := b.M.Health(); got != test.want || b.M.Stats().ProbesFailed != 1 {
			t.Errorf("%s: health %d, want %d, after %d failed probes", test.what, got, test.want, b.M.Stats().ProbesFailed)
		}
	}
}

// The accuser notifies the suspect directly and gets the refutation within a
// round trip. By gossip it would take several rounds.
func TestRefutationWithinARoundTrip(t *testing.T) {
	refuted := func() (after time.Duration) {
		s := sim.New(1)
		var at time.Duration
		var accuser string
		s.OnEvent = func(n *sim.Node, e *step.Event) {
			switch {
			case e.Reason == protocol.ProbeFailed && e.After.Name == "n5" && at == 0:
				at, accuser = s.Now(), n.Name
				s.Net.Heal() // before the outputs are used
			case e.Reason == protocol.Refuted && e.After.Name == "n5" && n.Name == accuser && after == 0:
				after = s.Now() - at
			}
		}
		coretest.ClusterOf(t, s, 64)
		s.Run(s.Now() + 10*time.Second)
		s.Net.Partition([]string{"n5"})
		s.Run(s.Now() + 30*time.Second)
		return after
	}
	if got := refuted(); got != time.Millisecond {
		t.Errorf("refuted after %v, want the millisecond that packets take to and fro", got)
	}
}
