package gomsgpack_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec/gomsgpack"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// mixed is a cluster in which the nodes with an odd index use go-msgpack.
type mixed struct {
	*swimtest.Cluster
	received sync.Map // of delivery
}

type delivery struct{ from, to, channel, payload string }

func newMixed(t *testing.T, n int, limits swim.Limits) *mixed {
	c := new(mixed)
	c.Cluster = swimtest.NewCluster(t, n, func(i int, cfg *swim.Config) {
		if i%2 == 1 {
			cfg.Codec = gomsgpack.Codec{}
		}
		note := func(from swim.Member, channel string, payload []byte) {
			c.received.Store(delivery{from.Name, cfg.Name, channel, string(payload)}, true)
		}
		cfg.Limits = limits
		cfg.Delegate = swim.DelegateFuncs{Broadcast: note, Message: func(from swim.Member, p []byte) { note(from, "", p) }}
	})
	return c
}

func (c *mixed) await(d delivery) {
	c.Await(fmt.Sprintf("%d bytes from %s at %s on %q", len(d.payload), d.from, d.to, d.channel), func() bool {
		_, ok := c.received.Load(d)
		return ok
	})
}

func (c *mixed) checkNoDrops(t *testing.T) {
	for _, n := range c.Running() {
		if d := n.Stats().Drops; d.Malformed+d.EncodeErrors > 0 {
			t.Errorf("%s dropped messages: %+v", n.Local().Name, d)
		}
	}
}

func TestMixedClusterCarriesPayloads(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newMixed(t, 4, swim.Limits{})
		for _, size := range []int{1, 1000, 1 << 19} {
			payload := strings.Repeat("\xc1\x00", size)
			for _, n := range c.Nodes[:2] {
				from := n.Local().Name
				if err := n.Broadcast(t.Context(), "all", []byte(payload)); err != nil {
					t.Fatal(err)
				}
				for _, to := range []string{"node-2", "node-3"} {
					if err := n.Send(t.Context(), to, []byte(payload)); err != nil {
						t.Fatal(err)
					}
					c.await(delivery{from, to, "", payload})
					c.await(delivery{from, to, "all", payload})
				}
			}
		}
		c.checkNoDrops(t)
	})
}

// With small packets the codec determines the maximum.
func TestMixedClusterSpreadsTheLargestMetadata(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newMixed(t, 4, swim.Limits{PacketBytes: 700})
		var limits [2]int
		for i := range limits {
			size, ok := errors.AsType[*swim.SizeError](c.Nodes[i].SetMeta(strings.Repeat("x", 1<<16)))
			if !ok {
				t.Fatal("no limit for metadata")
			}
			limits[i] = size.Limit
			if err := c.Nodes[i].SetMeta(strings.Repeat("\xff", size.Limit)); err != nil {
				t.Fatal(err)
			}
		}
		if limits[0] != limits[1] {
			t.Errorf("the maximum metadata is %d bytes with Msgpack and %d with gomsgpack", limits[0], limits[1])
		}
		c.AwaitMembers()
		c.checkNoDrops(t)
	})
}

func TestMixedClusterDetectsFailures(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newMixed(t, 8, swim.Limits{})
		for i, end := range []func(int){c.Kill, c.Kill, c.Vanish, c.Vanish} {
			end(i)
			c.AwaitMembers()
			name := c.Nodes[i].Local().Name
			for _, n := range c.Running() {
				c.Await(name+" to fail", func() bool {
					m, _ := n.Member(name)
					return m.State == swim.Failed
				})
			}
		}
		c.checkNoDrops(t)
	})
}
