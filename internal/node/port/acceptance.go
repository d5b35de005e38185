package port

import (
	"context"
	"net/http/httptrace"
	"net/netip"
	"sync/atomic"
)

// acceptance reports that the host of a member has accepted the stream of a
// ping. The kernel of a paused process does that, and a vanished host does not.
// The nil acceptance reports nothing.
type acceptance struct {
	report func()
	noted  atomic.Bool
}

// note reports the acceptance, once.
func (a *acceptance) note() {
	if a != nil && !a.noted.Swap(true) {
		a.report()
	}
}

// trace returns a context for DialStream, which may not return while the peer
// is paused: a TLS handshake needs its process. A net.Dialer reports its
// connections to the context, through any wrapper of a transport. A connection
// to another address, such as a SOCKS proxy, says nothing about the member's
// host.
func (a *acceptance) trace(ctx context.Context, to string) context.Context {
	if a == nil {
		return ctx
	}
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectDone: func(_, addr string, err error) {
		if err == nil && sameEndpoint(addr, to) {
			a.note()
		}
	}})
}

// sameEndpoint reports whether two addresses are the same ip:port. A transport
// may replace the zone.
func sameEndpoint(a, b string) bool {
	x, errX := netip.ParseAddrPort(a)
	y, errY := netip.ParseAddrPort(b)
	return errX == nil && errY == nil && x.Port() == y.Port() && x.Addr().WithZone("").Unmap() == y.Addr().WithZone("").Unmap()
}
