//go:build unix

package transport

import (
	"net"
	"net/netip"
	"runtime"
	"sync"
	"syscall"
)

// refuseBroadcast disables broadcasts, which Go enables for every datagram
// socket. A node sends to the addresses that members advertise. If one of them
// was the broadcast address of a network, each probe would reach all of its
// machines.
func refuseBroadcast(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_BROADCAST, 0)
	})
}

// choosePortLater lets Linux choose the port of a stream when it knows the
// destination. Otherwise it searches for a port that no other connection has, which
// takes long among thousands, and fails when all are in use.
func choosePortLater(_, _ string, c syscall.RawConn) error {
	const bindAddressNoPort = 24 // IP_BIND_ADDRESS_NO_PORT
	if runtime.GOOS != "linux" {
		return nil
	}
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, bindAddressNoPort, 1)
	})
}

// immediate sends datagrams that find room in the socket at once. A write of
// package net may wait, so it needs a deadline, and the timer of that wakes the
// process when it expires. An idle node would wake a second time for each packet.
type immediate struct {
	socket syscall.RawConn
	ipv4   bool             // the family of the socket
	call   func(fd uintptr) // sendto, bound once so that send does not allocate

	// mu guards the arguments and the result of call.
	mu     sync.Mutex
	packet []byte
	to4    syscall.SockaddrInet4
	to6    syscall.SockaddrInet6
	err    error
}

// newImmediate returns nil if the socket does not tell its family.
func newImmediate(c *net.UDPConn) *immediate {
	socket, err := c.SyscallConn()
	if err != nil {
		return nil
	}
	var own syscall.Sockaddr
	if socket.Control(func(fd uintptr) { own, err = syscall.Getsockname(int(fd)) }) != nil || err != nil {
		return nil
	}
	s := &immediate{socket: socket}
	_, s.ipv4 = own.(*syscall.SockaddrInet4)
	s.call = s.sendto
	return s
}

// send reports whether p was sent. Otherwise the caller uses package net, which
// waits, knows the zones of addresses, and explains errors.
func (s *immediate) send(p []byte, to netip.AddrPort) bool {
	ip := to.Addr()
	if s == nil || ip.Zone() != "" || s.ipv4 && !ip.Is4() {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ipv4 {
		s.to4.Addr, s.to4.Port = ip.As4(), int(to.Port())
	} else {
		s.to6.Addr, s.to6.Port = ip.As16(), int(to.Port())
	}
	s.packet = p
	err := s.socket.Control(s.call) // Write would fail at an old deadline
	s.packet = nil
	return err == nil && s.err == nil
}

func (s *immediate) sendto(fd uintptr) {
	if s.ipv4 {
		s.err = syscall.Sendto(int(fd), s.packet, 0, &s.to4)
	} else {
		s.err = syscall.Sendto(int(fd), s.packet, 0, &s.to6)
	}
}
