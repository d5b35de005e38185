package failover

import (
	"testing"
	"testing/synctest"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

func TestFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		c.Kill(2)
		c.AwaitMembers()
		if m, _ := c.Nodes[0].Member("node-2"); m.State != swim.Failed {
			t.Errorf("node-2 is %v, want failed", m.State)
		}
	})
}

// The first member alive leads.
func leader(n *swim.Node) string { return n.Members(swim.Alive)[0].Name }

func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		if got := leader(c.Nodes[2]); got != "node-0" {
			t.Errorf("leader is %s, want node-0", got)
		}
		c.Vanish(0)
		c.AwaitMembers()
		if got := leader(c.Nodes[2]); got != "node-1" {
			t.Errorf("after node-0 has vanished, the leader is %s, want node-1", got)
		}
	})
}

// Each side of a partition has a leader, so a leader also needs a majority.
func TestPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		c.Partition([]int{0}, []int{1, 2})
		c.Await("node-1 leads", func() bool { return leader(c.Nodes[2]) == "node-1" })
		c.Await("node-0 has no majority", func() bool { return !c.Nodes[0].Majority(3) })
		c.Network.Heal()
		c.Await("node-0 leads again", func() bool { return leader(c.Nodes[2]) == "node-0" })
	})
}
