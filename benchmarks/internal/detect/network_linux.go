package detect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// The roles of this program in a network of its own.
const (
	trialRole   = "network trial"
	networkRole = "network"
)

// EnterNetwork continues this program in a network of its own, in which it is
// root, and reports whether the system has allowed that.
func EnterNetwork() bool {
	if role := harness.Role(); role == trialRole || role == networkRole {
		if err := startLoopback(); err != nil {
			report.Exit(err)
		}
		if role == trialRole {
			harness.Print(true)
			os.Exit(0)
		}
		return true
	}
	// Some systems create a namespace of users, and then deny all rights in it.
	// Root needs none.
	var g harness.Group
	defer g.Kill()
	for _, namespaces := range []harness.Namespaces{harness.Users | harness.Network, harness.Network} {
		works := false
		p, err := g.Start(harness.Spec{Role: trialRole, Namespaces: namespaces, Line: harness.JSON(func(ok bool) { works = ok })})
		if err == nil && g.Stop(context.Background(), formTime, p) == nil && works {
			_ = harness.Enter(networkRole, namespaces) // returns only if it fails
		}
	}
	return false
}

func startLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	request, err := unix.NewIfreq("lo")
	if err == nil {
		request.SetUint16(unix.IFF_UP)
		err = unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, request)
	}
	return errors.Join(err, unix.Close(fd))
}

// CanVanish returns an error if [Vanish] does not work on this system.
func CanVanish() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return errors.Join(silence(fd), unix.Close(fd))
}

// silenceSockets lets all sockets of this process drop the packets that arrive.
func silenceSockets() error {
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return err
	}
	for _, file := range files {
		fd, err := strconv.Atoi(file.Name())
		if err != nil {
			return err
		}
		if err := silence(fd); err != nil && !errors.Is(err, unix.ENOTSOCK) && !errors.Is(err, unix.EBADF) {
			return err
		}
	}
	return nil
}

// silence attaches a filter that drops all packets. It runs before TCP, so the
// kernel sends no SYN-ACK, ACK or RST, and since the port stays open no ICMP.
// For TCP, some kernels require the rights that [EnterNetwork] gives.
func silence(fd int) error {
	dropAll := []unix.SockFilter{{Code: unix.BPF_RET | unix.BPF_K, K: 0}}
	err := unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 1, Filter: &dropAll[0]})
	if err != nil {
		return fmt.Errorf("attaching a socket filter: %w", err)
	}
	return nil
}
