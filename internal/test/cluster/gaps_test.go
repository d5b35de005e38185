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
	t       *testing.T
	forget  time.Duration
	members int // Limits.Members
	mu      sync.Mutex
	told    map[gapKey]int
}

// gapKey is a receiver and the name of a sender.
type gapKey struct {
	at   int
	name string
}

func newGapCluster(t *testing.T, size int, forget time.Duration) *gapCluster {
	c := &gapCluster{t: t, forget: forget, told: map[gapKey]int{}}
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
	cfg.Logger, cfg.Timing.ForgetAfter = slog.New(slog.DiscardHandler), c.forget
	cfg.Limits.Members = c.members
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

// Node 2 is cut off while node 1 broadcasts and restarts. Then it reaches only
// the last process, which has received none of those broadcasts.
func TestGapsAreToldAfterRestarts(t *testing.T) {
	for _, restarts := range []int{1, 3} {
		for _, away := range testenv.Sample([]time.Duration{0, 25 * time.Second, 10 * time.Minute}) {
			t.Run(fmt.Sprint(restarts, " and ", away), func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					c := newGapCluster(t, 3, 0)
					c.Partition([]int{0, 1}, []int{2})
					last := 1
					for range restarts {
						c.say(last)
						last = c.restart(last)
					}
					time.Sleep(away)
					c.say(last)
					time.Sleep(away)
					c.Network.Heal()
					c.Partition([]int{0}, []int{2})
					time.Sleep(time.Minute)
					c.Network.Heal()
					time.Sleep(time.Minute)
					c.want(2, "node-1", 2*restarts+2)
					c.want(last, "node-1", 0)
					c.wantQuiet(time.Minute)
				})
			})
		}
	}
}

// All members that had the broadcasts are replaced while node 2 is cut off, and
// it has never met one of the senders.
func TestGapsOutliveTheirWitnesses(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newGapCluster(t, 3, 0)
		c.Network.Partition([]string{"node-0", "node-1", "node-3", "node-4"}, []string{"node-2"})
		c.Start(c.configure)
		ended := []string{c.say(1), c.say(3)}
		for _, i := range []int{1, 3} {
			if err := c.Nodes[i].Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
			c.Kill(i)
		}
		time.Sleep(time.Minute)
		c.Start(c.configure)
		time.Sleep(5 * time.Second)
		c.Kill(0)
		time.Sleep(time.Minute)
		c.Network.Heal()
		if err := c.Nodes[2].Join(t.Context(), "node-4"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		for _, from := range ended {
			c.want(2, from, 2)
			c.want(4, from, 0)
		}
		c.wantQuiet(time.Minute)
	})
}

// Members forget an ended process at different times, and must not tell each
// other of it again.
func TestEndedProcessesAreForgottenQuietly(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newGapCluster(t, 3, 2*time.Minute)
		from := c.say(1)
		time.Sleep(5 * time.Minute)
		c.Start(c.configure) // it hears of the broadcasts much later than the others
		time.Sleep(20 * time.Second)
		c.Kill(1)
		time.Sleep(30 * time.Second)
		c.wantQuiet(10 * time.Minute)
		c.want(0, from, 2)
		c.want(3, from, 0)
	})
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
				c := newGapCluster(t, steady+2, 0)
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

// The member list has room for no other name, and one process follows another
// while the broadcasts of the earlier ones are still kept.
func TestRestartsInFullCluster(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := &gapCluster{t: t, members: 4, told: map[gapKey]int{}}
		c.Cluster = swimtest.NewCluster(t, c.members, c.configure)
		last, name := 3, ""
		for range 8 {
			name = c.say(last)
			last = c.restart(last)
		}
		time.Sleep(time.Minute)
		c.want(0, name, 16)
	})
}
