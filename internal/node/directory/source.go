package directory

import (
	"sync"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Sources are the addresses that live members send from, including this node.
// The packet reader uses it for each packet, and must not wait while a user
// copies the directory. Only the directory changes the members. Two can have
// the same source, so they are counted.
//
// Behind an address translator, the packets of a member come from another
// source than the address that it announces. That source counts as the member's
// when a packet has proved it:
//
//   - If packets are sealed, or the transport identifies their senders, the
//     name in it has to be that of a live member.
//   - Otherwise the name and the host have to be those of a live member that has
//     responded to a ping of this node. So it does not do to invent members. A
//     forger of both can also forge the address that the member announces, for
//     which nothing has to be proved.
//
// In both cases, the packets are charged to the announced address, so the rate
// of a member does not grow with its sources. Each has one proved source, the
// latest, so there are no more of them than members.
type Sources struct {
	// anyPort reports that the packets of a member come from any port of its
	// host.
	anyPort bool

	mu     sync.RWMutex
	addrs  map[string]int    // announced addresses
	hosts  map[string]int    // of these
	proved map[string]string // announced addresses by source
	latest map[string]string // proved sources by announced address
}

func newSources(anyPort bool) *Sources {
	return &Sources{
		anyPort: anyPort, addrs: make(map[string]int), hosts: make(map[string]int),
		proved: make(map[string]string), latest: make(map[string]string),
	}
}

// Has reports whether packets from an address are those of a live member,
// without a proof.
func (s *Sources) Has(from string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.addrs[from] > 0 || s.anyPort && s.hosts[netaddr.Host(from)] > 0
}

// announced reports whether a live member announces addr.
func (s *Sources) announced(addr string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.addrs[addr] > 0
}

// HasHost reports whether a live member announces an address of the host.
func (s *Sources) HasHost(from string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.hosts[netaddr.Host(from)] > 0
}

// Account is the source that packets are charged to.
type Account struct {
	Source string
	Member bool // it is that of a live member
	Own    bool // no other member shares it
}

// Account returns the account for packets from an address.
func (s *Sources) Account(from string) Account {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if announced, ok := s.proved[from]; ok {
		return Account{announced, true, true}
	}
	if s.addrs[from] > 0 {
		return Account{from, true, true}
	}
	if host := netaddr.Host(from); s.anyPort && s.hosts[host] > 0 {
		return Account{host, true, false}
	}
	return Account{Source: from}
}

// Prove records that a live member with an announced address sends from another
// source.
func (s *Sources) Prove(from, announced string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.addrs[announced] == 0 { // the member has just gone
		return
	}
	delete(s.proved, s.latest[announced])
	s.proved[from], s.latest[announced] = announced, from
}

// change replaces a member. Either value is zero if there is none.
func (s *Sources) change(before, after *wire.Member) {
	was, is := protocol.Live(before.State), protocol.Live(after.State)
	if was == is && before.Addr == after.Addr {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if is {
		s.addrs[after.Addr]++
		s.hosts[netaddr.Host(after.Addr)]++
	}
	if was {
		countDown(s.addrs, before.Addr)
		countDown(s.hosts, netaddr.Host(before.Addr))
		delete(s.proved, s.latest[before.Addr])
		delete(s.latest, before.Addr)
	}
}

func countDown(counts map[string]int, key string) {
	if counts[key]--; counts[key] <= 0 {
		delete(counts, key)
	}
}
