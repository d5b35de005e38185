package cluster_test

import (
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// cutCluster is a cluster on a local network that records the events of each
// node.
type cutCluster struct {
	*swimtest.Cluster
	mu     sync.Mutex
	events map[int][]swim.Event
}

// withCuts runs a story with several seeds.
func withCuts(t *testing.T, size, runs int, story func(*testing.T, *cutCluster)) {
	testenv.Long(t)
	for run := range testenv.Rounds(min(runs, 2), runs) {
		t.Run(fmt.Sprint(size, " members, run ", run), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := &cutCluster{events: make(map[int][]swim.Event)}
				c.Cluster = swimtest.NewCluster(t, size, c.configure)
				c.Network.SetFaults(transport.Faults{MinDelay: 200 * time.Microsecond, MaxDelay: 600 * time.Microsecond})
				time.Sleep(5 * time.Second)
				story(t, c)
			})
		})
	}
}

func (c *cutCluster) configure(i int, cfg *swim.Config) {
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Delegate = swim.DelegateFuncs{Event: func(e swim.Event) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.events[i] = append(c.events[i], e)
	}}
}

// heard returns the members about which a node has had an event of a kind.
func (c *cutCluster) heard(i int, kind swim.EventKind) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.events[i] {
		if e.Kind == kind {
			names = append(names, e.Member.Name)
		}
	}
	return names
}

func nodeNames(from, to int) (names []string) {
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprint("node-", i))
	}
	return names
}

// wantNoMajority fails if one of the nodes has the majority within a time.
func wantNoMajority(t *testing.T, d time.Duration, size int, nodes ...*swim.Node) {
	t.Helper()
	for began := time.Now(); time.Since(began) < d; time.Sleep(50 * time.Millisecond) {
		if slices.ContainsFunc(nodes, func(n *swim.Node) bool { return n.Majority(size) }) {
			t.Fatalf("a minority has the majority after %v", time.Since(began))
		}
	}
}

func TestMuteNodeLosesMajority(t *testing.T) {
	for _, size := range testenv.Sample([]int{5, 9, 32}) {
		withCuts(t, size, 3, func(t *testing.T, c *cutCluster) {
			c.Network.Cut(nodeNames(0, 1), nodeNames(1, size))
			time.Sleep(10 * time.Second)
			wantNoMajority(t, time.Minute, size, c.Nodes[0])
		})
	}
}

// Two nodes are each alone, and then reach each other, but none of the rest.
func TestMinorityDoesNotRegainMajority(t *testing.T) {
	for _, size := range []int{5, 15} {
		withCuts(t, size, 5, func(t *testing.T, c *cutCluster) {
			c.Network.Partition(nodeNames(0, 1), nodeNames(1, 2), nodeNames(2, size))
			time.Sleep(time.Minute)
			c.Network.Heal()
			c.Network.Partition(nodeNames(0, 2), nodeNames(2, size))
			wantNoMajority(t, 30*time.Second, size, c.Nodes[:2]...)
		})
	}
}

func TestNewcomerBringsNoMajority(t *testing.T) {
	withCuts(t, 8, 5, func(t *testing.T, c *cutCluster) {
		c.Network.Partition([]string{"node-0", "node-8"}, nodeNames(1, 8))
		time.Sleep(20 * time.Second)
		wantNoMajority(t, 30*time.Second, 9, c.Nodes[0], c.Start(c.configure))
	})
}

// The cut begins while the node is stopped. Its program may ask before the node
// has run again, and a member on its side answers at once.
func TestResumedNodeHasNoOldMajority(t *testing.T) {
	withCuts(t, 5, 5, func(t *testing.T, c *cutCluster) {
		c.Pause(0)
		c.Pause(1)
		c.Network.Partition(nodeNames(0, 2), nodeNames(2, 5))
		time.Sleep(10 * time.Second)
		wantNoMajority(t, time.Second, 5, c.Nodes[0])
		c.Resume(0)
		c.Resume(1)
		wantNoMajority(t, 10*time.Second, 5, c.Nodes[:2]...)
	})
}

// A pause within the grace costs the program no failover.
func TestShortPauseKeepsMajority(t *testing.T) {
	withCuts(t, 5, 5, func(t *testing.T, c *cutCluster) {
		c.Pause(0)
		time.Sleep(4900 * time.Millisecond)
		c.Resume(0)
		for range 100 {
			if !c.Nodes[0].Majority(5) {
				t.Fatal("it has lost the majority")
			}
			time.Sleep(50 * time.Millisecond)
		}
		if names := c.heard(0, swim.EventSuspected); len(names) > 0 {
			t.Errorf("it has suspected %v", names)
		}
	})
}

func TestDeafNodeFailsDespiteSetMeta(t *testing.T) {
	for _, every := range []time.Duration{100 * time.Millisecond, time.Second, 10 * time.Second} {
		withCuts(t, 5, 3, func(t *testing.T, c *cutCluster) {
			c.Network.Cut(nodeNames(1, 5), nodeNames(0, 1))
			for began := time.Now(); time.Since(began) < 2*time.Minute; time.Sleep(every) {
				_ = c.Nodes[0].SetMeta(time.Since(began).String())
				if time.Since(began) > 20*time.Second && len(c.Nodes[1].Members()) == 5 {
					t.Fatalf("with a change every %v, it is listed after %v", every, time.Since(began))
				}
			}
			c.Network.Heal()
			c.AwaitMembers() // with the latest metadata
		})
	}
}

func TestMuteNodeDropsTheDead(t *testing.T) {
	withCuts(t, 5, 5, func(t *testing.T, c *cutCluster) {
		c.Network.Cut(nodeNames(0, 1), nodeNames(1, 5))
		time.Sleep(10 * time.Second)
		c.Kill(4)
		time.Sleep(30 * time.Second)
		if m, _ := c.Nodes[0].Member("node-4"); m.State != swim.Failed {
			t.Errorf("a killed member is %v", m.State)
		}
	})
}

func TestShortCutFailsNobodyOnItsOwnSide(t *testing.T) {
	withCuts(t, 16, 30, func(t *testing.T, c *cutCluster) {
		few := nodeNames(0, 4)
		c.Network.Partition(few, nodeNames(4, 16))
		time.Sleep(3 * time.Second)
		c.Network.Heal()
		time.Sleep(8 * time.Second)
		for i := range c.Nodes {
			for _, name := range c.heard(i, swim.EventFailed) {
				if slices.Contains(few, name) == (i < len(few)) {
					t.Errorf("node-%d reports %s as failed", i, name)
				}
			}
		}
	})
}

// The member returns with a change of its own while it still receives nothing.
func TestDeclaredFailedIsTold(t *testing.T) {
	withCuts(t, 3, 10, func(t *testing.T, c *cutCluster) {
		c.Network.Cut(nodeNames(1, 3), nodeNames(0, 1))
		c.AwaitMembers(c.Nodes[1:]...)
		_ = c.Nodes[0].SetToken("new") // unlike metadata, it is announced at once
		time.Sleep(500 * time.Millisecond)
		c.Network.Heal()
		time.Sleep(10 * time.Second)
		if len(c.heard(0, swim.EventDeclaredFailed)) == 0 {
			t.Error("it is not told")
		}
	})
}

// What a node has decided alone makes no member drop its leases.
func TestReturnOfIsolatedNodeAccusesNobody(t *testing.T) {
	withCuts(t, 5, 20, func(t *testing.T, c *cutCluster) {
		c.Network.Partition(nodeNames(0, 1), nodeNames(1, 5))
		time.Sleep(36 * time.Second)
		c.Network.Heal()
		time.Sleep(10 * time.Second)
		for i := 1; i < 5; i++ {
			if len(c.heard(i, swim.EventDeclaredFailed)) > 0 {
				t.Errorf("node-%d is told that it was declared failed", i)
			}
		}
	})
}
