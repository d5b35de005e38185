package transport

import (
	"context"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A tunnel with one socket, such as QUIC, reports the address at which the peer
// listens. The end of a connection from there must not stop packets to it.
func TestTunnelThatReportsWhereItsPeerListens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &pipes{remote: &net.TCPAddr{IP: net.IPv4(10, 0, 0, 2), Port: 1}}
		a, b := listenForeign(t, n.config("10.0.0.1:1")), listenForeign(t, n.config("10.0.0.2:1"))
		ask(t, b, a, "before the restart")
		b.Close()
		synctest.Wait()
		b = listenForeign(t, n.config("10.0.0.2:1"))
		send(t, a, "after it", b.Addr())
		if synctest.Wait(); a.Stats().Stale != 0 {
			t.Fatalf("the packet was dropped: %+v", a.Stats())
		}
		wantPacket(t, b, "after it")
	})
}

// tunnelListener hides the sockets of its connections.
type tunnelListener struct{ net.Listener }

func (l tunnelListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return tunnelConn{Conn: c}, err
}

func TestSocketsOfAListenerKeepTheirNames(t *testing.T) {
	l, err := net.Listen("tcp", loopback(1)+":0")
	if err != nil {
		t.Fatal(err)
	}
	if from := ask(t, listenTCP(t, TCPConfig{}), listenForeign(t, TCPConfig{Listener: l}), "hello"); strings.Contains(from, "#") {
		t.Errorf("the sender is %s", from)
	}
}

// A process may exit after Node.Close, which waits for the Close of its streams.
func TestCloseOfAStreamWaitsForItsTunnel(t *testing.T) {
	ca := newAuthority(t)
	for _, secure := range []bool{false, true} {
		var closed atomic.Bool
		dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return oddConn{Conn: conn, close: func() { time.Sleep(10 * time.Millisecond); closed.Store(true) }}, err
		}
		var a, b either = listenTCP(t, TCPConfig{Dial: dial}), listenTCP(t, TCPConfig{})
		if secure {
			config := ca.config("a")
			config.Dial = dial
			a, b = listenTLS(t, config), listenTLS(t, ca.config("b"))
		}
		out, in := openStream(t, a, b)
		began := time.Now()
		if out.Close(); !closed.Load() && time.Since(began) < maxForeignClose {
			t.Errorf("with TLS %v: Close has returned before that of the tunnel", secure)
		}
		in.Close()
	}
}

// confirmedConn sends its last bytes in Close, once the peer is ready for them.
type confirmedConn struct{ net.Conn }

func (c confirmedConn) Close() error {
	if _, err := c.Read(make([]byte, 1)); err == nil {
		_, _ = io.WriteString(c.Conn, "last")
	}
	return c.Conn.Close()
}

func TestCloseOfATunnelMayRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go newForeignConn(confirmedConn{near}).Close()
		synctest.Wait()
		_, _ = far.Write([]byte{0})
		if got, _ := io.ReadAll(far); string(got) != "last" {
			t.Errorf("the peer has read %q", got)
		}
	})
}
