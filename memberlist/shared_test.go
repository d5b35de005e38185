package memberlist

// "go run . rules" runs these tests over the original, but not over mixed
// clusters: most share a Node or a Config with a running node, and there both are
// copies.

import (
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func noDelegate(m *member) { m.config.Delegate = nil }

// keeper is a delegate that keeps the Nodes that it gets.
type keeper struct {
	mu    sync.Mutex
	nodes []*Node
}

func (k *keeper) NotifyJoin(n *Node) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.nodes = append(k.nodes, n)
}

func (k *keeper) NotifyLeave(n *Node)       { k.NotifyJoin(n) }
func (k *keeper) NotifyUpdate(n *Node)      { k.NotifyJoin(n) }
func (k *keeper) NotifyAlive(n *Node) error { k.NotifyJoin(n); return nil }

func (k *keeper) NotifyConflict(a, b *Node)                             { k.NotifyJoin(a); k.NotifyJoin(b) }
func (k *keeper) NotifyPingComplete(n *Node, _ time.Duration, _ []byte) { k.NotifyJoin(n) }
func (k *keeper) AckPayload() []byte                                    { return nil }

func (k *keeper) NotifyMerge(peers []*Node) error {
	for _, n := range peers {
		k.NotifyJoin(n)
	}
	return nil
}

func (k *keeper) kept() []*Node {
	synctest.Wait()
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.nodes)
}

// Programs without a Delegate set their metadata in this way.
func TestAssignedMetadataIsAnnouncedByAJoin(t *testing.T) {
	simulate(t, func(c *cluster) {
		seed, other := c.start("a", noDelegate), c.start("b", func(m *member) { m.meta = "of the Delegate" })
		seed.LocalNode().Meta, other.LocalNode().Meta = []byte("a"), []byte("b")
		c.check(other.join(seed))
		synctest.Wait()
		all := append(seed.Members(), other.Members()...)
		if len(all) != 4 || slices.ContainsFunc(all, func(n *Node) bool { return string(n.Meta) != n.Name }) {
			c.Errorf("a sees %+v, and b sees %+v", seed.sees("b"), other.sees("a"))
		}
		time.Sleep(time.Minute)
		c.never("update", seed, other)
	})
}

func TestAssignedMetadataIsAnnouncedByAnExchange(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair(noDelegate)
		synctest.Wait()
		a.LocalNode().Meta = []byte("late")
		_, err := a.Ping("b", b.source) // orders the write before the exchange, for the race detector
		c.check(err)
		c.await(2*time.Minute, b, "update a late")
	})
}

func TestMetadataAssignedAfterAJoinIsAnnouncedByGossip(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.start("a", noDelegate, noSync), c.start("b", noDelegate, noSync)
		c.check(b.join(a))
		synctest.Wait()
		b.LocalNode().Meta = []byte("new")
		c.check(b.SendBestEffort(b.LocalNode(), []byte("x"))) // orders the write before the gossip, for the race detector
		c.await(time.Second, a, "update b new")
	})
}

func TestUpdateNodeOverwritesTheLocalNode(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.start("a"), c.start("b")
		local := a.LocalNode()
		local.Meta = []byte("assigned")
		c.check(a.join(b))
		for _, meta := range []string{"new", "assigned"} {
			c.check(a.update(meta))
			c.await(0, a, "update a "+meta)
			c.check(a.join(b))
			c.until(time.Second, "b sees "+meta, func() bool { return string(b.sees("a").Meta) == meta })
			if string(local.Meta) != meta || a.LocalNode() != local {
				c.Errorf("the Node has %q, want %q", local.Meta, meta)
			}
		}
	})
}

// Programs compare Nodes, and use them as keys of maps.
func TestAMemberHasOneNode(t *testing.T) {
	simulate(t, func(c *cluster) {
		var events keeper
		a, b := c.start("a", func(m *member) { m.config.Events = &events }), c.start("b")
		c.check(b.join(a))
		time.Sleep(time.Second)
		listed := a.Members()
		c.check(b.Leave(5 * time.Second))
		got := events.kept()
		if len(got) != 3 || got[0] != a.LocalNode() || got[1] != got[2] {
			c.Fatalf("the events have %#v", got)
		}
		if !slices.Contains(listed, got[0]) || !slices.Contains(listed, got[1]) {
			c.Error("the list has other Nodes than the events")
		}
	})
}

// Programs keep the members with StateAlive, and decode Meta unless it is nil.
func TestNodesAreAliveAndHaveNilForNoMetadata(t *testing.T) {
	simulate(t, func(c *cluster) {
		k := new(keeper)
		all := c.grow(4, noDelegate, func(m *member) {
			m.config.Events, m.config.Alive, m.config.Merge, m.config.Conflict, m.config.Ping = k, k, k, k, k
		})
		c.check(c.start("x", named("b"), noDelegate).join(all[0]))
		c.check(all[2].Leave(5 * time.Second))
		_ = all[3].Shutdown()
		check := func(nodes []*Node) {
			for _, n := range nodes {
				if n.State != StateAlive || n.Meta != nil {
					c.Fatalf("got %#v", n)
				}
			}
		}
		c.until(time.Minute, "d has failed", func() bool { check(all[0].Members()); return all[0].NumMembers() == 2 })
		check(append(k.kept(), all[2].LocalNode()))
	})
}

func TestTheMergeDelegateSeesStates(t *testing.T) {
	simulate(t, func(c *cluster) {
		var merged keeper
		a, b := c.pair()
		c.check(b.Leave(5 * time.Second))
		c.check(c.start("x", func(m *member) { m.config.Merge = &merged }).join(a))
		if !slices.ContainsFunc(merged.kept(), func(n *Node) bool { return n.Name == "b" && n.State == StateLeft }) {
			c.Error("b is not listed as departed")
		}
	})
}

func TestEncryptionIsTurnedOnInARunningNode(t *testing.T) {
	key := make([]byte, 16)
	keyed := func(m *member) { m.config.SecretKey = key }
	lax := func(m *member) { m.config.GossipVerifyIncoming, m.config.GossipVerifyOutgoing = false, false }
	for name, test := range map[string]struct {
		before []func(*member)
		change func(*Config)
	}{
		"verify":  {[]func(*member){keyed, lax}, func(c *Config) { c.GossipVerifyIncoming, c.GossipVerifyOutgoing = true, true }},
		"keyring": {nil, func(c *Config) { c.Keyring, _ = NewKeyring(nil, key) }},
		"another keyring": {
			[]func(*member){func(m *member) { m.config.SecretKey = make([]byte, 32) }},
			func(c *Config) { c.Keyring, _ = NewKeyring(nil, key) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(c *cluster) {
				a, b, plain := c.start("a", test.before...), c.start("b", keyed), c.start("x")
				synctest.Wait()
				test.change(a.config)
				c.check(plain.SendBestEffort(a.LocalNode(), []byte("packet")))
				_ = plain.SendReliable(a.LocalNode(), []byte("stream"))
				c.check(a.SendBestEffort(plain.LocalNode(), []byte("secret")))
				c.never("message", a, plain)
				c.check(a.join(b))
				c.check(a.SendBestEffort(b.LocalNode(), []byte("sealed")))
				c.await(0, b, "message sealed")
			})
		})
	}
}

func TestADelegateIsSetInARunningNode(t *testing.T) {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("nothing can order the write before the next round of gossip")
	}
	simulate(t, func(c *cluster) {
		a, b := c.start("a", noDelegate), c.start("b")
		synctest.Wait()
		a.config.Delegate = a
		c.check(a.join(b))
		a.queue.QueueBroadcast(text("m"))
		c.await(2*time.Second, b, "message m")
	})
}

func TestAwarenessMaxMultiplierLimitsTheHealthScore(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, worst := c.grow(6, func(m *member) { m.config.AwarenessMaxMultiplier = 2 })[0], 0
		a.down.Store(true)
		for range 30 {
			time.Sleep(time.Second)
			worst = max(worst, a.GetHealthScore())
		}
		if worst != 1 {
			c.Errorf("the worst score is %d, want 1", worst)
		}
	})
}

func TestTheLastMemberSeesARestartWithItsMetadata(t *testing.T) {
	simulate(t, func(c *cluster) {
		events := make(chan NodeEvent, 8)
		a, b := c.start("a", func(m *member) { m.config.Events = &ChannelEventDelegate{Ch: events} }), c.start("b")
		c.check(b.join(a))
		c.check(b.update("old"))
		_ = b.Shutdown()
		c.until(time.Minute, "b has failed", func() bool { return a.NumMembers() == 1 })
		for len(events) > 0 {
			<-events
		}
		c.check(c.start("b", func(m *member) { m.meta = "new" }).join(a))
		time.Sleep(time.Minute)
		if e := <-events; e.Event != NodeJoin || string(e.Node.Meta) != "new" || len(events) > 0 {
			c.Errorf("got the event %d with %q, and %d more", e.Event, e.Node.Meta, len(events))
		}
	})
}

// Programs keep the Node of NotifyJoin or Members, and read its metadata later.
func TestAKeptNodeFollowsUpdates(t *testing.T) {
	simulate(t, func(c *cluster) {
		var events keeper
		a, b := c.start("a", func(m *member) { m.config.Events = &events }), c.start("b")
		deaf := c.start("c", func(m *member) { m.config.Events = nil })
		c.check(b.update("old"))
		c.check(b.join(a))
		c.check(deaf.join(b))
		joined := events.kept()[1]
		listed, old := deaf.Members(), joined.Meta
		c.check(b.update("new"))
		c.until(time.Minute, "the kept Nodes change", func() bool {
			return string(joined.Meta) == "new" && slices.ContainsFunc(listed, func(n *Node) bool { return string(n.Meta) == "new" })
		})
		if got := events.kept(); got[len(got)-1] != joined || !slices.Contains(a.Members(), joined) || string(old) != "old" {
			c.Errorf("the events have %#v, and the old metadata is %q", got, old)
		}
	})
}
