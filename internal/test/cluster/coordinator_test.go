package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// coordinates reports whether node is the coordinator of a cluster of size members.
func coordinates(node *swim.Node, size int) bool {
	members := node.Members()
	return len(members) > 0 && members[0].Name == node.Local().Name && node.Majority(size)
}

// The cases of "Choose one coordinator" in docs/guide.md. node-0 coordinates at first.
func TestCoordinatorsOverlap(t *testing.T) {
	const observed, tick = 30 * time.Second, 20 * time.Millisecond
	type cluster = *swimtest.Cluster
	quiet := func(_ int, cfg *swim.Config) {
		cfg.Logger = slog.New(slog.DiscardHandler)
		rejectsNew(cfg)
	}
	var late []*swim.Node // Cluster.Start would join node-0
	start := func(c cluster, name, rejected string) {
		endpoint, _ := c.Network.Listen("other-host")
		admit := func(m swim.Member, _ string) error {
			if m.Name == rejected {
				return errors.New("expired token")
			}
			return nil
		}
		node, err := swim.Start(swim.Config{Name: name, Transport: endpoint, Seeds: []string{"node-2"}, Admit: admit, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			panic(err)
		}
		late = []*swim.Node{node}
	}
	cut := func(c cluster) { c.Partition([]int{0, 1}, []int{2, 3, 4}) }
	for _, test := range []struct {
		name  string
		size  int
		fault func(cluster)
		most  time.Duration // observed means that the overlap lasts
	}{
		{"crash", 5, func(c cluster) { c.Kill(0) }, 0},
		{"departure", 5, func(c cluster) { go c.Nodes[0].Leave(context.Background()) }, 0},
		{"one cut link", 5, func(c cluster) { c.Network.Cut([]string{"node-0"}, []string{"node-1"}) }, 0},
		{"cut", 5, cut, 10 * time.Second},
		{"first name joins", 6, func(c cluster) { start(c, "a", "") }, time.Second},
		{"first name returns", 5, func(c cluster) {
			cut(c)
			time.Sleep(20 * time.Second)
			c.Network.Heal()
		}, time.Second},
		{"second name returns", 5, func(c cluster) {
			c.Network.Isolate("node-1")
			time.Sleep(40 * time.Second)
			c.Network.Heal()
		}, time.Second},
		{"pause", 5, func(c cluster) {
			c.Pause(0)
			time.AfterFunc(15*time.Second, func() { c.Resume(0) })
		}, tick}, // for its return
		{"rejected return", 5, func(c cluster) {
			_ = c.Nodes[0].SetMeta("new")
			c.Network.Isolate("node-0")
			time.AfterFunc(2500*time.Millisecond, c.Network.Heal)
		}, 10 * time.Second},
		{"second process", 5, func(c cluster) { start(c, "node-0", "") }, 10 * time.Second},
		{"admission differs", 6, func(c cluster) { start(c, "node-0a", "node-0") }, observed},
		{"size too small", 3, cut, observed},
	} {
		t.Run(test.name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := swimtest.NewCluster(t, 5, quiet)
				c.Network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: 5 * time.Millisecond})
				time.Sleep(5 * time.Second)
				late = nil
				test.fault(c)
				for _, node := range late {
					defer node.Close()
				}
				overlap, coordinators := time.Duration(0), 0
				for range observed / tick {
					time.Sleep(tick)
					coordinators = 0
					for _, node := range append(late, c.Nodes...) {
						if coordinates(node, test.size) {
							coordinators++
						}
					}
					if coordinators > 1 {
						overlap += tick
					}
				}
				want := 1
				if test.most == observed {
					want = 2
				}
				if overlap > test.most || coordinators != want {
					t.Errorf("they overlap for %v, and %d coordinate in the end", overlap, coordinators)
				}
			})
		})
	}
}
