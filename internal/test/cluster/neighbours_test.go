package cluster_test

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// ownRing is a selector that says whether it wants neighbours.
type ownRing struct {
	selector.RoundRobin
	probes, news bool
}

func (o *ownRing) Neighbours() bool      { return o.probes }
func (o *ownRing) NeighbourGossip() bool { return o.news }

type pingedDelegate struct {
	swim.DelegateFuncs
	note func(name string)
}

func (p pingedDelegate) NotifyPing(m swim.Member, _ time.Duration, _ []byte) { p.note(m.Name) }

// probeGaps returns the longest time for which no node probed some member, and
// the most probes of one node between two of the same member.
func probeGaps(t *testing.T, size int, newSelector func() swim.MemberSelector) (wait time.Duration, probes int) {
	bubble(t, func(t *testing.T, _ network) {
		var mu sync.Mutex
		last, settled := map[string]time.Time{}, time.Now().Add(30*time.Second)
		swimtest.NewCluster(t, size, func(_ int, cfg *swim.Config) {
			count, counted := 0, map[string]int{}
			cfg.Selector = newSelector()
			cfg.Delegate = pingedDelegate{note: func(name string) {
				mu.Lock()
				defer mu.Unlock()
				if count++; last[name].After(settled) {
					wait = max(wait, time.Since(last[name]))
					probes = max(probes, count-counted[name])
				}
				last[name], counted[name] = time.Now(), count
			}}
		})
		time.Sleep(4 * time.Minute)
		mu.Lock()
		defer mu.Unlock()
	})
	return wait, probes
}

func TestOwnSelectorCanHaveNeighbours(t *testing.T) {
	testenv.Slow(t)
	const size, others = 12, 11
	for name, test := range map[string]struct {
		selector   func() swim.MemberSelector
		neighbours bool
	}{
		"default":  {func() swim.MemberSelector { return nil }, true},
		"own":      {func() swim.MemberSelector { return &ownRing{probes: true} }, true},
		"wrapped":  {func() swim.MemberSelector { return struct{ swim.MemberSelector }{&ownRing{probes: true}} }, true},
		"declined": {func() swim.MemberSelector { return new(ownRing) }, false},
		"embedded": {func() swim.MemberSelector { return new(struct{ selector.RoundRobin }) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			wait, probes := probeGaps(t, size, test.selector)
			if test.neighbours != (wait <= 2100*time.Millisecond) {
				t.Errorf("a member waited %v for a probe", wait)
			}
			if most := 2*others - 1; probes > 2*most || test.neighbours != (probes > most) {
				t.Errorf("a node left a member out for %d probes; without neighbours the bound is %d", probes, most)
			}
		})
	}
}

// narrowGossip is a selector that picks the same two members for all gossip.
type narrowGossip struct {
	ownRing
	picked []wire.Ref
}

func (g *narrowGossip) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	if (m.Name == "node-0" || m.Name == "node-1") && !slices.Contains(g.picked, ref) {
		g.picked = append(g.picked, ref)
	}
	g.ownRing.Add(ref, m, rng)
}

func (g *narrowGossip) Pick(dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	if p == wire.ForGossip && len(g.picked) == 2 && n >= 2 {
		return append(dst, g.picked...)
	}
	return g.ownRing.Pick(dst, n, p, except, rng)
}

func TestOwnSelectorCanSendNewsRoundTheRing(t *testing.T) {
	for _, news := range []bool{false, true} {
		bubble(t, func(t *testing.T, _ network) {
			var sent atomic.Int64
			c := swimtest.NewCluster(t, 0, nil)
			for range 6 {
				c.Start(func(i int, cfg *swim.Config) {
					cfg.Selector = &narrowGossip{ownRing: ownRing{news: news}}
					if cfg.Timing.ProbeInterval = time.Hour; i > 1 {
						cfg.Transport = gossipCounter{network{t, c.Network}.listen(cfg.Name), &sent}
					}
				})
			}
			c.AwaitMembers()
			time.Sleep(time.Minute)
			sent.Store(0)
			for _, n := range c.Nodes[2:] {
				_ = n.SetMeta("news")
			}
			if time.Sleep(100 * time.Millisecond); news != (sent.Load() > 0) {
				t.Errorf("NeighbourGossip = %v, and %d packets went to members that were not picked", news, sent.Load())
			}
		})
	}
}

// gossipCounter counts the packets to others than node-0 and node-1.
type gossipCounter struct {
	*transport.Memory
	sent *atomic.Int64
}

func (g gossipCounter) WritePacket(p []byte, to string) error {
	if to != "node-0" && to != "node-1" {
		g.sent.Add(1)
	}
	return g.Memory.WritePacket(p, to)
}
