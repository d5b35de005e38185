package partition_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// An isolated node reports that within a few periods, and the end of it, and
// tells no other node that a member failed. The others do declare it failed.
func TestIsolatedNodeSaysSoAndBuriesNobody(t *testing.T) {
	s := sim.New(1)
	var told []string
	buried := map[string]int{}
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		switch e.Kind {
		case step.Isolated, step.Reconnected:
			told = append(told, fmt.Sprintf("%s %d of %d", n.Name, e.Kind-step.Isolated, e.Count))
		case step.Changed:
			if e.After.State == wire.Failed && !e.Private {
				buried[n.Name]++
			}
		}
	}
	names := []string{"a", "b", "c", "d", "e"}
	for _, name := range names {
		if n := s.Start(name); name != "a" {
			s.Join(n, "a")
		}
	}
	s.Run(10 * time.Second)
	s.Net.Partition(names[:1], names[1:])
	s.Run(20 * time.Second)
	if len(told) != 1 || told[0] != "a 0 of 4" || !s.Node("a").M.Isolated() {
		t.Fatalf("ten seconds after the cut: %q, isolated %v", told, s.Node("a").M.Isolated())
	}
	s.Run(time.Hour)
	if buried["a"] != 0 {
		t.Errorf("the node that is cut off declared %d members failed", buried["a"])
	}
	if buried["b"] != 1 || buried["e"] != 1 {
		t.Errorf("the others declared %v failed, want one each", buried)
	}
	s.Net.Heal()
	s.Run(s.Now() + 10*time.Second)
	if len(told) != 2 || told[1] != "a 1 of 0" || s.Node("a").M.Isolated() {
		t.Errorf("after the cut: %q", told)
	}
	if problem := sim.Disagreement(s); problem != "" {
		t.Errorf("after the cut: %s", problem)
	}
}
