package port

import (
	"net"
	"net/netip"

	"github.com/swim-go/swim/internal/layer/unwrap"
)

// Where packets travel in connections, a proxy that restarts looks like the end
// of the process behind it. So the greeting of a watch names the two ends of its
// socket, as the watched process sees them. If the watcher sees the same ends,
// the watch is direct: no proxy has opened a second connection, and a FIN comes
// from the process. Ports count, since a transparent proxy keeps the hosts.

// socketEnds returns the addresses of the socket of a stream, that of the dialer
// first. It returns "" if a greeting has none.
func (p *Port) socketEnds(c *conn, dialed bool) string {
	if !p.layers.Connected || p.layers.Guest != nil {
		return ""
	}
	socket := socketOf(c.Conn)
	if socket == nil {
		return ""
	}
	if dialed {
		return joinEnds(socket.LocalAddr(), socket.RemoteAddr())
	}
	return joinEnds(socket.RemoteAddr(), socket.LocalAddr())
}

// socketOf returns the TCP socket of a stream, or nil. It asks no wrapper for
// addresses: with the PROXY protocol, a wrapper reports those before the proxy.
// A socket of TCPConfig.Listener or TCPConfig.Dial does not count, since its
// owner can close it and refuse others while the node lives.
func socketOf(stream net.Conn) *net.TCPConn {
	for c := range unwrap.Chain(stream) {
		switch c := c.(type) {
		case interface{ OwnedByUser() }:
			return nil
		case *net.TCPConn:
			return c
		case interface{ NetConn() net.Conn }: // as of crypto/tls
			socket, _ := c.NetConn().(*net.TCPConn)
			return socket
		}
	}
	return nil
}

// joinEnds returns two addresses in a form on which both hosts agree. A socket
// for both families reports IPv4 as ::ffff:1.2.3.4, and a zone is local.
func joinEnds(dialer, listener net.Addr) string {
	var ends [2]netip.AddrPort
	for i, addr := range []net.Addr{dialer, listener} {
		tcp, _ := addr.(*net.TCPAddr)
		end := tcp.AddrPort()
		if !end.IsValid() {
			return ""
		}
		ends[i] = netip.AddrPortFrom(end.Addr().WithZone("").Unmap(), end.Port())
	}
	return ends[0].String() + " " + ends[1].String()
}
