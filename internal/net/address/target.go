package address

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// Target parses the "ip:port" that a packet or stream goes to. It allocates
// only for errors, which wrap [ErrInvalid].
//
// These addresses come from other members. Target therefore rejects those that
// would turn one packet into many, and those that mean "this machine" on each
// machine.
func Target(s string) (netip.AddrPort, error) {
	a, err := netip.ParseAddrPort(s)
	if err != nil {
		return a, fmt.Errorf("%w %q: want ip:port, such as 127.0.0.1:7946 or [::1]:7946", ErrInvalid, s)
	}
	ip := a.Addr().Unmap()
	if !validZone(ip.Zone()) {
		return a, fmt.Errorf("%w %q: %w", ErrInvalid, s, errZone)
	}
	if kind := notUnicast(ip); kind != "" {
		return a, fmt.Errorf("%w %q: cannot send to %s", ErrInvalid, s, kind)
	}
	if a.Port() == 0 {
		return a, fmt.Errorf("%w %q: cannot send to port 0", ErrInvalid, s)
	}
	return netip.AddrPortFrom(ip, a.Port()), nil
}

// FromLink returns the address that a socket bound to own sends to. A link-local
// address has the name of an interface in it. The peer that announced the address
// may have another name for the network that own belongs to.
func FromLink(to netip.AddrPort, own netip.Addr) netip.AddrPort {
	if own.Zone() == "" || !to.Addr().IsLinkLocalUnicast() {
		return to
	}
	return netip.AddrPortFrom(to.Addr().WithZone(own.Zone()), to.Port())
}

var limitedBroadcast = netip.AddrFrom4([4]byte{255, 255, 255, 255})

// notUnicast returns the kind of an address that cannot belong to a peer, or ""
// for all others.
func notUnicast(ip netip.Addr) string {
	switch {
	case ip.IsUnspecified():
		return "the unspecified address"
	case ip.IsMulticast():
		return "a multicast address"
	case ip == limitedBroadcast:
		return "the broadcast address"
	}
	return ""
}

// parseIP parses an address without a port.
func parseIP(s string) (netip.Addr, error) {
	ip, err := netip.ParseAddr(s)
	if err == nil && !validZone(ip.Zone()) {
		err = errZone
	}
	return ip.Unmap(), err
}

var errZone = errors.New("the zone is not the name of an interface")

// validZone reports whether an interface can have this name. netip accepts any
// bytes as a zone, including those that separate an address from its port.
func validZone(zone string) bool {
	return !strings.ContainsFunc(zone, func(r rune) bool { return r < ' ' || r == 0x7f || strings.ContainsRune("[]%", r) })
}

func parsePort(s string) (uint16, error) {
	n, err := strconv.ParseUint(s, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("port %q is not a number from 0 to 65535", s)
	}
	return uint16(n), nil
}
