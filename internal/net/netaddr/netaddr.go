// Package netaddr returns the host and the network of an address, for limits
// that apply to each of them.
//
// An address has the form ip:port, or the notation of its transport. The
// package does no I/O, so the Machines may use it. It allocates only for a name
// that begins like an IP address.
package netaddr

import (
	"net/netip"
	"strings"
)

// Host returns addr without its port, if it has one: "[::1]" for "[::1]:7946".
func Host(addr string) string {
	if i := strings.LastIndexByte(addr, ':'); i >= 0 && !strings.HasSuffix(addr, "]") {
		return addr[:i]
	}
	return addr
}

// Network is a comparable key for all addresses that one machine can choose
// from. A machine usually has a whole /64 network of IPv6, so a limit for each
// IPv6 address would not limit it.
type Network struct {
	IP   netip.Addr // the result of Mask, if the host is an IP address
	Name string     // the host otherwise
}

// NetworkOf returns the network of addr. Its Name refers to the memory of addr.
func NetworkOf(addr string) Network {
	host := Host(addr)
	// ParseAddr allocates its errors, so names are recognized before. An IPv6
	// address is in brackets here.
	if host == "" || host[0] != '[' && (host[0] < '0' || host[0] > '9') {
		return Network{Name: host}
	}
	ip, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"))
	if err != nil {
		return Network{Name: host}
	}
	return Network{IP: Mask(ip)}
}

// Mask returns an IPv4 address in its short form, and the first address of the
// /64 network of an IPv6 address.
func Mask(ip netip.Addr) netip.Addr {
	if ip = ip.Unmap(); ip.Is4() {
		return ip
	}
	network, _ := ip.Prefix(64)
	return network.Addr()
}

// IsLoopback reports whether only this host can reach addr.
func IsLoopback(addr string) bool {
	a, err := netip.ParseAddrPort(addr)
	return err == nil && a.Addr().IsLoopback()
}
