package transport

import (
	"net"
	"net/netip"
	"slices"

	"github.com/swim-go/swim/internal/net/netaddr"
)

// lobby has the incoming connections that are of no use yet: those without a
// preamble, and streams that wait to be accepted. Any host can open any number
// of them and stay silent, so there is always room for another one: the oldest
// connection of the network with the most gives way. An honest peer sends its
// preamble long before it is the oldest. It needs a lock.
type lobby struct {
	limit, perHost int
	newcomers      []*newcomer // the oldest first
	hosts          map[netip.Addr]int
	networks       map[netip.Addr]int
}

// newcomer is a connection in the lobby.
type newcomer struct {
	raw           net.Conn
	host, network netip.Addr
	replaced      chan struct{} // closed when the connection gives way
}

func newLobby(limit, perHost int) lobby {
	return lobby{limit: limit, perHost: perHost, hosts: make(map[netip.Addr]int), networks: make(map[netip.Addr]int)}
}

// enter adds a connection, and closes another one if a limit is reached. host is
// zero if it is not known yet.
func (l *lobby) enter(raw net.Conn, host netip.Addr) *newcomer {
	n := &newcomer{raw: raw, host: host, network: netaddr.Mask(host), replaced: make(chan struct{})}
	if crowded := host.IsValid() && l.hosts[host] >= l.perHost; crowded || len(l.newcomers) >= l.limit {
		v := l.slowest(func(other *newcomer) bool { return !crowded || other.host == host })
		close(v.replaced)
		l.leave(v)
		reset(v.raw) // which ends the goroutine that serves it
	}
	l.newcomers = append(l.newcomers, n)
	l.hosts[n.host]++
	l.networks[n.network]++
	return n
}

// slowest returns the oldest connection of the network with the most, out of
// those that qualify.
func (l *lobby) slowest(qualifies func(*newcomer) bool) (v *newcomer) {
	most := 0
	for _, n := range l.newcomers {
		if qualifies(n) && l.networks[n.network] > most {
			v, most = n, l.networks[n.network]
		}
	}
	return v
}

// leave removes a connection. It returns false if it was replaced before.
func (l *lobby) leave(n *newcomer) bool {
	i := slices.Index(l.newcomers, n)
	if i < 0 {
		return false
	}
	l.newcomers = slices.Delete(l.newcomers, i, i+1)
	countDown(l.hosts, n.host)
	countDown(l.networks, n.network)
	return true
}

func countDown(counts map[netip.Addr]int, key netip.Addr) {
	if counts[key]--; counts[key] <= 0 {
		delete(counts, key)
	}
}
