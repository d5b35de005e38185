package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
)

// The last survivor has declared the others failed, because their ports refuse
// connections. The first packet of another node does not bring them back.
func TestDeadStayDeadForLoneSurvivor(t *testing.T) {
	for _, size := range []int{2, 3, 6, 20} {
		for _, comes := range []string{"new", "n1"} {
			for seed := range uint64(3) {
				t.Run(fmt.Sprint(size, comes, seed), func(t *testing.T) {
					s := sim.New(seed)
					clusterOf(t, s, size)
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
