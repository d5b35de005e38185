package quic

import (
	"context"
	"flag"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// After shutdown(2) each send fails, and the socket still receives.
func TestFailedSendKeepsTheStream(t *testing.T) {
	t.Parallel()
	a, b, c := listen(t, "a"), listen(t, "b"), listen(t, "c")
	out, in := pipe(t, a, b)
	must(0, must(a.socket.SyscallConn()).Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_WR) }))
	must(out.Write([]byte("x")))
	await(t, "the send is counted and repeated", func() bool { return a.Stats().Unsent > 1 })
	must(in.Write([]byte("y")))
	if err := readErr(out); err != nil {
		t.Errorf("the stream has ended: %v", err)
	}
	await(t, "a dial names the error", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		_, err := a.DialStream(ctx, c.Addr())
		return strings.Contains(err.Error(), syscall.EPIPE.Error())
	})
}

func TestErrorsThatQUICHasToSee(t *testing.T) {
	s, to := new(socket), new(net.UDPAddr)
	for _, errno := range []syscall.Errno{syscall.EPERM, syscall.ENOBUFS, syscall.ENETUNREACH, syscall.EMSGSIZE, syscall.EIO} {
		err := os.NewSyscallError("sendmsg", errno)
		if s.sent(to, nil, err) != nil || (s.sent(to, segmentOption, err) != nil) != (errno == syscall.EIO) || !s.retriesRead(err) {
			t.Errorf("%v: want a lost packet, except for EIO with GSO", err)
		}
	}
	if s.sent(to, nil, net.ErrClosed) == nil || s.retriesRead(net.ErrClosed) || s.retriesRead(os.ErrDeadlineExceeded) {
		t.Error("the end of the socket is hidden")
	}
}

var lossTime = flag.Duration("loss", 0, "the duration of TestLossAtTheSender, which needs unshare, ip and nft")

// The firewall of the sender drops a tenth of the packets, so their system calls
// fail. The test calls itself in a network namespace.
func TestLossAtTheSender(t *testing.T) {
	if *lossTime == 0 {
		t.Skip("runs with -loss 5m")
	}
	const inside = "inside-namespace"
	if flag.Arg(0) != inside {
		const rules = "table inet loss { chain c { type filter hook output priority 0; numgen random mod 10 0 drop; }; }"
		out, err := exec.Command("unshare", "-rn", "sh", "-ec", `ip link set lo up; nft "$0"; exec "$@"`, rules,
			os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$", "-loss", lossTime.String(), inside).CombinedOutput()
		if t.Logf("%s", out); err != nil {
			t.Error(err)
		}
		return
	}
	const size = 5
	nodes := make(map[*Transport]*swim.Node)
	var seeds []string
	for i := range size {
		name := "node-" + strconv.Itoa(i)
		tr := listen(t, name)
		nodes[tr] = must(swim.Start(swim.Config{Name: name, Transport: tr, Seeds: seeds, Logger: slog.New(slog.DiscardHandler)}))
		defer nodes[tr].Close()
		seeds = []string{tr.Addr()}
	}
	<-time.After(*lossTime)
	for tr, n := range nodes {
		s, q := n.Stats(), tr.Stats()
		t.Logf("%s: %d members, %d failures, %d suspicions, %d connections opened, %d packets unsent",
			n.Local().Name, len(n.Members()), s.Changes[swim.EventFailed], s.Protocol.Suspicions, q.Opened, q.Unsent)
		if len(n.Members()) != size || s.Changes[swim.EventFailed] != 0 || q.Unsent == 0 {
			t.Error("want all members, no failure, and unsent packets")
		}
	}
}
