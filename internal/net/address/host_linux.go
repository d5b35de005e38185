package address

import "syscall"

// preferStable asks for a source that is no temporary IPv6 address (RFC 5014).
// Those expire within days.
func preferStable(_, _ string, c syscall.RawConn) error {
	const addrPreferences, preferPublic = 72, 2 // IPV6_ADDR_PREFERENCES, IPV6_PREFER_SRC_PUBLIC
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IPV6, addrPreferences, preferPublic) // fails for IPv4
	})
}
