package quic

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
)

// With IP_RECVERR, Linux queues the ICMP errors of an unconnected socket; see
// ip(7). It also fails the next read or send with each of them, whatever the
// address, and such a send has sent nothing.

// listenForErrors reports whether the socket gets ICMP errors from now on.
func (s *socket) listenForErrors() (hears bool) {
	s.control(func(fd int) {
		// A socket for both families needs both options.
		hears = syscall.SetsockoptInt(fd, syscall.SOL_IP, syscall.IP_RECVERR, 1) == nil
		if hears && s.LocalAddr().(*net.UDPAddr).IP.To4() == nil {
			_ = syscall.SetsockoptInt(fd, syscall.SOL_IPV6, syscall.IPV6_RECVERR, 1)
		}
	})
	return hears
}

// icmpErrors has the errors into which Linux translates ICMP messages.
var icmpErrors = []syscall.Errno{
	syscall.ECONNREFUSED, syscall.EHOSTUNREACH, syscall.ENETUNREACH, syscall.EHOSTDOWN, syscall.ENONET,
	syscall.ENOPROTOOPT, syscall.EMSGSIZE, syscall.EOPNOTSUPP, syscall.EPROTO, syscall.EACCES,
}

// maxErrorsAtOnce is the maximum number of errors that one call takes, so that a
// flood does not hold it. The rest fails the next call.
const maxErrorsAtOnce = 256

// takeErrors empties the queue after a call has failed with err, since the queue
// uses the buffer for packets. It reports whether err may be that of an earlier
// packet.
func (s *socket) takeErrors(err error) (earlier bool) {
	if err == nil || !s.hearsErrors {
		return false
	}
	s.control(func(fd int) {
		var quoted [headBytes]byte
		var oob [256]byte
		for range maxErrorsAtOnce {
			n, oobn, _, to, err := syscall.Recvmsg(fd, quoted[:], oob[:], syscall.MSG_ERRQUEUE|syscall.MSG_DONTWAIT)
			if err != nil {
				return
			}
			if isRefusal(oob[:oobn]) {
				s.refused(addrOf(to), quoted[:n])
			}
		}
	})
	errno, _ := errors.AsType[syscall.Errno](err)
	return slices.Contains(icmpErrors, errno)
}

// isRefusal reports whether control messages have a sock_extended_err, which
// begins with the errno, for a closed port.
func isRefusal(oob []byte) bool {
	messages, _ := syscall.ParseSocketControlMessage(oob)
	return slices.ContainsFunc(messages, func(m syscall.SocketControlMessage) bool {
		h := m.Header
		isError := h.Level == syscall.SOL_IP && h.Type == syscall.IP_RECVERR || h.Level == syscall.SOL_IPV6 && h.Type == syscall.IPV6_RECVERR
		return isError && len(m.Data) >= 4 && syscall.Errno(binary.NativeEndian.Uint32(m.Data)) == syscall.ECONNREFUSED
	})
}

// addrOf returns an address in the form of addrPort.
func addrOf(a syscall.Sockaddr) netip.AddrPort {
	switch a := a.(type) {
	case *syscall.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))
	case *syscall.SockaddrInet6:
		ip := netip.AddrFrom16(a.Addr).Unmap()
		if a.ZoneId != 0 {
			if link, err := net.InterfaceByIndex(int(a.ZoneId)); err == nil {
				ip = ip.WithZone(link.Name)
			}
		}
		return netip.AddrPortFrom(ip, uint16(a.Port))
	}
	return netip.AddrPort{}
}

// control calls f with the descriptor, unless the socket is closed.
func (s *socket) control(f func(fd int)) {
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { f(int(fd)) })
	}
}
