package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// A cluster that is cut into the same halves again and again is one again soon
// after each cut. Members that never lost each other do not fail for each other,
// and each one that was declared failed is told so.
func TestRepeatedCuts(t *testing.T) {
	testenv.Long(t)
	for _, test := range []struct{ size, side int }{{3, 1}, {5, 1}, {4, 2}, {5, 2}, {9, 2}, {9, 4}, {30, 10}} {
		for _, seed := range testenv.Seeds(5, 20) {
			t.Run(fmt.Sprint(test.size, test.side, seed), func(t *testing.T) {
				s := sim.New(seed)
				coretest.ClusterOf(t, s, test.size)
				var side []string
				for _, n := range s.Nodes()[:test.side] {
					side = append(side, n.Name)
				}
				declared, told := map[string]bool{}, map[string]bool{}
				s.OnEvent = func(n *sim.Node, e *step.Event) {
					if e.Kind == step.DeclaredFailed {
						told[n.Name] = true
					}
					if e.Kind == step.Changed && e.After.State == wire.Failed && !e.Private {
						declared[e.After.Name] = true
					}
					if e.Kind == step.Changed && e.After.State == wire.Failed && slices.Contains(side, n.Name) == slices.Contains(side, e.After.Name) {
						t.Errorf("%v: %s declares %s failed, which is on its side", s.Now(), n.Name, e.After.Name)
					}
				}
				for cut := range 5 {
					s.Net.Partition(side)
					s.Run(s.Now() + time.Duration(8+s.Rand().IntN(15))*time.Second)
					s.Net.Heal()
					healed := s.Now()
					if !s.RunUntil(healed+30*time.Second, func() bool { return agreed(s) }) && test.side > 1 { // a single one has to wait
						t.Fatalf("30 s after cut %d the two sides have not agreed", cut)
					}
					s.Run(s.Now() + time.Duration(2+s.Rand().IntN(15))*time.Second)
					if agreed(s) {
						for name := range declared {
							if !told[name] {
								t.Errorf("%v: %s was declared failed, and is not told", s.Now(), name)
							}
						}
						clear(declared)
						clear(told)
					}
				}
			})
		}
	}
}

// A cut ends when one side has reached its verdicts and the other has not, or
// the packets that make up for them are lost. Those verdicts must not fail
// members on their own side. That remains possible at a node that has not missed
// the accuser at all, so a few are allowed.
func TestVerdictsDoNotCrossACut(t *testing.T) {
	testenv.Long(t)
	const cuts, allowed = 20, 3
	for _, test := range testenv.Sample([]struct {
		size, side int
		loss       float64
		lasts      time.Duration
	}{{4, 2, 0, 3 * time.Second}, {21, 10, 0, 5 * time.Second}, {15, 2, 0.2, 7 * time.Second}}) {
		wrong := map[uint64]bool{}
		for seed := range uint64(cuts) {
			s := sim.New(seed)
			s.Net.Streams = true
			coretest.ClusterOf(t, s, test.size)
			s.Run(s.Now() + 10*time.Second)
			var side []string
			for _, n := range s.Nodes()[:test.side] {
				side = append(side, n.Name)
			}
			s.OnEvent = func(n *sim.Node, e *step.Event) {
				if e.Kind == step.Changed && e.After.State == wire.Failed && slices.Contains(side, n.Name) == slices.Contains(side, e.After.Name) {
					wrong[seed] = true
				}
			}
			s.Net.Loss = test.loss
			s.Net.Partition(side)
			s.Run(s.Now() + test.lasts + time.Duration(seed)*25*time.Millisecond)
			s.Net.Heal()
			s.Run(s.Now() + 20*time.Second)
		}
		if len(wrong) > allowed {
			t.Errorf("%+v: after %d of %d cuts a member failed on its own side", test, len(wrong), cuts)
		}
	}
}

func agreed(s *sim.Sim) bool {
	for _, n := range s.Nodes() {
		alive := 0
		for m := range n.M.Members() {
			if m.State == wire.Alive {
				alive++
			}
		}
		if alive != len(s.Nodes()) {
			return false
		}
	}
	return true
}
