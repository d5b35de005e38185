package partition_test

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
	"github.com/swim-go/swim/wire"
)

// lastMember ends all members but the first one, and notes what that one
// reports.
type lastMember struct {
	*sim.Sim
	m                     *core.Machine
	died, isolated, first time.Duration // first is that of the first failure
	reason                protocol.Reason
}

func newLastMember(t *testing.T, size int, end func(*sim.Sim, *sim.Node)) *lastMember {
	s := sim.New(uint64(size))
	coretest.ClusterOf(t, s, size)
	l := &lastMember{Sim: s, m: s.Node("n0").M, died: s.Now()}
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		switch {
		case e.Kind == step.Isolated:
			l.isolated = s.Now()
		case e.After.State == wire.Failed && l.first == 0:
			l.first, l.reason = s.Now(), e.Reason
		}
	}
	for _, n := range s.Nodes()[1:] {
		end(s, n)
	}
	return l
}

func (l *lastMember) wantAlone(t *testing.T, after time.Duration) {
	t.Helper()
	l.Run(l.died + after)
	if l.m.Len() != 1 || !l.m.Isolated() {
		t.Errorf("%d members: after %v %d are live, isolated %v", len(l.Nodes()), after, l.m.Len(), l.m.Isolated())
	}
}

// The last member declares the others failed after 30 periods without a packet.
// It reports its isolation before, and stays isolated.
func TestLastMember(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{3, 12, 60} {
		l := newLastMember(t, size, (*sim.Sim).Vanish)
		l.Run(l.died + 29*time.Second)
		if l.first != 0 || l.isolated == 0 || l.isolated > l.died+8*time.Second {
			t.Errorf("%d members: isolated at %v, and a failure at %v", size, l.isolated-l.died, l.first-l.died)
		}
		l.wantAlone(t, 35*time.Second)
		l.wantAlone(t, 2*time.Hour)
	}
}

// If the ports of the others refuse connections, the last member need not wait.
func TestLastMemberOfClosedPorts(t *testing.T) {
	for _, size := range []int{2, 3, 12, 60} {
		l := newLastMember(t, size, (*sim.Sim).Crash)
		l.wantAlone(t, 15*time.Second)
		if l.isolated == 0 || l.isolated > l.first || l.reason != protocol.PortClosed {
			t.Errorf("%d members: isolated at %v, and failed at %v because of %v", size, l.isolated, l.first, l.reason)
		}
		t.Logf("%d members: alone after %v", size, l.first-l.died)
		l.wantAlone(t, 10*time.Minute)
	}
}

// A node that was cut off from many members for a minute sees all of them again
// within seconds. They need not refute what it decided alone.
func TestReturnFromIsolation(t *testing.T) {
	testenv.Long(t)
	const size = 60
	s := sim.New(5)
	coretest.ClusterOf(t, s, size)
	s.Run(s.Now() + 10*time.Second)
	n := s.Node("n9")
	s.Net.Partition([]string{"n9"})
	s.Run(s.Now() + time.Minute)
	if n.M.Len() != 1 {
		t.Fatalf("after a minute alone %d are live", n.M.Len())
	}
	refuted := 0
	s.OnEvent = func(x *sim.Node, e *step.Event) {
		if x != n && e.Kind == step.LocalChanged {
			refuted++
		}
	}
	s.Net.Heal()
	healed := s.Now()
	if !s.RunUntil(healed+10*time.Second, func() bool { return sim.Disagreement(s) == "" }) {
		t.Errorf("10 s after the cut: %s", sim.Disagreement(s))
	}
	if refuted > 10 {
		t.Errorf("%d members had to refute a suspicion", refuted)
	}
}

// Two members find each other within seconds after each cut.
func TestTwoMembersAfterCuts(t *testing.T) {
	s := sim.New(7)
	coretest.ClusterOf(t, s, 2)
	for cut := range 5 {
		s.Net.Partition([]string{"n0"})
		s.Run(s.Now() + time.Minute)
		if a, b := s.Node("n0").M.Len(), s.Node("n1").M.Len(); a != 1 || b != 1 {
			t.Errorf("cut %d: %d and %d are live", cut, a, b)
		}
		s.Net.Heal()
		if !s.RunUntil(s.Now()+5*time.Second, func() bool { return sim.Disagreement(s) == "" }) {
			t.Errorf("5 s after cut %d: %s", cut, sim.Disagreement(s))
		}
		s.Run(s.Now() + 10*time.Second)
	}
}

// Of two members, one does not receive the packets of the other. Neither gets
// answers, so both give up. The one that hears the other waits longer.
func TestOneWayBetweenTwo(t *testing.T) {
	s := sim.New(7)
	coretest.ClusterOf(t, s, 2)
	s.Net.Block("n0", "n1")
	cut := s.Now()
	var failures []string
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed {
			failures = append(failures, fmt.Sprint(n.Name, " at ", (s.Now()-cut).Round(time.Second)))
		}
	}
	s.Run(cut + 25*time.Second)
	if len(failures) != 1 || failures[0] != "n1 at 6s" {
		t.Errorf("declared the other failed: %v, want n1 at 6s", failures)
	}
	s.Run(cut + 10*time.Minute)
	if len(failures) != 2 {
		t.Errorf("declared the other failed: %v, want each once", failures)
	}
	s.Net.Heal()
	if !s.RunUntil(s.Now()+10*time.Second, func() bool { return sim.Disagreement(s) == "" }) {
		t.Error(sim.Disagreement(s))
	}
}

// A survivor that shows a member as failed hears a new suspicion of it, with another
// description. Its users learn the description too: each change begins where the last
// one ended.
func TestChangesOfFailedMembersAreSeamless(t *testing.T) {
	for _, state := range []wire.State{wire.Alive, wire.Suspect, wire.Failed, wire.Left} {
		for _, epoch := range []uint64{1, 2} {
			b := coretest.New(t)
			b.Meet("b", "c", "d")
			seen := map[string]wire.Member{}
			follow := func() {
				for _, e := range b.Events {
					if e.Kind != step.Changed {
						continue
					}
					if last, ok := seen[e.After.Name]; ok && last != e.Before {
						t.Errorf("%v: a change begins at %+v, and the last one ended at %+v", state, e.Before, last)
					}
					seen[e.After.Name] = e.After
				}
				b.Events = nil
			}
			b.TickByTick(b.Now+40*time.Second, follow)
			if seen["c"].State != wire.Failed {
				t.Fatalf("a silent member is %+v", seen["c"])
			}
			u := coretest.Update("c", 8, state, "x")
			u.Meta, u.Epoch = "new", epoch
			b.Answer("x", coretest.Proved(u))
			follow()
			if got := seen["c"]; got.Meta != "new" || got.Incarnation != 8 {
				t.Errorf("%v: the users see %+v", state, got)
			}
			b.TickByTick(b.Now+20*time.Second, follow)
			b.Gossip("x", coretest.Update("c", 9, wire.Alive, ""))
			follow()
		}
	}
}

// An isolated node declares the members failed to its own users only. When
// packets arrive again, it accepts the refutations.
func TestCutOffNodeBuriesNobody(t *testing.T) {
	testenv.Long(t)
	s := sim.New(4)
	buried := 0
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if n.Name == "n3" && e.After.State == wire.Failed && !e.Private {
			buried++
		}
	}
	coretest.ClusterOf(t, s, 12)
	s.Net.Partition([]string{"n3"})
	n := s.Node("n3")
	s.Run(s.Now() + time.Hour)
	if buried > 0 || n.M.Len() != 1 || n.M.Stats().VerdictsPostponed < 500 {
		t.Errorf("after an hour %d are buried, want 0, and %d live, want 1; %d verdicts postponed",
			buried, n.M.Len(), n.M.Stats().VerdictsPostponed)
	}
	if m, _ := s.Node("n0").M.Member("n3"); m.State != wire.Failed {
		t.Errorf("the others hold it for %v", m.State)
	}
	s.Net.Heal()
	if !s.RunUntil(s.Now()+2*time.Minute, func() bool { return sim.Disagreement(s) == "" }) || buried > 0 {
		t.Errorf("back again: %s; %d are buried", sim.Disagreement(s), buried)
	}
}

// A node that cannot send still receives messages, also of members that it has
// given up or never shown.
func TestNoMessageFromFailedWhileAlone(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b")
	b.Among("a", 45*time.Second)
	b.Gossip("a", coretest.Update("new", 0, wire.Alive, ""))
	for _, name := range []string{"a", "new"} {
		msg := wire.Message{Kind: protocol.User, Target: "self", Payload: []byte("x")}
		*protocol.TargetEpoch(&msg) = 1
		b.Receive(name, msg)
		for _, e := range b.Events {
			if m, _ := b.M.Member(name); e.Kind == step.Delivered && m.State == wire.Failed {
				t.Errorf("a message of %s is delivered, which is failed", name)
			}
		}
	}
}

// The last survivor has declared the others failed, because their ports refuse
// connections. The first packet of another node does not bring them back.
func TestDeadStayDeadForLoneSurvivor(t *testing.T) {
	for _, size := range []int{2, 3, 6, 20} {
		for _, comes := range []string{"new", "n1"} {
			for seed := range uint64(3) {
				t.Run(fmt.Sprint(size, comes, seed), func(t *testing.T) {
					s := sim.New(seed)
					coretest.ClusterOf(t, s, size)
					survivor := s.Node("n0")
					for _, n := range s.Nodes()[1:] {
						s.Crash(n)
					}
					s.Run(s.Now() + 10*time.Second)
					if !survivor.M.Isolated() {
						t.Fatal("the survivor is not isolated")
					}
					s.OnEvent = func(n *sim.Node, e *step.Event) {
						if n == survivor && e.Kind == step.Changed && protocol.Live(e.After.State) && e.After.Name != comes {
							t.Errorf("%v: %s is %v again, after %v", s.Now(), e.After.Name, e.After.State, e.Before.State)
						}
						if n == survivor && e.Kind == step.Changed && e.After.Name == comes && (!protocol.Live(e.After.State) || e.Before.State == e.After.State) {
							t.Errorf("%v: %s changes from %v to %v", s.Now(), comes, e.Before.State, e.After.State)
						}
					}
					s.Join(s.Start(comes), "n0")
					s.Run(s.Now() + time.Minute)
				})
			}
		}
	}
}
