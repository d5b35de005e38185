package cluster_test

import (
	"fmt"
	"io"
	"testing"
	"time"
)

// Packets stop reaching a member, and later its proxy restarts. Among many
// members, the watchers have not probed it in between.
func TestProxyRestartAtMemberWithoutUDP(t *testing.T) {
	for size, blocked := range map[int]time.Duration{6: 2 * time.Minute, 32: 8 * time.Second} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				const victim = "n2"
				c := n.town(size)
				wall := func(closed bool) {
					for _, w := range c.walls {
						w.wall(victim, closed, true)
					}
				}
				wall(false)
				n.pass(blocked)
				wall(true)
				for _, w := range c.walls {
					w.end(victim, io.EOF)
				}
				n.pass(300 * time.Millisecond)
				wall(false)
				n.pass(15 * time.Second)
				c.wantAllAlive()
			})
		})
	}
}
