package address

import (
	"cmp"
	"net"
	"net/netip"
	"runtime"
	"slices"
)

// Reachable returns the address at which peers reach a socket that is bound to
// the given one: the same, or for a socket on all addresses, the best address
// of this machine.
func Reachable(bound netip.AddrPort) netip.AddrPort {
	if !bound.Addr().IsUnspecified() {
		return bound
	}
	all := hostAddrs()
	want4, want6 := families(bound.Addr())
	return netip.AddrPortFrom(choose(all, defaultSources(all), want4, want6), bound.Port())
}

// maxOthers is the maximum number of addresses that Others returns.
const maxOthers = 8

// Others returns the addresses of this machine with the port of own, the likeliest
// first. seen is the source of its packets, as a peer reports it. A node on loopback,
// or with a notation of its own, has none.
func Others(own, seen string) (others []string) {
	at, err := netip.ParseAddrPort(own)
	if err != nil || at.Addr().IsLoopback() {
		return nil
	}
	source, _ := netip.ParseAddrPort(seen) // no address equals an invalid one
	all := hostAddrs()
	usable := rank(all, defaultSources(all), true, true)
	slices.SortStableFunc(usable, func(a, b hostAddr) int { return first(a.Addr() == source.Addr(), b.Addr() == source.Addr()) })
	for _, a := range usable[:min(len(usable), maxOthers)] {
		others = append(others, netip.AddrPortFrom(a.Addr(), at.Port()).String())
	}
	return others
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

var (
	// translated is the network of 464XLAT (RFC 7335). It is the source of
	// IPv4 on hosts that others reach by IPv6 only.
	translated = netip.MustParsePrefix("192.0.0.0/29")
	// shared is private in all but name (RFC 6598).
	shared = netip.MustParsePrefix("100.64.0.0/10")
)

// choose returns the address that other machines are most likely to reach, or
// loopback. sources are those of the default routes.
//
// The interface with a default route comes before the family and before private
// addresses: a host with a public or an IPv6 address may also have the private
// IPv4 address of a bridge, which no other machine can reach. Link-local
// addresses are left out, because they need the name of an interface on the peer.
func choose(all []hostAddr, sources []netip.Addr, want4, want6 bool) netip.Addr {
	switch usable := rank(all, sources, want4, want6); {
	case len(usable) > 0:
		return usable[0].Addr()
	case want4:
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return netip.IPv6Loopback()
}

// rank returns the addresses that other machines may reach, in the order of choose.
func rank(all []hostAddr, sources []netip.Addr, want4, want6 bool) []hostAddr {
	usable := slices.DeleteFunc(slices.Clone(all), func(a hostAddr) bool {
		ip := a.Addr()
		return a.flags&net.FlagUp == 0 || !ip.IsGlobalUnicast() || translated.Contains(ip) || ip.Is4() && !want4 || ip.Is6() && !want6
	})
	private := func(ip netip.Addr) bool { return ip.IsPrivate() || shared.Contains(ip) }
	slices.SortFunc(usable, func(a, b hostAddr) int {
		x, y := a.Addr(), b.Addr()
		return cmp.Or(
			first(isDefault(all, sources, a.nic), isDefault(all, sources, b.nic)),
			first(!isBridge(a.nic), !isBridge(b.nic)),
			first(a.flags&net.FlagRunning != 0, b.flags&net.FlagRunning != 0), // it has a carrier
			first(x.Is4(), y.Is4()),
			first(slices.Contains(sources, x), slices.Contains(sources, y)),
			first(private(x), private(y)),
			x.Compare(y),
		)
	})
	return usable
}

// isDefault reports whether an interface has the source of a default route.
func isDefault(all []hostAddr, sources []netip.Addr, nic string) bool {
	return slices.ContainsFunc(sources, func(ip netip.Addr) bool { return owner(all, ip) == nic })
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
