package cluster_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// Members fetch several large broadcasts at once, but never more than a message over a
// stream may hold.
func TestBurstAndSmallStreams(t *testing.T) {
	for _, limit := range []int{1 << 12, 1 << 14, 1 << 16} {
		t.Run(fmt.Sprint(limit, " bytes"), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				small := func(c *swim.Config) { c.Limits.StreamBytes = limit }
				heard := new(ear)
				a, b := n.start("a", small), n.start("b", small, with(heard))
				n.join(a, "b")
				n.pass(10 * time.Second)
				const count = 60
				for i := range count {
					if err := a.Broadcast(t.Context(), "large", append(fmt.Append(nil, i, " "), bytes.Repeat([]byte{'x'}, 1500)...)); err != nil {
						t.Fatal(err)
					}
				}
				n.pass(20 * time.Second)
				if s := b.Stats().Broadcasts; s.Delivered != count || s.Missed > 0 || a.Stats().Drops.EncodeErrors > 0 {
					t.Errorf("%d delivered and %d missed of %d; %d messages were too large", s.Delivered, s.Missed, count, a.Stats().Drops.EncodeErrors)
				}
			})
		})
	}
}
