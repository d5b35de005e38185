package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
)

// seedInterval is the default, which no test here changes.
var seedInterval = params.LAN().SeedInterval

// seek starts n nodes that look for members at the same seeds.
func seek(s *Sim, n int, seeds ...string) *Seekers {
	s.Net.StreamTime = StreamTime
	k := Seek(s, seeds...)
	for i := range n {
		k.Start(s.Start(fmt.Sprint("n", i)))
	}
	return k
}

// Two clusters that do not know each other merge, in whichever of them the seeds are.
// Without seeds they never do.
func TestSeedsMergeClustersThatNeverMet(t *testing.T) {
	testenv.Exhaustive(t)
	const n = 40
	for name, test := range map[string]struct {
		seeds  []string
		merges bool
	}{
		"in both":   {[]string{"n0", "n39", "nobody"}, true},
		"in one":    {[]string{"n0", "n1"}, true},
		"of no use": {[]string{"nobody"}, false},
	} {
		for seed := range uint64(10) {
			s := New(seed)
			k := seek(s, 0, test.seeds...)
			for i := range n {
				s.Start(fmt.Sprint("n", i))
			}
			first, second := s.nodes[:n/2], s.nodes[n/2:]
			s.Introduce(first)
			s.Introduce(second)
			s.Run(s.Now() + time.Minute)
			if first[0].M.Len() != n/2 || second[0].M.Len() != n/2 {
				t.Fatalf("%s, seed %d: they have met before: %d, %d", name, seed, first[0].M.Len(), second[0].M.Len())
			}
			for _, node := range s.nodes {
				k.Start(node)
			}
			s.Run(s.Now() + time.Minute)
			if problem := Disagreement(s); (problem == "") != test.merges || (k.Asked > 0) != test.merges {
				t.Errorf("%s, seed %d: %d asked; %s", name, seed, k.Asked, problem)
			}
		}
	}
}

// A node that is alone asks at once, and then after ever longer pauses up to the interval.
// A silent seed extends a round by the timeout of a stream.
func TestWhoIsAloneAsksEverLater(t *testing.T) {
	s := New(1)
	k := seek(s, 1, "n0", "b", "c", "d", "e")
	for _, name := range []string{"b", "c", "d", "e"} {
		s.Vanish(s.Start(name))
	}
	var rounds []time.Duration
	delay := bootstrap.SeedDelay(3) // of the last seed
	s.OnPacket = func(_ *Node, p *step.Packet) {
		if p.Msg.Kind == protocol.Sync && p.Stream && (len(rounds) == 0 || s.Now() > rounds[len(rounds)-1]+delay) {
			rounds = append(rounds, s.Now())
		}
	}
	s.Run(10 * time.Minute)
	if len(rounds) < 10 || rounds[0] != 0 || k.Asked != 4*len(rounds) {
		t.Fatalf("%d asked in rounds at %v", k.Asked, rounds)
	}
	pause := bootstrap.MinSeedPause
	for i := range rounds[1:] {
		if got := rounds[i+1] - rounds[i] - delay - StreamTime; got < pause*3/4 || got > pause*5/4 {
			t.Errorf("round %d comes %v after the end of the one before, want about %v", i+1, got, pause)
		}
		pause = min(2*pause, seedInterval)
	}
}

// A node asks no further seeds if enough have accepted it, or if they are
// members of the cluster that has accepted it.
func TestNeedlessSeedsAreSkipped(t *testing.T) {
	names := []string{"b", "c", "d", "e", "f"}
	for _, oneCluster := range []bool{false, true} {
		s := New(1)
		k := seek(s, 1, names...)
		for _, name := range names {
			s.Start(name)
		}
		if oneCluster { // with silent seeds, so that too few accept
			s.Introduce(s.nodes[1:])
			s.Vanish(s.Node("b"))
			s.Vanish(s.Node("c"))
		}
		if s.Run(time.Second); k.Asked != bootstrap.EnoughSeeds {
			t.Errorf("one cluster: %v; %d seeds asked", oneCluster, k.Asked)
		}
	}
}

// A round ends with its last response, and then the pause begins. A node does not ask
// itself.
func TestRoundsEndWithTheAnswers(t *testing.T) {
	for seed := range uint64(20) {
		s := New(seed)
		k := seek(s, 1, "n0", "b")
		s.Run(time.Duration(seed) * time.Second)
		if k.Asked != 0 {
			t.Fatalf("seed %d: %d asked where no other seed is", seed, k.Asked)
		}
		s.Start("b")
		var rounds []time.Duration
		s.OnPacket = func(n *Node, p *step.Packet) {
			if p.Msg.Kind == protocol.Sync && n.Name == "n0" {
				rounds = append(rounds, s.Now())
			}
		}
		s.RunUntil(time.Hour, func() bool { return s.nodes[0].M.Len() == 2 })
		s.Crash(s.Node("b")) // and n0 is alone before its next round
		s.RunUntil(time.Hour, func() bool { return len(rounds) == 2 })
		if pause := rounds[1] - rounds[0]; pause < seedInterval*3/4 || pause > seedInterval*5/4+time.Second {
			t.Errorf("seed %d: rounds at %v", seed, rounds)
		}
	}
}

// In a cluster of any size a few members ask seeds in each interval, and only
// seeds at whose addresses they know no live member.
func TestFewLookAround(t *testing.T) {
	testenv.Exhaustive(t)
	for _, n := range []int{3, 16, 64} {
		for _, dead := range []bool{true, false} {
			s := New(uint64(n))
			k := seek(s, n, "n0", "n1", "dead", "gone")
			for _, name := range []string{"dead", "gone"} {
				if s.Start(name); dead {
					s.Crash(s.Node(name))
				}
			}
			s.Introduce(s.nodes)
			s.Run(time.Minute)
			before := k.Asked
			const intervals = 40
			s.Run(s.Now() + intervals*seedInterval)
			got, want := k.Asked-before, 2*intervals*min(n, bootstrap.SeedShare) // both dead seeds
			if !dead && got > 0 {
				t.Errorf("%d members ask %d times where all seeds live", n, got)
			}
			// A round without a response takes a third longer.
			if dead && (got < want/2 || got > want*5/4) {
				t.Errorf("%d members ask %d times, want %d or a little less", n, got, want)
			}
		}
	}
}

// An isolated node asks seeds that it believes live. It asks once more after the
// isolation, and then no more.
func TestWhoIsCutOffAsks(t *testing.T) {
	s := New(1)
	k := seek(s, 4, "n1", "n2", "n3")
	s.Introduce(s.nodes)
	s.Run(time.Minute)
	k.Asked = 0 // each node asks when it starts
	if s.Run(5 * time.Minute); k.Asked != 0 {
		t.Fatalf("%d asked when all live", k.Asked)
	}
	s.Net.Partition([]string{"n0"})
	s.RunUntil(time.Hour, func() bool { return k.Asked >= bootstrap.EnoughSeeds })
	if got := s.nodes[0].M.Situation(); got != bootstrap.CutOff {
		t.Fatalf("it asks in situation %d", got)
	}
	cut := k.Asked
	s.Net.Heal()
	s.Run(s.Now() + 2*time.Minute)
	healed := k.Asked
	s.Run(s.Now() + 10*time.Minute)
	if healed == cut || k.Asked != healed {
		t.Errorf("%d asked when cut off, %d by the end, %d later", cut, healed, k.Asked)
	}
}

// A node that crashes or leaves asks no more, even in the middle of a round. It
// can be started again.
func TestSeekingEnds(t *testing.T) {
	for name, end := range map[string]func(k *Seekers, n *Node){
		"crash":   func(k *Seekers, n *Node) { k.s.Crash(n) },
		"leave":   func(k *Seekers, n *Node) { k.s.Leave(n) },
		"restart": func(k *Seekers, n *Node) { k.s.Crash(n); k.s.Start(n.Name) },
	} {
		for at := range 20 {
			s := New(1)
			k := seek(s, 1, "b")
			s.Crash(s.Start("b"))
			s.Run(time.Duration(at) * time.Second)
			end(k, s.nodes[0])
			before := k.Asked
			s.Run(s.Now() + 5*time.Minute)
			if before == 0 || k.Asked != before {
				t.Fatalf("%s after %d s: %d asked, then %d", name, at, before, k.Asked)
			}
			if name == "leave" {
				continue
			}
			if !s.nodes[0].Up() {
				s.Start("n0")
			}
			k.Start(s.nodes[0])
			s.Run(s.Now() + time.Minute)
			if k.Asked < before+2 {
				t.Fatalf("%s: begun again, it asks %d times", name, k.Asked-before)
			}
		}
	}
}

// Rounds also end without streams, and if a Machine has too many open requests.
func TestSeekingGoesOnInPackets(t *testing.T) {
	s := New(1)
	s.Net.Streams = false
	k := seek(s, 2, "n1", "gone")
	s.Crash(s.Start("gone"))
	for range 100 { // more than a Machine keeps open
		s.nodes[0].M.Join(0, "10.9.9.9:1")
		s.settle(s.nodes[0])
	}
	s.Run(3 * time.Minute)
	if problem := Disagreement(s); problem != "" || k.Asked < 4 || k.Asked > 40 {
		t.Errorf("%d asked; %s", k.Asked, problem)
	}
}
