package cluster_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// The others list a member as failed while it delays its return, and act on a
// majority without it.
func TestNoMajorityWhileReturnIsDelayed(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, withoutLog)
		node := c.Nodes[0]
		for cuts := 0; !node.Stats().Delayed; cuts++ {
			if cuts == 40 {
				t.Fatal("the member never delays its return")
			}
			c.Partition([]int{0}, []int{1, 2})
			time.Sleep(8*time.Second + time.Duration(cuts)*130*time.Millisecond) // it may refute before it hears the verdict
			c.Network.Heal()
			time.Sleep(5 * time.Second)
		}
		if node.Majority(3) {
			t.Error("Majority is true")
		}
		c.AwaitMembers()
		c.Await("the majority returns", func() bool { return node.Majority(3) })
	})
}
