package sim_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// TestFailuresHaveNoLongTail lets a host vanish in each of 20 clusters. The slowest of
// all failures takes less than twice as long as the median until all know of it. Without
// neighbours that probe each other (see core/route/successor.go), it takes three times as long.
func TestFailuresHaveNoLongTail(t *testing.T) {
	testenv.Exhaustive(t)
	for _, size := range []int{8, 32, 128} {
		var times []time.Duration
		for seed := range testenv.Rounds(20, 50) {
			s := sim.New(uint64(seed))
			s.Net.Streams = true
			for i := range size {
				s.Start(fmt.Sprint("n", i))
			}
			s.Introduce(s.Nodes())
			s.Run(30*time.Second + time.Duration(seed)*77*time.Millisecond)
			gone, start := s.Nodes()[seed%size], s.Now()
			s.Vanish(gone)
			known := s.RunUntil(start+time.Minute, func() bool {
				return !slices.ContainsFunc(s.Nodes(), func(n *sim.Node) bool {
					m, _ := n.M.Member(gone.Name)
					return n != gone && protocol.Live(m.State)
				})
			})
			if !known {
				t.Fatalf("seed %d: %s is not failed after a minute", seed, gone.Name)
			}
			times = append(times, s.Now()-start)
		}
		slices.Sort(times)
		median, worst := times[len(times)/2], times[len(times)-1]
		t.Logf("%d members: median %v, worst %v", size, median, worst)
		if worst >= 2*median {
			t.Errorf("%d members: the median is %v, and the worst %v", size, median, worst)
		}
	}
}

// Each member is probed in every second period, also after a rolling deployment
// under new names.
func TestRingSurvivesADeployment(t *testing.T) {
	testenv.Long(t)
	const size = 32
	for seed := range testenv.Rounds(1, 5) {
		s := sim.New(uint64(seed))
		s.Start("seed")
		for i := range size {
			s.Join(s.Start(fmt.Sprint("old", i)), "seed")
		}
		s.Run(30 * time.Second)
		for i := range size {
			old := s.Node(fmt.Sprint("old", i))
			s.Leave(old)
			s.Run(s.Now() + 200*time.Millisecond)
			s.Crash(old)
			s.Join(s.Start(fmt.Sprint("new", i)), "seed")
			s.Run(s.Now() + 2*time.Second)
		}
		s.Run(s.Now() + 10*time.Second)
		last, longest := map[string]time.Duration{}, time.Duration(0)
		s.OnPacket = func(_ *sim.Node, p *step.Packet) {
			if to := p.Msg.Target; p.Msg.Kind == protocol.Ping {
				if last[to] > 0 {
					longest = max(longest, s.Now()-last[to])
				}
				last[to] = s.Now()
			}
		}
		s.Run(s.Now() + time.Minute)
		if len(last) != size+1 || longest > 2*time.Second+100*time.Millisecond {
			t.Errorf("seed %d: %d members were probed, and one waited for %v", seed, len(last), longest)
		}
	}
}
