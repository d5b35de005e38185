package swimtest

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

func packetsUnaltered(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	var sent [][]byte
	for _, n := range []int{1, 2, 60, 512, 1000, 1399, 1400} {
		sent = append(sent, pattern(n))
	}
	// Bytes that a transport may take for padding, a delimiter or an escape.
	for _, edge := range []string{"\x00", "\xff", "\x80", " ", "\r\n", "\\", "="} {
		run := bytes.Repeat([]byte(edge), 3)
		sent = append(sent, slices.Concat(run, pattern(20), run, pattern(21), run))
	}
	sent = append(sent, make([]byte, 16), make([]byte, fullPacket))
	for i, p := range sent {
		b.arrives(t, "a packet", func() error { return a.WritePacket(p, b.Addr()) }, func(r received) bool {
			which := sameAsOne(r.data, sent)
			if which < 0 {
				t.Fatalf("a packet of %d bytes arrived that was not sent: %.60q; the last had %d: %.60q", len(r.data), r.data, len(p), p)
			}
			return which == i
		})
	}
}

// Only the node can tell a repeated packet from a new one with the same bytes.
func equalPacketsArrive(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	for _, label := range []string{"a packet", "a packet that equals the one before", "a packet that equals the two before"} {
		b.arrives(t, label,
			func() error { return a.WritePacket([]byte("again"), b.Addr()) },
			func(r received) bool { return string(r.data) == "again" })
	}
}

// A node also sends packets to its own address, to check that it can receive.
func packetsReachAddr(t testing.TB, listen network) {
	a, b, c := open(t, listen), open(t, listen), open(t, listen)
	if a.Addr() == b.Addr() || b.Addr() == c.Addr() || a.Addr() == c.Addr() {
		t.Fatalf("three transports have the addresses %q, %q and %q", a.Addr(), b.Addr(), c.Addr())
	}
	for _, to := range []*inbox{a, b, c} {
		for _, from := range []*inbox{a, b, c} {
			to.deliver(t, from, to.Addr(), "from "+from.Addr()+" to "+to.Addr())
		}
	}
}

func addrIsConstant(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	was := a.Addr()
	a.deliver(t, b, was, "hello")
	b.deliver(t, a, b.Addr(), "hello")
	if now := a.Addr(); now != was {
		t.Errorf("Addr was %q, and is %q after some packets", was, now)
	}
	_ = a.Close()
	if now := a.Addr(); now != was {
		t.Errorf("Addr was %q, and is %q after Close", was, now)
	}
}

func readWaits(t testing.TB, listen network) {
	a, b := listen(), listen()
	type read struct {
		n   int
		err error
	}
	reads := make(chan read, 1)
	go safely(t, func() {
		p := make([]byte, largest)
		for {
			n, _, err := a.ReadPacket(p)
			if err == nil || errors.Is(err, net.ErrClosed) {
				reads <- read{n, err}
				return
			}
		}
	})
	select {
	case r := <-reads:
		t.Fatalf("ReadPacket returned %d bytes, %v, before a packet was sent", r.n, r.err)
	case <-time.After(quiet):
	}
	defer repeat(t, func() { _ = b.WritePacket([]byte("hello"), a.Addr()) })()
	select {
	case r := <-reads:
		if r.err != nil || r.n != len("hello") {
			t.Fatalf("ReadPacket returned %d bytes, %v, for a packet of 5", r.n, r.err)
		}
	case <-time.After(waitLimit):
		t.Fatalf("ReadPacket did not return within %v, while packets were sent", waitLimit)
	}
}

// readCopies reads two packets into buffers with more capacity than length.
func readCopies(t testing.TB, listen network) {
	const room, text, other = 64, "the first", "the second"
	a, b := listen(), listen()
	var bufs [2][room + 8]byte
	defer repeat(t, func() {
		_ = a.WritePacket([]byte(text), b.Addr())
		_ = a.WritePacket([]byte(other), b.Addr())
	})()
	var got [2]string
	for i := range bufs {
		buf := &bufs[i]
		for j := range buf {
			buf[j] = 0xaa
		}
		n := ends(t, "ReadPacket", func() int { return mustRead(t, b, buf[:room]) })
		got[i] = string(buf[:max(0, min(n, room))])
		if got[i] != text && got[i] != other {
			t.Fatalf("ReadPacket returned %d bytes, and p contains %q; %q and %q were sent", n, got[i], text, other)
		}
		if !bytes.Equal(buf[room:], bytes.Repeat([]byte{0xaa}, 8)) {
			t.Errorf("ReadPacket wrote beyond p")
		}
	}
	if string(bufs[0][:len(got[0])]) != got[0] {
		t.Errorf("the content of p changed with the next packet")
	}
}

// mustRead reads the next packet and skips temporary errors. It fails t and
// returns 0 if there is no packet.
func mustRead(t testing.TB, tr swim.Transport, p []byte) int {
	for range maxErrors {
		n, _, err := tr.ReadPacket(p)
		if err == nil {
			return n
		}
		if errors.Is(err, net.ErrClosed) {
			t.Errorf("ReadPacket: %v", err)
			return 0
		}
	}
	t.Errorf("ReadPacket failed %d times in a row", maxErrors)
	return 0
}

// repeat calls f every few milliseconds until stop is called.
func repeat(t testing.TB, f func()) (stop func()) {
	ended, done := make(chan struct{}), make(chan struct{})
	go safely(t, func() {
		defer close(done)
		tick := time.NewTicker(resend / 4)
		defer tick.Stop()
		for {
			f()
			select {
			case <-tick.C:
			case <-ended:
				return
			}
		}
	})
	return func() { close(ended); <-done }
}

func readReturnsSender(t testing.TB, listen network) {
	a, b, c := open(t, listen), open(t, listen), open(t, listen)
	fromA := c.deliver(t, a, c.Addr(), "request of a").from
	fromB := c.deliver(t, b, c.Addr(), "request of b").from
	a.deliver(t, c, fromA, "response to a")
	b.deliver(t, c, fromB, "response to b")
	noteOtherSource(t, a.Transport, fromA)
}

// readWritesAddrAlike finds a sender's address in another notation, such as
// IPv4 in IPv6. Nodes compare addresses as strings. A transport over
// connections may return an address with another port, which is not compared.
func readWritesAddrAlike(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	from := b.deliver(t, a, b.Addr(), "hello").from
	sender, err := netip.ParseAddrPort(from)
	if err != nil {
		return // the transport has its own notation, in which equal addresses may differ
	}
	announced, err := netip.ParseAddrPort(a.Addr())
	if err == nil && sender.Addr().Unmap() == announced.Addr().Unmap() && sender.Port() == announced.Port() && from != a.Addr() {
		t.Errorf("ReadPacket returns %q for a sender whose Addr is %q", from, a.Addr())
	}
}

func readTruncates(t testing.TB, listen network) {
	const long, next, room = "longer than that", "next", 8
	a, b := listen(), listen()
	defer repeat(t, func() {
		_ = a.WritePacket([]byte(long), b.Addr())
		_ = a.WritePacket([]byte(next), b.Addr())
	})()
	end := time.Now().Add(waitLimit)
	for seen := make(map[string]bool); len(seen) < 2; {
		if time.Now().After(end) {
			t.Fatalf("ReadPacket into %d bytes never returned the beginning of %q", room, long)
		}
		var buf [room + 8]byte
		n := ends(t, "ReadPacket", func() int { return mustRead(t, b, buf[:room]) })
		if t.Failed() {
			return
		}
		switch got := string(buf[:min(n, len(buf))]); {
		case n == room && got == long[:room], got == next:
			seen[got] = true
		default:
			t.Fatalf("ReadPacket into %d bytes returned %d, %q, for the packet %q", room, n, got, long)
		}
		if runtime.GOOS == "windows" && seen[next] {
			return // there, a truncated packet is a temporary error
		}
	}
}

// Some systems report a packet that could not be delivered as an error of the
// next read.
func readAfterPeerIsGone(t testing.TB, listen network) {
	a, b, gone := open(t, listen), open(t, listen), open(t, listen)
	gone.deliver(t, a, gone.Addr(), "while it was there")
	_ = gone.Close()
	defer repeat(t, func() { _ = a.WritePacket([]byte("lost"), gone.Addr()) })()
	a.deliver(t, b, a.Addr(), "at once")
	time.Sleep(quiet)
	a.deliver(t, b, a.Addr(), "a moment later")
}

func writeRetainsNothing(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	const n = 100
	send := func() error {
		p := pattern(n)
		err := a.WritePacket(p, b.Addr())
		clear(p)
		return err
	}
	b.arrives(t, "a packet", send, func(r received) bool {
		if !bytes.Equal(r.data, pattern(n)) {
			t.Fatalf("a change of p after WritePacket had returned arrived with the packet")
		}
		return true
	})
}

const (
	// longWrite is more than a WritePacket that does not block takes on a
	// busy machine.
	longWrite = 10 * time.Second
	// writing is the time for which packets are sent to a receiver that
	// does not read, and mostWrites their maximum number. That is more than
	// the buffers of a system hold.
	writing    = 150 * time.Millisecond
	mostWrites = 20_000
)

func writeDoesNotBlock(t testing.TB, listen network) {
	a, b := listen(), listen() // b is not read
	p := pattern(1400)
	var longest time.Duration
	within(t, 2*longWrite, "WritePacket to a transport that is not read", func() {
		start := time.Now()
		for n := 0; n < mostWrites && time.Since(start) < writing; n++ {
			before := time.Now()
			_ = a.WritePacket(p, b.Addr()) // it may return an error for a dropped packet
			longest = max(longest, time.Since(before))
		}
	})
	if longest > longWrite {
		t.Errorf("WritePacket to a transport that is not read blocked for %v", longest)
	}
}

func writeToUnreachable(t testing.TB, listen network) {
	a, known, unknown := open(t, listen), open(t, listen), open(t, listen)
	known.deliver(t, a, known.Addr(), "while it was there")
	for _, b := range []*inbox{known, unknown} {
		_ = b.Close()
	}
	for range 10 {
		for _, b := range []*inbox{known, unknown} {
			if err := a.WritePacket([]byte("hello?"), b.Addr()); err != nil {
				t.Fatalf("WritePacket to %s, which is closed: %v", b.Addr(), err)
			}
		}
		time.Sleep(time.Millisecond) // an error of the network arrives a moment later
	}
}
