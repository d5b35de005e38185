package netaddr

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// The functions that this package replaces agree with it if they put the same
// addresses together. Each is listed with the addresses for which it does not.
func TestAgreement(t *testing.T) {
	host := func(addr string) any { return Host(addr) }
	network := func(addr string) any { return NetworkOf(addr) }
	for name, test := range map[string]struct {
		old    func(string) string
		new    func(string) any
		except []string
	}{
		"node.hostOf":      {nodeHost, host, []string{"[fd00::1]"}},
		"ratelimit.hostOf": {limiterHost, host, nil},
		"node.networkOf":   {nodeNetwork, network, []string{"[fd00::1]", "[::ffff:10.0.0.1]:7946"}},
		"core.hostOf":      {coreHost, network, []string{"[fd00::1]", "rack:other:7946"}},
		// All addresses without the form ip:port are one host there, on purpose.
		"watch.hostOf": {watchHost, host, []string{"node:7946", "node", "other", "10.0.0.1", "[fd00::1]", "rack:node:7946", "rack:other:7946"}},
	} {
		for _, a := range addrs {
			differs := false
			for _, b := range addrs {
				if a.addr == b.addr || !slices.Contains(test.except, b.addr) {
					differs = differs || (test.old(a.addr) == test.old(b.addr)) != (test.new(a.addr) == test.new(b.addr))
				}
			}
			if differs != slices.Contains(test.except, a.addr) {
				t.Errorf("%s differs for %q: %v", name, a.addr, differs)
			}
		}
	}
	for _, a := range addrs {
		if ap, err := netip.ParseAddrPort(a.addr); err == nil && transportNetwork(ap.Addr()) != Mask(ap.Addr()) {
			t.Errorf("transport.networkOf differs for %q", a.addr)
		}
	}
}

func nodeHost(addr string) string {
	if i := strings.LastIndexByte(addr, ':'); i >= 0 {
		return addr[:i]
	}
	return addr
}

func nodeNetwork(addr string) string {
	host := nodeHost(addr)
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	if err != nil || ip.Unmap().Is4() {
		return host
	}
	network, _ := ip.Prefix(64)
	return network.String()
}

func limiterHost(source string) string {
	if i := strings.LastIndexByte(source, ':'); i >= 0 && !strings.HasSuffix(source, "]") {
		return source[:i]
	}
	return source
}

func watchHost(addr string) string {
	if a, err := netip.ParseAddrPort(addr); err == nil {
		return a.Addr().String()
	}
	return ""
}

func coreHost(addr string) string {
	ap, err := netip.ParseAddrPort(addr)
	if err != nil {
		host, _, _ := strings.Cut(addr, ":")
		return strings.Clone(host) // addr refers to the packet
	}
	ip := ap.Addr().Unmap()
	if ip.Is6() {
		network, _ := ip.Prefix(64)
		ip = network.Addr()
	}
	return ip.String()
}

func transportNetwork(host netip.Addr) netip.Addr {
	if host.Is4() || host.Is4In6() {
		return host.Unmap()
	}
	p, _ := host.Prefix(64)
	return p.Addr()
}
