package sockerr

import "syscall"

// posix has the errors of Linux, macOS and the BSDs.
var posix = map[syscall.Errno]Kind{
	syscall.ECONNREFUSED:  Refused,
	syscall.ECONNRESET:    Reset,
	syscall.EPIPE:         Reset,
	syscall.EHOSTUNREACH:  Unreachable,
	syscall.ENETUNREACH:   Unreachable,
	syscall.EMFILE:        Exhausted,
	syscall.ENFILE:        Exhausted,
	syscall.ENOBUFS:       Exhausted,
	syscall.ENOMEM:        Exhausted,
	syscall.EADDRNOTAVAIL: NoAddress,
	syscall.EADDRINUSE:    InUse,
	syscall.EACCES:        Denied,
	syscall.EAFNOSUPPORT:  NoFamily,
}
