//go:build unix

package port

import (
	"math"
	"syscall"
)

// maxFiles returns the number of files that the process may have open.
func maxFiles() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}

// filesAreScarce reports whether the process had used up half of its files when a
// stream was opened. A new file gets the lowest free number.
func filesAreScarce(c *conn) (scarce bool) {
	socket := socketOf(c.Conn)
	if socket == nil {
		return false
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { scarce = int(fd) >= maxFiles()/2 })
	}
	return scarce
}
