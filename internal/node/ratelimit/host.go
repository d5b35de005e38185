package ratelimit

import (
	"hash/maphash"

	"github.com/swim-go/swim/internal/net/netaddr"
)

// The kinds of addresses. They are part of the hash, so that no name has the
// same hash as an address.
const (
	hostIPv4 = iota + 1
	hostIPv6
)

// hashHost returns the hash of the host of a source. The source comes from the
// transport and not from a packet, so its notation is that of netip.AddrPort,
// or one of the transport's own.
func hashHost(seed maphash.Seed, source string) uint64 {
	network := netaddr.NetworkOf(source)
	if !network.IP.IsValid() {
		return maphash.String(seed, network.Name)
	}
	var key [9]byte
	if network.IP.Is4() {
		ip := network.IP.As4()
		key[0] = hostIPv4
		copy(key[1:], ip[:])
	} else {
		ip := network.IP.As16()
		key[0] = hostIPv6
		copy(key[1:], ip[:8])
	}
	return maphash.Bytes(seed, key[:])
}
