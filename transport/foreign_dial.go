package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http/httptrace"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/swim-go/swim/internal/net/address"
)

// maxLateDials and maxLateDialsPerPeer are the maximum numbers of calls of
// TCPConfig.Dial that still run after the end of their context. Further
// attempts to connect fail at once. The second limit keeps one vanished host
// from using up the first.
const (
	maxLateDials        = 4096
	maxLateDialsPerPeer = 64
)

var (
	errLateDials = errors.New("swim: too many calls of TCPConfig.Dial have not returned; make it return when its context ends")
	errNoConn    = errors.New("swim: TCPConfig.Dial or Listener returned neither a connection nor an error")
)

// dialForeign calls TCPConfig.Dial, and returns when ctx ends even if that does
// not.
func (t *TCP) dialForeign(ctx context.Context, addr netip.AddrPort) (net.Conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if t.lateDials.full(addr) {
		return nil, errLateDials
	}
	var c *foreignConn
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		c, err = t.callDial(ctx, addr)
	}()
	select {
	case <-done:
		if err != nil {
			return nil, err
		}
		// Only a net.Dialer reports this by itself. A node needs it before the
		// TLS handshake, which a paused peer does not finish.
		if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.ConnectDone != nil {
			trace.ConnectDone("tcp", addr.String(), nil)
		}
		return c, nil
	case <-ctx.Done():
	}
	t.lateDials.add(addr, 1)
	go func() {
		<-done
		t.lateDials.add(addr, -1)
		if c != nil {
			_ = c.Close()
		}
	}()
	return nil, fmt.Errorf("TCPConfig.Dial: %w", ctx.Err())
}

func (t *TCP) callDial(ctx context.Context, addr netip.AddrPort) (*foreignConn, error) {
	conn, err := t.config.Dial(ctx, "tcp", address.FromLink(addr, t.source).String())
	switch {
	case err != nil:
		return nil, err
	case conn == nil:
		return nil, errNoConn
	}
	c := newForeignConn(conn)
	c.peer = addr
	if err := c.clearDeadlines(); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// traceAccept returns a context in which a net.Dialer sets accepted when it has
// connected to addr. A Dial with a handshake of its own does not return while
// the peer is paused. A connection to another address, such as that of a SOCKS
// proxy, says nothing about the host of the peer.
func traceAccept(ctx context.Context, addr netip.AddrPort, accepted *atomic.Bool) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectDone: func(_, to string, err error) {
		got, _ := netip.ParseAddrPort(to)
		if err == nil && got.Port() == addr.Port() && got.Addr().Unmap().WithZone("") == addr.Addr().WithZone("") {
			accepted.Store(true)
		}
	}})
}

// lateDials counts the calls of TCPConfig.Dial that have outlived their
// context.
type lateDials struct {
	mu     sync.Mutex
	n      int
	byPeer map[netip.AddrPort]int
}

func (l *lateDials) full(addr netip.AddrPort) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.n >= maxLateDials || l.byPeer[addr] >= maxLateDialsPerPeer
}

func (l *lateDials) add(addr netip.AddrPort, n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byPeer == nil {
		l.byPeer = make(map[netip.AddrPort]int)
	}
	l.n += n
	if l.byPeer[addr] += n; l.byPeer[addr] == 0 {
		delete(l.byPeer, addr)
	}
}
