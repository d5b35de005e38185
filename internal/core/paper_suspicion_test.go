package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// SWIM 4.2: after a failed probe the member is suspect, not failed yet. The
// suspicion is gossiped with the name of the accuser.
func TestPaper42FailedProbeSuspects(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	name := b.SuspectByProbe()
	b.Want(name, wire.Suspect, 0)
	if len(b.Events) != 1 || b.Events[0].Kind != step.Changed || b.Events[0].Reason != protocol.ProbeFailed || b.Events[0].By != "self" {
		t.Errorf("events %+v", b.Events)
	}
	claims := coretest.About(name, b.Packets)
	if len(claims) == 0 {
		t.Fatal("nobody is told")
	}
	for _, u := range claims {
		if u != coretest.Unanswered(coretest.Update(name, 0, wire.Suspect, "self")) {
			t.Errorf("claimed %+v", u)
		}
	}
}

// SWIM 4.2: a suspicion that is not refuted in time becomes a failure. That is
// gossiped too, and the member gets no more probes.
func TestPaper42SuspicionExpires(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Confirmations, c.ReconnectInterval = 0, 0 })
	b.Meet("b", "c", "d")
	b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "c"))
	// 200 ms·(log2 4 + 5), and 0.7 to 1.05 s because c is the accuser.
	if got := failedAfter(b, "b"); got < 2100*time.Millisecond || got > 2450*time.Millisecond {
		t.Errorf("failed after %v", got)
	}
	b.Want("b", wire.Failed, 3)
	if len(b.Events) != 1 || b.Events[0].Reason != protocol.Expired || b.Events[0].After.State != wire.Failed {
		t.Errorf("events %+v", b.Events)
	}
	all := b.Until(20 * time.Second)
	told := false
	for _, u := range coretest.About("b", coretest.Plain(all)) {
		told = told || u.State == wire.Failed && u.Incarnation == 3
	}
	if !told {
		t.Error("nobody is told of the failure")
	}
	for _, p := range coretest.Of(protocol.Ping, coretest.Plain(all)) {
		if p.To == coretest.Addr("b") {
			t.Fatal("the failed is pinged")
		}
	}
}

// SWIM 4.2: the suspect refutes with a higher incarnation. No other member can:
// neither the accuser nor a member that has just got an ack. (In the paper the
// latter gossips an Alive. It would lose against the Suspect with the same
// incarnation.)
func TestPaper42OnlyTheSubjectRefutes(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "c"))
	ping := b.Next(protocol.Ping)
	if ping.To != coretest.Addr("b") {
		t.Fatalf("probes %s", ping.To)
	}
	b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b", Sender: wire.Sender{Name: "b", Epoch: 1, Incarnation: 3}})
	b.Want("b", wire.Suspect, 3)
	b.Gossip("d", coretest.Update("b", 3, wire.Alive, ""))
	b.Want("b", wire.Suspect, 3)
	b.Gossip("d", coretest.Update("b", 4, wire.Alive, ""))
	b.Want("b", wire.Alive, 4)
	if e := b.Events[0]; e.Reason != protocol.Refuted {
		t.Errorf("reason %v", e.Reason)
	}
	b.Until(time.Hour / 2) // the suspicion has ended
	for _, e := range b.Events {
		t.Logf("%+v", e)
	}
}

// SWIM 4.2: a suspected member increases its incarnation above that of the
// suspicion and gossips that it is alive.
func TestPaper42Refutation(t *testing.T) {
	for _, accused := range []uint32{0, 5, 1 << 20} {
		for _, state := range []wire.State{wire.Suspect, wire.Failed} {
			b := coretest.New(t)
			b.Meet("b", "c", "d")
			b.Gossip("c", coretest.Update("self", accused, state, "d"))
			b.Want("self", wire.Alive, accused+1)
			if state == wire.Failed && len(b.Events) > 0 && b.Events[0].Kind == step.DeclaredFailed {
				b.Events = b.Events[1:] // it is told of the verdict too
			}
			if len(b.Events) != 1 || b.Events[0].Kind != step.LocalChanged || b.Events[0].Reason != protocol.Refuted || b.Events[0].After.Incarnation != accused+1 {
				t.Errorf("the accused tells its owner %+v, want its new incarnation", b.Events)
			}
			claims := coretest.About("self", coretest.Plain(b.Until(time.Second)))
			if len(claims) == 0 || claims[0] != coretest.Update("self", accused+1, wire.Alive, "") {
				t.Errorf("%v at %d is answered with %+v", state, accused, claims)
			}
			// It needs no second refutation.
			b.Gossip("c", coretest.Update("self", accused, state, "d"))
			b.Want("self", wire.Alive, accused+1)
			if n := b.M.Stats().Refutations; n != 1 {
				t.Errorf("%d refutations", n)
			}
		}
	}
}

// SWIM 4.2: which update overrides which, applied by the Machine, for a member
// at incarnation 5 and updates at 4, 5 and 6.
func TestPaper42Overrides(t *testing.T) {
	const yes, no = true, false
	for _, rule := range []struct {
		claimed, held  wire.State
		at4, at5, at6  bool
		paper, differs string
	}{
		{wire.Alive, wire.Alive, no, no, yes, "iff i > j", ""},
		{wire.Alive, wire.Suspect, no, no, yes, "iff i > j", ""},
		{wire.Suspect, wire.Alive, no, yes, yes, "iff i >= j", ""},
		{wire.Suspect, wire.Suspect, no, no, yes, "iff i > j", ""},
		{wire.Failed, wire.Alive, no, yes, yes, "for any i", "who refuted since is spared"},
		{wire.Failed, wire.Suspect, no, yes, yes, "for any i", "who refuted since is spared"},
		{wire.Alive, wire.Failed, no, no, yes, "never", "a refutation above the evidence brings back"},
		{wire.Suspect, wire.Failed, no, no, yes, "never", "the same"},
		{wire.Failed, wire.Failed, no, no, yes, "never", "the evidence is raised"},
	} {
		for i, want := range []bool{rule.at4, rule.at5, rule.at6} {
			b := coretest.New(t)
			b.Meet("c")
			b.Gossip("c", coretest.Update("b", 5, rule.held, "c"))
			b.Want("b", rule.held, 5)
			before := b.M.Stats().ClaimsApplied
			incarnation := uint32(4 + i)
			b.Gossip("c", coretest.Proved(coretest.Update("b", incarnation, rule.claimed, "c")))
			if want {
				b.WantRow("b", rule.claimed, incarnation)
			} else {
				b.Want("b", rule.held, 5)
			}
			if got := b.M.Stats().ClaimsApplied-before == 1; got != want {
				t.Errorf("%v{%d} over %v{5}: %v, want %v (SWIM: %s; %s)", rule.claimed, incarnation, rule.held, got, want, rule.paper, rule.differs)
			}
		}
	}
}

// SWIM 4.3: at most 2n-1 periods pass between two probes of a member by another
// one, and before the first probe after it joined. Here with Machines, while
// members join and leave all the time. A random selector exceeds the bound, so
// the test can fail. Between the probes of neighbours, the bound is twice as long.
func TestPaper43RoundRobinBound(t *testing.T) {
	testenv.Long(t)
	for _, seed := range testenv.Seeds(2, 4) {
		if gap, probes := longestGap(seed, nil); gap > 0 || probes < 400 {
			t.Errorf("seed %d: after %d probes somebody waits for %d too long", seed, probes, gap)
		}
		if gap, _ := longestGap(seed, func() step.Selector { return new(selector.Random) }); gap <= 0 {
			t.Errorf("seed %d: random probes keep the bound too, so this shows nothing", seed)
		}
	}
}

// longestGap runs a changing cluster. It returns the number of periods by which
// the longest time without a probe by n0 exceeds 2n-1, and the number of
// probes. n is the maximum number of n0's peers meanwhile.
func longestGap(seed uint64, newSelector func() step.Selector) (excess, probes int) {
	s := sim.New(seed)
	s.NewSelector = newSelector
	s.Configure = func(_ *sim.Node, c *core.Config) { c.Neighbours = false }
	type wait struct{ since, peers int }
	waits := map[string]*wait{}
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if n.Name != "n0" || e.Kind != step.Changed {
			return
		}
		switch {
		case protocol.Live(e.After.State) && !protocol.Live(e.Before.State):
			waits[e.After.Name] = &wait{since: probes}
		case !protocol.Live(e.After.State):
			delete(waits, e.Before.Name)
		}
	}
	var seen uint64
	s.OnInput = func(n *sim.Node, _ bool) {
		if n.Name != "n0" {
			return
		}
		for _, w := range waits {
			w.peers = max(w.peers, n.M.Len()-1)
		}
		if n.M.Stats().Probes == seen {
			return
		}
		seen = n.M.Stats().Probes
		probes++
		target := ""
		for _, p := range n.M.Packets() {
			if p.Msg.Kind == protocol.Ping && !p.Stream {
				target = p.Msg.Target
			}
		}
		for name, w := range waits {
			excess = max(excess, probes-w.since-(2*w.peers-1))
			if name == target {
				*w = wait{since: probes}
			}
		}
	}
	s.Start("n0")
	var running []string
	for i := 1; i < 200; i++ {
		name := fmt.Sprint("n", i)
		s.Join(s.Start(name), "n0")
		running = append(running, name)
		if len(running) > 6+s.Rand().IntN(10) {
			k := s.Rand().IntN(len(running))
			gone := s.Node(running[k])
			running[k] = running[len(running)-1]
			running = running[:len(running)-1]
			s.Leave(gone)
			s.At(s.Now()+time.Second, func() { s.Crash(gone) })
		}
		s.Run(s.Now() + time.Duration(s.Rand().Int64N(int64(5*time.Second))))
	}
	return excess, probes
}
