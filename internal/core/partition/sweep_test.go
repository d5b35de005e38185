package partition_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// settled returns a simulated cluster that has run for a while.
func settled(seed uint64, size int) *sim.Sim {
	s := sim.New(seed)
	s.Net.Streams = true
	for i := range size {
		s.Start(fmt.Sprint("n", i))
	}
	s.Introduce(s.Nodes())
	s.Run(5*time.Second + time.Duration(seed)*317*time.Millisecond)
	return s
}

// hasMajority is Node.Majority.
func hasMajority(n *sim.Node, size int) bool {
	alive := 0
	for m := range n.M.Members() {
		if m.State == wire.Alive {
			alive++
		}
	}
	return !n.M.Isolated() && alive > size/2
}

var membersFlag = flag.Int("members", 0, "the size of the cluster in TestMajorityAfterCut")

// cuts are the directions in which the first nodes lose the others.
var cuts = map[string]func(s *sim.Sim, a, b string){
	"both ways": func(s *sim.Sim, a, b string) { s.Net.Block(a, b); s.Net.Block(b, a) },
	"mute":      func(s *sim.Sim, a, b string) { s.Net.Block(a, b) },
	"deaf":      func(s *sim.Sim, a, b string) { s.Net.Block(b, a) },
}

// A side of at most half loses the majority within 10 s, and the other one
// keeps it.
func TestMajorityAfterCut(t *testing.T) {
	testenv.Long(t)
	sizes := [][2]int{{2, 1}, {3, 1}, {4, 2}, {5, 2}, {9, 4}, {33, 2}, {33, 16}, {101, 2}}
	if testenv.All() {
		sizes = append(sizes, [][2]int{{65, 32}, {101, 20}, {101, 50}}...)
	}
	if n := *membersFlag; n > 0 {
		sizes = [][2]int{{n, 2}, {n, n / 3}, {n, n / 2}}
	}
	for _, test := range sizes {
		size, side := test[0], test[1]
		for name, cut := range cuts {
			for seed := range uint64(testenv.Rounds(1, 2)) {
				s := settled(seed, size)
				few, many := s.Nodes()[:side], s.Nodes()[side:]
				for _, a := range few {
					for _, b := range many {
						cut(s, a.Name, b.Name)
					}
				}
				var last time.Duration
				for began := s.Now(); s.Now() < began+max(15*time.Second, last+2*time.Second); {
					s.Run(s.Now() + 500*time.Millisecond)
					if slices.ContainsFunc(few, func(n *sim.Node) bool { return hasMajority(n, size) }) {
						last = s.Now() - began
					}
				}
				if n := many[0]; len(many) > side && !hasMajority(n, size) {
					t.Errorf("%d of %d, %s, seed %d: the others have no majority", side, size, name, seed)
				}
				t.Logf("%d of %d, %s: %v", side, size, name, last)
				if last >= 10*time.Second && size <= 101 {
					t.Errorf("%d of %d, %s, seed %d: they had the majority for %v", side, size, name, seed, last)
				}
			}
		}
	}
}

// One vanished host costs the sweeps of its accusers, and not one of each
// member. A quiet cluster has none.
func TestSweepsAreRare(t *testing.T) {
	testenv.Long(t)
	const size = 32
	s := settled(1, size)
	pings := 0
	s.OnPacket = func(_ *sim.Node, p *step.Packet) {
		if p.Msg.Kind == protocol.Ping {
			pings++
		}
	}
	if s.Run(s.Now() + 20*time.Second); pings != 20*size {
		t.Errorf("%d pings in 20 quiet periods of %d members", pings, size)
	}
	s.Net.Partition([]string{"n7"})
	s.Freeze(s.Node("n7"))
	pings = 0
	if s.Run(s.Now() + 20*time.Second); pings > 30*size {
		t.Errorf("%d pings in the 20 periods after a failure", pings)
	}
}

// Among thousands of calls, one is lost by chance. If that made all members
// call the roll, each round would cause the next one.
func TestLossCausesNoChainOfSweeps(t *testing.T) {
	const size, seconds = 64, 60
	s := settled(1, size)
	s.Net.Loss = 0.2
	packets := 0
	s.OnPacket = func(*sim.Node, *step.Packet) { packets++ }
	s.Run(s.Now() + seconds*time.Second)
	rate := packets / size / seconds
	if t.Log(rate); rate > 60 {
		t.Errorf("each node sends %d packets a second", rate)
	}
}
