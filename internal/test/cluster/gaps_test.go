package cluster_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// gapCluster counts the broadcasts that each node delivers or tells as missed.
type gapCluster struct {
	*swimtest.Cluster
	t    *testing.T
	mu   sync.Mutex
	told map[gapKey]int
}

// gapKey is a receiver and the name of a sender.
type gapKey struct {
	at   int
	name string
}

func newGapCluster(t *testing.T, size int) *gapCluster {
	c := &gapCluster{t: t, told: map[gapKey]int{}}
	c.Cluster = swimtest.NewCluster(t, size, c.configure)
	time.Sleep(30 * time.Second)
	return c
}

func (c *gapCluster) configure(i int, cfg *swim.Config) {
	count := func(from swim.Member, n int) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.told[gapKey{i, from.Name}] += n
	}
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Delegate = swim.DelegateFuncs{Broadcast: func(from swim.Member, _ string, _ []byte) { count(from, 1) }, Missed: count}
}

// say broadcasts twice, and returns the name of the node.
func (c *gapCluster) say(i int) string {
	c.t.Helper()
	for range 2 {
		if err := c.Nodes[i].Broadcast(c.t.Context(), "c", []byte("x")); err != nil {
			c.t.Fatal(err)
		}
	}
	time.Sleep(time.Second)
	return c.Nodes[i].Local().Name
}

// restart replaces a process, and returns the index of the new one.
func (c *gapCluster) restart(i int) int {
	c.Kill(i)
	c.Start(func(at int, cfg *swim.Config) {
		c.configure(at, cfg)
		cfg.Name = c.Nodes[i].Local().Name
	})
	return len(c.Nodes) - 1
}

func (c *gapCluster) want(at int, from string, want int) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := c.told[gapKey{at, from}]; got != want {
		c.t.Errorf("node %d has %d broadcasts of %s delivered or missed, want %d", at, got, from, want)
	}
}

// wantQuiet checks that nodes send little more than a ping and an ack in each
// second.
func (c *gapCluster) wantQuiet(d time.Duration) {
	c.t.Helper()
	sent := func() (sum int) {
		for _, n := range c.Running() {
			sum += int(n.Stats().PacketsOut)
		}
		return sum
	}
	before := sent()
	time.Sleep(d)
	if rate := float64(sent()-before) / d.Seconds() / float64(len(c.Running())); rate > 2.2 {
		c.t.Errorf("an idle node sends %.2f packets a second, want 2", rate)
	}
}

// Processes broadcast and restart on either side of changing partitions. Those
// that live throughout account for all broadcasts.
func TestGapsInRandomSchedules(t *testing.T) {
	testenv.Long(t)
	for _, i := range testenv.Seeds(5, 200) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				const steady = 3
				rng := rand.New(rand.NewPCG(i, 0))
				c := newGapCluster(t, steady+2)
				senders := []int{steady, steady + 1}
				sent := map[string]int{}
				for range 6 {
					c.Network.Heal()
					c.Partition([]int{0, senders[0], senders[1]}, [][]int{{1}, {2}, {1, 2}}[rng.IntN(3)])
					s := &senders[rng.IntN(2)]
					sent[c.say(*s)] += 2
					*s = c.restart(*s)
					time.Sleep(time.Duration(rng.IntN(40_000)) * time.Millisecond)
				}
				c.Network.Heal()
				time.Sleep(3 * time.Minute)
				for from, count := range sent {
					for at := range steady {
						c.want(at, from, count)
					}
				}
				c.wantQuiet(time.Minute)
			})
		})
	}
}
