package quic

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http/httptrace"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

func withTCP(c *Config) { c.TCPStreams = true }

// patient keeps a stall of the machine from moving a stream to QUIC.
func patient(c *Config) { c.Timeout = 5 * patience }

func at(addr string) func(*Config) { return func(c *Config) { c.Bind = addr } }

func isTCP(s net.Conn) bool { _, ok := s.(*tcpStream); return ok }

// awaitPort waits for the state of the TCP port of a peer.
func awaitPort(t *testing.T, tr *Transport, addr string, want portState) {
	t.Helper()
	await(t, "the TCP port has its state", func() bool {
		c, state := tr.portOf(netip.MustParseAddrPort(addr))
		return c != nil && state == want
	})
}

// looksPaused dials as a node does for a ping, and reports whether the node would
// give the peer its PauseGrace.
func looksPaused(t *testing.T, from *Transport, to string) bool {
	var told atomic.Bool
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	trace := &httptrace.ClientTrace{ConnectDone: func(_, addr string, err error) {
		if addr == to && err == nil && !told.Swap(true) {
			time.AfterFunc(4*restartWait, cancel) // a refusal would take it back
		}
	}}
	_, err := from.DialStream(httptrace.WithClientTrace(ctx, trace), to)
	return told.Load() && errors.Is(err, context.Canceled)
}

func TestContractWithTCP(t *testing.T) {
	if !hunting() {
		t.Skip("runs with SWIM_TESTS=all")
	}
	testContract(t, withTCP)
}

func TestStreamsUseTCPIfBothHaveIt(t *testing.T) {
	t.Parallel()
	for _, has := range [][2]bool{{true, true}, {true, false}, {false, true}} {
		a := listen(t, "a", patient, func(c *Config) { c.TCPStreams, c.TLS.NextProtos = has[0], []string{"h2"} })
		b := listen(t, "b", func(c *Config) { c.TCPStreams, c.TLS.NextProtos = has[1], []string{"other"} })
		out, in := pipe(t, a, b)
		if want := has[0] && has[1]; isTCP(out) != want || isTCP(in) != want {
			t.Errorf("%v: the streams are %T and %T", has, out, in)
		}
		type named interface{ PeerIdentity() string }
		if x, y := out.(named).PeerIdentity(), in.(named).PeerIdentity(); x != "b" || y != "a" {
			t.Errorf("%v: the peers are %q and %q", has, x, y)
		}
		if _ = b.Close(); isTCP(out) && readErr(out) != io.EOF {
			t.Error("Close leaves a TCP stream open")
		}
	}
}

func TestPeerWithoutTheOptionIsNotDialed(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", withTCP), listen(t, "b", withTCP)
	_ = b.Close()
	b = listen(t, "b", at(b.Addr()))
	other := must(net.Listen("tcp", b.Addr())).(*net.TCPListener)
	defer other.Close()
	pipe(t, a, b)
	_ = other.SetDeadline(time.Now().Add(20 * time.Millisecond))
	if _, err := other.Accept(); err == nil {
		t.Error("the program at the TCP port of the peer got a connection")
	}
}

func TestStreamsFallBackToQUIC(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(addr string) io.Closer{
		"refuses": func(string) io.Closer { return io.NopCloser(nil) },
		"hangs":   func(addr string) io.Closer { return must(net.Listen("tcp", addr)) },
		"leads to another member": func(addr string) io.Closer {
			return must(transport.ListenTLS(transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: addr}, TLS: trusted.config("c")}))
		},
		"has another authority": func(addr string) io.Closer {
			return must(transport.ListenTLS(transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: addr}, TLS: newAuthority().config("b")}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := listen(t, "a", withTCP), listen(t, "b", withTCP)
			deliver(t, a, b, "hello")
			awaitPort(t, a, b.Addr(), portOpen)
			_ = b.tcp.tls.Close()
			defer replace(b.Addr()).Close()
			out, _ := pipe(t, a, b)
			if isTCP(out) || time.Until(out.(*stream).Expires()) > retestAfter {
				t.Errorf("the stream is a %T, or a watch would stay on QUIC", out)
			}
			awaitPort(t, a, b.Addr(), portBlocked)
		})
	}
}

func TestBlockedPortIsTestedAgain(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", withTCP), listen(t, "b", withTCP)
	_ = b.tcp.tls.Close()
	deliver(t, a, b, "hello")
	awaitPort(t, a, b.Addr(), portBlocked)
	defer must(net.Listen("tcp", b.Addr())).Close()
	c := currentOf(a, b.Addr())
	a.mu.Lock()
	c.tested = c.tested.Add(-retestAfter)
	a.mu.Unlock()
	awaitPort(t, a, b.Addr(), portOpen)
}

// The UDP port stays silent, as if a firewall dropped ICMP.
func TestKillIsRefusedOverTCP(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", withTCP, patient), listen(t, "b", withTCP)
	watch, _ := pipe(t, a, b)
	kill(b)
	silentSocket(t, b.Addr())
	if err := readErr(watch); err != io.EOF {
		t.Fatalf("Read: %v, want io.EOF", err)
	}
	addr := netip.MustParseAddrPort(b.Addr())
	moveEnd := func(d time.Duration) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.tcp.ends[addr] = a.tcp.ends[addr].Add(d)
	}
	if hunting() { // a node without other members waits that long
		moveEnd(-700 * time.Millisecond)
		if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a late DialStream: %v, want a refusal", err)
		}
	}
	moveEnd(patience) // a stall of the machine must not outlast justEnded
	if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("DialStream: %v, want a refusal", err)
	}
	moveEnd(-patience - justEnded)
	if !looksPaused(t, a, b.Addr()) {
		t.Error("later, the refusal still counts: a paused successor without the option would fail")
	}
	if c, state := a.portOf(addr); c != nil && state == portOpen {
		t.Error("the silence of the port would count against a successor")
	}
}

func TestOpenPortIsNotPresumedToAccept(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", withTCP, patient), listen(t, "b", withTCP)
	deliver(t, a, b, "hello")
	awaitPort(t, a, b.Addr(), portOpen)
	trace := &httptrace.ClientTrace{ConnectDone: func(network, _ string, _ error) {
		if network != "tcp" {
			t.Error("a vanished host would look paused")
		}
	}}
	must(a.DialStream(httptrace.WithClientTrace(t.Context(), trace), b.Addr()))
}

func TestPausedPeerWithoutTCPKeepsItsGrace(t *testing.T) {
	t.Parallel()
	for _, state := range []portState{portAbsent, portBlocked, portOpen} {
		a, b := listen(t, "a", withTCP), listen(t, "b", func(c *Config) { c.TCPStreams = state != portAbsent })
		if state == portBlocked {
			_ = b.tcp.tls.Close()
		}
		deliver(t, a, b, "hello")
		awaitPort(t, a, b.Addr(), state)
		kill(b)
		silentSocket(t, b.Addr())
		if !looksPaused(t, a, b.Addr()) {
			t.Errorf("state %d: a closed TCP port costs the grace", state)
		}
	}
}

func TestSuccessorWithoutTheOptionGetsTheFirstStream(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", withTCP, patient), listen(t, "b", withTCP)
	pipe(t, a, b)
	kill(b)
	b = listen(t, "b", at(b.Addr()))
	pipe(t, a, b)
	awaitPort(t, a, b.Addr(), portAbsent)
}

func TestSetTLSReachesTheTCPPort(t *testing.T) {
	t.Parallel()
	a, b := listen(t, "a", withTCP, patient), listen(t, "b", withTCP)
	reasons := rejections(b)
	pipe(t, a, b)
	distrustful := trusted.config("b")
	distrustful.ClientCAs = newAuthority().config("b").RootCAs
	must(0, b.SetTLS(distrustful))
	if s, err := dialStream(t, a, b.Addr()); err == nil { // a client of TLS 1.3 learns it later
		defer s.Close()
	}
	await(t, "the rejection is reported and counted", func() bool { return len(reasons) > 0 && b.Stats().Rejected > 0 })
}

func TestTCPStreamEndsWithItsAge(t *testing.T) {
	t.Parallel()
	b := listen(t, "b", withTCP)
	young := listen(t, "young", withTCP, func(c *Config) { c.MaxAge = time.Millisecond })
	s := must(young.dialTCP(t.Context(), netip.MustParseAddrPort(b.Addr()), nil))
	_ = s.SetDeadline(time.Now().Add(patience))
	if err := readErr(s); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Read: %v, want a closed stream", err)
	}
}

func TestTakenTCPPortIsInUse(t *testing.T) {
	first := listen(t, "a", withTCP)
	_ = first.Close()
	defer must(net.Listen("tcp", first.Addr())).Close()
	if _, err := Listen(Config{Bind: first.Addr(), TLS: trusted.config("a"), TCPStreams: true}); !errors.Is(err, transport.ErrInUse) {
		t.Errorf("Listen: %v, want ErrInUse", err)
	}
	listen(t, "a", at(first.Addr())) // the UDP port is free again
}

// warnings is a Logger that passes on warnings.
type warnings chan string

func (warnings) Debug(string, ...any) {}
func (warnings) Info(string, ...any)  {}
func (warnings) Error(string, ...any) {}
func (w warnings) Warn(msg string, _ ...any) {
	select {
	case w <- msg:
	default:
	}
}

func TestNamesAreCheckedOverTCP(t *testing.T) {
	t.Parallel()
	for _, wrap := range []func(*Transport) swim.Transport{
		func(tr *Transport) swim.Transport { return tr },
		func(tr *Transport) swim.Transport { return hiding{tr} },
	} {
		logged := make(warnings, 64)
		start := func(name, certified string) *swim.Node {
			n := must(swim.Start(swim.Config{Name: name, Transport: wrap(listen(t, certified, withTCP, patient)), Logger: logged}))
			t.Cleanup(func() { _ = n.Close() })
			return n
		}
		ann, bob, carol := start("ann", "ann"), start("bob", "carol"), start("carol", "carol")
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _ = bob.Join(ctx, ann.Local().Addr) }()
		await(t, "bob is rejected", func() bool { return ann.Stats().Drops.Spoofed > 0 })
		cancel()
		if err := carol.Join(t.Context(), ann.Local().Addr); err != nil || len(ann.Members()) != 2 {
			t.Errorf("Join: %v, with the members %v; want ann and carol", err, ann.Members())
		}
		for len(logged) > 0 {
			if msg := <-logged; strings.Contains(msg, "wrapper") {
				t.Errorf("a node warns: %s", msg)
			}
		}
	}
}

// exhausted is a listener that fails at first, as without file descriptors.
type exhausted struct {
	net.Listener
	failures int
}

func (l *exhausted) Accept() (net.Conn, error) {
	if l.failures--; l.failures >= 0 {
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

func TestTCPPortOutlastsErrorsOfAccept(t *testing.T) {
	t.Parallel()
	const lasting = 11 // transport.TLS reports this failure, after a second
	a, b := listen(t, "a", withTCP, patient), listen(t, "b")
	port := &exhausted{must(net.Listen("tcp", "127.0.0.1:0")), lasting}
	b.tcp = &tcpPort{incoming: make(chan opened), tls: must(transport.ListenTLS(transport.TLSConfig{
		TCPConfig: transport.TCPConfig{Listener: port}, TLS: trusted.config("b"),
	}))}
	go b.acceptTCP()
	defer time.AfterFunc(patience, func() { _ = b.Close() }).Stop()
	defer must(a.dialTCP(t.Context(), netip.MustParseAddrPort(port.Addr().String()), nil)).Close()
	_, err := b.AcceptStream()
	if errors.Is(err, syscall.EMFILE) {
		_, err = b.AcceptStream()
	}
	if err != nil {
		t.Errorf("the port takes no more streams: %v", err)
	}
}

// After a pause of the peer, either port may respond first.
func TestSlowHandshakeDoesNotBlockThePort(t *testing.T) {
	t.Parallel()
	resumed, resume := context.WithCancel(t.Context())
	defer resume()
	a := listen(t, "a", withTCP)
	b := listen(t, "b", withTCP, func(c *Config) {
		c.TLS.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if hello.Conn.LocalAddr().Network() == "tcp" {
				<-resumed.Done()
			}
			return nil, nil
		}
	})
	deliver(t, a, b, "hello")
	awaitPort(t, a, b.Addr(), portOpen)
	pipe(t, a, b)
	resume()
	awaitPort(t, a, b.Addr(), portOpen)
}
