package quic

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

// relay forwards datagrams between two transports, unless it is cut. Each of them
// reaches the other at its address.
type relay struct {
	addr string
	cut  atomic.Bool
}

func newRelay(t *testing.T, a, b *Transport) *relay {
	socket := silentSocket(t, "127.0.0.1:0")
	x, y := netip.MustParseAddrPort(a.Addr()), netip.MustParseAddrPort(b.Addr())
	other := map[netip.AddrPort]netip.AddrPort{x: y, y: x}
	r := &relay{addr: socket.LocalAddr().String()}
	go func() {
		for p := make([]byte, 2048); ; {
			n, from, err := socket.ReadFromUDPAddrPort(p)
			if err != nil {
				return
			}
			if to, ok := other[from]; ok && !r.cut.Load() {
				_, _ = socket.WriteToUDPAddrPort(p[:n], to)
			}
		}
	}()
	return r
}

func currentOf(tr *Transport, addr string) *conn {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	return tr.current(netip.MustParseAddrPort(addr))
}

// During a partition, only the side that sends gives up the connection.
func TestStreamLeavesAConnectionThatThePeerHasEnded(t *testing.T) {
	t.Parallel()
	for _, first := range []string{"this side dials", "the peer dials"} {
		a, b := listen(t, "a"), listen(t, "b")
		r := newRelay(t, a, b)
		write(t, a, r.addr, "hello")
		read(t, b)
		old, ended := currentOf(a, r.addr), currentOf(b, r.addr)
		await(t, "no response is due", func() bool {
			a.mu.Lock()
			defer a.mu.Unlock()
			return old.silence(time.Now()) == 0
		})
		r.cut.Store(true)
		hangUp(ended.quic, errSilent)
		await(t, "the peer has no connection", func() bool { return b.Stats().Connections == 0 })
		// quic-go repeats the end of a connection for three timeouts of a packet.
		<-time.After(time.Second)
		r.cut.Store(false)

		dialed := make(chan error)
		go func() { _, err := dialStream(t, a, r.addr); dialed <- err }()
		if first == "the peer dials" {
			await(t, "the stream waits", func() bool {
				a.mu.Lock()
				defer a.mu.Unlock()
				return len(old.streams) > 0 || old.retired || old.err != nil
			})
			write(t, b, r.addr, "hello")
		}
		if err := <-dialed; err != nil {
			t.Errorf("%s: DialStream to a living peer: %v", first, err)
		}
	}
}

// A node dials at once when a watch ends, and so finds its peer within Close.
func TestRestartAfterCloseGetsTheFirstPacket(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", func(c *Config) { c.Timeout = time.Minute }), listen(t, "b")
	b.end()
	if _, err := dialStream(t, a, b.Addr()); err == nil || !strings.Contains(err.Error(), "closing") {
		t.Errorf("DialStream to a peer that is closing: %v", err)
	}
	_ = b.Close()
	deliver(t, a, listen(t, "b", func(c *Config) { c.Bind = b.Addr() }), "sent once")
}

// The first packets of a dial may come before the port is closed.
func TestDialFindsAPortThatClosesLate(t *testing.T) {
	t.Parallel()
	skipWithoutICMP(t)
	a, port := listen(t, "a", func(c *Config) { c.Timeout = 10 * time.Second }), silentSocket(t, "127.0.0.1:0")
	go func() {
		defer port.Close()
		_, _ = port.Read(make([]byte, 2048))
		<-time.After(leastPatience / 2)
	}()
	if _, err := dialStream(t, a, port.LocalAddr().String()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("DialStream: %v, want a refusal", err)
	}
}

func TestRejectionHasLittleTextOfThePeer(t *testing.T) {
	b := listen(t, "b")
	reasons := rejections(b)
	client := &quicgo.Transport{Conn: silentSocket(t, "127.0.0.1:0")}
	defer client.Close()
	config := clientConfig("a")
	config.NextProtos = slices.Repeat([]string{strings.Repeat("x", 255)}, 20)
	if _, err := client.Dial(t.Context(), b.socket.LocalAddr(), config, nil); err == nil {
		t.Fatal("another protocol is accepted")
	}
	await(t, "a rejection is reported", func() bool { return len(reasons) > 0 })
	if got := <-reasons; len(got) > 512 {
		t.Errorf("a host without a certificate puts %d bytes into the log", len(got))
	}
}

// The last packet of a killed process can arrive after a dial has begun.
func TestLatePacketDoesNotHideARestart(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", func(c *Config) { c.Timeout = patience }), listen(t, "b")
	deliver(t, a, b, "hello")
	old := currentOf(a, b.Addr())
	kill(b)
	b = listen(t, "b", func(c *Config) { c.Bind = b.Addr() })
	late := time.AfterFunc(leastPatience/2, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		old.received-- // the count of the connection differs, as after a packet
	})
	defer late.Stop()
	pipe(t, a, b)
}

func TestWaitingStreamLearnsOfARejection(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", func(c *Config) { c.Timeout = patience }), listen(t, "b")
	deliver(t, a, b, "hello")
	kill(b)
	listen(t, "b", func(c *Config) { c.Bind, c.TLS = b.Addr(), newAuthority().config("b") })
	if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, errUnverified) {
		t.Errorf("DialStream: %v, want a rejection", err)
	}
}
