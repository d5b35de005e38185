//go:build !linux

package address

import "syscall"

func preferStable(_, _ string, _ syscall.RawConn) error { return nil }
