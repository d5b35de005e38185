package transport

import (
	"net/netip"

	"github.com/swim-go/swim/internal/net/netaddr"
)

// gate limits the number of connections, in total and for each host, and counts
// those of each network. It needs a lock.
type gate struct {
	limit, perHost int
	n              int
	hosts          map[netip.Addr]int
	networks       map[netip.Addr]int
}

func newGate(limit, perHost int) gate {
	return gate{limit: limit, perHost: perHost, hosts: make(map[netip.Addr]int), networks: make(map[netip.Addr]int)}
}

// enter counts a connection, which has to leave later. It returns false if a
// limit is reached.
func (g *gate) enter(host netip.Addr) bool {
	if g.n >= g.limit || g.crowded(host) {
		return false
	}
	g.n++
	g.hosts[host]++
	g.networks[netaddr.Mask(host)]++
	return true
}

// crowded reports whether the limit for host is reached.
func (g *gate) crowded(host netip.Addr) bool { return g.hosts[host] >= g.perHost }

func (g *gate) leave(host netip.Addr) {
	g.n--
	countDown(g.hosts, host)
	countDown(g.networks, netaddr.Mask(host))
}
