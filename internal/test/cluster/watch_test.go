package cluster_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// A process that ends is known to all others within a fraction of a second, also
// if half of them end at the same time.
func TestCrashIsKnownAtOnce(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		size, ended int
		within      time.Duration
	}{
		{2, 1, 800 * time.Millisecond}, // nobody can confirm it
		{3, 1, 200 * time.Millisecond},
		{3, 2, 800 * time.Millisecond},
		{5, 1, 200 * time.Millisecond},
		{32, 1, 200 * time.Millisecond},
		{32, 16, 12 * time.Second}, // some lose all their watchers, and gossip misses some
	} {
		t.Run(fmt.Sprintf("%d of %d", c.ended, c.size), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				nodes := n.clusterOf(c.size)
				n.pass(5 * time.Second)
				began := time.Now()
				for _, node := range nodes[c.size-c.ended:] {
					go node.Close()
				}
				for _, node := range nodes[:c.size-c.ended] {
					n.waitLive(node, c.size-c.ended)
				}
				took := time.Since(began)
				t.Log(took)
				if took > c.within {
					t.Errorf("known to all after %v, want %v", took, c.within)
				}
				n.pass(10 * time.Second)
				for _, node := range nodes[:c.size-c.ended] {
					if got := len(node.Members()); got != c.size-c.ended {
						t.Errorf("%s sees %d members later", node.Local().Name, got)
					}
				}
			})
		})
	}
}

func (n network) clusterOf(size int) []*swim.Node {
	names := make([]string, size)
	for i := range names {
		names[i] = fmt.Sprint("n", i)
	}
	return n.cluster(names...)
}

// lives has the processes of a cluster, by member and epoch, and when they ended.
type lives struct {
	network
	nodes map[string]*swim.Node
	ended map[string]map[uint64]time.Time
	heard []*recording // of all processes
}

func (n network) lives(size int) *lives {
	l := &lives{n, make(map[string]*swim.Node), make(map[string]map[uint64]time.Time), nil}
	for i := range size {
		name := fmt.Sprint("n", i)
		l.ended[name] = make(map[uint64]time.Time)
		l.begin(name)
	}
	return l
}

// begin starts a process, which joins any other.
func (l *lives) begin(name string) {
	node := l.start(name)
	for _, seed := range slices.Sorted(maps.Keys(l.nodes)) {
		if node.Join(l.Context(), seed) == nil {
			break
		}
	}
	l.nodes[name] = node
	l.heard = append(l.heard, record(node, l.Context(), ""))
}

func (l *lives) end(name string) {
	l.ended[name][l.nodes[name].Local().Epoch] = time.Now()
	_ = l.nodes[name].Close()
	delete(l.nodes, name)
}

// check reports running processes that were declared failed, and wrong members.
func (l *lives) check() {
	l.Helper()
	for _, h := range l.heard {
		for _, e := range h.all() {
			if end, ok := l.ended[e.Member.Name][e.Member.Epoch]; e.Kind == swim.EventFailed && (!ok || e.at.Before(end)) {
				l.Errorf("a running process: %+v", e)
			}
		}
	}
	for name, node := range l.nodes {
		members := node.Members()
		if len(members) != len(l.nodes) {
			l.Errorf("%s sees %d members, want %d", name, len(members), len(l.nodes))
		}
		for _, m := range members {
			if other := l.nodes[m.Name]; other == nil || other.Local().Epoch != m.Epoch {
				l.Errorf("%s sees an old process of %s", name, m.Name)
			}
		}
	}
}

// Half of the processes are replaced at once.
func TestRestartAtOnceIsNoCrash(t *testing.T) {
	testenv.Long(t)
	size := 20
	if testenv.All() {
		size = 1000
	}
	bubble(t, func(t *testing.T, n network) {
		l := n.lives(size)
		n.pass(10 * time.Second)
		for i := range size / 2 {
			l.end(fmt.Sprint("n", i))
			l.begin(fmt.Sprint("n", i))
		}
		n.pass(time.Minute)
		l.check()
	})
}

// Processes end and begin at random moments.
func TestRandomRestartsAreNoCrash(t *testing.T) {
	testenv.Long(t)
	for _, seed := range testenv.Seeds(6, 500) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				rng := rand.New(rand.NewPCG(seed, 8))
				delay := time.Millisecond << rng.IntN(6)
				n.SetFaults(transport.Faults{MinDelay: delay / 2, MaxDelay: delay, Loss: 0.1 * rng.Float64()})
				size := 3 + rng.IntN(12)
				l := n.lives(size)
				n.pass(3 * time.Second)
				for range 60 {
					name := fmt.Sprint("n", rng.IntN(size))
					if l.nodes[name] == nil {
						l.begin(name)
					} else if len(l.nodes) > 2 {
						l.end(name)
					}
					n.pass(time.Duration(rng.Int64N(int64(2*time.Second))) >> rng.IntN(14))
				}
				n.pass(time.Minute)
				l.check()
			})
		})
	}
}
