package quic

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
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

// rationedPort closes a UDP port for one packet of a peer, as Linux's limit on
// ICMP errors makes it look between hosts. A connected socket takes no packet of
// another source, so the port stays taken meanwhile.
func rationedPort(t *testing.T, from *Transport, addr string) {
	local := must(net.ResolveUDPAddr("udp", addr))
	var port *net.UDPConn
	await(t, "the port is free", func() bool { // a parallel test may have it for a moment
		port, _ = net.DialUDP("udp", local, local)
		return port != nil
	})
	must(from.socket.WriteTo(make([]byte, headBytes), local))
	_ = port.Close()
	silentSocket(t, addr)
}

func TestOneRefusalIsEnough(t *testing.T) {
	t.Parallel()
	for _, bind := range []string{"127.0.0.1:0", ":0"} {
		a, b := listen(t, "a", at(bind)), listen(t, "b")
		watch, _ := pipe(t, a, b)
		kill(b)
		port := silentSocket(t, b.Addr())
		other := listen(t, "other")
		write(t, other, "127.0.0.1:"+strconv.Itoa(int(addrPort(a.socket.LocalAddr()).Port())), "comes after the last packet")
		read(t, a)
		_ = port.Close()
		rationedPort(t, a, b.Addr())
		if err := readErr(watch); err != errPortClosed {
			t.Fatalf("%s: Read: %v, want a closed port", bind, err)
		}
		a.mu.Lock()
		a.retryRefused(netip.MustParseAddrPort(b.Addr()), nil) // a stall of the machine may outlast refusalHolds
		a.mu.Unlock()
		if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("%s: DialStream: %v, want a refusal", bind, err)
		}
	}
}

func TestRefusalDoesNotEndALivingConnection(t *testing.T) {
	t.Parallel()
	if !hunting() {
		t.Skip("a stall of the machine looks like the silence of the peer")
	}
	a, b := listen(t, "a"), listen(t, "b")
	pipe(t, a, b)
	c := currentOf(a, b.Addr())
	a.noteRefusal(c.addr, false)
	if <-time.After(stallFactor * leastPatience); c.hasEnded() {
		t.Error("one rejected packet has ended the connection")
	}
}

func TestRefusalHasToQuoteAPacket(t *testing.T) {
	t.Parallel()
	a, port := listen(t, "a", patient), silentSocket(t, "127.0.0.1:0")
	addr, sent := addrPort(port.LocalAddr()), make([]byte, 2048)
	write(t, a, addr.String(), "hello")
	must(port.Read(sent))
	other := slices.Clone(sent)
	other[headBytes-1]++
	for _, quoted := range [][]byte{nil, other} {
		if a.checkRefusal(addr, quoted); a.Stats().Dials != 1 {
			t.Fatalf("a refusal of %d wrong bytes has ended the dial", len(quoted))
		}
	}
	await(t, "it knocks", func() bool { return must(port.Read(other)) == 1 })
	if a.checkRefusal(addr, sent); a.Stats().Dials != 0 {
		t.Error("a true refusal has not ended the dial")
	}
}

func TestRefusalDoesNotCostTheNextPacket(t *testing.T) {
	t.Parallel()
	closed := silentSocket(t, "127.0.0.1:0")
	must(0, closed.Close())
	refusals, receiver := 0, silentSocket(t, "127.0.0.1:0")
	s := newSocket(silentSocket(t, "127.0.0.1:0"), func(netip.AddrPort, []byte) { refusals++ })
	for range 10 {
		must(s.WriteTo([]byte{0}, closed.LocalAddr()))
		_, _, _ = s.WriteMsgUDP([]byte{0}, nil, receiver.LocalAddr().(*net.UDPAddr))
		_ = receiver.SetDeadline(time.Now().Add(patience))
		must(receiver.Read(make([]byte, 1)))
	}
	if refusals == 0 || s.unsent.Load() != 0 {
		t.Errorf("%d refusals and %d unsent packets, want some and none", refusals, s.unsent.Load())
	}
}

// Other systems depend on it.
func TestKnockFindsAClosedPort(t *testing.T) {
	t.Parallel()
	closed := silentSocket(t, "127.0.0.1:0")
	must(0, closed.Close())
	addr := addrPort(closed.LocalAddr())
	d := &dial{addr: addr, cancel: func(error) {}, done: make(chan struct{})}
	deaf := &Transport{
		socket: &socket{UDPConn: silentSocket(t, "127.0.0.1:0")}, closing: t.Context(),
		dials: map[netip.AddrPort]*dial{addr: d}, failures: make(map[netip.AddrPort]failure),
	}
	if deaf.knock(addr); d.err != errRefused {
		t.Errorf("the dial has the result %v, want a refusal", d.err)
	}
}

// The response to an unknown version repeats the connection IDs of the packet.
func TestRefusalOfAnEchoDoesNotCount(t *testing.T) {
	t.Parallel()
	a, port := listen(t, "a", patient), silentSocket(t, "127.0.0.1:0")
	addr, p := addrPort(port.LocalAddr()), make([]byte, 1200)
	copy(p, "\xc0\x0a\x0a\x0a\x0a\x1401234567890123456789\x1401234567890123456789")
	must(port.WriteTo(p, a.socket.LocalAddr()))
	_ = port.SetDeadline(time.Now().Add(patience))
	echo := p[:must(port.Read(p))]
	write(t, a, addr.String(), "hello")
	if a.checkRefusal(addr, echo); a.Stats().Dials != 1 {
		t.Errorf("a refusal of %q has ended the dial", echo)
	}
	short := []byte("\x4001234567890123456789 is the ID of the receiver")
	if a.socket.heads.add(addr, short); a.socket.heads.has(addr, short[:21]) {
		t.Error("the connection ID is enough for a refusal")
	}
}
