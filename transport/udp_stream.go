package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"github.com/swim-go/swim/internal/net/address"
)

// DialStream opens a TCP connection to an "ip:port" that packets are sent to.
// If u is bound to one address, the connection comes from it. It returns early
// if ctx ends or u is closed. The connection has no deadlines and no
// keep-alives, and stays open when u is closed.
func (u *UDP) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if u.closed() {
		return nil, errClosed
	}
	addr, err := address.Target(to)
	if err != nil {
		return nil, err
	}
	dialing, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(u.closing, cancel)()

	dialer := net.Dialer{KeepAlive: -1}
	if u.source.IsValid() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(u.source, 0))
		dialer.Control = choosePortLater
	}
	conn, err := dialer.DialContext(dialing, "tcp", address.FromLink(addr, u.source).String())
	switch {
	case err == nil && !u.closed():
		return conn, nil
	case err == nil:
		_ = conn.Close()
		return nil, errClosed
	case ctx.Err() != nil:
		return nil, fmt.Errorf("swim: opening a stream to %s: %w", to, ctx.Err())
	}
	return nil, u.explain(err, "opening a stream to "+to)
}

// AcceptStream waits for the next incoming stream. It has no deadlines, and its
// peer may not be a member. Errors are temporary unless they wrap
// [net.ErrClosed], but may repeat immediately, such as "too many open files":
// pause before the next call.
func (u *UDP) AcceptStream() (net.Conn, error) {
	if u.closed() {
		return nil, errClosed
	}
	conn, err := u.tcp.AcceptTCP()
	if err != nil {
		return nil, u.explain(err, "accepting a stream")
	}
	return conn, nil
}
