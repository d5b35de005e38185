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

	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/net/sockerr"
)

// errUnopened: a connection could not be opened, or the peer did not accept it.
var errUnopened = errors.New("swim: could not open a connection for packets")

// carrier is an open connection.
type carrier struct {
	net.Conn
	raw      net.Conn  // Conn itself, or the connection below TLS
	identity string    // the result of TLSConfig.Identity
	expires  time.Time // when the peer has to be verified again; zero without TLS
}

// DialStream opens a connection to an "ip:port" that packets are sent to. If t
// is bound to one address, the connection comes from it. It returns early if
// ctx ends or t is closed. The connection has no deadlines and no keep-alives,
// and stays open when t is closed. With TCPConfig.Dial, that chooses the source
// and the keep-alives.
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
		err = c.beginStream(dialing)
	}
	if err == nil && !t.closed() {
		t.pool.reached(addr)
		return t.secure.noted(c.stream()), nil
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
	connect := t.dialSocket
	if t.config.Dial != nil {
		connect = t.dialForeign
		if accepted != nil {
			ctx = traceAccept(ctx, addr, accepted)
		}
	}
	raw, err := connect(ctx, addr)
	if err != nil {
		return nil, err
	}
	if accepted != nil {
		accepted.Store(true)
	}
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

// dialSocket opens a TCP connection, from the address that t is bound to. That
// of TCPConfig.Listener is only a hint: it may be the address of a proxy, or
// loopback behind one.
func (t *TCP) dialSocket(ctx context.Context, addr netip.AddrPort) (net.Conn, error) {
	dialer, to := net.Dialer{KeepAlive: -1}, address.FromLink(addr, t.source).String()
	hint := t.config.Listener != nil
	fits := t.source.Is4() == addr.Addr().Is4() && t.source.IsLoopback() == addr.Addr().IsLoopback()
	if t.source.IsValid() && (fits || !hint) {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(t.source, 0))
	}
	conn, err := dialer.DialContext(ctx, "tcp", to)
	if hint && dialer.LocalAddr != nil && sockerr.Of(err) == sockerr.NoAddress {
		dialer.LocalAddr = nil
		return dialer.DialContext(ctx, "tcp", to)
	}
	return conn, err
}

// beginStream writes the preamble of a stream. On a connection without a buffer,
// that waits for the peer.
func (c *carrier) beginStream(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = c.raw.Close() })
	opening := preamble(forStream)
	_, err := c.Write(opening[:])
	if !stop() {
		return ctx.Err()
	}
	return err
}

// stream returns the connection for the user of a stream.
func (c *carrier) stream() net.Conn {
	if secure, ok := c.Conn.(*tls.Conn); ok {
		return &tlsStream{Conn: secure, carrier: c}
	}
	if foreign, ok := c.raw.(*foreignConn); ok {
		return foreign.stream()
	}
	return c.raw
}
