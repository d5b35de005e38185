package sim

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// TestFreezesBuryNobodyElse freezes up to a quarter of a cluster on networks of different
// quality. The timers of a released member come before or after its waiting packets, or
// these are lost, and it notices the freeze or not. A frozen member may be declared failed,
// which it refutes later. A member that never froze may not be declared failed.
func TestFreezesBuryNobodyElse(t *testing.T) {
	testenv.Long(t)
	var sum frozenRun
	seeds := eachSeed(testenv.FirstSeed(), len(testenv.Seeds(24, 48)), func(seed uint64) {
		r := freezes(t, seed, params.LAN())
		if r.wrong != "" {
			t.Fatalf("%s\n%s", r.wrong, replay(t, seed))
		}
		if r.disagree != "" {
			t.Fatalf("long after the last freeze: %s\n%s", r.disagree, replay(t, seed))
		}
		sum.freezes += r.freezes
		sum.failures += r.failures
		sum.accusations += r.accusations
		sum.postponed += r.postponed
	})
	t.Logf("%d runs: %+v", seeds, sum)
	// The freezes have an effect: frozen members are declared failed, and released ones
	// suspect others, and postpone their failures.
	if seeds > 1 && (uint64(sum.freezes) < 5*seeds || uint64(sum.failures) < 20*seeds || sum.accusations == 0 || sum.postponed == 0) {
		t.Errorf("the freezes do nothing: %+v in %d runs", sum, seeds)
	}
}

// frozenRun is the result of a run.
type frozenRun struct {
	freezes     int
	failures    int    // of members that froze
	accusations int    // of members that did not
	postponed   uint64 // failures
	wrong       string // the first failure of a member that did not
	disagree    string // in the end
}

func freezes(t *testing.T, seed uint64, params params.Params) (r frozenRun) {
	s := New(seed)
	s.Params = params
	s.TimersFirst, s.Unnoticed = seed%2 == 1, seed%3 > 0
	if seed%5 < 2 {
		s.SocketBytes = 0
	}
	s.Net.Streams = seed%8 < 6
	s.Net.Loss = float64(seed/3%3) / 100
	latencies(s, seed)
	checker := Watch(s, func(problem string) { t.Fatalf("at %v: %s\n%s", s.Now(), problem, replay(t, seed)) })
	stalls := map[string]bool{}
	onEvent := s.OnEvent
	s.OnEvent = func(n *Node, e *step.Event) {
		onEvent(n, e)
		switch {
		case e.Kind != step.Changed, e.Before.State == 0:
		case stalls[e.After.Name]:
			if e.After.State == wire.Failed {
				r.failures++
			}
		case e.After.State == wire.Suspect:
			r.accusations++
		case e.After.State == wire.Failed && r.wrong == "":
			r.wrong = fmt.Sprintf("at %v %s (stalls: %v) holds %s, which never does, for failed, by %s",
				s.Now(), n.Name, stalls[n.Name], e.After.Name, e.By)
		}
	}
	size := 16 + s.Rand().IntN(17)
	gather(t, s, size)
	stalls, r.freezes = FreezeSome(s)
	s.Run(s.Now() + 3*time.Minute + 30*time.Second)
	s.RunUntil(s.Now()+3*time.Minute, every(s, time.Second, func() bool { return Disagreement(s) == "" }))
	r.disagree = Disagreement(s)
	checker.Tables(s)
	for _, n := range s.Nodes() {
		r.postponed += n.M.Stats().VerdictsPostponed
	}
	return r
}

// latencies gives the network of a seed short delays, or delays with a long tail.
func latencies(s *Sim, seed uint64) {
	if seed/4%2 == 0 {
		return
	}
	s.Net.Delay = func(rng *rand.Rand) time.Duration {
		if rng.IntN(100) == 0 {
			return time.Duration(rng.Int64N(int64(100 * time.Millisecond)))
		}
		return time.Duration(rng.Int64N(int64(5 * time.Millisecond)))
	}
}

// gather starts n0 to n<size-1> and waits until they agree.
func gather(t *testing.T, s *Sim, size int) {
	t.Helper()
	s.Start("n0")
	for i := 1; i < size; i++ {
		s.Join(s.Start(fmt.Sprint("n", i)), "n0")
		s.Run(s.Now() + 50*time.Millisecond)
	}
	if !s.RunUntil(s.Now()+time.Minute, every(s, 100*time.Millisecond, func() bool { return Disagreement(s) == "" })) {
		t.Fatalf("they do not gather: %s", Disagreement(s))
	}
}
