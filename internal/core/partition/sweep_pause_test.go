package partition_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// hiccup is a pause of more than a period, so that a timer is late in any case.
const hiccup = 1200 * time.Millisecond

func pauseNodes(s *sim.Sim, d time.Duration, nodes ...*sim.Node) {
	for _, n := range nodes {
		s.Freeze(n)
	}
	s.Run(s.Now() + d)
	for _, n := range nodes {
		s.Release(n)
	}
}

func cutOff(s *sim.Sim, nodes []*sim.Node) {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	s.Net.Partition(names)
}

// majorityLasts returns the last time in 20 s at which one of the nodes has it.
func majorityLasts(s *sim.Sim, nodes []*sim.Node) (last time.Duration) {
	for began := s.Now(); s.Now() < began+20*time.Second; {
		s.Run(s.Now() + 250*time.Millisecond)
		if slices.ContainsFunc(nodes, func(n *sim.Node) bool { return hasMajority(n, len(s.Nodes())) }) {
			last = s.Now() - began
		}
	}
	return last
}

// returning returns a large cluster, and a node of it that has been alone.
func returning(seed uint64) (*sim.Sim, *sim.Node) {
	s := settled(seed, 101)
	cutOff(s, s.Nodes()[:1])
	s.Run(s.Now() + 40*time.Second)
	return s, s.Nodes()[0]
}

func TestCallsResumeAfterOverload(t *testing.T) {
	s, n := returning(0)
	s.Net.Heal()
	s.Net.Loss = 0.1
	s.RunUntil(s.Now()+10*time.Second, func() bool { return !n.M.Isolated() })
	s.Run(s.Now() + 100*time.Millisecond)
	pauseNodes(s, hiccup, n)
	s.Net.Loss = 0
	if s.Run(s.Now() + time.Minute); n.M.Len() != 101 {
		t.Errorf("it lists %d of 101 members after a minute without faults", n.M.Len())
	}
}

func TestOverloadedNodeReturnsFromIsolation(t *testing.T) {
	s, n := returning(1)
	pauseNodes(s, hiccup, n)
	s.Net.Heal()
	for range 6 {
		s.Run(s.Now() + 9*time.Second)
		pauseNodes(s, hiccup, n)
	}
	if n.M.Len() != 101 {
		t.Errorf("it lists %d of 101 members a minute after the cut", n.M.Len())
	}
}

func TestLongPauseInOverloadEndsMajority(t *testing.T) {
	s := settled(1, 101)
	few := s.Nodes()[:2]
	pauseNodes(s, hiccup, few...)
	s.Run(s.Now() + time.Second)
	cutOff(s, few)
	pauseNodes(s, 30*time.Second, few...)
	if last := majorityLasts(s, few); last > 0 {
		t.Errorf("2 of 101 have the majority for %v after a pause of 30 s", last)
	}
}

func TestOnePauseDoesNotProlongMajority(t *testing.T) {
	s := settled(1, 101)
	few := s.Nodes()[:2]
	pauseNodes(s, hiccup, few...)
	s.Run(s.Now() + 500*time.Millisecond)
	cutOff(s, few)
	if last := majorityLasts(s, few); last >= 10*time.Second {
		t.Errorf("2 of 101 have the majority for %v", last)
	}
}

func TestSampleGivesNoMajorityToHalf(t *testing.T) {
	s := settled(2, 101)
	few := s.Nodes()[:50]
	cutOff(s, few)
	pauseNodes(s, 12*time.Second, few...)
	if last := majorityLasts(s, few); last > time.Second {
		t.Errorf("50 of 101 have the majority for %v after a pause of 12 s", last)
	}
}

// Two pauses are no overload yet: the sample after the second restores the majority.
func TestMajorityReturnsAfterTwoPauses(t *testing.T) {
	testenv.Slow(t)
	const size = 120
	s := settled(1, size)
	n := s.Nodes()[0]
	for _, step := range [][2]time.Duration{{15 * time.Second, 1200 * time.Millisecond}, {time.Second, 7 * time.Second}} {
		s.Run(s.Now() + step[0])
		s.Freeze(n)
		s.Run(s.Now() + step[1])
		s.Release(n)
	}
	if s.Run(s.Now() + time.Second); !hasMajority(n, size) {
		t.Error("no majority a second after the pauses")
	}
}

// The clock of the Machine stands in each pause, so short ones add up.
func TestMajorityEndsAmongShortPauses(t *testing.T) {
	const size, side, ms = 5, 2, time.Millisecond
	for _, cycle := range [][2]time.Duration{{1000 * ms, 100 * ms}, {1500 * ms, 500 * ms}, {1900 * ms, 100 * ms}, {1900 * ms, 10 * ms}} {
		var last time.Duration
		for seed := range uint64(8) {
			s := settled(seed, size)
			s.Net.Partition([]string{"n0", "n1"})
			few := s.Nodes()[:side]
			for began := s.Now(); s.Now() < began+40*time.Second; {
				for _, n := range few {
					s.Freeze(n)
				}
				s.Run(s.Now() + cycle[0])
				for _, n := range few {
					s.Release(n)
				}
				if s.Run(s.Now() + cycle[1]); hasMajority(few[0], size) {
					last = max(last, s.Now()-began)
				}
			}
		}
		if t.Log(cycle, last); last > 10*time.Second {
			t.Errorf("paused for %v and running for %v: the majority lasted %v", cycle[0], cycle[1], last)
		}
	}
}

// The clock stops at the timer that was due, which may be that of a sweep.
func TestCallsAfterPauseHaveTheirTime(t *testing.T) {
	b := coretest.New(t)
	names := []string{"a", "b", "c", "d"}
	b.Meet(names...)
	b.Receive("a", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Payload: []byte{1}})
	for end := 499 * time.Millisecond; b.Now < end; {
		for _, p := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(min(b.M.Deadline(), end)))) {
			b.Ack(p)
		}
	}
	b.Now = 500 * time.Millisecond
	b.M.Resumed(b.Now, 4*time.Second)
	b.Until(b.Now + 10*time.Millisecond)
	for _, name := range names {
		if m, _ := b.M.Member(name); m.State != wire.Alive {
			t.Errorf("%s is %v, 10 ms after its first ping", name, m.State)
		}
	}
}
