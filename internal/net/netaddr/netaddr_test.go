package netaddr

import (
	"net/netip"
	"testing"
)

// addrs has addresses with their hosts and networks.
var addrs = []struct {
	addr, host string
	network    Network
}{
	{"10.0.0.1:7946", "10.0.0.1", ip("10.0.0.1")},
	{"10.0.0.1:1", "10.0.0.1", ip("10.0.0.1")},
	{"10.0.0.2:7946", "10.0.0.2", ip("10.0.0.2")},
	{"[::1]:7946", "[::1]", ip("::")},
	{"[fd00::1]:7946", "[fd00::1]", ip("fd00::")},
	{"[fd00::2]:7946", "[fd00::2]", ip("fd00::")},
	{"[fd00:0:0:1::1]:7946", "[fd00:0:0:1::1]", ip("fd00:0:0:1::")},
	{"[fe80::1%eth0]:7946", "[fe80::1%eth0]", ip("fe80::")},
	{"node:7946", "node", Network{Name: "node"}},
	{"node", "node", Network{Name: "node"}},
	{"other", "other", Network{Name: "other"}},
	{"", "", Network{}},

	// No transport of package transport gives these.
	{"10.0.0.1", "10.0.0.1", ip("10.0.0.1")},
	{"[fd00::1]", "[fd00::1]", ip("fd00::")},
	{"[::ffff:10.0.0.1]:7946", "[::ffff:10.0.0.1]", ip("10.0.0.1")},
	{"rack:node:7946", "rack:node", Network{Name: "rack:node"}},
	{"rack:other:7946", "rack:other", Network{Name: "rack:other"}},
}

func ip(text string) Network { return Network{IP: netip.MustParseAddr(text)} }

func TestHostsAndNetworks(t *testing.T) {
	for _, want := range addrs {
		var host string
		var network Network
		allocs := testing.AllocsPerRun(10, func() { host, network = Host(want.addr), NetworkOf(want.addr) })
		if host != want.host || network != want.network || allocs != 0 {
			t.Errorf("%q: host %q, network %v, %v allocations; want %q, %v, none",
				want.addr, host, network, allocs, want.host, want.network)
		}
	}
}
