package transport

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/layer/unwrap"
)

// maxTunnels is the maximum number of connections, such as those of crypto/tls,
// through which a search for a socket goes.
const maxTunnels = 8

// past is a deadline that ends blocked calls.
var past = time.Unix(1, 0)

// foreignConn is a connection of TCPConfig.Listener or TCPConfig.Dial. It
// closes as a socket does: Close returns at once, and ends blocked calls. The
// Close of a tunnel may wait for a peer that has vanished, and this one is
// called with the lock of the pool, in the accept loop and by crypto/tls.
type foreignConn struct {
	net.Conn
	peer   netip.AddrPort // set before the connection is used
	closed atomic.Bool
	gone   chan struct{} // closed when the Close of Conn has returned

	readers, writers atomic.Int32 // the numbers of running calls
}

func newForeignConn(conn net.Conn) *foreignConn {
	return &foreignConn{Conn: conn, gone: make(chan struct{})}
}

// findPeer sets c.peer. RemoteAddr may read, as with the PROXY protocol.
func (c *foreignConn) findPeer() {
	c.readers.Add(1)
	defer c.readers.Add(-1)
	c.peer = addrPort(c.Conn.RemoteAddr())
}

// clearDeadlines removes those of a handshake that came before. It fails for a
// connection without deadlines, on which a silent peer would never time out.
func (c *foreignConn) clearDeadlines() error {
	if err := c.SetDeadline(time.Time{}); err != nil {
		return fmt.Errorf("swim: cannot set a deadline of a %T: %w; if it has none, copy it through a net.Pipe", c.Conn, err)
	}
	return nil
}

func (c *foreignConn) Close() error {
	if c.closed.Swap(true) {
		return net.ErrClosed
	}
	go func() {
		defer close(c.gone)
		// Close may flush a buffer or wait for a response, so only blocked
		// calls get a deadline.
		if c.readers.Load() > 0 {
			_ = c.Conn.SetReadDeadline(past)
		}
		if c.writers.Load() > 0 {
			_ = c.Conn.SetWriteDeadline(past)
		}
		_ = c.Conn.Close()
	}()
	return nil
}

// awaitClose waits for the Close of the user's connection, for up to
// maxForeignClose. The Close of a stream does so, because the process may exit
// next, and a tunnel has no kernel that sends the rest.
func (c *foreignConn) awaitClose() {
	select {
	case <-c.gone:
	case <-time.After(maxForeignClose):
	}
}

func (c *foreignConn) Read(p []byte) (int, error) {
	c.readers.Add(1)
	defer c.readers.Add(-1)
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Read(p)
	return n, c.explain(err)
}

func (c *foreignConn) Write(p []byte) (int, error) {
	c.writers.Add(1)
	defer c.writers.Add(-1)
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Write(p)
	return n, c.explain(err)
}

// explain replaces the error of a call that Close has ended.
func (c *foreignConn) explain(err error) error {
	if err != nil && c.closed.Load() {
		return net.ErrClosed
	}
	return err
}

func (c *foreignConn) SetDeadline(t time.Time) error {
	return c.setDeadline(net.Conn.SetDeadline, t)
}

func (c *foreignConn) SetReadDeadline(t time.Time) error {
	return c.setDeadline(net.Conn.SetReadDeadline, t)
}

func (c *foreignConn) SetWriteDeadline(t time.Time) error {
	return c.setDeadline(net.Conn.SetWriteDeadline, t)
}

func (c *foreignConn) setDeadline(set func(net.Conn, time.Time) error, t time.Time) error {
	if c.closed.Load() {
		return net.ErrClosed
	}
	err := set(c.Conn, t)
	if c.closed.Load() { // this call may have replaced the deadline of Close
		_ = set(c.Conn, past)
	}
	return err
}

// RemoteAddr returns the address with the host that packets of the peer have.
func (c *foreignConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.peer) }

// Unwrap returns the connection of the user.
func (c *foreignConn) Unwrap() any { return c.Conn }

// OwnedByUser tells a node that the end of c does not prove the end of a process.
func (c *foreignConn) OwnedByUser() {}

// SetKeepAliveConfig configures the socket, if there is one.
func (c *foreignConn) SetKeepAliveConfig(config net.KeepAliveConfig) error {
	return setKeepAlive(c.Conn, config)
}

// stream returns c with a method CloseWrite if the connection of the user has
// one. That of a socket further below would cut off the data of a wrapper.
func (c *foreignConn) stream() net.Conn {
	if half, ok := c.Conn.(halfCloser); ok {
		return &halfClosingConn{foreignStream{c}, half}
	}
	return foreignStream{c}
}

// foreignStream is a foreignConn for the user of a stream.
type foreignStream struct{ *foreignConn }

func (s foreignStream) Close() error {
	defer s.awaitClose()
	return s.foreignConn.Close()
}

type halfCloser interface{ CloseWrite() error }

type halfClosingConn struct {
	foreignStream
	halfCloser
}

// socketOption returns the first T out of a connection and those that it wraps.
func socketOption[T any](conn net.Conn) (option T, ok bool) {
	for range maxTunnels {
		if option, ok = unwrap.Find[T](conn); ok {
			break
		}
		tunnel, found := unwrap.Find[interface{ NetConn() net.Conn }](conn)
		if !found {
			break
		}
		conn = tunnel.NetConn()
	}
	return option, ok
}

func setKeepAlive(conn net.Conn, config net.KeepAliveConfig) error {
	type keeper interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}
	if c, ok := socketOption[keeper](conn); ok {
		return c.SetKeepAliveConfig(config)
	}
	return errors.ErrUnsupported
}

func setWriteBuffer(conn net.Conn, bytes int) {
	if c, ok := socketOption[interface{ SetWriteBuffer(int) error }](conn); ok {
		_ = c.SetWriteBuffer(bytes)
	}
}

// reset closes a connection, of which the system would otherwise keep the state
// for a minute.
func reset(conn net.Conn) {
	if c, ok := socketOption[interface{ SetLinger(int) error }](conn); ok {
		_ = c.SetLinger(0)
	}
	_ = conn.Close()
}
