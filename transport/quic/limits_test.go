package quic

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"testing"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

// heap returns the bytes in use by objects and stacks.
func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc + m.StackInuse)
}

func wantHeap(t *testing.T, before, limit int64) {
	t.Helper()
	grown := heap() - before
	if t.Logf("the heap has grown by %d KiB", grown>>10); grown > limit {
		t.Errorf("want at most %d KiB", limit>>10)
	}
}

// halfSocket is that of a client which never completes a handshake: it sends only
// Initial packets, and receives at most a Retry.
type halfSocket struct {
	net.PacketConn
	retries bool
}

func (s halfSocket) SetReadBuffer(int) error  { return nil }
func (s halfSocket) SetWriteBuffer(int) error { return nil }

func (s halfSocket) ReadFrom(p []byte) (int, net.Addr, error) {
	const retry = 0xf0 // the bits of its first byte
	for {
		if n, from, err := s.PacketConn.ReadFrom(p); err != nil || s.retries && p[0]&retry == retry {
			return n, from, err
		}
	}
}

// beginHandshakes begins n handshakes, one after the other, and abandons them.
func beginHandshakes(t *testing.T, to *Transport, n int, retries bool) {
	client := &quicgo.Transport{Conn: halfSocket{silentSocket(t, "127.0.0.1:0"), retries}}
	defer client.Close()
	config := clientConfig("half")
	seen := func() uint64 {
		s := to.Stats()
		if retries {
			return uint64(s.Handshakes) + s.Refused
		}
		return uint64(s.Handshakes) + s.Retries
	}
	for range n {
		before := seen()
		ctx, cancel := context.WithCancel(t.Context())
		go client.Dial(ctx, to.socket.LocalAddr(), config, nil)
		await(t, "the handshake is seen", func() bool { return seen() > before })
		cancel()
	}
}

func TestHalfOpenHandshakesAreBounded(t *testing.T) {
	b := listen(t, "b", func(c *Config) { c.Timeout = time.Minute })
	before := heap()
	beginHandshakes(t, b, 4*retryAbove, false)
	if s := b.Stats(); s.Handshakes != retryAbove {
		t.Errorf("with sources that are not proven: %+v", s)
	}
	deliver(t, listen(t, "a"), b, "a real peer passes the Retry")
	beginHandshakes(t, b, 3*maxHandshakesPerHost, true)
	if s := b.Stats(); s.Handshakes != maxHandshakesPerHost {
		t.Errorf("with one host: %+v", s)
	}
	wantHeap(t, before, maxHandshakesPerHost*160<<10)
}

func TestHandshakesOfAllHostsAreBounded(t *testing.T) {
	b := listen(t, "b")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for i := range 2 * maxHandshakes {
		peer := &quicgo.ClientInfo{RemoteAddr: &net.UDPAddr{IP: net.IPv4(127, 1, byte(i>>8), byte(i))}}
		if _, err := b.beginHandshake(ctx, peer); (err == nil) != (i < maxHandshakes) {
			t.Fatalf("handshake %d: %v", i, err)
		}
	}
	cancel()
	await(t, "all places are free", func() bool { return b.Stats().Handshakes == 0 })
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.handshakes) > 0 {
		t.Errorf("%d hosts are still recorded", len(b.handshakes))
	}
}

// connectSilently completes a TLS handshake from a new port. With hello, it also
// waits until the connection is in use.
func connectSilently(t *testing.T, to *Transport, hello bool) (*quicgo.Conn, func()) {
	client := &quicgo.Transport{Conn: silentSocket(t, "127.0.0.1:0")} // a closed port would end the connection
	q := must(client.Dial(t.Context(), to.socket.LocalAddr(), clientConfig("mute"), nil))
	if c := (&conn{transport: to, quic: q}); hello {
		if err := errors.Join(c.writeHello(), c.readHello(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	return q, func() { _ = client.Close() }
}

func TestConnectionWithoutHelloEnds(t *testing.T) {
	t.Parallel()
	b := listen(t, "b")
	setTimeout(b, time.Second)
	q, vanish := connectSilently(t, b, false)
	defer vanish()
	await(t, "it is closed", func() bool { return q.Context().Err() != nil && b.Stats().Handshakes == 0 })
}

func TestSilentConnectionsAreBounded(t *testing.T) {
	const limit = 20
	a, b := listen(t, "a"), listen(t, "b", func(c *Config) { c.MaxConnections = limit })
	_, in := pipe(t, a, b)
	_ = in.Close()
	before := heap()
	for range 15 * limit {
		_, vanish := connectSilently(t, b, true)
		vanish()
	}
	if s := b.Stats(); s.Connections > limit || s.Shed == 0 {
		t.Errorf("%+v", s)
	}
	if in.(*stream).conn.hasEnded() {
		t.Error("silent connections have displaced one that was used")
	}
	wantHeap(t, before, limit*400<<10)
}

func TestConnectionsWithStreamsStay(t *testing.T) {
	a, b := listen(t, "a"), listen(t, "b", func(c *Config) { c.MaxConnections = 1 })
	out, in := pipe(t, a, b)
	if _, err := dialStream(t, listen(t, "c"), b.Addr()); !errors.Is(err, errPeerFull) {
		t.Errorf("DialStream beyond MaxConnections: %v", err)
	}
	if _, err := out.Write([]byte("x")); err != nil || readErr(in) != nil {
		t.Errorf("the first stream has ended: %v", err)
	}
}

func TestUnacceptedStreamsAreBounded(t *testing.T) {
	b := listen(t, "b")
	const limit = 128 // maxBacklog would take long to fill with data
	b.mu.Lock()
	b.backlog = make(chan *stream, limit)
	b.mu.Unlock()
	before, data := heap(), make([]byte, 8*firstWindow)
	taken, written := 0, 0
	for range 4 {
		a := listen(t, "a")
		for range limit / 2 {
			out, err := dialStream(t, a, b.Addr())
			if err != nil {
				if !errors.Is(err, errPeerFull) {
					t.Fatal(err)
				}
				continue
			}
			taken++
			_ = out.SetWriteDeadline(time.Now().Add(patience))
			n, err := out.Write(data[:firstWindow-len(opening)])
			if err != nil {
				t.Fatalf("unread streams block another: %v", err)
			}
			_ = out.SetWriteDeadline(time.Now().Add(time.Millisecond))
			more, _ := out.Write(data)
			written += n + more
		}
		deliver(t, a, b, string(data[:maxPacketBytes])) // unread streams block no packet
	}
	if taken != limit || written > limit*firstWindow {
		t.Errorf("%d streams wait with %d bytes", taken, written)
	}
	wantHeap(t, before, 3*limit*firstWindow)
}

func TestUnreadPacketsAreBounded(t *testing.T) {
	for _, size := range []int{10, maxPacketBytes} {
		a, b := listen(t, "a"), listen(t, "b")
		await(t, "packets are dropped", func() bool {
			for range 8 {
				write(t, a, b.Addr(), string(make([]byte, size)))
			}
			return b.Stats().Unread > 0
		})
		if n := len(b.inbox) * size; n > maxInboxBytes {
			t.Errorf("%d bytes wait", n)
		}
	}
}

func TestDialsAreBounded(t *testing.T) {
	a := listen(t, "a")
	a.mu.Lock()
	for port := range uint16(2 * maxDials) { // entries only: nothing is sent
		addr := netip.AddrPortFrom(netip.IPv6Loopback(), port)
		a.noteFailure(addr, failure{})
		a.noteFailure(netip.AddrPortFrom(netip.IPv6Unspecified(), port), failure{})
		if port < maxDials {
			a.dials[addr] = &dial{addr: addr, cancel: func(error) {}, done: make(chan struct{})}
		}
	}
	failures := len(a.failures)
	a.mu.Unlock()
	deliver(t, a, listen(t, "b"), "hello")
	if s := a.Stats(); s.Dials > maxDials || s.Shed != 1 || failures > maxFailures {
		t.Errorf("%d failures, %+v", failures, s)
	}
}

// All members of a large cluster may respond to a query at the same moment,
// faster than the node accepts their streams.
func TestAThousandStreamsWait(t *testing.T) {
	b := listen(t, "b")
	for range 1000 / maxStreams {
		a := listen(t, "a")
		var dials sync.WaitGroup
		errs := make([]error, maxStreams)
		for i := range errs {
			dials.Go(func() { _, errs[i] = dialStream(t, a, b.Addr()) })
		}
		dials.Wait()
		if err := cmp.Or(errs...); err != nil {
			t.Fatal(err)
		}
		defer kill(a) // Close would wait for the streams
	}
	kill(b)
}
