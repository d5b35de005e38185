package cluster_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// registry is a Config.Discover with a changing result, like that of a DNS
// name.
type registry struct {
	mu    sync.Mutex
	addrs []string
}

func (r *registry) discover(context.Context) ([]string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.addrs), nil
}

func (r *registry) set(addrs ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addrs = addrs
}

// unhurried makes a virtual day affordable: the tests are about other
// intervals. Nodes that have forgotten each other compare no member lists, so
// they can only meet through seeds. But changes that gossip misses, about one
// in some hundred, are found by comparing.
func unhurried(c *swim.Config) {
	c.Timing.ProbeInterval, c.Timing.ProbeTimeout = 5*time.Second, time.Second
	c.Timing.SyncInterval = 10 * time.Minute
}

// day is the time that nodes are apart: long enough to forget each other, and a
// whole day with all repetitions.
var day = time.Duration(testenv.Rounds(4, 24)) * time.Hour

// rejoinLimit is how long parts may take to be one again.
const rejoinLimit = time.Minute

// A node that was cut off for a day, and was forgotten by the others, comes
// back by itself.
func TestAloneForADay(t *testing.T) {
	testenv.Exhaustive(t)
	for _, moved := range []bool{false, true} {
		bubble(t, func(t *testing.T, n network) {
			seeds := new(registry)
			seeds.set("b", "c")
			start := func(name string, more ...func(*swim.Config)) *swim.Node {
				return n.start(name, append(more, discovering(seeds.discover), unhurried)...)
			}
			nodes := []*swim.Node{start("a"), start("b"), start("c")}
			for _, node := range nodes {
				n.waitLive(node, 3)
			}
			n.Isolate("a")
			n.pass(day / 2)
			if moved {
				// The others are replaced, one by one, and have
				// other addresses.
				for i, name := range []string{"b", "c"} {
					_ = nodes[i+1].Close()
					nodes[i+1] = start(name+"2", func(c *swim.Config) { c.Name = name })
					seeds.set("b2", []string{"c", "c2"}[i])
					n.waitLive(nodes[i+1], 2)
				}
			}
			n.pass(day / 2)
			if _, known := nodes[1].Member("a"); known {
				t.Fatal("a is not forgotten: the test is of something else")
			}
			n.Heal()
			healed := time.Now()
			for _, node := range nodes {
				n.eventually("all three live where they are", func() bool {
					for i, other := range nodes {
						m, ok := node.Member([]string{"a", "b", "c"}[i])
						if !ok || m.State != swim.Alive || m.Addr != other.Local().Addr {
							return false
						}
					}
					return len(node.Members()) == 3
				})
				if took := time.Since(healed); took > rejoinLimit {
					t.Errorf("moved %v: %s took %v", moved, node.Local().Name, took)
				}
			}
			t.Logf("moved %v: one again after %v", moved, time.Since(healed))
		})
	}
}

// Two halves that were apart for a day have forgotten each other. Where they
// began they meet again.
func TestHalvesApartForADay(t *testing.T) {
	testenv.Exhaustive(t)
	bubble(t, func(t *testing.T, n network) {
		var nodes []*swim.Node
		names := []string{"a", "b", "c", "d", "e", "f"}
		for _, name := range names {
			nodes = append(nodes, n.start(name, seeded("a", "d"), unhurried))
		}
		for _, node := range nodes {
			n.waitLive(node, len(names))
		}
		n.Partition(names[:3], names[3:])
		n.pass(day)
		for i, node := range nodes {
			if got := len(node.Members(swim.Alive, swim.Suspect, swim.Failed, swim.Left)); got != 3 {
				t.Fatalf("%s knows %d members, want its half's 3", names[i], got)
			}
		}
		n.Heal()
		healed := time.Now()
		for i, node := range nodes {
			n.waitLive(node, len(names))
			if took := time.Since(healed); took > rejoinLimit {
				t.Errorf("%s took %v", names[i], took)
			}
		}
		t.Logf("one again after %v", time.Since(healed))
	})
}
