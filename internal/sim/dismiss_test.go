package sim

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/test/testenv"
)

// Gossip misses the members that are cut off, and the dismisser is gone when
// they return. Afterwards the comparisons find no difference.
func TestDismissalSpreadsAndSettles(t *testing.T) {
	testenv.Long(t)
	for _, streams := range []bool{true, false} {
		s, told := New(1), make(map[string]int)
		s.Net.Streams, s.Net.Loss = streams, 0.02
		s.OnEvent = func(n *Node, e *step.Event) {
			if e.Kind == step.Dismissed {
				told[n.Name]++
			}
		}
		cluster(s, 40)
		s.Run(20 * time.Second)
		s.Vanish(s.Node("n39"))
		s.Run(time.Minute)
		var names []string
		for _, n := range s.Nodes() {
			names = append(names, n.Name)
		}
		s.Net.Partition(names[:2], names[2:])
		s.Run(2 * time.Minute)
		n := s.Node("n0")
		n.M.Dismiss(n.clock(s.now), "n39")
		s.settle(n)
		s.Run(s.Now() + 5*time.Second)
		s.Crash(n)
		s.Net.Heal()
		s.Run(4 * time.Minute)
		for _, name := range names[:39] {
			if told[name] != 1 {
				t.Errorf("streams %v: %s was told %d times", streams, name, told[name])
			}
		}
		syncs := func() (sum uint64) {
			for _, n := range s.Nodes()[1:39] {
				sum += n.M.Stats().Syncs
			}
			return sum
		}
		s.Net.Loss = 0
		s.Run(5 * time.Minute)
		before := syncs()
		if s.Run(8 * time.Minute); syncs() != before {
			t.Errorf("streams %v: %d syncs in a quiet cluster", streams, syncs()-before)
		}
	}
}
