// Package sockerr classifies the errors of sockets alike on all systems.
//
// The tables of all systems apply everywhere, since their numbers do not
// overlap. So tests on Linux cover Windows, and a transport in memory may return
// the constants of package syscall there.
package sockerr

import (
	"cmp"
	"errors"
	"syscall"
)

// Kind is the meaning of an error.
type Kind uint8

const (
	Other       Kind = iota
	Refused          // no process listens at the address
	Reset            // the connection was closed by the peer, or on the way
	Unreachable      // no route leads to the host
	Exhausted        // this host has no file descriptor or memory left
	NoAddress        // this host does not have the address, or has no free port
	InUse            // another socket has the address
	Denied           // this process may not use the address
	NoFamily         // this host lacks IPv4 or IPv6
	Oversized        // a datagram is larger than the buffer for it
)

// Of returns the kind of an error, which may be nil.
func Of(err error) Kind {
	number, _ := errors.AsType[syscall.Errno](err)
	return cmp.Or(posix[number], winsock[number])
}
