package address

import (
	"net"
	"net/netip"
	"slices"
	"testing"
)

// nic is an interface that is up, with its addresses.
func nic(t *testing.T, name string, flags net.Flags, addrs ...string) []hostAddr {
	t.Helper()
	var all []hostAddr
	for _, a := range addrs {
		all = append(all, hostAddr{netip.MustParsePrefix(a), name, flags})
	}
	return all
}

// through returns the first address of an interface as the source of the default
// route.
func through(all []hostAddr, name string) []netip.Addr {
	if i := slices.IndexFunc(all, func(a hostAddr) bool { return a.nic == name }); i >= 0 {
		return []netip.Addr{all[i].Addr()}
	}
	return nil
}

func TestChooseAdvertised(t *testing.T) {
	const up = net.FlagUp
	lo := nic(t, "lo", up|net.FlagLoopback, "127.0.0.1/8", "::1/128")
	bridge := nic(t, "docker0", up, "172.17.0.1/16", "fe80::42:1/64")
	private := nic(t, "eth0", up, "fe80::1/64", "10.1.2.3/24", "fd00::3/64")
	for _, c := range []struct {
		name          string
		interfaces    [][]hostAddr
		byDefault     string
		both, v4, six string // for a socket of both families, of IPv4, of IPv6
	}{
		{"nothing at all", nil, "", "127.0.0.1", "127.0.0.1", "::1"},
		{"loopback only", [][]hostAddr{lo}, "lo", "127.0.0.1", "127.0.0.1", "::1"},
		{"one network", [][]hostAddr{lo, private}, "eth0", "10.1.2.3", "10.1.2.3", "fd00::3"},
		{"no default route known", [][]hostAddr{lo, private}, "", "10.1.2.3", "10.1.2.3", "fd00::3"},
		{"the bridge of containers is listed first", [][]hostAddr{lo, bridge, private}, "eth0", "10.1.2.3", "10.1.2.3", "fd00::3"},
		{"public machine with a bridge", [][]hostAddr{bridge, nic(t, "eth0", up, "8.8.4.4/24", "2600::1/64")}, "eth0", "8.8.4.4", "8.8.4.4", "2600::1"},
		{"private and public at once", [][]hostAddr{nic(t, "eth0", up, "8.8.4.4/24", "10.1.2.3/24")}, "eth0", "8.8.4.4", "8.8.4.4", "::1"},
		{"private beside public, no default route known", [][]hostAddr{nic(t, "eth0", up, "8.8.4.4/24"), nic(t, "eth1", up, "10.1.2.3/24")}, "", "10.1.2.3", "10.1.2.3", "::1"},
		{"IPv6 only", [][]hostAddr{lo, nic(t, "eth0", up, "fe80::1/64", "2600::1/64")}, "eth0", "2600::1", "127.0.0.1", "2600::1"},
		{"IPv4 beside the default route's IPv6", [][]hostAddr{nic(t, "eth0", up, "fd00::3/64"), nic(t, "eth1", up, "8.8.4.4/24")}, "eth0", "fd00::3", "8.8.4.4", "fd00::3"},
		{"464XLAT", [][]hostAddr{nic(t, "eth0", up, "192.0.0.2/32", "2600::1/64")}, "eth0", "2600::1", "127.0.0.1", "2600::1"},
		{"link-local only", [][]hostAddr{lo, nic(t, "eth0", up, "fe80::1/64", "169.254.1.2/16")}, "eth0", "127.0.0.1", "127.0.0.1", "::1"},
		{"documentation network", [][]hostAddr{lo, nic(t, "eth0", up, "192.0.2.2/24")}, "eth0", "192.0.2.2", "192.0.2.2", "::1"},
		{"another beats documentation", [][]hostAddr{nic(t, "eth0", up, "192.0.2.2/24", "192.168.1.5/24")}, "", "192.168.1.5", "192.168.1.5", "::1"},
		{"address on loopback interface", [][]hostAddr{nic(t, "lo", up|net.FlagLoopback, "127.0.0.1/8", "10.9.9.9/32")}, "", "10.9.9.9", "10.9.9.9", "::1"},
		{"interface that is down", [][]hostAddr{lo, nic(t, "eth0", 0, "10.1.2.3/24")}, "eth0", "127.0.0.1", "127.0.0.1", "::1"},
		{"interface without a carrier", [][]hostAddr{private, nic(t, "eth1", up|net.FlagRunning, "192.168.1.5/24")}, "", "192.168.1.5", "192.168.1.5", "fd00::3"},
		{"overlay, no default route known", [][]hostAddr{nic(t, "flannel.1", up, "10.0.0.1/32"), private}, "", "10.1.2.3", "10.1.2.3", "fd00::3"},
		{"lowest of equals", [][]hostAddr{nic(t, "eth0", up, "10.1.2.9/24", "10.1.2.3/24", "10.1.2.5/24")}, "", "10.1.2.3", "10.1.2.3", "::1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var all []hostAddr
			for _, i := range c.interfaces {
				all = append(all, i...)
			}
			for _, f := range []struct {
				want   string
				v4, v6 bool
			}{{c.both, true, true}, {c.v4, true, false}, {c.six, false, true}} {
				if got := choose(all, through(all, c.byDefault), f.v4, f.v6); got != netip.MustParseAddr(f.want) {
					t.Errorf("IPv4 %v, IPv6 %v: got %s, want %s", f.v4, f.v6, got, f.want)
				}
			}
		})
	}
}

func TestReachable(t *testing.T) {
	for _, s := range []string{"127.0.0.2:7946", "[::1]:7946", "10.1.2.3:1"} {
		bound := netip.MustParseAddrPort(s)
		if got := Reachable(bound); got != bound {
			t.Errorf("bound to %s, reachable at %s", bound, got)
		}
	}
	for _, s := range []string{"0.0.0.0:7946", "[::]:7946"} {
		bound := netip.MustParseAddrPort(s)
		got := Reachable(bound)
		if got.Port() != 7946 || got.Addr().IsUnspecified() || (bound.Addr().Is4() && !got.Addr().Is4()) {
			t.Errorf("bound to %s, reachable at %s", bound, got)
		}
	}
}
