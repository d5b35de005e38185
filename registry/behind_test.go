package registry

import (
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// fakeOwner starts a member that responds once to each request of node-0.
func (c *cluster) fakeOwner(respond func(request) page) {
	var node *swim.Node
	served := make(map[uint64]bool)
	c.r = append(c.r, nil)
	c.Start(func(_ int, cfg *swim.Config) {
		cfg.Delegate = swim.DelegateFuncs{
			Start: func(n *swim.Node) { node = n },
			Message: func(from swim.Member, payload []byte) {
				if q, ok := decodeRequest(payload[len(magic):]); ok && from.Name == "node-0" && !served[q.id] {
					served[q.id] = true
					node.Send(c.t.Context(), from.Name, respond(q).encode())
				}
			},
		}
	})
}

func TestUnfinishedTableKeepsNoOtherOut(t *testing.T) {
	for _, sent := range []int{0, 99_000} {
		testenv.Virtual(t, func(t *testing.T) {
			c := newCluster(t, 1, func(_ int, _ *swim.Config, o *Options) { o.Bytes = 100_000 })
			c.fakeOwner(func(q request) page { return page{id: q.id, version: 1, size: q.room, data: make([]byte, sent)} })
			time.Sleep(time.Second)
			c.Start(func(i int, cfg *swim.Config) {
				c.configure(nil)(i, cfg)
				c.fill(i, 80, 1000, "a")
			})
			c.wantCopy(2*time.Second, 2, 0)
			c.r[0].mu.Lock()
			defer c.r[0].mu.Unlock()
			if c.r[0].arrived > 0 {
				t.Errorf("%d bytes of pages were kept beside the table", c.r[0].arrived)
			}
		})
	}
}

func TestStalledTableGivesWayToALargerOne(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 1, func(_ int, _ *swim.Config, o *Options) { o.Bytes = 100_000 })
		c.fakeOwner(func(q request) page { return page{id: q.id, version: 1, size: 91_000, data: make([]byte, 90_000)} })
		time.Sleep(time.Second)
		c.Start(func(i int, cfg *swim.Config) {
			c.configure(nil)(i, cfg)
			c.fill(i, 90, 1000, "a")
		})
		c.wantCopy(20*time.Second, 2, 0)
	})
}

func TestStalledFetchBeginsAgain(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c, e, responses := newCluster(t, 1, nil), edit{key: "key"}, 0
		c.fakeOwner(func(q request) page {
			responses++
			return page{id: q.id, version: 1, size: uint64(e.size()), last: responses > 1, data: appendEdits(nil, []edit{e})}
		})
		if err := c.ready(0, stallTime+lastRetry); err != nil || c.r[0].Stats().Entries != 1 {
			t.Errorf("Ready: %v; %+v", err, c.r[0].Stats())
		}
	})
}

func TestReadyNamesTheCause(t *testing.T) {
	refetch := func(c *cluster) { c.r[0].Delegate().NotifyMissed(c.Nodes[1].Local(), 1) }
	for want, fault := range map[string]func(c *cluster){
		"node-2 (only a part": func(c *cluster) {
			c.fakeOwner(func(q request) page { return page{id: q.id, version: 1, size: 100} })
		},
		"node-2 (its response is invalid": func(c *cluster) {
			c.fakeOwner(func(q request) page { return page{id: q.id, version: 1, size: 100, last: true} })
		},
		"node-1 (its registry has not responded": func(c *cluster) {
			c.Nodes[0].Send(c.t.Context(), "node-1", []byte("block"))
			refetch(c)
		},
		"node-1 (tables arrive in callbacks": func(c *cluster) {
			c.Nodes[1].Send(c.t.Context(), "node-0", []byte("block"))
			refetch(c)
		},
	} {
		testenv.Virtual(t, func(t *testing.T) {
			c := newCluster(t, 2, func(_ int, cfg *swim.Config, _ *Options) {
				cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) { <-t.Context().Done() }}
			})
			c.Network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: time.Millisecond})
			c.fill(1, 1, 1, "a")
			c.wantCopy(time.Second, 1, 0)
			fault(c)
			for _, timeout := range []time.Duration{2 * time.Second, 2 * time.Minute} {
				if err := c.ready(0, timeout); err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("after %v: %v, want %q", timeout, err, want)
				}
			}
		})
	}
}
