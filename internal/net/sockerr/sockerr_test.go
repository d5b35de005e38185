package sockerr

import (
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestSystemsAgree(t *testing.T) {
	for windows, unix := range map[syscall.Errno]syscall.Errno{
		10013: syscall.EACCES, 10024: syscall.EMFILE, 10047: syscall.EAFNOSUPPORT, 10048: syscall.EADDRINUSE,
		10049: syscall.EADDRNOTAVAIL, 10051: syscall.ENETUNREACH, 10053: syscall.EPIPE, 10054: syscall.ECONNRESET,
		10055: syscall.ENOBUFS, 10061: syscall.ECONNREFUSED, 10065: syscall.EHOSTUNREACH,
	} {
		err := fmt.Errorf("swim: %w", &net.OpError{Op: "dial", Err: os.NewSyscallError("connectex", windows)})
		if got := Of(err); got == Other || got != Of(unix) {
			t.Errorf("%d is of the kind %d, and %q of %d", windows, got, unix, Of(unix))
		}
	}
	for _, err := range []error{nil, io.EOF, syscall.EINVAL} {
		if got := Of(err); got != Other {
			t.Errorf("%v is of the kind %d", err, got)
		}
	}
}
