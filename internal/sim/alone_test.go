package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
)

// withoutPackets returns a cluster in which only streams pass.
func withoutPackets(seed uint64, size int) *Sim {
	s := New(seed)
	s.Params.ForgetAfter = 3 * time.Minute
	s.Net.StreamTime = StreamTime
	cluster(s, size)
	s.Net.DropsPackets = func(string, string) bool { return true }
	s.Run(s.Now() + time.Minute)
	return s
}

// A node returns with a member that all others have forgotten. Their
// confirmation of its suspicion has to come over a stream.
func TestGhostFailsWithoutPackets(t *testing.T) {
	for seed := range uint64(3) {
		s := withoutPackets(seed, 4)
		s.Net.Partition([]string{"n0"})
		s.Crash(s.Node("n3"))
		s.Run(s.Now() + 5*time.Minute)
		s.Net.Heal()
		if !s.RunUntil(s.Now()+time.Minute, func() bool { return s.Node("n0").M.Len() == 3 && s.Node("n1").M.Len() == 3 }) {
			t.Errorf("seed %d: a minute later, %s", seed, Disagreement(s))
		}
	}
}

// Each of two members learns after a cut that the other one declared it failed.
func TestVerdictIsToldWithoutPackets(t *testing.T) {
	s := withoutPackets(1, 2)
	told := map[string]bool{}
	s.OnEvent = func(n *Node, e *step.Event) {
		if e.Kind == step.DeclaredFailed {
			told[n.Name] = true
		}
	}
	s.Net.Partition([]string{"n0"})
	s.Run(s.Now() + time.Minute)
	s.Net.Heal()
	s.Run(s.Now() + time.Minute)
	if len(told) != 2 {
		t.Errorf("only these were told: %v", told)
	}
}

// All processes but one are killed, so their ports refuse connections.
func TestLastOfManyKnowsSoon(t *testing.T) {
	const seeds = 8
	var sum time.Duration
	for seed := range uint64(seeds) {
		s := New(seed)
		for i := range 100 {
			s.Start(fmt.Sprint("n", i))
		}
		s.Introduce(s.Nodes())
		s.Run(5 * time.Second)
		reject(s, func(string, string) bool { return true })
		for _, n := range s.Nodes()[1:] {
			s.Vanish(n)
		}
		killed := s.Now()
		s.RunUntil(killed+time.Minute, func() bool { return s.Node("n0").M.Len() == 1 })
		sum += s.Now() - killed
	}
	if mean := sum / seeds; mean > 10*time.Second {
		t.Errorf("the last member knows it after %v on average", mean)
	}
}
