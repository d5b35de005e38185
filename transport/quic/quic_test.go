package quic

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"io"
	"net"
	"net/http/httptrace"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

var (
	_ swim.StreamTransport                 = (*Transport)(nil)
	_ swim.IdentifyingTransport            = (*Transport)(nil)
	_ interface{ Connecting(string) bool } = (*Transport)(nil)
)

func TestContract(t *testing.T) { testContract(t, func(*Config) {}) }

func testContract(t *testing.T, change func(*Config)) {
	made, last := 0, new(Transport)
	swimtest.TestTransport(t, func(t *testing.T) swim.Transport {
		made++
		last = listen(t, fmt.Sprint("node", made), change, func(c *Config) {
			if made > 1 && last.closed() && strings.Contains(t.Name(), "restart") {
				c.Bind = last.Addr()
			}
		})
		return last
	})
}

// The compiler would allow them, because the path of this module is below the
// root's.
func TestNoInternalImports(t *testing.T) {
	files := must(filepath.Glob("*.go"))
	if len(files) == 0 {
		t.Fatal("no source files")
	}
	for _, name := range files {
		for _, imported := range must(parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)).Imports {
			if path := strings.Trim(imported.Path.Value, "\"`"); slices.Contains(strings.Split(path, "/"), "internal") {
				t.Errorf("%s imports %s: this module shows that the public API is enough", name, path)
			}
		}
	}
}

func TestZeroTransportIsClosed(t *testing.T) {
	var tr Transport
	_, _, read := tr.ReadPacket(nil)
	_, dial := tr.DialStream(t.Context(), "127.0.0.1:1")
	_, accept := tr.AcceptStream()
	for i, err := range []error{read, dial, accept, tr.WritePacket(nil, "127.0.0.1:1"), tr.SetTLS(trusted.config("a"))} {
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("call %d: %v, want net.ErrClosed", i, err)
		}
	}
	if tr.Close() != nil || tr.Addr() != "" || tr.Connecting("127.0.0.1:1") || tr.Stats() != (Stats{}) {
		t.Error("it has a state")
	}
}

func TestInvalidConfig(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"TLS is nil":           func(c *Config) { c.TLS = nil },
		"no certificate":       func(c *Config) { c.TLS.Certificates = nil },
		"no authorities":       func(c *Config) { c.TLS.RootCAs = nil },
		"InsecureSkipVerify":   func(c *Config) { c.TLS.InsecureSkipVerify = true },
		"want TLS 1.3":         func(c *Config) { c.TLS.MaxVersion = tls.VersionTLS12 },
		"MaxAge is -1s":        func(c *Config) { c.MaxAge = -time.Second },
		"IdleTimeout is 5ns":   func(c *Config) { c.IdleTimeout = 5 },
		"Timeout is -1s":       func(c *Config) { c.Timeout = -time.Second },
		"MaxConnections is -1": func(c *Config) { c.MaxConnections = -1 },
		`"7946": want host:`:   func(c *Config) { c.Bind = "7946" },
		"invalid port":         func(c *Config) { c.Bind = "127.0.0.1:70000" },
	} {
		c := Config{Bind: "127.0.0.1:0", TLS: trusted.config("a")}
		change(&c)
		if _, err := Listen(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Listen: %v, want an error with %q", err, want)
		}
	}
}

func TestBind(t *testing.T) {
	unset := func(c *Config) { c.Bind = "" }
	a, b := listen(t, "a", unset), listen(t, "b", unset)
	if !strings.HasPrefix(a.Addr(), "127.0.0.1:") || !strings.HasPrefix(b.Addr(), "127.0.0.1:") {
		t.Errorf("the defaults are %s and %s, want loopback", a.Addr(), b.Addr())
	}
	if _, err := Listen(Config{Bind: a.Addr(), TLS: trusted.config("c")}); !errors.Is(err, transport.ErrInUse) {
		t.Errorf("Listen on a port in use: %v", err)
	}
	for _, bind := range []string{":0", "0.0.0.0:0"} {
		all := listen(t, "all", func(c *Config) { c.Bind = bind })
		own := netip.MustParseAddrPort(all.Addr())
		if own.Addr().IsUnspecified() {
			t.Errorf("Addr for %s is %s", bind, own)
		}
		write(t, a, fmt.Sprint("127.0.0.1:", own.Port()), "hello")
		if got := read(t, all); got.from != a.Addr() {
			t.Errorf("on %s, a packet of %s comes from %s", bind, a.Addr(), got.from)
		}
	}
}

func TestInvalidPackets(t *testing.T) {
	a := listen(t, "a")
	for _, to := range []string{"", "node:1", "127.0.0.1", "127.0.0.1:0", "0.0.0.0:1", "[::%lo]:1", "224.0.0.1:1", "255.255.255.255:1"} {
		if _, err := a.target(to); err == nil {
			t.Errorf("%q is a valid address", to)
		}
	}
	if a.WritePacket(nil, "node:1") == nil || a.WritePacket(make([]byte, maxPacketBytes+1), a.Addr()) == nil {
		t.Error("WritePacket accepts an invalid address, or too many bytes")
	}
}

func TestFirstPacketsOfAllSizesArrive(t *testing.T) {
	a, b := listen(t, "a"), listen(t, "b")
	sizes := []int{0, 1, 1400, 9000, maxPacketBytes}
	for size := 1130; size < 1210; size++ { // around the limit of a datagram
		sizes = append(sizes, size)
	}
	missing := make(map[string]bool)
	for _, size := range sizes {
		text := strings.Repeat("0123456", size)[:size]
		missing[text] = true
		write(t, a, b.Addr(), text)
	}
	for len(missing) > 0 {
		got := read(t, b)
		if delete(missing, string(got.data)); got.from != a.Addr() || got.identity != "a" {
			t.Fatalf("a packet comes from %s and %q", got.from, got.identity)
		}
	}
	if got := deliver(t, b, a, "back"); got.from != b.Addr() || got.identity != "b" {
		t.Errorf("the response comes from %s and %q", got.from, got.identity)
	}
}

func TestBothDialAtOnce(t *testing.T) {
	t.Parallel()
	for range 20 {
		a, b := listen(t, "a"), listen(t, "b")
		write(t, a, b.Addr(), "to b")
		write(t, b, a.Addr(), "to a")
		read(t, a)
		read(t, b)
		await(t, "each side has one connection in use", func() bool { return inUse(a) == 1 && inUse(b) == 1 })
		deliver(t, a, b, "again")
		deliver(t, b, a, "again")
	}
}

func inUse(tr *Transport) (n int) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	for _, conns := range tr.conns {
		for _, c := range conns {
			if !c.retired {
				n++
			}
		}
	}
	return n
}

func TestRestartedPeerGetsTheFirstPacket(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a"), listen(t, "b")
	old, _ := pipe(t, a, b)
	kill(b)
	drain(t, a)
	b = listen(t, "b", func(c *Config) { c.Bind = b.Addr() })
	deliver(t, a, b, "sent once")
	if err := readErr(old); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("a stream to the earlier process: %v, want a reset", err)
	}
}

func TestRestartedPeerGetsTheFirstStream(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a"), listen(t, "b")
	deliver(t, a, b, "hello")
	kill(b)
	pipe(t, a, listen(t, "b", func(c *Config) { c.Bind = b.Addr() }))
}

func TestUnansweredDialBeginsAnew(t *testing.T) {
	t.Parallel()
	a := listen(t, "a", func(c *Config) { c.Timeout = time.Hour })
	to := addrPort(silentSocket(t, "127.0.0.1:0").LocalAddr())
	a.mu.Lock()
	defer a.mu.Unlock()
	first := a.dial(to, a.config.retryTime())
	first.queue.push(packet{}, 1)
	if a.dial(to, a.config.retryTime()) != first {
		t.Error("a young dial was replaced")
	}
	first.began = first.began.Add(-a.config.retryTime())
	if second := a.dial(to, a.config.retryTime()); second == first || len(second.queue.packets) != 1 {
		t.Error("an old dial was not replaced by one with its packets")
	}
}

func skipWithoutICMP(t *testing.T) {
	if os.PathSeparator != '/' {
		t.Skip("package net hides the ICMP errors of UDP on Windows")
	}
}

func TestKilledPeerIsRefused(t *testing.T) {
	t.Parallel()
	skipWithoutICMP(t)
	a, b := listen(t, "a"), listen(t, "b")
	watch, _ := pipe(t, a, b)
	kill(b)
	drain(t, a)
	write(t, a, b.Addr(), "ping")
	if err := readErr(watch); !errors.Is(err, syscall.ECONNRESET) || errors.Is(err, net.ErrClosed) {
		t.Errorf("Read: %v, want a reset", err)
	}
	if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("DialStream: %v, want a refusal", err)
	}
}

func TestSilentPeer(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a"), listen(t, "b")
	watch, _ := pipe(t, a, b)
	setTimeout(a, 2*time.Second)
	kill(b)
	silentSocket(t, b.Addr())
	for range 10 * maxQueuedPackets { // SendDatagram would block
		write(t, a, b.Addr(), strings.Repeat("x", 1000))
	}
	if a.Stats().Unsent == 0 {
		t.Error("no packet was dropped")
	}
	await(t, "it dials anew", func() bool { return a.Stats().Dials == 1 })
	if a.Connecting(b.Addr()) {
		t.Error("Connecting is true for a peer that has not responded")
	}
	if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("DialStream: %v, want a timeout", err)
	}
	_ = watch.SetDeadline(time.Now().Add(10 * time.Millisecond))
	if err := readErr(watch); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a stream has ended during a pause: %v", err)
	}
	c := watch.(*stream).conn
	a.mu.Lock()
	c.since = c.since.Add(-maxSilence)
	a.mu.Unlock()
	c.check()
	if _ = watch.SetDeadline(time.Now().Add(patience)); readErr(watch) != errSilent {
		t.Errorf("after a long silence: %v", readErr(watch))
	}
}

func TestOnlyASilentPeerCountsAsAccepted(t *testing.T) {
	t.Parallel()
	a := listen(t, "a")
	accepted := func(to string) (told bool) {
		trace := &httptrace.ClientTrace{ConnectDone: func(_, addr string, err error) { told = addr == to && err == nil }}
		ctx, cancel := context.WithTimeout(httptrace.WithClientTrace(t.Context(), trace), 10*time.Millisecond)
		defer cancel()
		_, _ = a.DialStream(ctx, to)
		return told
	}
	if !accepted(silentSocket(t, "127.0.0.1:0").LocalAddr().String()) {
		t.Error("a paused process gets no grace")
	}
	foreign := listen(t, "b", func(c *Config) { c.TLS = newAuthority().config("b") })
	if _, err := dialStream(t, a, foreign.Addr()); err == nil || accepted(foreign.Addr()) {
		t.Error("a rejected process counts as paused")
	}
}

func TestConnectingDuringSlowHandshake(t *testing.T) {
	t.Parallel()
	proceed := make(chan struct{})
	a, b := listen(t, "a"), listen(t, "b", func(c *Config) {
		c.TLS.VerifyConnection = func(tls.ConnectionState) error { <-proceed; return nil }
	})
	write(t, a, b.Addr(), "hello")
	func() {
		defer close(proceed)
		await(t, "Connecting is true", func() bool { return a.Connecting(b.Addr()) })
	}()
	read(t, b)
	await(t, "Connecting is false", func() bool { return !a.Connecting(b.Addr()) })
}

func TestIdleConnectionEndsUnlessItHasStreams(t *testing.T) {
	t.Parallel()
	brief := func(c *Config) { c.IdleTimeout, c.Timeout = 200*time.Millisecond, patience/2 }
	a, b, c := listen(t, "a", brief), listen(t, "b", brief), listen(t, "c", brief)
	out, in := pipe(t, a, b)
	packets := func() uint64 { return out.(*stream).conn.quic.ConnectionStats().PacketsSent }
	began := time.Now()
	deliver(t, a, c, "hello")
	await(t, "it is retired", func() bool { return inUse(c) == 0 })
	before := packets()
	await(t, "the stream is kept alive", func() bool { return packets() > before+5 })
	advance(a.config.Timeout, a, b, c)
	await(t, "it ends", func() bool { return c.Stats().Connections == 0 })
	if n := packets() - before; n > 4*uint64(time.Since(began)/a.config.IdleTimeout) {
		t.Errorf("%d packets have kept a stream alive for %v", n, time.Since(began))
	}
	if _, err := out.Write([]byte("x")); err != nil || readErr(in) != nil {
		t.Errorf("the idle stream has ended: %v", err)
	}
	deliver(t, c, a, "again")
}

func TestCloseTellsThePeers(t *testing.T) {
	a, b := listen(t, "a"), listen(t, "b")
	out, in := pipe(t, a, b)
	rest := make(chan string)
	go func() {
		text, err := io.ReadAll(in)
		_ = in.Close()
		rest <- fmt.Sprint(string(text), " ", err)
	}()
	must(io.WriteString(out, "goodbye"))
	began := time.Now()
	_ = a.Close()
	inTime := time.Since(began) < closeLinger // after that, Close drops unsent data
	silentSocket(t, a.Addr())                 // so no refusal finds it out
	if got := <-rest; got != "goodbye <nil>" && (inTime || hunting()) {
		t.Errorf("the peer has read %q", got)
	}
	await(t, "the peer has no connection", func() bool { return b.Stats().Connections == 0 })
}

func TestCloseWrite(t *testing.T) {
	out, in := pipe(t, listen(t, "a"), listen(t, "b"))
	must(io.WriteString(out, "request"))
	_ = out.(interface{ CloseWrite() error }).CloseWrite()
	request := must(io.ReadAll(in))
	must(in.Write(request))
	_ = in.Close()
	if got := must(io.ReadAll(out)); string(got) != "request" {
		t.Errorf("the response is %q", got)
	}
}

func TestCloseEndsBlockedCallsOfAStream(t *testing.T) {
	out, in := pipe(t, listen(t, "a"), listen(t, "b"))
	errs := make(chan error)
	go func() { errs <- readErr(out) }()
	go func() { _, err := out.Write(make([]byte, 4*maxWindow)); errs <- err }()
	if err := readErr(in); err != nil {
		t.Fatal(err)
	}
	_ = out.Close()
	for range 2 {
		if err := <-errs; !errors.Is(err, net.ErrClosed) {
			t.Errorf("a blocked call: %v", err)
		}
	}
}
