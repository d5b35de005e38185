package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// firewalls drop what passes between some of the members n0 to n<size-1>.
func firewalls(size int) map[string]func(from, to string) bool {
	half := make(map[string]bool)
	for i := range size / 2 {
		half[fmt.Sprint("n", i)] = true
	}
	return map[string]func(from, to string) bool{
		"everywhere":    func(_, _ string) bool { return true },
		"at one member": func(from, to string) bool { return from == "n1" || to == "n1" },
		"between sites": func(from, to string) bool { return half[from] != half[to] },
	}
}

// TestFirewalls: a firewall drops packets or streams, everywhere or in a part of the
// network. No healthy member is declared failed, and what happens to the others is known
// to all.
func TestFirewalls(t *testing.T) {
	testenv.Exhaustive(t)
	for _, dropped := range []string{"packets", "streams"} {
		for _, size := range []int{4, 11, 40} {
			for where, firewall := range firewalls(size) {
				t.Run(fmt.Sprintf("%s %s of %d", dropped, where, size), func(t *testing.T) {
					for seed := range uint64(testenv.Rounds(1, 4)) {
						behindFirewall(t, seed, size, dropped == "packets", firewall)
					}
				})
			}
		}
	}
}

func behindFirewall(t *testing.T, seed uint64, size int, packets bool, firewall func(from, to string) bool) {
	s := New(seed)
	s.Net.StreamTime = StreamTime
	s.OnEvent = func(n *Node, e *step.Event) {
		about := s.Node(e.After.Name)
		if e.Kind == step.Changed && e.After.State == wire.Failed && protocol.Live(e.Before.State) && about.Up() && n.Up() && about.M.Local().Epoch == e.After.Epoch {
			t.Errorf("seed %d, %v: %s declared %s failed, which is healthy: %v", seed, s.Now(), n.Name, about.Name, e.Reason)
		}
	}
	cluster(s, size)
	s.Run(20 * time.Second)
	if packets {
		s.Net.DropsPackets = firewall
	} else {
		s.Net.DropsStreams = firewall
	}
	s.Run(s.Now() + time.Duration(seed+1)*5*time.Second)
	agree := func(after string, within time.Duration) {
		t.Helper()
		began := s.Now()
		if !s.RunUntil(began+within, func() bool { return Disagreement(s) == "" }) {
			t.Errorf("seed %d, %v after %s: %s", seed, within, after, Disagreement(s))
		}
	}
	s.Crash(s.Node("n2"))
	agree("a crash", 26*time.Second)
	s.Join(s.Start("late"), fmt.Sprint("n", size-1))
	agree("a join", 20*time.Second)
	s.Crash(s.Node("n0"))
	s.Start("n0")
	agree("a restart", 20*time.Second)
	s.SetMeta(s.Node("n1"), "new")
	agree("a change", 20*time.Second)
	s.Leave(s.Node("late"))
	agree("a departure", 20*time.Second)
}

// TestSoundNetworkNeedsFewStreams: only what went unanswered opens one, and the periodic
// comparison.
func TestSoundNetworkNeedsFewStreams(t *testing.T) {
	s := New(1)
	cluster(s, 10)
	s.Run(10 * time.Second)
	checks := make(map[string]int)
	s.OnPacket = func(n *Node, p *step.Packet) {
		switch {
		case !p.Stream || p.Reply:
		case p.Msg.Kind == protocol.Compare:
			checks[n.Name]++
		default:
			t.Errorf("%v: %s sends a %v over a stream", s.Now(), n.Name, protocol.KindName(p.Msg.Kind))
		}
	}
	s.Run(s.Now() + 10*time.Minute)
	for name, n := range checks {
		if n < 15 || n > 20 {
			t.Errorf("%s opens %d streams in ten minutes", name, n)
		}
	}
	if len(checks) != 10 {
		t.Errorf("%d of 10 members open streams", len(checks))
	}
}

// Between two sites only streams pass. The link is cut for a minute, so that each site
// declares the other one failed.
func TestSitesMergeOverStreams(t *testing.T) {
	for seed := range uint64(4) {
		s := New(seed)
		s.Net.StreamTime = StreamTime
		s.Net.DropsPackets = firewalls(8)["between sites"]
		cluster(s, 8)
		s.Run(time.Minute)
		if d := Disagreement(s); d != "" {
			t.Fatal(d)
		}
		s.Net.Partition([]string{"n0", "n1", "n2", "n3"})
		s.Run(s.Now() + time.Minute)
		s.Net.Heal()
		if healed := s.Now(); !s.RunUntil(healed+2*time.Minute, func() bool { return Disagreement(s) == "" }) {
			t.Errorf("seed %d: %v after the cut: %s", seed, s.Now()-healed, Disagreement(s))
		}
	}
}
