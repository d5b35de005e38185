package transport

import (
	"net"
	"net/netip"
	"syscall"
)

// refuseBroadcast disables broadcasts, which Go enables for every datagram
// socket. A node sends to the addresses that members advertise. If one of them
// was the broadcast address of a network, each probe would reach all of its
// machines.
func refuseBroadcast(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(syscall.Handle(fd), syscall.SOL_SOCKET, syscall.SO_BROADCAST, 0)
	})
}

func choosePortLater(_, _ string, _ syscall.RawConn) error { return nil }

// immediate sends nothing on Windows, where any write to a socket of package net
// may wait.
type immediate struct{}

func newImmediate(*net.UDPConn) *immediate { return nil }

func (*immediate) send([]byte, netip.AddrPort) bool { return false }
