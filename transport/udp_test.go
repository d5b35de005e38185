package transport

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/net/address"
)

// TestUDPBinds listens in all ways there are and expects packets and streams at
// the address that Addr gives, and at loopback of the families bound to.
func TestUDPBinds(t *testing.T) {
	for _, c := range []struct {
		bind       string
		is4, is6   bool
		everywhere bool
	}{
		{bind: "127.0.0.1:0", is4: true},
		{bind: "127.0.0.2:0", is4: runtime.GOOS == "linux"},
		{bind: "localhost:0", is4: true},
		{bind: "[::ffff:127.0.0.1]:0", is4: true},
		{bind: `{{ "127.0.0.1" }}:0`, is4: true},
		{bind: "[::1]:0", is6: true},
		{bind: "0.0.0.0:0", is4: true, everywhere: true},
		{bind: "[::]:0", is4: runtime.GOOS != "openbsd", is6: true, everywhere: true},
		{bind: ":0", is4: true, everywhere: true},
	} {
		t.Run(c.bind, func(t *testing.T) {
			if c.is6 {
				needIPv6(t)
			} else if !c.is4 {
				t.Skip("this system has no such loopback address")
			}
			u := listenUDP(t, c.bind)
			bound, err := netip.ParseAddrPort(u.Addr())
			if err != nil || bound.Port() == 0 || bound.Addr().IsUnspecified() || bound.Addr().Is4In6() {
				t.Fatalf("Addr is %s", u.Addr())
			}
			reach := []string{u.Addr()}
			if c.everywhere {
				if c.is4 {
					reach = append(reach, netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), bound.Port()).String())
				}
				if c.is6 {
					reach = append(reach, netip.AddrPortFrom(netip.IPv6Loopback(), bound.Port()).String())
				}
			} else if !bound.Addr().IsLoopback() {
				t.Fatalf("Addr is %s", u.Addr())
			}
			for _, addr := range reach {
				exchange(t, u, addr)
			}
		})
	}
}

// exchange lets u talk with itself at one of its addresses.
func exchange(t *testing.T, u *UDP, addr string) {
	t.Helper()
	if err := u.WritePacket([]byte("hello"), addr); err != nil {
		t.Fatal(err)
	}
	buf := make([]byte, 8)
	n, from, err := u.ReadPacket(buf)
	if err != nil || string(buf[:n]) != "hello" || from != addr {
		t.Errorf("got %q from %s, %v; want it from %s", buf[:n], from, err, addr)
	}
	out, err := u.DialStream(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	in, err := u.AcceptStream()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
}

func TestUDPStreamsComeFromTheBoundAddress(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has all of 127.0.0.0/8")
	}
	a, b := listenUDP(t, "127.0.0.2:0"), listenUDP(t, "127.0.0.3:0")
	_, in := openStream(t, a, b)
	if from := in.RemoteAddr().(*net.TCPAddr).IP.String(); from != "127.0.0.2" {
		t.Errorf("the stream came from %s, want 127.0.0.2", from)
	}
}

func TestUDPRefusesAddresses(t *testing.T) {
	u := listenUDP(t, "0.0.0.0:0")
	for _, to := range []string{
		"", "localhost:7946", "127.0.0.1", "127.0.0.1:", "127.0.0.1:port", "127.0.0.1:65536", "127.0.0.1:-1",
		"127.1:7946", "::1:7946", "[::1]", "[127.0.0.1]:7946", " 127.0.0.1:7946", "127.0.0.1:7946\n", "\xff\x00",
		"127.0.0.1:0", "0.0.0.0:7946", "[::]:7946", "224.0.0.1:7946", "[ff02::1]:7946", "255.255.255.255:7946",
		"[::ffff:224.0.0.1]:7946", "[fe80::1%]]:7946", "[fe80::1%a\n]:7946", strings.Repeat("1", 1000),
	} {
		err := u.WritePacket([]byte("x"), to)
		if !errors.Is(err, address.ErrInvalid) || !strings.HasPrefix(err.Error(), "swim: ") {
			t.Errorf("packet to %q: %v", to, err)
		}
		if _, err := u.DialStream(t.Context(), to); !errors.Is(err, address.ErrInvalid) {
			t.Errorf("stream to %q: %v", to, err)
		}
	}
}

// TestUDPSendsNoBroadcast: which address is a network's broadcast address only
// the system knows, so it is the one to refuse it.
func TestUDPSendsNoBroadcast(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has a broadcast address on loopback")
	}
	u := listenUDP(t, "0.0.0.0:0")
	if err := u.WritePacket([]byte("x"), "127.255.255.255:7946"); !errors.Is(err, os.ErrPermission) {
		t.Errorf("sent to all of 127.0.0.0/8: %v", err)
	}
}

// TestUDPGoesOnAfterUndeliverablePackets sends to an unused port. Systems
// report that with a later call.
func TestUDPGoesOnAfterUndeliverablePackets(t *testing.T) {
	u, gone := listenUDP(t, "127.0.0.1:0"), listenUDP(t, "127.0.0.1:0")
	gone.Close()
	for range 100 {
		_ = u.WritePacket([]byte("anybody?"), gone.Addr())
	}
	for u.WritePacket([]byte("me"), u.Addr()) != nil {
	}
	buf := make([]byte, 8)
	for {
		n, from, err := u.ReadPacket(buf)
		if errors.Is(err, net.ErrClosed) {
			t.Fatal(err)
		}
		if err == nil {
			if string(buf[:n]) != "me" || from != u.Addr() {
				t.Errorf("got %q from %s", buf[:n], from)
			}
			return
		}
	}
}

// The timer of a deadline would wake an idle process.
func TestUDPWritesWithoutDeadline(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("each write needs a deadline on Windows")
	}
	to := listenUDP(t, "127.0.0.1:0")
	for _, bind := range []string{"127.0.0.1:0", "0.0.0.0:0", ":0"} {
		u := listenUDP(t, bind)
		u.udp.SetWriteDeadline(time.Now().Add(-time.Second)) // of a write that had to wait
		if err := u.WritePacket([]byte(bind), to.Addr()); err != nil {
			t.Fatal(err)
		}
		buf := make([]byte, 32)
		if n, _, err := to.ReadPacket(buf); err != nil || string(buf[:n]) != bind {
			t.Errorf("from %s: got %q, %v", bind, buf[:n], err)
		}
		if u.deadline.Load() != 0 {
			t.Errorf("from %s: a deadline was set", bind)
		}
	}
}

// The deadline of writes that may wait is set only when it is near.
func TestUDPWriteDeadline(t *testing.T) {
	u := listenUDP(t, "127.0.0.1:0")
	synctest.Test(t, func(t *testing.T) {
		u.born = time.Now()
		for _, step := range []struct{ after, ahead time.Duration }{
			{0, maxWriteBlock},
			{maxWriteBlock / 4, maxWriteBlock * 3 / 4},
			{maxWriteBlock / 4, maxWriteBlock},
			{time.Hour, maxWriteBlock},
		} {
			time.Sleep(step.after)
			u.extendDeadline()
			if ahead := u.writableFor(); ahead != step.ahead {
				t.Errorf("after %v the deadline is %v ahead, want %v", step.after, ahead, step.ahead)
			}
		}
	})
}

func TestZeroUDPIsClosed(t *testing.T) {
	var u UDP
	for name, err := range map[string]error{
		"ReadPacket":   second(u.ReadPacket(make([]byte, 8))),
		"WritePacket":  u.WritePacket(nil, "127.0.0.1:7946"),
		"DialStream":   last(u.DialStream(t.Context(), "127.0.0.1:7946")),
		"AcceptStream": last(u.AcceptStream()),
	} {
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := u.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
}
