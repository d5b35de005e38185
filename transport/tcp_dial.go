package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/address"
)

// errUnopened: a connection could not be opened, or the peer did not accept it.
var errUnopened = errors.New("swim: could not open a connection for packets")

// carrier is an open connection.
type carrier struct {
	net.Conn
	raw      *net.TCPConn // Conn itself, or the connection below TLS
	identity string       // the result of TLSConfig.Identity
	expires  time.Time    // when the peer has to be verified again; zero without TLS
}

// DialStream opens a connection to an "ip:port" that packets are sent to. If t
// is bound to one address, the connection comes from it. It returns early if
// ctx ends or t is closed. The connection has no deadlines and no keep-alives,
// and stays open when t is closed.
func (t *TCP) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if t.closed() {
		return nil, errClosed
	}
	addr, err := address.Target(to)
	if err != nil {
		return nil, err
	}
	dialing, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.closing, cancel)()

	c, err := t.dial(dialing, addr, nil)
	if err == nil {
		opening := preamble(forStream)
		_, err = c.Write(opening[:])
	}
	if err == nil && !t.closed() {
		t.pool.reached(addr)
		return c.stream(), nil
	}
	if c != nil {
		_ = c.raw.Close()
	}
	switch {
	case t.closed():
		return nil, errClosed
	case ctx.Err() != nil:
		err = ctx.Err()
	}
	t.secure.report(to, err)
	return nil, fmt.Errorf("swim: opening a stream to %s: %w", to, err)
}

// dial opens a connection. accepted, if it is not nil, is set when the host of the
// peer has accepted it.
func (t *TCP) dial(ctx context.Context, addr netip.AddrPort, accepted *atomic.Bool) (*carrier, error) {
	dialer := net.Dialer{KeepAlive: -1}
	if t.source.IsValid() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(t.source, 0))
	}
	conn, err := dialer.DialContext(ctx, "tcp", address.FromLink(addr, t.source).String())
	if err != nil {
		return nil, err
	}
	if accepted != nil {
		accepted.Store(true)
	}
	raw := conn.(*net.TCPConn)
	if t.secure == nil {
		return &carrier{Conn: raw, raw: raw}, nil
	}
	c, err := t.secure.dial(ctx, raw)
	if err != nil {
		_ = raw.Close()
		return nil, err
	}
	return c, nil
}

// stream returns the connection for the user of a stream.
func (c *carrier) stream() net.Conn {
	if secure, ok := c.Conn.(*tls.Conn); ok {
		return &tlsStream{secure, c}
	}
	return c.raw
}
