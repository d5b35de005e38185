package gossip_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// quietCluster returns a cluster in which nothing has changed for a while.
func quietCluster(size int) *sim.Sim {
	s := sim.New(1)
	for i := range size {
		s.Start(fmt.Sprint("n", i))
	}
	s.Introduce(s.Nodes())
	s.Run(10 * time.Second)
	return s
}

// keepChanging lets each of the nodes change its metadata once a second, from
// now on. The changes of two nodes are apart by the given time.
func keepChanging(s *sim.Sim, nodes []*sim.Node, apart time.Duration) {
	for i, n := range nodes {
		var change func()
		change = func() {
			s.SetMeta(n, fmt.Sprint(s.Now()))
			s.At(s.Now()+time.Second, change)
		}
		s.At(s.Now()+time.Duration(i)*apart, change)
	}
}

// Two changes a second are news. The limit is a tenth of memberlist's time.
func TestNewsIsQuick(t *testing.T) {
	testenv.Long(t)
	const changes, limit = 30, 60 * time.Millisecond
	kinds := map[string]func(s *sim.Sim, n *sim.Node, i int) (subject string){
		"metadata": func(s *sim.Sim, n *sim.Node, i int) string {
			s.SetMeta(n, fmt.Sprint(i, strings.Repeat("x", 200)))
			return n.Name
		},
		"join": func(s *sim.Sim, n *sim.Node, i int) string {
			joiner := s.Start(fmt.Sprint("new", i))
			s.Join(joiner, n.Name)
			return joiner.Name
		},
	}
	for kind, change := range kinds {
		for _, size := range []int{32, 128} {
			s := quietCluster(size)
			var took []time.Duration
			want := 0
			for i := range changes {
				began := s.Now()
				subject := change(s, s.Nodes()[s.Rand().IntN(size)], i)
				s.OnEvent = func(_ *sim.Node, e *step.Event) {
					if e.Kind == step.Changed && e.After.Name == subject {
						took = append(took, s.Now()-began)
					}
				}
				want += len(s.Nodes()) - 1
				s.Run(began + limit + time.Duration(s.Rand().Int64N(int64(time.Second))))
			}
			if len(took) <= want*99/100 {
				t.Fatalf("%s among %d: %d of %d know before the next change", kind, size, len(took), want)
			}
			slices.Sort(took)
			most := took[want*99/100]
			t.Logf("%s among %d: 99 %% after %v", kind, size, most)
			if most > limit {
				t.Errorf("%s among %d: 99 %% know after %v, want at most %v", kind, size, most, limit)
			}
		}
	}
}

// A storm has one round in each interval, whether its updates come together or
// one after the other.
func TestStormKeepsTheInterval(t *testing.T) {
	const seconds = 10
	for _, size := range []int{8, 32} {
		for _, apart := range []time.Duration{0, time.Second / time.Duration(size)} {
			s := quietCluster(size)
			keepChanging(s, s.Nodes(), apart)
			s.Run(s.Now() + 3*time.Second)
			packets := 0
			s.OnPacket = func(_ *sim.Node, p *step.Packet) {
				if p.Msg.Kind == protocol.Gossip {
					packets++
				}
			}
			s.Run(s.Now() + seconds*time.Second)
			rate, limit := packets/size/seconds, s.Params.GossipFanout*int(time.Second/s.Params.GossipInterval)
			if rate > limit {
				t.Errorf("%d members, %v apart: each sends %d packets a second, want at most %d", size, apart, rate, limit)
			}
		}
	}
}

func TestCrashIsNewsInAStorm(t *testing.T) {
	const size, crashes = 32, 4
	s := quietCluster(size)
	keepChanging(s, s.Nodes()[crashes:], time.Second/size)
	for i, gone := range s.Nodes()[:crashes] {
		s.Run(s.Now() + 3*time.Second)
		s.Crash(gone)
		s.Ended(s.Nodes()[i+1], gone)
		s.Run(s.Now() + 100*time.Millisecond)
		for _, n := range s.Nodes()[i+1:] {
			if m, _ := n.M.Member(gone.Name); m.State != wire.Failed {
				t.Fatalf("%s has not heard of %s", n.Name, gone.Name)
			}
		}
	}
}

// roundsOfNews passes an update to a node, and returns the number of its rounds
// of gossip within most of an interval.
func roundsOfNews(b *coretest.Bench, u wire.Update) (rounds int) {
	b.Gossip("a", u)
	for end := b.Now + 190*time.Millisecond; b.M.Deadline() < end; {
		b.Now = max(b.Now, b.M.Deadline())
		b.M.Tick(b.Now)
		if slices.ContainsFunc(b.M.Packets(), func(p step.Packet) bool { return p.Msg.Kind == protocol.Gossip }) {
			rounds++
		}
	}
	return rounds
}

// Streams cost more than packets, so the same rate of updates is a storm.
func TestGossipOverStreamsIsRarelyQuick(t *testing.T) {
	s := quietCluster(8)
	s.Net.DropsPackets = func(_, _ string) bool { return true }
	s.Run(s.Now() + time.Minute)
	keepChanging(s, s.Nodes()[:3], time.Second/3)
	s.Run(s.Now() + 5*time.Second)
	n := s.Nodes()[7]
	before := n.Sent.ByKind[protocol.Ping]
	s.Run(s.Now() + 10*time.Second)
	if rate := (n.Sent.ByKind[protocol.Ping] - before) / 10; rate < 5 || rate > 15 {
		t.Errorf("%d pings a second, want at most the 15 of steady rounds", rate)
	}
}

func TestQuickRounds(t *testing.T) {
	storm := func(state wire.State) func(*coretest.Bench) {
		return func(b *coretest.Bench) {
			for _, name := range coretest.Numbered(20) {
				b.Gossip("a", coretest.Update(name, 1, state, ""))
			}
			b.KeepWell(time.Second)
		}
	}
	pause := func(b *coretest.Bench) { b.M.Resumed(b.Now, time.Second) }
	for _, test := range []struct {
		name   string
		guest  bool
		before func(*coretest.Bench)
		state  wire.State
		quick  bool
	}{
		{"change", false, func(*coretest.Bench) {}, wire.Alive, true},
		{"suspicion", false, func(*coretest.Bench) {}, wire.Suspect, true},
		{"change in a storm", false, storm(wire.Alive), wire.Alive, false},
		{"change after a storm", false, func(b *coretest.Bench) { storm(wire.Alive)(b); b.KeepWell(time.Second) }, wire.Alive, true},
		{"departure in a storm", false, storm(wire.Alive), wire.Left, true},
		{"one of many departures", false, storm(wire.Left), wire.Left, false},
		{"change in a congestion", false, pause, wire.Alive, false},
		{"departure in a congestion", false, pause, wire.Left, true},
		{"change at a guest", true, func(*coretest.Bench) {}, wire.Alive, false},
		{"departure at a guest", true, func(*coretest.Bench) {}, wire.Left, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := coretest.New(t, func(c *core.Config) { c.SteadyGossip = test.guest })
			b.Meet(append(coretest.Numbered(20), "a", "b", "c", "d")...)
			b.KeepWell(5 * time.Second)
			test.before(b)
			if rounds := roundsOfNews(b, coretest.Update("b", 1, test.state, "")); rounds > 1 != test.quick {
				t.Errorf("%d rounds in an interval, want quick ones: %v", rounds, test.quick)
			}
		})
	}
}
