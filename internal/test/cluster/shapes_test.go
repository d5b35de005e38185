package cluster_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/transport"
)

// closesInTime fails the test if Close waits for a stream.
func closesInTime(t *testing.T, n *swim.Node) {
	done := make(chan error, 1)
	go func() { done <- n.Close() }()
	select {
	case <-done:
	case <-time.After(time.Hour):
		t.Error("Close has not returned after an hour")
	}
}

// The Write of a tls.Conn begins with a Read if there was no handshake yet.
func TestRejectionOfASilentTLSStream(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("unused", func(c *swim.Config) {
			c.Limits.StreamRate = 1
			c.Transport = restreamed{n.listen("a"), func(c net.Conn) net.Conn { return tls.Server(c, new(tls.Config)) }}
		})
		silent := n.listen("silent")
		defer silent.Close()
		for range 12 {
			if c, err := silent.DialStream(t.Context(), "a"); err == nil {
				defer c.Close()
			}
		}
		time.Sleep(time.Minute)
		closesInTime(t, a)
	})
}

// lateIdentity knows its peer after the first Read, as a tls.Conn does.
type lateIdentity struct {
	net.Conn
	read  atomic.Bool
	early *atomic.Int64
}

func (c *lateIdentity) Read(p []byte) (int, error) { defer c.read.Store(true); return c.Conn.Read(p) }

func (c *lateIdentity) PeerIdentity() string {
	if !c.read.Load() {
		c.early.Add(1)
	}
	return ""
}

func TestPeerIdentityIsCalledAfterARead(t *testing.T) {
	bubble(t, func(t *testing.T, _ network) {
		var early atomic.Int64
		c := wrappedCluster(t, 2, func(m *transport.Memory) swim.Transport {
			return restreamed{m, func(c net.Conn) net.Conn { return &lateIdentity{Conn: c, early: &early} }}
		})
		if err := c.Nodes[0].Send(t.Context(), "node-1", make([]byte, 100_000)); err != nil || early.Load() != 0 {
			t.Errorf("%d calls before the first Read; Send: %v", early.Load(), err)
		}
	})
}

// dual has the streams of one transport and the packets of another.
type dual struct {
	swim.StreamTransport
	packets swim.Transport
}

func (d dual) ReadPacket(p []byte) (int, string, error) { return d.packets.ReadPacket(p) }
func (d dual) WritePacket(p []byte, to string) error    { return d.packets.WritePacket(p, to) }
func (d dual) Close() error                             { return errors.Join(d.packets.Close(), d.StreamTransport.Close()) }

type askedForPorts struct {
	*transport.Memory
	asked *atomic.Bool
}

func (a askedForPorts) FromAnyPort() bool { a.asked.Store(true); return true }

// FromAnyPort lifts the limit on responses to forged sources, so it must come
// from the transport that has the packets.
func TestDualTransportInheritsNoFactOfPackets(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var asked atomic.Bool
		n.start("a", func(c *swim.Config) {
			c.Transport = dual{askedForPorts{n.listen("streams"), &asked}, n.listen("packets")}
		})
		if asked.Load() {
			t.Error("the node has used FromAnyPort of the transport for streams")
		}
	})
}

func TestGuestWithPlainPacketsBesideTLSWarns(t *testing.T) {
	sockets := dual{newAuthority(t).listen("a"), opened(transport.ListenUDP("127.0.0.1:0"))}
	guest := opened(interop.Listen(interop.Config{Sockets: sockets}))
	defer guest.Close()
	if !guest.TrustsNetwork() {
		t.Error("plain UDP counts as certified")
	}
}

// busyDelegate is a program that runs before it starts its node.
type busyDelegate struct {
	mu   sync.Mutex
	last error
}

func (*busyDelegate) NotifyStart(*swim.Node)                      {}
func (*busyDelegate) NotifyEvent(swim.Event)                      {}
func (*busyDelegate) NotifyMessage(swim.Member, []byte)           {}
func (*busyDelegate) NotifyBroadcast(swim.Member, string, []byte) {}
func (*busyDelegate) NotifyMissed(swim.Member, int)               {}

// Only the race detector can fail this test.
func TestStartReadsNoUnrelatedField(t *testing.T) {
	d := new(busyDelegate)
	var writer sync.WaitGroup
	defer writer.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	writer.Go(func() {
		for ctx.Err() == nil {
			d.mu.Lock()
			d.last = errors.New("another")
			d.mu.Unlock()
			time.Sleep(10 * time.Microsecond)
		}
	})
	for range 10 {
		start(t, swim.Config{Bind: "127.0.0.1:0", Delegate: d})
	}
}

type genericReader[T any] struct{ identified }

func (g genericReader[T]) ReadPacket(p []byte) (int, string, error) {
	return g.identified.ReadPacket(p)
}

// inOptions keeps its layer in a struct of settings.
type inOptions struct{ options struct{ next swim.Transport } }

func (o *inOptions) Addr() string                             { return o.options.next.Addr() }
func (o *inOptions) ReadPacket(p []byte) (int, string, error) { return o.options.next.ReadPacket(p) }

func (o *inOptions) WritePacket(p []byte, to string) error { return o.options.next.WritePacket(p, to) }
func (o *inOptions) Close() error                          { return o.options.next.Close() }

type probingNeighbours struct{ selector.RoundRobin }

func (*probingNeighbours) Neighbours() bool { return true }

type byHand struct {
	forwarding
	tls *transport.TLS
}

func (h byHand) Connecting(to string) bool { return h.tls.Connecting(to) }
func (byHand) FromAnyPort() bool           { return true }
func (h byHand) ReadPacketIdentity(p []byte) (int, string, string, error) {
	return h.tls.ReadPacketIdentity(p)
}

type multiaddr struct{ *transport.UDP }

func (multiaddr) Addr() string { return "/ip4/192.0.2.1/udp/4001" }

func TestMoreShapesAreWarnedOf(t *testing.T) {
	secure := func() *transport.TLS { return newAuthority(t).listen("a") }
	untracked := func() identified { return identified{opened(new(transport.MemoryNetwork).Listen("a"))} }
	nested, byName := new(inOptions), secure()
	nested.options.next = untracked()
	for name, test := range map[string]struct {
		cfg  swim.Config
		want string
	}{
		"generic":         {swim.Config{Transport: genericReader[int]{untracked()}}, "method=ReadPacket "},
		"in options":      {swim.Config{Transport: nested}, "method=ReadPacketIdentity"},
		"NeighbourGossip": {swim.Config{Selector: new(probingNeighbours)}, "method=NeighbourGossip"},
		"OnRejection":     {swim.Config{Transport: byHand{forwarding{byName}, byName}}, "method=OnRejection"},
		"multiaddr":       {swim.Config{Transport: multiaddr{opened(transport.ListenUDP("127.0.0.1:0"))}}, "no Sealer"},
	} {
		t.Run(name, func(t *testing.T) {
			if text := warningsOf(t, test.cfg); !strings.Contains(text, test.want) {
				t.Errorf("want a warning with %q, got:\n%s", test.want, text)
			}
		})
	}
}

type (
	carolsListener struct{ net.Listener }
	carolsConn     struct{ net.Conn }
)

func (carolsConn) PeerIdentity() string { return "carol" }

func (l carolsListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return carolsConn{c}, err
}

func TestPeerIdentityOfOwnSockets(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ann := start(t, swim.Config{Name: "ann", Transport: opened(transport.ListenTCP(transport.TCPConfig{Listener: carolsListener{l}}))})
	bob := start(t, swim.Config{Name: "bob", Transport: opened(transport.ListenTCP(transport.TCPConfig{Bind: "127.0.0.1:0"}))})
	if err := bob.Join(t.Context(), ann.Local().Addr); err == nil || len(ann.Members()) != 1 {
		t.Errorf("bob joined as carol: %v", err)
	}
}
