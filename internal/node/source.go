package node

import (
	"strings"
	"sync"

	"github.com/swim-go/swim/internal/netaddr"
	"github.com/swim-go/swim/internal/protocol"
)

// memberAddrs are the sources that live members send from, including this node.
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
type memberAddrs struct {
	// byHost reports that the packets of a member come from any port of its
	// host.
	byHost bool

	mu     sync.RWMutex
	addrs  map[string]int    // announced addresses
	hosts  map[string]int    // of these
	proved map[string]string // announced addresses by source
	latest map[string]string // proved sources by announced address
}

func newMemberAddrs(byHost bool) *memberAddrs {
	return &memberAddrs{
		byHost: byHost, addrs: make(map[string]int), hosts: make(map[string]int),
		proved: make(map[string]string), latest: make(map[string]string),
	}
}

// has reports whether packets from an address are those of a live member,
// without a proof.
func (a *memberAddrs) has(from string) bool {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.addrs[from] > 0 || a.byHost && a.hosts[netaddr.Host(from)] > 0
}

// hasHost reports whether a live member announces an address of the host.
func (a *memberAddrs) hasHost(from string) bool {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.hosts[netaddr.Host(from)] > 0
}

// account is the source that packets are charged to.
type account struct {
	source string
	member bool // it is that of a live member
	own    bool // no other member shares it
}

// account returns the account for packets from an address.
func (a *memberAddrs) account(from string) account {
	a.mu.RLock()
	defer a.mu.RUnlock()
	if announced, ok := a.proved[from]; ok {
		return account{announced, true, true}
	}
	if a.addrs[from] > 0 {
		return account{from, true, true}
	}
	if host := netaddr.Host(from); a.byHost && a.hosts[host] > 0 {
		return account{host, true, false}
	}
	return account{source: from}
}

// prove records that a live member with an announced address sends from another
// source.
func (a *memberAddrs) prove(from, announced string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.addrs[announced] == 0 { // the member has just gone
		return
	}
	delete(a.proved, a.latest[announced])
	a.proved[from], a.latest[announced] = announced, from
}

// change replaces a member. Either value is zero if there is none.
func (a *memberAddrs) change(before, after *Member) {
	was, is := protocol.Live(before.State), protocol.Live(after.State)
	if was == is && before.Addr == after.Addr {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if is {
		a.addrs[after.Addr]++
		a.hosts[netaddr.Host(after.Addr)]++
	}
	if was {
		countDown(a.addrs, before.Addr)
		countDown(a.hosts, netaddr.Host(before.Addr))
		delete(a.proved, a.latest[before.Addr])
		delete(a.latest, before.Addr)
	}
}

func countDown(counts map[string]int, key string) {
	if counts[key]--; counts[key] <= 0 {
		delete(counts, key)
	}
}

// proveSource notes the source of a packet that has no account of its own, if
// the packet proves that a member has sent it. The loop calls it.
func (n *Node) proveSource(in *inbound) {
	sender, from := in.msg.Sender.Name, in.from
	m, ok := n.directory.member(sender)
	if !ok || !protocol.Live(m.State) || sender == n.directory.self || from.Identity != "" && from.Identity != sender {
		return
	}
	plain, _ := n.layers.envelope.Plain()
	_, _, responds := n.machine.RoundTrip(sender)
	if !plain || from.Identity != "" || responds && netaddr.Host(m.Addr) == netaddr.Host(from.Addr) {
		n.directory.addrs.prove(strings.Clone(from.Addr), m.Addr)
	}
}
