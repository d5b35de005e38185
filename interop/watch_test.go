package interop

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// stranger are the sockets of a node that behaves like one of memberlist: it
// neither sends nor sees the fields of swim.
type stranger struct{ *transport.Memory }

func hideFields(p []byte) []byte { return bytes.ReplaceAll(p, []byte("Swim"), []byte("Maws")) }

func (s stranger) WritePacket(p []byte, to string) error {
	return s.Memory.WritePacket(hideFields(p), to)
}

func (s stranger) ReadPacket(p []byte) (int, string, error) {
	n, from, err := s.Memory.ReadPacket(p)
	return copy(p, hideFields(p[:n])), from, err
}

func (s stranger) DialStream(ctx context.Context, to string) (net.Conn, error) {
	conn, err := s.Memory.DialStream(ctx, to)
	return strangeStream{conn}, err
}

func (s stranger) AcceptStream() (net.Conn, error) {
	conn, err := s.Memory.AcceptStream()
	return strangeStream{conn}, err
}

type strangeStream struct{ net.Conn }

func (s strangeStream) Write(p []byte) (int, error) { return s.Conn.Write(hideFields(p)) }

func (s strangeStream) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	return copy(p, hideFields(p[:n])), err
}

// proxied are sockets whose streams pass a proxy that can end.
type proxied struct {
	*transport.Memory
	front *fronts
}

// fronts has the streams through the proxy of one address.
type fronts struct {
	mu       sync.Mutex
	addr     string
	down     bool
	accepted []net.Conn
}

func (f *fronts) setDown(down bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.down = down
	for _, c := range f.accepted {
		_ = c.Close()
	}
	f.accepted = nil
}

func (p proxied) DialStream(ctx context.Context, to string) (net.Conn, error) {
	p.front.mu.Lock()
	if p.front.down && to == p.front.addr {
		to = "10.9.9.9:1" // which refuses
	}
	p.front.mu.Unlock()
	return p.Memory.DialStream(ctx, to)
}

func (p proxied) AcceptStream() (net.Conn, error) {
	conn, err := p.Memory.AcceptStream()
	if err == nil && p.Addr() == p.front.addr {
		p.front.mu.Lock()
		defer p.front.mu.Unlock()
		p.front.accepted = append(p.front.accepted, conn)
	}
	return conn, err
}

// troop is a cluster in virtual time.
type troop struct {
	*testing.T
	network *transport.MemoryNetwork
	nodes   []*swim.Node
	// setup changes the configuration of node i, whose Sockets are m.
	setup func(i int, m *transport.Memory, c *Config, s *swim.Config)

	mu     sync.Mutex
	failed map[string]int // the number of reports, by member
}

func newTroop(t *testing.T, size int, setup func(int, *transport.Memory, *Config, *swim.Config)) *troop {
	c := &troop{T: t, network: transport.NewMemoryNetwork(1), setup: setup, failed: make(map[string]int)}
	c.network.SetFaults(transport.Faults{MinDelay: 200 * time.Microsecond, MaxDelay: time.Millisecond})
	for i := range size {
		c.nodes = append(c.nodes, c.start(i, ""))
		c.join(i, 0)
	}
	time.Sleep(15 * time.Second)
	return c
}

func troopAddr(i int) string { return fmt.Sprintf("10.0.0.%d:7946", i+1) }

func (c *troop) start(i int, meta string) *swim.Node {
	m, err := c.network.Listen(troopAddr(i))
	if err != nil {
		c.Fatal(err)
	}
	cfg := Config{Sockets: m, PlainStreams: true}
	s := swim.Config{Name: fmt.Sprint("n", i), Meta: meta, Delegate: swim.DelegateFuncs{Event: func(e swim.Event) {
		if e.Kind == swim.EventFailed {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.failed[e.Member.Name]++
		}
	}}}
	if c.setup != nil {
		c.setup(i, m, &cfg, &s)
	}
	if s.Transport, err = Listen(cfg); err != nil {
		c.Fatal(err)
	}
	node, err := swim.Start(s)
	if err != nil {
		c.Fatal(err)
	}
	c.Cleanup(func() { _ = node.Close() })
	return node
}

func (c *troop) join(i, seed int) {
	if i == seed {
		return
	}
	if err := c.nodes[i].Join(c.Context(), troopAddr(seed)); err != nil {
		c.Fatal(err)
	}
}

// kill ends a node, and returns the time until all others know that.
func (c *troop) kill(i int) time.Duration {
	name, began := c.nodes[i].Local().Name, time.Now()
	_ = c.nodes[i].Close()
	for time.Since(began) < time.Minute && slices.ContainsFunc(c.nodes, func(n *swim.Node) bool {
		m, ok := n.Member(name)
		return n.Err() == nil && ok && m.State != swim.Failed
	}) {
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(began)
}

func (c *troop) wantFailed(names ...string) {
	c.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, reports := range c.failed {
		if !slices.Contains(names, name) {
			c.Errorf("%d members have reported that %s has failed", reports, name)
		}
	}
}

// oddStrangers makes each second node one of memberlist.
func oddStrangers(i int, m *transport.Memory, c *Config, _ *swim.Config) {
	if i%2 == 1 {
		c.Sockets = stranger{m}
	}
}

func TestCrashIsKnownAtOnce(t *testing.T) {
	for name, setup := range map[string]func(int, *transport.Memory, *Config, *swim.Config){
		"swim nodes": nil,
		"half":       oddStrangers,
		"key and label": func(_ int, _ *transport.Memory, c *Config, _ *swim.Config) {
			c.Label, c.Keys = "blue", [][]byte{[]byte("0123456789abcdef")}
		},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := newTroop(t, 20, setup)
				for _, i := range []int{18, 10, 4, 0} {
					if took := c.kill(i); took > 150*time.Millisecond {
						t.Errorf("the end of n%d is known to all after %v", i, took)
					}
					time.Sleep(5 * time.Second)
				}
				c.wantFailed("n18", "n10", "n4", "n0")
			})
		})
	}
}

func TestWhoIsWatched(t *testing.T) {
	for name, c := range testenv.SampleByName("memberlist", map[string]struct {
		setup   func(int, *transport.Memory, *Config, *swim.Config)
		watched bool
	}{
		"memberlist": {oddStrangers, false},
		"memberlist with WatchAll": {func(i int, m *transport.Memory, c *Config, s *swim.Config) {
			oddStrangers(i, m, c, s)
			c.WatchAll, c.Label = true, "blue"
		}, true},
		"a node without watches, with WatchAll": {func(i int, _ *transport.Memory, c *Config, s *swim.Config) {
			c.WatchAll, s.Timing.DisableCrashDetection = true, i == 5
		}, false},
		"other sockets": {func(_ int, m *transport.Memory, c *Config, _ *swim.Config) {
			c.Sockets = struct{ Sockets }{m}
		}, false},
		"other sockets with DirectPackets": {func(_ int, m *transport.Memory, c *Config, _ *swim.Config) {
			c.Sockets, c.DirectPackets = struct{ Sockets }{m}, true
		}, true},
	}) {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				troop := newTroop(t, 12, c.setup)
				time.Sleep(time.Minute)
				if took := troop.kill(5); c.watched && took > time.Second/2 || !c.watched && took < 4*time.Second {
					t.Errorf("the end is known to all after %v", took)
				}
				troop.wantFailed("n5")
			})
		})
	}
}

func TestProxyThatRestartsFailsNoMember(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		front := &fronts{addr: troopAddr(3)}
		c := newTroop(t, 6, func(_ int, m *transport.Memory, c *Config, _ *swim.Config) {
			c.Sockets, c.DirectPackets = proxied{Memory: m, front: front}, true
		})
		for _, gap := range []time.Duration{time.Millisecond, 100 * time.Millisecond, time.Second, 10 * time.Second} {
			front.setDown(true)
			time.Sleep(gap)
			front.setDown(false)
			time.Sleep(30 * time.Second)
		}
		c.wantFailed()
		if took := c.kill(3); took > 150*time.Millisecond {
			t.Errorf("afterwards, its end is known to all after %v", took)
		}
	})
}

func TestDepartureIsNoCrash(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newTroop(t, 8, nil)
		for _, n := range c.nodes[3:] {
			if err := n.Leave(t.Context()); err != nil {
				t.Error(err)
			}
			_ = n.Close()
		}
		time.Sleep(time.Minute)
		c.wantFailed()
	})
}

// Whenever a process is replaced, it fails at most once, and is watched again.
func TestRestartAtTheSameAddress(t *testing.T) {
	for gap := time.Duration(0); gap < 120*time.Millisecond; gap += 17 * time.Millisecond {
		for _, meta := range []string{"", "new"} {
			testenv.Virtual(t, func(t *testing.T) {
				c := newTroop(t, 6, nil)
				_ = c.nodes[3].Close()
				time.Sleep(gap)
				c.nodes[3] = c.start(3, meta)
				c.join(3, 0)
				time.Sleep(10 * time.Second)
				for _, n := range c.nodes {
					if m, _ := n.Member("n3"); m.State != swim.Alive || m.Meta != meta {
						t.Errorf("after a gap of %v, %s knows %+v", gap, n.Local().Name, m)
					}
				}
				if c.wantFailed("n3"); c.failed["n3"] > 5 {
					t.Errorf("after a gap of %v, 5 members report %d failures", gap, c.failed["n3"])
				}
				if took := c.kill(3); took > 150*time.Millisecond {
					t.Errorf("after a gap of %v, the next end is known after %v", gap, took)
				}
			})
		}
	}
}

func TestLookNamesTheIncarnation(t *testing.T) {
	look := func(from string, incarnation uint32) []byte {
		sender := newBench(t)
		sender.host.Name = from
		sender.members["c"] = wire.Member{Name: "c", Epoch: 1, Incarnation: incarnation}
		m := wire.Message{Kind: protocol.Look, Seq: 9, Target: "c"}
		*protocol.TargetEpoch(&m) = 1
		return sender.appendLook(nil, &m)
	}
	b := newBench(t)
	b.members["c"] = wire.Member{Name: "c", Addr: "127.7.1.3:17946", Epoch: 7, Incarnation: 4, State: wire.Failed}
	got := b.receives(look("a", 4))
	if len(got) != 1 || got[0].Kind != protocol.Look || got[0].Seq != 9 || *protocol.TargetEpoch(&got[0]) != 7 {
		t.Errorf("the node gets %+v, want a look at its own epoch of c", got)
	}
	for name, packet := range map[string][]byte{"later": look("a", 5), "earlier": look("a", 3), "no member": look("x", 4)} {
		if got := b.receives(packet); len(got) > 0 {
			t.Errorf("%s: the node gets %+v", name, got)
		}
	}
}

func TestWatchesDisplaceNoProbe(t *testing.T) {
	b := newBench(t)
	b.sends(wire.Message{Kind: protocol.Ping, Seq: 5, Target: "a"})
	b.sends(wire.Message{Kind: protocol.Ping, Seq: protocol.FirstWatchSeq + 5, Target: "a"})
	for _, seq := range []uint32{5, protocol.FirstWatchSeq + 5} {
		if got := b.receives(appendAck(nil, seq, nil)); len(got) != 1 {
			t.Errorf("the node gets %v for the ack %d", got, seq)
		}
	}
}

// watchPeer lets the node watch its peer, and returns both ends of the stream.
func (b *bench) watchPeer() (ours, theirs net.Conn) {
	ours, err := b.DialStream(b.Context(), peerAddr)
	if err != nil {
		b.Fatal(err)
	}
	if theirs, err = b.peer.AcceptStream(); err != nil {
		b.Fatal(err)
	}
	if _, err := ours.Write(b.frame(wire.Message{Kind: protocol.Watch, Seq: 9, Target: "a"})); err != nil {
		b.Fatal(err)
	}
	return ours, theirs
}

func TestGoodbyeRightAfterTheGreeting(t *testing.T) {
	b := newBench(t)
	ours, theirs := b.watchPeer()
	_, _ = theirs.Write(append(appendAside(appendAck(nil, 9, nil), aside{op: opWatch}), 'b'))
	_ = theirs.Close()
	if all, err := io.ReadAll(ours); err != nil || len(all) != frameHeadBytes+int(all[3])+1 || all[len(all)-1] != 'b' {
		t.Errorf("the node reads %q, %v", all, err)
	}
}

func TestIdleWatch(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b := newBenchWith(t, Config{WatchAll: true, Label: "blue"})
		b.noteHeard("a", new(record))
		lasts := func(conn net.Conn) time.Duration { return time.Until(conn.(*stream).Expires()) }

		ours, theirs := b.watchPeer()
		if lasts(ours) != 7500*time.Millisecond {
			t.Errorf("it lasts %v", lasts(ours))
		}
		_ = ours.Close()
		want := b.wrapStream(b.markOwn(appendPing(nil, 9, "a", "b", home(2))), true)
		if got, _ := io.ReadAll(theirs); !bytes.Equal(got, want) {
			t.Errorf("the peer gets %q, want the label and a ping", got)
		}

		ours, theirs = b.watchPeer()
		time.AfterFunc(2*time.Second, func() { _ = theirs.Close() })
		_, _ = io.ReadAll(ours)
		if ours, _ = b.watchPeer(); lasts(ours) != 1500*time.Millisecond {
			t.Errorf("after the peer has closed one after 2s, the next lasts %v", lasts(ours))
		}

		for _, want := range []time.Duration{1500 * time.Millisecond, 7500 * time.Millisecond} {
			time.Sleep(59 * time.Minute)
			if ours, _ = b.watchPeer(); lasts(ours) != want {
				t.Errorf("it lasts %v, want %v: the shorter time holds for an hour", lasts(ours), want)
			}
		}
	})
}

type keptAlive struct {
	net.Conn
	got *net.KeepAliveConfig
}

func (k keptAlive) SetKeepAliveConfig(c net.KeepAliveConfig) error { *k.got = c; return nil }

func TestKeepAliveReachesTheSocket(t *testing.T) {
	var got net.KeepAliveConfig
	s := stream{Conn: &metered{Conn: keptAlive{got: &got}}}
	if err := s.SetKeepAliveConfig(net.KeepAliveConfig{Count: 3}); err != nil || got.Count != 3 {
		t.Errorf("the socket has %+v, %v", got, err)
	}
}
