package address

import (
	"net"
	"net/netip"
	"slices"
	"strings"
)

// hostAddr is an address of this host.
type hostAddr struct {
	netip.Prefix
	nic   string // the name of its interface
	flags net.Flags
}

// hostAddrs returns the addresses of all interfaces that can be read.
func hostAddrs() (all []hostAddr) {
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				all = append(all, hostAddr{p, i.Name, i.Flags})
			}
		}
	}
	return all
}

// owner returns the name of the interface that has an address, or "".
func owner(all []hostAddr, ip netip.Addr) string {
	for _, a := range all {
		if a.Addr() == ip.WithZone("") && (ip.Zone() == "" || ip.Zone() == a.nic) {
			return a.nic
		}
	}
	return ""
}

// isBridge reports whether an interface has the usual name of a bridge or
// overlay for containers or virtual machines. Without a default route, nothing
// else tells it from the interface to other hosts.
func isBridge(nic string) bool {
	return slices.ContainsFunc([]string{
		"docker", "br-", "podman", "virbr", "lxcbr", "lxdbr", "incusbr", "vboxnet", "vmnet",
		"cni", "cbr", "kube-", "flannel", "cilium", "vxlan.calico", "tunl", "weave", "nodelocaldns",
	}, func(prefix string) bool { return strings.HasPrefix(nic, prefix) })
}

// nowhere has addresses of each family that are reserved for documentation, so
// that only the default route leads there. The second one is for hosts that use
// or block the first.
var nowhere = [][]netip.Addr{
	{netip.MustParseAddr("203.0.113.254"), netip.MustParseAddr("198.51.100.254")},
	{netip.MustParseAddr("2001:db8:ffff::fffe"), netip.MustParseAddr("3fff:fff::fffe")},
}

// defaultSources returns the source address of the default route of each family
// that has one, IPv4 first.
func defaultSources(all []hostAddr) (sources []netip.Addr) {
	for _, family := range nowhere {
		for _, to := range family {
			if slices.ContainsFunc(all, func(a hostAddr) bool { return a.Contains(to) }) {
				continue
			}
			if source, ok := sourceFor(to); ok {
				sources = append(sources, source)
				break
			}
		}
	}
	return sources
}

// sourceFor returns the address from which the kernel would send to another one.
// To connect a UDP socket selects the route and sends nothing.
func sourceFor(to netip.Addr) (netip.Addr, bool) {
	dialer := net.Dialer{Control: preferStable}
	conn, err := dialer.Dial("udp", netip.AddrPortFrom(to, DefaultPort).String())
	if err != nil {
		return netip.Addr{}, false
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), true
}
