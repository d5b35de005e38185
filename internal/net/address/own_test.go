package address

import (
	"net"
	"net/netip"
	"testing"
)

func TestOwnFollowsTheHost(t *testing.T) {
	const up = net.FlagUp
	lo := nic(t, "lo", up|net.FlagLoopback, "127.0.0.1/8", "::1/128")
	bridge := nic(t, "docker0", up, "172.17.0.1/16")
	first := nic(t, "eth0", up, "10.1.2.3/24")
	renewed := nic(t, "eth0", up, "10.1.2.99/24")
	other := nic(t, "eth1", up, "10.9.9.9/24")
	o := &Own{bound: netip.MustParseAddrPort("[::]:7946"), ip: netip.MustParseAddr("127.0.0.1"), text: "127.0.0.1:7946"}
	for _, step := range []struct {
		what       string
		interfaces [][]hostAddr
		byDefault  string
		want       string
	}{
		{"no network yet", [][]hostAddr{lo}, "", "127.0.0.1:7946"},
		{"the bridge comes first", [][]hostAddr{lo, bridge}, "", "172.17.0.1:7946"},
		{"the network comes up", [][]hostAddr{lo, bridge, first}, "eth0", "10.1.2.3:7946"},
		{"another interface comes up", [][]hostAddr{lo, bridge, other, first}, "eth1", "10.1.2.3:7946"},
		{"the cable is unplugged", [][]hostAddr{lo, bridge}, "", "10.1.2.3:7946"},
		{"no interface is up", [][]hostAddr{lo}, "", "10.1.2.3:7946"},
		{"the cable is plugged in", [][]hostAddr{lo, bridge, first}, "eth0", "10.1.2.3:7946"},
		{"another lease", [][]hostAddr{lo, bridge, renewed}, "eth0", "10.1.2.99:7946"},
		{"another lease without a default route", [][]hostAddr{lo, bridge, first}, "", "10.1.2.3:7946"},
		{"moved to another network", [][]hostAddr{lo, bridge, other}, "eth1", "10.9.9.9:7946"},
	} {
		var all []hostAddr
		for _, i := range step.interfaces {
			all = append(all, i...)
		}
		o.update(all, func(all []hostAddr) []netip.Addr { return through(all, step.byDefault) })
		if o.text != step.want {
			t.Errorf("%s: %s, want %s", step.what, o.text, step.want)
		}
	}
}
