package reference

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// In SWIM the same freezes make members declare others failed that never froze. In swim
// they do not, which TestFreezesBuryNobodyElse in internal/sim shows.
func TestFreezesFailOthersInSWIM(t *testing.T) {
	wrong := 0
	for seed := range uint64(16) {
		if freezesFailOthers(seed) {
			wrong++
		}
	}
	if wrong < 3 {
		t.Errorf("in %d of 16 runs a member that never froze is declared failed, want some", wrong)
	}
}

func freezesFailOthers(seed uint64) (wrong bool) {
	s := sim.New(seed)
	s.NewMachine = func(cfg core.Config, now time.Duration) sim.Machine { return New(Evaluation(5), cfg, now) }
	s.TimersFirst = seed%2 == 1
	if seed%3 == 0 {
		s.SocketBytes = 0 // a whole machine is frozen, and its packets are lost
	}
	for i := range 24 {
		s.Start(fmt.Sprint("n", i))
	}
	s.Introduce(s.Nodes())
	s.Run(10 * time.Second)
	freezes, _ := sim.FreezeSome(s)
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		wrong = wrong || e.Kind == step.Changed && e.After.State == wire.Failed && !freezes[e.After.Name]
	}
	s.Run(s.Now() + 4*time.Minute)
	return wrong
}
