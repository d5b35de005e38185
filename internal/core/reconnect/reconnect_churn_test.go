package reconnect_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// churn is a cluster with two sides, and many members that have died.
type churn struct {
	*sim.Sim
	sides [2][]string
	dead  int
	cause wire.Cause // of their failures
}

func (c *churn) pass(d time.Duration) { c.Run(c.Now() + d) }

// start starts the members of both sides.
func (c *churn) start(left, right int) {
	for side, n := range []int{left, right} {
		for i := range n {
			node := c.Start(fmt.Sprint("n", side, "-", i))
			c.sides[side] = append(c.sides[side], node.Name)
			if side+i > 0 {
				c.Join(node, "n0-0")
			}
			c.pass(100 * time.Millisecond)
		}
	}
	c.pass(20 * time.Second)
}

// bury tells the sides, ten at a time, of members that have failed after a
// life of that length. To run them all would take long.
func (c *churn) bury(n int, life time.Duration, sides ...int) {
	for range n / 10 {
		c.pass(time.Second)
		var updates []wire.Update
		for range 10 {
			c.dead++
			name := fmt.Sprint("dead", c.dead)
			updates = append(updates, wire.Update{Cause: c.cause, Member: wire.Member{
				Name: name, Addr: coretest.Addr(name), Epoch: uint64(c.Now() - life), State: wire.Failed,
			}})
		}
		for _, side := range sides {
			for _, name := range c.sides[side] {
				if node := c.Node(name); node.Up() {
					c.Inject(node, step.Path{Addr: coretest.Addr("witness")}, &wire.Message{
						Kind: protocol.Gossip, Sender: wire.Sender{Name: "witness", Epoch: 1}, Updates: updates,
					})
				}
			}
		}
	}
}

func (c *churn) cut() {
	c.Net.Partition(c.sides[1])
	c.pass(time.Minute)
}

func (c *churn) buryApart(n int, life time.Duration) {
	c.bury(n, life, 0)
	c.bury(n, life, 1)
}

// replace replaces the members of a side by new ones at other addresses.
func (c *churn) replace(side int) {
	old := c.sides[side]
	c.sides[side] = nil
	for _, name := range old {
		c.sides[side] = append(c.sides[side], name+"-new")
	}
	c.Net.Partition(c.sides[1-side])
	for _, name := range c.sides[side] {
		c.Join(c.Start(name), old[0])
	}
	c.pass(time.Minute) // a lone node may need a periodic comparison to pass on its failed members
	for _, name := range old {
		c.Vanish(c.Node(name))
	}
	c.pass(time.Minute)
}

func (c *churn) merged() bool {
	for _, n := range c.Nodes() {
		if n.Up() && n.M.Len() != len(c.sides[0])+len(c.sides[1]) {
			return false
		}
	}
	return true
}

// The sides of a partition merge within a few intervals, however many members
// have died before or during it.
func TestHealingDoesNotDependOnTheDead(t *testing.T) {
	testenv.Long(t)
	const dead = 1000
	stories := map[string]func(c *churn){
		"jobs before":          func(c *churn) { c.bury(dead, 5*time.Second, 0, 1); c.cut() },
		"jobs during":          func(c *churn) { c.cut(); c.buryApart(dead, 5*time.Second) },
		"long jobs during":     func(c *churn) { c.cut(); c.pass(5 * time.Minute); c.buryApart(dead, 5*time.Minute) },
		"older members before": func(c *churn) { c.bury(dead, 30*time.Minute, 0, 1); c.cut() },
		"jobs all the time": func(c *churn) {
			c.bury(dead/2, time.Minute, 0, 1)
			c.cut()
			c.buryApart(dead/2, 5*time.Second)
		},
		"older members before, jobs during": func(c *churn) {
			c.bury(dead/2, 30*time.Minute, 0, 1)
			c.cut()
			c.buryApart(dead/2, 5*time.Second)
		},
		"older members and jobs before, long jobs during": func(c *churn) {
			c.bury(dead/4, 30*time.Minute, 0, 1)
			c.bury(dead/4, 5*time.Second, 0, 1)
			c.cut()
			c.pass(5 * time.Minute)
			c.buryApart(dead/2, 5*time.Minute)
		},
		"a side has moved, among jobs": func(c *churn) {
			c.bury(dead/2, 5*time.Second, 0, 1)
			c.cut()
			c.buryApart(dead/4, 5*time.Second)
			c.replace(1)
			c.buryApart(dead/4, 5*time.Second)
		},
		"a side has moved, among long jobs": func(c *churn) {
			c.cut()
			c.pass(5 * time.Minute)
			c.buryApart(dead/2, 5*time.Minute)
			c.replace(1)
		},
		"older processes end during": func(c *churn) {
			c.cut()
			c.cause = wire.Ended
			c.buryApart(dead, 30*time.Minute)
		},
		"one way": func(c *churn) {
			c.bury(dead/2, 5*time.Second, 0, 1)
			for _, from := range c.sides[0] {
				for _, to := range c.sides[1] {
					c.Net.Block(from, to)
				}
			}
			c.pass(time.Minute)
			c.buryApart(dead/2, 5*time.Second)
		},
	}
	for name, story := range testenv.SampleByName("jobs before", stories) {
		for _, size := range [][2]int{{2, 2}, {5, 1}} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				c := &churn{Sim: sim.New(1)}
				c.pass(time.Hour) // so that older members can exist
				c.start(size[0], size[1])
				story(c)
				c.Net.Heal()
				if !c.RunUntil(c.Now()+3*c.Params.ReconnectInterval, c.merged) {
					t.Error("not merged after three intervals")
				}
			})
		}
	}
}

// Older members that vanish during a partition lead all rankings, and a pass
// takes ten minutes.
func TestHealingLooksBeyondTheLikeliest(t *testing.T) {
	testenv.Long(t)
	for seed := range uint64(5) {
		c := &churn{Sim: sim.New(seed)}
		c.pass(time.Hour)
		c.start(2, 2)
		c.bury(1000, 5*time.Second, 0, 1)
		c.cut()
		c.buryApart(10, 30*time.Minute)
		c.pass(6 * time.Minute)
		c.Net.Heal()
		if !c.RunUntil(c.Now()+90*time.Second, c.merged) {
			t.Errorf("seed %d: not merged after 90 s", seed)
		}
	}
}

// Any number of failed members costs at most 13 pings in an interval. Over TLS,
// traffic-idles leaves no room for more.
func TestSearchAmongTheDeadIsBounded(t *testing.T) {
	for _, dead := range []int{40, 140, 150, 1000} {
		c := &churn{Sim: sim.New(1)}
		c.start(1, 1)
		c.bury(dead, time.Second, 0, 1)
		m := c.Node("n0-0").M
		before := m.Stats().Retries
		c.pass(100 * c.Params.ReconnectInterval)
		if n := m.Stats().Retries - before; n > 1300 {
			t.Errorf("%d pings in 100 intervals, among %d failed members", n, dead)
		}
	}
}
