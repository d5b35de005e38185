package port

import (
	"net"
	"syscall"
	"testing"
)

func TestFilesAreScarceFromHalfOfTheLimit(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	socket, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	if filesAreScarce(&conn{Conn: socket}) {
		t.Errorf("scarce with a limit of %d", maxFiles())
	}
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &usual)
	err = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 8, Max: usual.Max})
	if err != nil || !filesAreScarce(&conn{Conn: socket}) {
		t.Errorf("not scarce with a limit of 8: %v", err)
	}
}
