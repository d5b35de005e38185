package route_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// However many members fail at the same time, the others agree within 20 s, and
// declare none of themselves failed.
func TestManyFailAtOnce(t *testing.T) {
	testenv.Long(t)
	for _, test := range testenv.Sample([]struct{ size, live int }{{3, 2}, {10, 2}, {30, 2}, {30, 10}, {100, 5}, {100, 50}}) {
		for seed := range uint64(1) {
			s := sim.New(seed)
			coretest.ClusterOf(t, s, test.size)
			for _, n := range s.Nodes()[test.live:] {
				s.Crash(n)
			}
			healthy := map[string]bool{}
			for _, n := range s.Nodes()[:test.live] {
				healthy[n.Name] = true
			}
			s.OnEvent = func(n *sim.Node, e *step.Event) {
				if e.After.State == wire.Failed && healthy[e.After.Name] {
					t.Errorf("%d of %d live, seed %d: %s declared %s failed", test.live, test.size, seed, n.Name, e.After.Name)
				}
			}
			died := s.Now()
			if !s.RunUntil(died+20*time.Second, func() bool { return sim.Disagreement(s) == "" }) {
				t.Errorf("%d of %d live, seed %d: after 20 s: %s", test.live, test.size, seed, sim.Disagreement(s))
			} else {
				t.Logf("%d of %d live, seed %d: they agree after %v", test.live, test.size, seed, s.Now()-died)
			}
		}
	}
}

// During an outage, the member that was heard last is chosen once, also if it is a
// suspect.
func TestEachIsChosenOnce(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c", "d", "e")
	b.Gossip("a", coretest.Update("b", 0, wire.Suspect, "a"), coretest.Update("c", 0, wire.Suspect, "a"), coretest.Update("d", 0, wire.Suspect, "a"))
	b.Gossip("d")
	var names []string
	for _, m := range b.M.Peers(nil, 10) {
		names = append(names, m.Name)
	}
	if want := []string{"a", "e", "d", "b", "c"}; !slices.Equal(names, want) {
		t.Errorf("chosen %v, want %v", names, want)
	}
}
