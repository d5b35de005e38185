package cluster_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// identified is an endpoint in memory that identifies its peers by their
// addresses: "from a" belongs to a. Those with "shared" are not checked.
type identified struct{ *transport.Memory }

var _ swim.IdentifyingTransport = identified{}

func identityOf(addr string) string {
	if strings.HasPrefix(addr, "shared") {
		return ""
	}
	return strings.TrimPrefix(addr, "from ")
}

func (i identified) ReadPacketIdentity(p []byte) (int, string, string, error) {
	n, from, err := i.ReadPacket(p)
	return n, from, identityOf(from), err
}

func (i identified) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return knownConn(i.Memory.DialStream(ctx, to))
}

func (i identified) AcceptStream() (net.Conn, error) { return knownConn(i.Memory.AcceptStream()) }

func knownConn(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return identifiedConn{c}, nil
}

type identifiedConn struct{ net.Conn }

func (c identifiedConn) PeerIdentity() string { return identityOf(c.RemoteAddr().String()) }

// If the transport identifies senders, no member can speak in another's name.
func TestNamesAreVerified(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		verifying := func(name, addr string) *swim.Node {
			return n.start(addr+" unused", func(c *swim.Config) {
				c.Name, c.Transport = name, identified{n.listen(addr)}
			})
		}
		a, b := verifying("a", "from a"), verifying("b", "from b")
		n.join(b, "from a")
		thief := verifying("b", "from c")
		if err := thief.Join(t.Context(), "from a"); err == nil {
			t.Error("c joined by b's name")
		}
		liar := verifying("d", "from c2")
		if err := liar.Join(t.Context(), "from a"); err == nil {
			t.Error("c2 joined by another's name")
		}
		n.pass(time.Minute)
		s := a.Stats()
		if s.Alive != 2 || s.Drops.Spoofed < 2 || s.Protocol.Suspicions != 0 || s.Protocol.Answered == 0 {
			t.Errorf("%d alive, %d spoofed, %+v", s.Alive, s.Drops.Spoofed, s.Protocol)
		}
		if m, _ := a.Member("b"); m.Addr != "from b" {
			t.Errorf("b is %+v", m)
		}
	})
}

// A transport may leave the names of some peers unchecked.
func TestEmptyIdentityIsNotChecked(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		start := func(name, addr string) *swim.Node {
			return n.start(addr+" unused", func(c *swim.Config) {
				c.Name, c.Transport = name, identified{n.listen(addr)}
			})
		}
		a, b := start("a", "shared 1"), start("b", "shared 2")
		n.join(b, a.Local().Addr)
		n.waitLive(a, 2)
	})
}

// Streams without an identity do not pass for streams that are not checked.
func TestStreamsNeedIdentity(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		start := func(name string) *swim.Node {
			return n.start(name+" unused", func(c *swim.Config) {
				c.Name, c.Transport = name, packetsIdentified{n.listen("from " + name)}
			})
		}
		a, b := start("a"), start("b")
		if err := b.Join(t.Context(), a.Local().Addr); err == nil {
			t.Error("b joined over a stream without an identity")
		}
	})
}

// packetsIdentified identifies the senders of packets, but not those of
// streams.
type packetsIdentified struct{ *transport.Memory }

func (i packetsIdentified) ReadPacketIdentity(p []byte) (int, string, string, error) {
	return identified(i).ReadPacketIdentity(p)
}

// The error of a node whose certificate has another name says so.
func TestWrongIdentityIsExplained(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.start("unused", func(c *swim.Config) { c.Name, c.Transport = "a", identified{n.listen("from a")} })
		b := n.start("unused too", func(c *swim.Config) { c.Name, c.Transport = "b", identified{n.listen("from shared")} })
		if err := b.Join(t.Context(), "from a"); err == nil || !strings.Contains(err.Error(), "TLSConfig.Identity") {
			t.Errorf("Join: %v", err)
		}
	})
}

// A node takes another epoch when it joins if its clock was set back before its
// restart. Here it was started before the process whose name it has. Its
// later broadcasts arrive.
func TestBroadcastAfterANewEpoch(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		heard := new(ear)
		a := n.start("a", with(heard))
		late := n.start("late", func(c *swim.Config) { c.Name = "b" })
		n.pass(time.Second)
		first := n.start("b")
		n.join(first, "a")
		n.waitLive(a, 2)
		_ = first.Close()
		n.waitState(a, "b", swim.Failed)
		before := late.Local().Epoch
		if err := late.Broadcast(t.Context(), "c", []byte("alone")); err != nil {
			t.Fatal(err)
		}
		n.join(late, "a")
		n.waitLive(a, 2)
		if late.Local().Epoch == before {
			t.Fatal("it has not taken another epoch")
		}
		n.pass(time.Minute)
		if err := late.Broadcast(t.Context(), "c", []byte("later")); err != nil {
			t.Fatal(err)
		}
		n.pass(time.Second)
		if all := heard.all(); !slices.Equal(all, []string{"b c later"}) {
			t.Errorf("heard %q", all)
		}
	})
}

// A member that was not told directly only suspects one that has left. The next
// process must not turn that into a failure.
func TestLeaveAndRestartWithIdentities(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var failures, departures atomic.Int64
		count := swim.DelegateFuncs{Event: func(e swim.Event) {
			switch {
			case e.Kind == swim.EventFailed:
				failures.Add(1)
			case e.Kind == swim.EventLeft:
				departures.Add(1)
			}
		}}
		start := func(name string) *swim.Node {
			node, err := swim.Start(swim.Config{
				Name: name, Transport: identified{n.listen("from " + name)}, Delegate: count, Seeds: []string{"from a", "from b"},
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = node.Close() })
			return node
		}
		var nodes []*swim.Node
		for _, name := range strings.Fields("a b c d e f g h") {
			nodes = append(nodes, start(name))
		}
		for i, node := range nodes {
			n.pass(10 * time.Second)
			if err := errors.Join(node.Leave(t.Context()), node.Close()); err != nil {
				t.Fatal(err)
			}
			n.pass(300 * time.Millisecond)
			nodes[i] = start(node.Local().Name)
		}
		n.pass(10 * time.Second)
		if failures.Load() != 0 || departures.Load() < 8*7 {
			t.Errorf("%d failures and %d departures, want 0 and 7 of each member", failures.Load(), departures.Load())
		}
	})
}

func TestWrongIdentityIsLogged(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		out := n.startLogged(identified{n.listen("from a")})
		b := n.start("unused too", func(c *swim.Config) { c.Name, c.Transport = "b", identified{n.listen("from c")} })
		_ = b.Join(t.Context(), "from a")
		if n.pass(time.Second); out.Count(`\"c\" instead of \"b\"`) == 0 {
			t.Errorf("the log of a: %q", out)
		}
	})
}
