package sim

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// reject makes a firewall respond to pings over streams with a reset, as if no process
// listened there.
func reject(s *Sim, rejects func(from, to string) bool) {
	s.OnPacket = func(n *Node, p *step.Packet) {
		to := s.byAddr[p.To]
		if !p.Stream || p.Reply || p.Msg.Kind != protocol.Ping || to == nil || !rejects(n.Name, to.Name) {
			return
		}
		seq := p.Msg.Seq
		s.At(s.Now()+time.Millisecond, func() {
			n.M.Unsent(s.Now(), seq, step.PortClosed)
			s.settle(n)
		})
	}
}

// A firewall rejects everything between n0 and the others, and later only between n0
// and n1. Relays reach n1.
func TestRejectedLink(t *testing.T) {
	s := New(3)
	cluster(s, 6)
	s.Run(20 * time.Second)
	reject(s, func(from, to string) bool { return !s.Net.connects(from, to) })
	s.Net.Partition([]string{"n0"})
	s.Run(s.Now() + time.Minute)
	s.Net.Heal()
	s.Net.Block("n0", "n1")
	s.Net.Block("n1", "n0")
	s.Run(s.Now() + time.Minute)
	n0 := s.Node("n0").M
	if m, _ := n0.Member("n1"); m.State != wire.Alive {
		t.Errorf("n0 holds n1 for %v, and relays have reached it %d times", m.State, n0.Stats().ProbesRelayed)
	}
}

// Two hosts always reject streams, and the nodes know that. So a rejection says nothing
// about a process that is paused.
func TestRejectedPortAndPause(t *testing.T) {
	s := New(3)
	s.Net.StreamTime = StreamTime
	s.Net.DropsStreams = func(string, string) bool { return true }
	reject(s, s.Net.DropsStreams)
	cluster(s, 2)
	s.Run(5 * time.Minute)
	if !s.Node("n0").M.StreamsBlocked("n1") {
		t.Fatal("n0 does not know that streams are blocked")
	}
	paused := s.Now()
	s.OnEvent = func(n *Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed {
			t.Errorf("%s declares %s failed %v after the pause began: %v", n.Name, e.After.Name, s.Now()-paused, e.Reason)
		}
	}
	s.Freeze(s.Node("n1"))
	s.Run(s.Now() + 5*time.Second)
	s.Release(s.Node("n1"))
	s.Run(s.Now() + 5*time.Second)
}

// All members but one lose their power. When the first of them is back, the others are
// still dead, and neither node says that they live.
func TestFirstOneBack(t *testing.T) {
	for _, size := range []int{3, 8, 40} {
		s := New(3)
		cluster(s, size)
		s.Run(30 * time.Second)
		for _, n := range s.Nodes()[1:] {
			s.Vanish(n)
		}
		s.Run(s.Now() + 10*time.Minute)
		if live := s.Node("n0").M.Len(); live != 1 {
			t.Fatalf("n0 sees %d of %d members", live, size)
		}
		s.OnEvent = func(n *Node, e *step.Event) {
			if e.Kind == step.Changed && e.After.State == wire.Alive && e.Before.State != wire.Alive && !s.Node(e.After.Name).up {
				t.Errorf("%d members: to %s the dead %s is alive", size, n.Name, e.After.Name)
			}
		}
		s.Join(s.Start("n1"), "n0")
		if !s.RunUntil(s.Now()+time.Minute, func() bool { return s.Node("n0").M.Len() == 2 && Disagreement(s) == "" }) {
			t.Errorf("%d members: a minute later, %s", size, Disagreement(s))
		}
	}
}

// A node was cut off for long. The first packet after that comes from a process that it
// does not know, and the others live.
func TestNewcomerEndsACut(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{3, 8, 40} {
		for seed := range uint64(5) {
			s := New(seed)
			cluster(s, size)
			s.Run(30 * time.Second)
			s.Net.Partition([]string{"n0"})
			s.Run(s.Now() + 2*time.Minute)
			s.Join(s.Start("late"), "n1")
			s.Run(s.Now() + 10*time.Second)
			s.Net.Heal()
			s.Net.Loss = 0.1
			s.OnEvent = func(n *Node, e *step.Event) {
				if e.Kind == step.Changed && e.After.State == wire.Failed && e.After.Name != "n0" && n.Name != "n0" {
					t.Errorf("%d members: %s declares %s failed", size, n.Name, e.After.Name)
				}
			}
			s.Join(s.Node("late"), "n0")
			if healed := s.Now(); !s.RunUntil(healed+30*time.Second, func() bool { return Disagreement(s) == "" }) {
				t.Errorf("seed %d, %d members: after %v, %s", seed, size, s.Now()-healed, Disagreement(s))
			}
		}
	}
}
