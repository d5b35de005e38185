package address

import (
	"cmp"
	"net"
	"net/netip"
	"runtime"
	"slices"

	"github.com/hashicorp/go-sockaddr"
)

// Reachable returns the address at which peers reach a socket that is bound to
// the given one: the same, or for a socket on all addresses, the best address
// of this machine.
func Reachable(bound netip.AddrPort) netip.AddrPort {
	if !bound.Addr().IsUnspecified() {
		return bound
	}
	// If the interfaces cannot be listed, choose returns loopback.
	interfaces, _ := sockaddr.GetAllInterfaces()
	want4, want6 := families(bound.Addr())
	return netip.AddrPortFrom(choose(interfaces, defaultInterface(), want4, want6), bound.Port())
}

// families reports which families a socket on all addresses accepts. One on [::]
// also accepts IPv4, except where the system separates the two.
func families(unspecified netip.Addr) (want4, want6 bool) {
	want4, want6 = true, unspecified.Is6()
	if runtime.GOOS == "openbsd" || runtime.GOOS == "dragonfly" {
		want4 = !want6
	}
	return want4, want6
}

// defaultInterface returns the name of the interface with the default route, or
// "".
func defaultInterface() string {
	routes, err := sockaddr.NewRouteInfo()
	if err != nil {
		return ""
	}
	name, _ := routes.GetDefaultInterfaceName()
	return name
}

// choose returns the address that other machines are most likely to reach.
//
// The default route comes before the distinction between private and public
// addresses: a machine with a public address and a bridge for its containers
// also has the private address of the bridge, which no other machine can reach.
//
// Addresses reserved for documentation and tests come last, but before
// loopback: a machine that has one uses it. Link-local addresses are left out,
// because they need the name of an interface on the peer.
func choose(interfaces sockaddr.IfAddrs, defaultName string, want4, want6 bool) netip.Addr {
	type candidate struct {
		ip                   netip.Addr
		byDefault            bool
		forwardable, private bool
	}
	var all []candidate
	for _, i := range interfaces {
		sa := sockaddr.ToIPAddr(i.SockAddr)
		if sa == nil || i.Flags&net.FlagUp == 0 {
			continue
		}
		ip, _ := netip.AddrFromSlice(*(*sa).NetIP())
		ip = ip.Unmap()
		if !ip.IsGlobalUnicast() || (ip.Is4() && !want4) || (ip.Is6() && !want6) {
			continue
		}
		all = append(all, candidate{
			ip:          ip,
			byDefault:   i.Name == defaultName,
			forwardable: !sockaddr.IsRFC(sockaddr.ForwardingBlacklist, i.SockAddr),
			private:     sockaddr.IsRFC(6890, i.SockAddr),
		})
	}
	if len(all) == 0 {
		if want4 {
			return netip.AddrFrom4([4]byte{127, 0, 0, 1})
		}
		return netip.IPv6Loopback()
	}
	return slices.MinFunc(all, func(a, b candidate) int {
		return cmp.Or(
			cmp.Compare(a.ip.BitLen(), b.ip.BitLen()),
			first(a.byDefault, b.byDefault),
			first(a.forwardable, b.forwardable),
			first(a.private, b.private),
			a.ip.Compare(b.ip),
		)
	}).ip
}

// first orders true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
