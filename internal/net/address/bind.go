package address

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// bindTimeout is the maximum time to resolve a host name that a node listens
// on.
const bindTimeout = 10 * time.Second

// Bind is an address to listen on. The zero Host stands for all addresses of
// both families, port 0 for any free one.
type Bind struct {
	Host netip.Addr
	Port uint16
}

// ParseBind parses "ip:port", "host:port" or ":port". It expands templates, in
// which the port may be missing; see [Expand]. Of the addresses of a host name
// it takes the first, an IPv4 one if there is any. Errors wrap [ErrInvalid] or
// [ErrTemplate].
func ParseBind(s string) (Bind, error) {
	ctx, cancel := context.WithTimeout(context.Background(), bindTimeout)
	defer cancel()
	return parseBind(ctx, net.DefaultResolver.LookupNetIP, s)
}

func parseBind(ctx context.Context, find lookup, s string) (Bind, error) {
	plain, err := Expand(s)
	if err != nil {
		return Bind{}, err
	}
	if ip, err := netip.ParseAddr(plain); err == nil && strings.Contains(s, "{{") {
		return Bind{Host: ip, Port: DefaultPort}, nil
	}
	host, digits, err := net.SplitHostPort(plain)
	if err != nil {
		return Bind{}, fmt.Errorf("%w: bind %q: want host:port, such as 127.0.0.1:7946, [::1]:7946 or :0", ErrInvalid, s)
	}
	port, err := parsePort(digits)
	if err != nil {
		return Bind{}, fmt.Errorf("%w: bind %q: %w; 0 selects a free one", ErrInvalid, s, err)
	}
	if host == "" {
		return Bind{Port: port}, nil
	}
	addrs, err := lookupHost(ctx, find, host)
	if err != nil {
		return Bind{}, fmt.Errorf("%w: bind %q: %w", ErrInvalid, s, err)
	}
	return Bind{Host: addrs[0], Port: port}, nil
}

// Network returns the network for package net: prefix, "tcp" or "udp", with the
// address family. Without the family, Go also listens on IPv6 for 0.0.0.0.
func (b Bind) Network(prefix string) string {
	switch {
	case b.Host.Is4():
		return prefix + "4"
	case b.Host.IsValid() && !b.Host.IsUnspecified():
		return prefix + "6"
	}
	return prefix
}

// Bound returns the address of a socket that listens on b, which the system says is
// bound to a. Linux leaves the interface out of the link-local address of a socket
// that accepts connections.
func (b Bind) Bound(a netip.AddrPort) netip.AddrPort {
	ip := a.Addr().Unmap()
	if ip.Zone() == "" && b.Host.Zone() != "" {
		ip = ip.WithZone(b.Host.Zone())
	}
	return netip.AddrPortFrom(ip, a.Port())
}

// String returns b as host:port for package net.
func (b Bind) String() string {
	host := ""
	if b.Host.IsValid() {
		host = b.Host.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(int(b.Port)))
}
