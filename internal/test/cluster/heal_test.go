package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// Without seeds, the sides of a partition merge within a few intervals,
// although most failed members are dead and one side is at other addresses by
// then.
func TestPartitionHealsAfterChurn(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c", "d")
		for i := range 150 {
			job := n.start(fmt.Sprint("job", i))
			n.join(job, "a")
			n.pass(200 * time.Millisecond)
			_ = job.Close()
			n.pass(200 * time.Millisecond)
		}
		n.waitLive(nodes[0], 4)
		n.Partition([]string{"a", "b"}, []string{"c", "d", "c2", "d2"})
		n.pass(time.Minute)
		for i, seed := range []string{"d", "c2"} {
			name := nodes[2+i].Local().Name
			_ = nodes[2+i].Close()
			n.join(n.start(name+"2", func(c *swim.Config) { c.Name = name }), seed)
		}
		n.pass(time.Minute)
		n.Heal()
		if took := n.waitLive(nodes[0], 4); took > 40*time.Second {
			t.Errorf("merged after %v", took)
		}
	})
}
