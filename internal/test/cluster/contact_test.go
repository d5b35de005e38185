package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// Most addresses of a long list are silent, and the live ones are last. They are
// found within seconds, in each way to give seeds.
func TestStaleSeeds(t *testing.T) {
	testenv.Long(t)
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
			if test.silent > 1000 {
				testenv.Exhaustive(t)
			}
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
	testenv.Slow(t)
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

// firewalled is a transport whose streams fail after a time.
type firewalled struct {
	swim.StreamTransport
	after time.Duration
}

func (f firewalled) DialStream(ctx context.Context, _ string) (net.Conn, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(f.after):
		return nil, errors.New("no route to host")
	}
}

// The first seeds of a long list get a stream before they could respond to a
// packet. If that is blocked, they are joined in packets all the same.
func TestManySeedsWithoutStreams(t *testing.T) {
	seeds := []string{"a"}
	for i := range 40 {
		seeds = append(seeds, fmt.Sprint("gone", i))
	}
	for _, after := range []time.Duration{time.Microsecond, time.Hour} {
		for _, admit := range []bool{false, true} {
			t.Run(fmt.Sprint("streams fail after ", after, ", Admit ", admit), func(t *testing.T) {
				bubble(t, func(t *testing.T, n network) {
					n.start("a")
					n.SetFaults(transport.Faults{MinDelay: 10 * time.Millisecond})
					b := n.start("b", func(c *swim.Config) {
						c.Transport = firewalled{c.Transport.(swim.StreamTransport), after}
						if admit {
							c.Admit = named(func(string) bool { return true })
						}
					})
					ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
					defer cancel()
					if err := b.Join(ctx, seeds...); err != nil {
						t.Error(err)
					}
				})
			})
		}
	}
}

// The wait for packets does not hide why streams failed, and is left out where
// packets cannot help.
func TestManySeedsFailWithTheCause(t *testing.T) {
	var seeds []string
	for i := range 40 {
		seeds = append(seeds, fmt.Sprint("n", i))
	}
	bubble(t, func(t *testing.T, n network) {
		b := n.start("b", func(c *swim.Config) { c.Transport = firewalled{c.Transport.(swim.StreamTransport), time.Microsecond} })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := b.Join(ctx, seeds...); err == nil || !strings.Contains(err.Error(), "no route to host") {
			t.Errorf("with a short context: %.200v", err)
		}
	})
	bubble(t, func(t *testing.T, n network) {
		n.start(seeds[0])
		n.SetFaults(transport.Faults{MinDelay: 10 * time.Millisecond})
		b := n.start("b", func(c *swim.Config) {
			c.Transport = firewalled{c.Transport.(swim.StreamTransport), time.Hour}
			c.Merge = func(context.Context, swim.Member, []swim.Member) error { return nil }
		})
		began := time.Now()
		if err := b.Join(t.Context(), seeds...); err == nil || time.Since(began) > 7*time.Second {
			t.Errorf("with Merge after %v: %.200v", time.Since(began), err)
		}
	})
}
