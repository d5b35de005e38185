package quic

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"

	"github.com/swim-go/swim/transport"
)

// bindTries is the maximum number of free UDP ports that are tried, to find a
// number that is free for TCP too.
const bindTries = 32

// bind opens the sockets, and returns the address at which peers reach them. tcp is
// nil without TCPStreams.
func (c Config) bind(address string) (socket *net.UDPConn, tcp *tcpPort, reachable string, err error) {
	if address == "" {
		if socket, tcp, reachable, err = c.bind("127.0.0.1:7946"); errors.Is(err, transport.ErrInUse) {
			return c.bind("127.0.0.1:0")
		}
		return socket, tcp, reachable, err
	}
	_, port, _ := net.SplitHostPort(address)
	for try := 1; ; try++ {
		if socket, reachable, err = bindUDP(address); err != nil || !c.TCPStreams {
			return socket, nil, reachable, err
		}
		if tcp, err = listenTCP(c, socket.LocalAddr()); err == nil {
			return socket, tcp, reachable, nil
		}
		_ = socket.Close()
		if strings.Trim(port, "0") != "" || !errors.Is(err, transport.ErrInUse) || try == bindTries {
			return nil, nil, "", err
		}
	}
}

// bindUDP opens the socket, and returns the address at which peers reach it.
func bindUDP(address string) (socket *net.UDPConn, reachable string, err error) {
	const want = "want host:port, such as 127.0.0.1:7946, [::1]:7946 or :0"
	if _, port, _ := net.SplitHostPort(address); port == "" || strings.Contains(address, "{{") {
		return nil, "", fmt.Errorf("%w: Bind is %q: %s", errConfig, address, want)
	}
	local, err := net.ResolveUDPAddr("udp", address)
	if err != nil {
		return nil, "", fmt.Errorf("%w: Bind is %q: %w; %s", errConfig, address, err, want)
	}
	if local.IP.IsMulticast() {
		return nil, "", fmt.Errorf("%w: Bind is the multicast address %q: want an address of this machine", errConfig, address)
	}
	network := "udp"
	if local.IP.To4() != nil { // otherwise 0.0.0.0 includes IPv6
		network = "udp4"
	}
	socket, err = net.ListenUDP(network, local)
	const inUseOnWindows = syscall.Errno(10048)
	switch {
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, inUseOnWindows):
		return nil, "", fmt.Errorf("%w: bind %q: %w; stop the process that listens there, or bind another port (0 selects a free one)",
			transport.ErrInUse, address, err)
	case err != nil:
		return nil, "", fmt.Errorf("swim: cannot bind %q: %w; bind an address of this machine and a port above 1023", address, err)
	}
	own, err := reachableAt(addrPort(socket.LocalAddr()))
	if err != nil {
		_ = socket.Close()
		return nil, "", fmt.Errorf("swim: cannot find the address of this machine for %q: %w; bind one of its addresses", address, err)
	}
	return socket, own.String(), nil
}

// reachableAt returns the address at which peers reach a bound socket. Among all
// addresses of this machine, it takes the choice of the default transport.
func reachableAt(bound netip.AddrPort) (netip.AddrPort, error) {
	if !bound.Addr().IsUnspecified() {
		return bound, nil
	}
	udp, err := transport.ListenUDP(netip.AddrPortFrom(bound.Addr(), 0).String())
	if err != nil {
		return bound, err
	}
	defer udp.Close()
	chosen, err := netip.ParseAddrPort(udp.Addr())
	return netip.AddrPortFrom(chosen.Addr(), bound.Port()), err
}

// addrPort returns the address of a UDP socket as peers write it. A socket for
// both families reports IPv4 peers as ::ffff:1.2.3.4.
func addrPort(a net.Addr) netip.AddrPort {
	ap := a.(*net.UDPAddr).AddrPort()
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}

// target parses the address of a peer. It comes from other members, so those
// that would turn one packet into many are rejected.
func (t *Transport) target(to string) (netip.AddrPort, error) {
	a, err := netip.ParseAddrPort(to)
	ip := a.Addr().Unmap()
	if err != nil || a.Port() == 0 || ip.WithZone("").IsUnspecified() || ip.IsMulticast() || ip == netip.AddrFrom4([4]byte{255, 255, 255, 255}) {
		return a, fmt.Errorf("swim: invalid address %.255q: want the ip:port of one peer, such as 127.0.0.1:7946 or [::1]:7946", to)
	}
	// The peer may have another name for the link.
	if zone := addrPort(t.socket.LocalAddr()).Addr().Zone(); zone != "" && ip.IsLinkLocalUnicast() {
		ip = ip.WithZone(zone)
	}
	return netip.AddrPortFrom(ip, a.Port()), nil
}

// hostOf returns the key of the limit on handshakes. A host can have a whole /64.
func hostOf(addr netip.AddrPort) netip.Prefix {
	host, _ := addr.Addr().Prefix(min(addr.Addr().BitLen(), 64))
	return host
}
