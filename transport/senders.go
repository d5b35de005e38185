package transport

import (
	"hash/maphash"
	"net/netip"
	"sync"
)

// maxSenders is the maximum size of each generation of a [senders] table. Both
// together have room for more than 10,000 members and take about 1 MB.
const maxSenders = 8192

// senders returns the same string for each packet from an address, so that a
// packet from a known peer does not allocate.
//
// Any source address can be forged, so the table has two generations. Addresses
// in use are in the young one. When that is full, it becomes the old one, and
// the former old one is dropped. A flood of random sources takes a limited
// amount of memory, and a peer that keeps sending is found in one of the two.
//
// The other direction needs no table: netip parses an address in 30 to 60 ns
// without an allocation, as fast as a lookup with a lock.
type senders struct {
	mu         sync.Mutex
	young, old map[uint64]string // by a hash of the string, which halves the size of a map
}

var senderSeed = maphash.MakeSeed()

func (s *senders) name(from netip.AddrPort) string {
	// A socket for both families reports IPv4 peers as ::ffff:1.2.3.4, but
	// they advertise 1.2.3.4.
	from = netip.AddrPortFrom(from.Addr().Unmap(), from.Port())
	text := from.AppendTo(make([]byte, 0, 64))
	key := maphash.Bytes(senderSeed, text)
	s.mu.Lock()
	defer s.mu.Unlock()
	if name := s.young[key]; name == string(text) {
		return name
	}
	name := s.old[key]
	if name != string(text) {
		name = string(text)
	}
	if len(s.young) >= maxSenders {
		clear(s.old)
		s.young, s.old = s.old, s.young
	}
	if s.young == nil {
		s.young = make(map[uint64]string)
	}
	s.young[key] = name
	return name
}
