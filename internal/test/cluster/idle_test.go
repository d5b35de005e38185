package cluster_test

import (
	"bytes"
	"runtime"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// An idle node has four goroutines: one reads packets, one accepts streams, one waits for
// timers and calls, and one calls the Delegate. Each watch has one at either end, and a
// node has three watches and is watched three times.
func TestIdleNodeHasFewGoroutines(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		const size = 8
		before := inBubbles()
		nodes := make([]*swim.Node, size)
		for i := range nodes {
			name := string(rune('a' + i))
			nodes[i] = n.start(name, func(c *swim.Config) { c.Delegate = new(swim.DelegateFuncs) })
			if i > 0 {
				n.join(nodes[i], "a")
			}
		}
		n.waitLive(nodes[0], size)
		n.pass(time.Minute)
		if got := inBubbles() - before; got > size*(4+6) {
			t.Errorf("%d goroutines for %d idle nodes, want 10 each", got, size)
		}
	})
}

// inBubbles returns the number of goroutines in virtual time. The result of
// runtime.NumGoroutine can be off while another goroutine starts or ends.
func inBubbles() int {
	stacks := make([]byte, 1<<20)
	return bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte(", synctest bubble "))
}
