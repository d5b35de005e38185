package node_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/effort"
	"github.com/swim-go/swim/transport"
)

// Most addresses of a long list are silent, and the live ones are last. They are
// found within seconds, in each way to give seeds.
func TestStaleSeeds(t *testing.T) {
	effort.Long(t)
	packetsOnly := func(c *swim.Config) { c.Transport = struct{ swim.Transport }{c.Transport} }
	streams := func(*swim.Config) {}
	for _, test := range []struct {
		name    string
		silent  int
		kind    func(*swim.Config)
		blocked bool // packets are
		limit   time.Duration
	}{
		{"40", 40, streams, false, 5 * time.Second},
		{"300", 300, streams, false, 5 * time.Second},
		{"4000", 4000, streams, false, 5 * time.Second},
		{"300 without streams", 300, packetsOnly, false, 5 * time.Second},
		{"300 without packets", 300, streams, true, 25 * time.Second},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				seeds := make([]string, test.silent)
				for i := range seeds {
					seeds[i] = fmt.Sprint("gone", i)
				}
				n.Isolate(seeds...)
				n.join(n.start("b", test.kind), n.start("a", test.kind).Local().Addr)
				seeds = append(seeds, "a", "b")
				if test.blocked {
					n.SetFaults(transport.Faults{Loss: 1})
				}

				began := time.Now()
				joined := n.start("joined", test.kind)
				err := joined.Join(t.Context(), seeds...)
				if took := time.Since(began); err != nil || took > test.limit {
					t.Errorf("Join after %v: %v", took, err)
				}
				for name, configure := range map[string]func(*swim.Config){
					"Seeds":    seeded(seeds...),
					"Discover": discovering(func(context.Context) ([]string, error) { return seeds, nil }),
				} {
					node := n.start(name, test.kind, configure)
					if took := n.eventually("it finds the others", func() bool { return len(node.Members()) >= 3 }); took > test.limit {
						t.Errorf("with %s it took %v", name, took)
					}
				}
			})
		})
	}
}

// Seeds that are members by then need not exchange their lists with a new node,
// and those of another part of the cluster do.
func TestFurtherSeedsAreContactedIfUnknown(t *testing.T) {
	effort.Long(t)
	bubble(t, func(t *testing.T, n network) {
		var names []string
		for i := range 100 {
			names = append(names, fmt.Sprint("n", i))
		}
		n.cluster(names...)
		n.cluster("x", "y", "z")
		late := n.start("late")
		n.join(late, append(names, "x", "y", "z")...)
		n.waitLive(late, 104)
		if got := late.Stats().Protocol.Syncs; got > 10 {
			t.Errorf("it has sent its list %d times", got)
		}
	})
}
