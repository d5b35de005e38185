package send_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// A process that was paused until the others declared it failed is told so
// within seconds of its return, and no other member is.
func TestPausedMemberIsTold(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{2, 3, 10, 40} {
		for _, pause := range []time.Duration{35 * time.Second, 5 * time.Minute} {
			s := sim.New(uint64(size))
			coretest.ClusterOf(t, s, size)
			told := map[string]int{}
			s.OnEvent = func(n *sim.Node, e *step.Event) {
				if e.Kind == step.DeclaredFailed {
					told[n.Name]++
				}
			}
			n := s.Node("n1")
			s.Freeze(n)
			s.Run(s.Now() + pause)
			s.Release(n)
			s.Run(s.Now() + 10*time.Second)
			if told["n1"] != 1 || len(told) != 1 {
				t.Errorf("%d members, paused for %v: told %v", size, pause, told)
			}
		}
	}
}

// That holds also for a pause that hardly sufficed: then the member refutes the
// suspicion before it hears of the verdict.
func TestBrieflyPausedMemberIsTold(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{3, 4, 7, 20} {
		failures := 0
		for seed := range uint64(20) {
			s := sim.New(seed)
			coretest.ClusterOf(t, s, size)
			failed, told := false, 0
			n := s.Node("n1")
			s.OnEvent = func(x *sim.Node, e *step.Event) {
				failed = failed || x != n && e.After.Name == "n1" && e.After.State == wire.Failed
				if x == n && e.Kind == step.DeclaredFailed {
					told++
				}
			}
			s.Freeze(n)
			s.Run(s.Now() + 3*time.Second + time.Duration(seed)*300*time.Millisecond)
			s.Release(n)
			s.Run(s.Now() + 5*time.Second)
			if failed {
				failures++
			}
			if failed != (told == 1) || told > 1 {
				t.Errorf("%d members, seed %d: declared failed %v, told %d times", size, seed, failed, told)
			}
		}
		if failures == 0 {
			t.Errorf("%d members: it was never declared failed", size)
		}
	}
}

// Who hears a refutation of a verdict from the member itself tells it of the
// verdict, since it may only know the suspicion.
func TestVerdictIsToldAfterItsRefutation(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d")
	b.Gossip("c", coretest.Proved(coretest.Update("b", 0, wire.Failed, "d")))
	b.Answer("b", coretest.Update("b", 1, wire.Alive, ""))
	b.Want("b", wire.Alive, 1)
	for _, p := range b.Packets {
		for _, u := range p.Msg.Updates {
			if p.To == coretest.Addr("b") && u.Name == "b" && u.State == wire.Failed && u.Incarnation == 0 {
				return
			}
		}
	}
	t.Error("it is not told")
}

// Each node has fifty notices to send. A late one would count as another failure.
func TestLargePartitionIsToldOnce(t *testing.T) {
	testenv.Long(t)
	const size = 100
	s := sim.New(1)
	coretest.ClusterOf(t, s, size)
	told := 0
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		if e.Kind == step.DeclaredFailed {
			told++
		}
	}
	for a := range size {
		for b := range size {
			if a%2 != b%2 {
				s.Net.Block(fmt.Sprint("n", a), fmt.Sprint("n", b))
			}
		}
	}
	s.Run(s.Now() + 30*time.Second)
	s.Net.Heal()
	s.Run(s.Now() + time.Minute)
	if told != size {
		t.Errorf("%d members are told %d times", size, told)
	}
}
