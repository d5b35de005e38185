package peer

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// sides are the columns of BenchmarkSend.
var sides = []struct {
	name  string
	start side
}{
	{"swim", swimSide(Swim{}, false)},
	{"swim-sealed", swimSide(Swim{Seal: security.NewAESGCM}, false)},
	{"swim-TLS", swimSide(Swim{}, true)},
	{"memberlist", memberlistSide(Memberlist{})},
	{"memberlist-uncompressed", memberlistSide(Memberlist{Uncompressed: true})},
	{"memberlist-sealed", memberlistSide(Memberlist{Encrypted: true, Uncompressed: true})},
	{"bare", bareSide(false)},
	{"bare-TLS", bareSide(true)},
}

// side starts members, which end with t.
type side func(t testing.TB, s setup) (route router)

// router returns the function with which one caller sends to one member.
type router func(from, to int) (send func(payload []byte) error)

// setup is the conditions that each side gets.
type setup struct {
	network *Network
	members int
	limits  swim.Limits
	receive func(payload []byte)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// form returns nodes that know each other, after the gossip about their joins.
func (s setup) form(t testing.TB, l Library, n *Network) []Node {
	c := must(Start(t.Context(), l, n, s.members))
	t.Cleanup(c.Close)
	must(c.Form(t.Context(), Joins{AtOnce: s.members, Again: time.Second}))
	if s.members > 2 {
		time.Sleep(2 * time.Second)
	}
	return c.Nodes
}

func swimSide(l Swim, secure bool) side {
	return func(t testing.TB, s setup) router {
		l := l
		l.Limits, l.Receive = s.limits, s.receive
		if secure {
			authority := testenv.Authority()
			l.Listen = func(name string) (swim.Transport, error) {
				config := testenv.TLS(testenv.Member(time.Hour, name), &authority)
				return transport.ListenTLS(transport.TLSConfig{TCPConfig: s.tcp(), TLS: config})
			}
		} else if s.network.memory != nil {
			l.Listen = func(string) (swim.Transport, error) { return s.dialer(), nil }
		}
		nodes := SwimNodes(s.form(t, &l, Loopback()))
		return func(from, to int) func([]byte) error {
			member := name(to)
			return func(p []byte) error { return nodes[from].Send(context.Background(), member, p) }
		}
	}
}

func memberlistSide(l Memberlist) side {
	return func(t testing.TB, s setup) router {
		l := l
		l.Receive = s.receive
		var lists []*memberlist.Memberlist
		for _, n := range s.form(t, &l, s.network) {
			list := n.(*memberlistNode[memberlist.Node, memberlist.Broadcast]).list
			lists = append(lists, list.(*memberlist.Memberlist))
		}
		return func(from, to int) func([]byte) error {
			member := lists[to].LocalNode()
			return func(p []byte) error { return lists[from].SendReliable(member, p) }
		}
	}
}

// bareSide is the least that a confirmed message costs: an open connection for
// each caller, a length before the payload, and one byte as a receipt.
func bareSide(secure bool) side {
	return func(t testing.TB, s setup) router {
		authority := testenv.Authority()
		config := testenv.TLS(testenv.Member(time.Hour, "bare"), &authority)
		config.ServerName = "bare"
		return func(int, int) func([]byte) error {
			out, in := s.connect(t)
			if secure {
				out, in = tls.Client(out, config), tls.Server(in, config)
			}
			go confirm(in, s.receive)
			must(out.Write(nil)) // makes the handshake
			var frame []byte
			return func(p []byte) error {
				frame = binary.BigEndian.AppendUint32(frame[:0], uint32(len(p)))
				frame = append(frame, p...)
				if _, err := out.Write(frame); err != nil {
					return err
				}
				_, err := out.Read(frame[:1])
				return err
			}
		}
	}
}

// confirm serves a bare connection. As with the libraries, each payload has a
// new buffer.
func confirm(c net.Conn, receive func([]byte)) {
	defer c.Close()
	r, head := bufio.NewReader(c), make([]byte, 4)
	for {
		if _, err := io.ReadFull(r, head); err != nil {
			return
		}
		payload := make([]byte, binary.BigEndian.Uint32(head))
		must(io.ReadFull(r, payload))
		receive(payload)
		must(c.Write(head[:1]))
	}
}

// connect returns both ends of a new connection.
func (s setup) connect(t testing.TB) (out, in net.Conn) {
	c := s.tcp()
	if c.Listener != nil {
		c.Dial = s.tcp().Dial // an endpoint reaches itself without a delay
	} else {
		c.Listener = must(net.Listen("tcp", c.Bind))
		c.Dial = new(net.Dialer).DialContext
	}
	defer c.Listener.Close()
	out = must(c.Dial(t.Context(), "tcp", c.Listener.Addr().String()))
	t.Cleanup(func() { _ = out.Close() })
	return out, must(c.Listener.Accept())
}

func (s setup) dialer() dialer { return dialer{must(s.network.listen()), s.network} }

// tcp returns the configuration for a new address on the network.
func (s setup) tcp() transport.TCPConfig {
	if s.network.memory == nil {
		return transport.TCPConfig{Bind: "127.0.0.1:0"}
	}
	d := s.dialer()
	return transport.TCPConfig{
		Listener: listener{d},
		Dial:     func(ctx context.Context, _, to string) (net.Conn, error) { return d.DialStream(ctx, to) },
	}
}

// listener is an endpoint in memory as a net.Listener.
type listener struct{ dialer }

func (l listener) Accept() (net.Conn, error) { return l.AcceptStream() }
func (l listener) Addr() net.Addr            { return endpoint(l.dialer.Addr()) }
