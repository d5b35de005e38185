package cluster_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// One member sends faster than the Delegate takes its payloads. Those of
// another member, and of the node itself, are queued all the same.
func TestNoSenderFillsTheQueuesOfTheDelegate(t *testing.T) {
	testenv.Slow(t)
	for name, flood := range map[string]struct{ count, size int }{"many": {5000, 1}, "large": {40, 512 << 10}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				blocked, release := context.WithCancel(t.Context())
				var messages, broadcasts atomic.Int32
				count := func(c *atomic.Int32, from swim.Member) {
					if <-blocked.Done(); from.Name != "loud" {
						c.Add(1)
					}
				}
				others := n.cluster("loud", "quiet")
				loud, quiet := others[0], others[1]
				a := n.start("a", with(swim.DelegateFuncs{
					Message:   func(from swim.Member, _ []byte) { count(&messages, from) },
					Broadcast: func(from swim.Member, _ string, _ []byte) { count(&broadcasts, from) },
				}))
				n.join(a, "loud")
				n.pass(time.Second)
				payload := make([]byte, flood.size)
				for range flood.count {
					if err := loud.Broadcast(t.Context(), "c", payload); err != nil {
						t.Fatal(err)
					}
				}
				for range 1500 {
					_ = loud.SendPacket(t.Context(), "a", nil)
					n.pass(time.Millisecond)
				}
				n.pass(10 * time.Second)
				if d := a.Stats().Drops; d.MessagesFull == 0 || d.BroadcastsFull == 0 {
					t.Fatalf("the queues have room: %+v", d)
				}

				_ = quiet.Broadcast(t.Context(), "c", payload)
				_ = quiet.SendPacket(t.Context(), "a", nil)
				for from, want := range map[*swim.Node]bool{quiet: true, a: true, loud: false} {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
					if err := from.Send(ctx, "a", nil); (err == nil) != want {
						t.Errorf("Send of %s: %v", from.Local().Name, err)
					}
					cancel()
				}
				release()
				n.pass(time.Second)
				if messages.Load() != 3 || broadcasts.Load() != 1 {
					t.Errorf("%d of 3 messages, %d of 1 broadcast", messages.Load(), broadcasts.Load())
				}
			})
		})
	}
}
