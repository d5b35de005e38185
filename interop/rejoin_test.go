package interop

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// awaitAll fails unless each node lists all in time.
func (c *troop) awaitAll(most time.Duration) {
	c.Helper()
	c.awaitAllAt(most, c.nodes...)
}

func (c *troop) awaitAllAt(most time.Duration, nodes ...*swim.Node) {
	c.Helper()
	began := time.Now()
	for slices.ContainsFunc(nodes, func(n *swim.Node) bool { return len(n.Members()) != len(c.nodes) }) {
		if time.Sleep(50 * time.Millisecond); time.Since(began) > most {
			c.Fatalf("not all list all after %v", most)
		}
	}
	c.Logf("all list all after %v", time.Since(began))
}

func withoutSyncs(_ int, _ *transport.Memory, _ *Config, s *swim.Config) {
	s.Timing.SyncInterval, s.Logger = -1, slog.New(slog.DiscardHandler)
}

func TestAKilledSeedReturnsWithoutAJoin(t *testing.T) {
	for _, size := range []int{2, 3, 12} {
		for _, down := range []time.Duration{0, 100 * time.Millisecond, 3 * time.Second, 30 * time.Second} {
			t.Run(fmt.Sprint(size, down), func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					c := newTroop(t, size, withoutSyncs)
					if err := c.nodes[0].SetMeta("raises the incarnation"); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Second)
					_ = c.nodes[0].Close()
					time.Sleep(down)
					c.nodes[0] = c.start(0, "new")
					c.awaitAll(6 * time.Second)
					time.Sleep(5 * time.Second)
					for _, n := range c.nodes {
						if m, _ := n.Member("n0"); m.State != swim.Alive || m.Meta != "new" {
							t.Errorf("%s has %+v", n.Local().Name, m)
						}
					}
					c.wantFailed("n0")
				})
			})
		}
	}
}

// passive makes all nodes but the first like those of memberlist, which look for
// no failed member.
func passive(i int, m *transport.Memory, c *Config, s *swim.Config) {
	if withoutSyncs(i, m, c, s); i > 0 {
		c.Sockets, s.Timing.ReconnectInterval = stranger{m}, -1
	}
}

func (c *troop) separate(first int) {
	var sides [2][]string
	for i := range c.nodes {
		side := min(i/first, 1)
		sides[side] = append(sides[side], troopAddr(i))
	}
	c.network.Partition(sides[0], sides[1])
}

func TestOneNodeHealsForAll(t *testing.T) {
	for _, first := range testenv.Sample([]int{2, 8, 14}) {
		testenv.Virtual(t, func(t *testing.T) {
			c := newTroop(t, 16, func(i int, m *transport.Memory, c *Config, s *swim.Config) {
				if passive(i, m, c, s); i%3 == 2 { // their tombstones outlast the cut
					c.ForgetAfter = time.Hour
				}
			})
			c.separate(first)
			time.Sleep(90 * time.Second)
			c.mu.Lock()
			clear(c.failed)
			c.mu.Unlock()
			c.network.Heal()
			c.awaitAll(15 * time.Second)
			time.Sleep(30 * time.Second)
			c.wantFailed()
		})
	}
}

func TestAMemberThatReturnsByItselfIsToldOfTheOthers(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newTroop(t, 5, passive)
		_ = c.nodes[4].Close()
		time.Sleep(2 * time.Minute)
		// It returns by gossip, as a member does that has lost only some others.
		m, err := c.network.Listen(troopAddr(4))
		if err != nil {
			t.Fatal(err)
		}
		last := listen(t, stranger{m}, Config{PlainStreams: true})
		if c.nodes[4], err = swim.Start(swim.Config{Name: "n4", Transport: last, Logger: slog.New(slog.DiscardHandler)}); err != nil {
			t.Fatal(err)
		}
		defer c.nodes[4].Close()
		if err := last.Announce(troopAddr(0)); err != nil {
			t.Fatal(err)
		}
		c.awaitAll(5 * time.Second)
	})
}

// Without gossip, only the node that joins can tell the others.
func TestBothSidesAreIntroduced(t *testing.T) {
	testenv.Slow(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := newTroop(t, 24, func(i int, m *transport.Memory, c *Config, s *swim.Config) {
			passive(i, m, c, s)
			s.Timing.GossipInterval, s.Meta = -1, strings.Repeat("m", 300) // a probe has space for three
		})
		for i := range c.nodes {
			c.join(i, 0)
		}
		c.separate(12)
		time.Sleep(3 * time.Minute)
		c.network.Heal()
		c.awaitAllAt(10*time.Second, c.nodes[0])
		c.awaitAll(wakeTime + time.Second/2)
	})
}

func TestAFailedMemberIsToldWithoutAStream(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b := newBench(t)
		go func() {
			if conn, err := b.peer.AcceptStream(); err == nil {
				_ = conn.Close()
			}
		}()
		if err := b.Rejoin(t.Context(), b.members["a"]); err == nil {
			t.Fatal("the join succeeds without a response")
		}
		_ = b.sockets.WritePacket([]byte("end"), peerAddr)
		p := make([]byte, maxPacketBytes)
		n, _, _ := b.peer.ReadPacket(p)
		if want := appendAccusation(nil, typeSuspect, "a", 1, "b"); !bytes.Equal(p[:n], want) {
			t.Errorf("it gets %q, want %q", p[:n], want)
		}
	})
}

// Under overload, the lists of all members differ a little.
func TestOnlyAnotherSideWakesAllMembers(t *testing.T) {
	for _, c := range []struct{ missed, woken int }{{1, 1}, {10, 32}} {
		b := newBench(t)
		b.host.Apply = func(context.Context, *wire.Message, string) error { return nil }
		member := func(name string) wire.Member {
			return wire.Member{Name: name, Addr: peerAddr, Token: b.versions, State: wire.Alive}
		}
		theirs := table{rows: []row{{Member: member("x")}, {Member: member("y")}}}
		var ours []wire.Member
		for i := range 32 {
			m := member(fmt.Sprint(i))
			if b.members[m.Name], ours = m, append(ours, m); i >= c.missed {
				theirs.rows = append(theirs.rows, row{Member: m})
			}
		}
		if s, err := b.unite(t.Context(), &theirs.rows[0].Member, ours, &theirs); err != nil || len(s.here) != c.woken {
			t.Errorf("a list that misses %d members wakes %d: %v", c.missed, len(s.here), err)
		}
	}
}

// A node of memberlist sends its gossip with each ack, to any source.
func TestTheAckOfAFailedMemberAddsNoMember(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b, responds := newBench(t), make(chan bool)
		delete(b.members, "a")
		go func() { responds <- b.Responds(t.Context(), wire.Member{Name: "a", Addr: peerAddr}, false) }()
		p := make([]byte, maxPacketBytes)
		n, _, err := b.peer.ReadPacket(p)
		ping := (&input{data: p[:n], at: 1}).record()
		if err != nil || ping.node != "a" {
			t.Fatalf("the ping is for %q: %v", ping.node, err)
		}
		var packet []byte
		c := compound{most: packetBytes, send: func(p []byte) error { packet = p; return nil }}
		c.add(appendAck(nil, ping.seq, nil))
		c.add(appendAlive(nil, "a", "", 1, home(1), b.versions))
		_ = c.flush()
		if got := b.receives(packet); len(got) != 0 || !<-responds {
			t.Errorf("the node gets %+v", got)
		}
		if got := b.receives(packet); len(got) != 1 {
			t.Errorf("for a packet without a pending ping, the node gets %+v", got)
		}
	})
}

func TestTheAddressOfAMemberGetsNoPingForAnother(t *testing.T) {
	b := newBench(t)
	if b.Responds(t.Context(), wire.Member{Name: "before", Addr: peerAddr}, false) || b.NameAt(peerAddr) != "a" {
		t.Errorf("the address has the name %q", b.NameAt(peerAddr))
	}
}

// No member has found the process failed, so none looks for it. Its program must
// not take itself for joined while it lacks the state.
func TestASeedThatRestartsAtOnceGetsTheStateWithTheMembers(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var merged atomic.Bool
		c := newTroop(t, 4, func(i int, m *transport.Memory, c *Config, s *swim.Config) {
			withoutSyncs(i, m, c, s)
			c.Callbacks.LocalState = func(bool) []byte { return []byte("state") }
			if i == 0 {
				c.Callbacks.MergeState = func([]byte, bool) { merged.Store(true) }
			}
		})
		_ = c.nodes[0].Close()
		merged.Store(false)
		c.nodes[0] = c.start(0, "")
		c.awaitAll(6 * time.Second)
		if !merged.Load() {
			t.Error("it lists all members, and has no state")
		}
		c.wantFailed()
	})
}
