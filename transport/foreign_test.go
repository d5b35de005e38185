package transport

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type textAddr string

func (textAddr) Network() string  { return "text" }
func (a textAddr) String() string { return string(a) }

// oddConn is a connection that cannot be compared.
type oddConn struct {
	net.Conn
	remote func() net.Addr
	close  func() // runs before Close, unless it is nil
}

func (c oddConn) RemoteAddr() net.Addr { return c.remote() }

func (c oddConn) Close() error {
	if c.close != nil {
		c.close()
	}
	return c.Conn.Close()
}

// pipeListener accepts the connections and errors that a test puts in.
type pipeListener struct {
	addr   net.Addr
	conns  chan net.Conn
	errs   chan error
	closed context.Context
	close  func()
}

func newPipeListener(addr string) *pipeListener {
	l := &pipeListener{addr: textAddr(addr), conns: make(chan net.Conn), errs: make(chan error)}
	l.closed, l.close = context.WithCancel(context.Background())
	return l
}

func (l *pipeListener) Addr() net.Addr { return l.addr }
func (l *pipeListener) Close() error   { l.close(); return nil }

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case err := <-l.errs:
		return nil, err
	case <-l.closed.Done():
		return nil, net.ErrClosed
	}
}

// pipes is a network of net.Pipe, whose connections all have one RemoteAddr.
type pipes struct {
	listeners map[string]*pipeListener
	remote    net.Addr
	close     func()
}

func (n *pipes) config(addr string) TCPConfig {
	if n.listeners == nil {
		n.listeners = make(map[string]*pipeListener)
	}
	n.listeners[addr] = newPipeListener(addr)
	return TCPConfig{Listener: n.listeners[addr], Dial: n.dial}
}

func (n *pipes) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	near, far := net.Pipe()
	remote := func() net.Addr { return n.remote }
	select {
	case n.listeners[addr].conns <- oddConn{far, remote, n.close}:
		return oddConn{near, remote, n.close}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func listenForeign(t testing.TB, c TCPConfig) *TCP {
	t.Helper()
	tcp, err := ListenTCP(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tcp.Close() })
	return tcp
}

// listen returns a transport on n with the limits of c.
func (n *pipes) listen(t testing.TB, addr string, c TCPConfig) *TCP {
	t.Helper()
	c.Listener, c.Dial = n.config(addr).Listener, n.dial
	return listenForeign(t, c)
}

func send(t testing.TB, from either, p, to string) {
	t.Helper()
	if err := from.WritePacket([]byte(p), to); err != nil {
		t.Fatal(err)
	}
}

func TestResponsesFindTheirPeerWhateverItsAddress(t *testing.T) {
	for name, c := range map[string]struct {
		remote net.Addr
		host   string
	}{
		"nil":       {nil, "0.0.0.0"},
		"typed nil": {(*net.TCPAddr)(nil), "0.0.0.0"},
		"pipe":      {textAddr("pipe"), "0.0.0.0"},
		"no port":   {&net.TCPAddr{IP: net.IPv4(10, 0, 0, 9)}, "10.0.0.9"},
		"proxy":     {textAddr("10.0.0.9:443"), "10.0.0.9"},
		"IPv6":      {&net.UDPAddr{IP: net.ParseIP("fd00::9"), Port: 443}, "[fd00::9]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &pipes{remote: c.remote}
				a, b, d := listenForeign(t, n.config("10.0.0.1:1")), listenForeign(t, n.config("10.0.0.2:1")), listenForeign(t, n.config("10.0.0.3:1"))
				e := listenForeign(t, n.config("10.0.0.4:1"))
				fromE := ask(t, e, a, "e")
				e.Close()
				synctest.Wait()
				fromB, fromD := ask(t, b, a, "b"), ask(t, d, a, "d")
				send(t, a, "too late for e", fromE)
				send(t, a, "for d", fromD)
				send(t, a, "for b", fromB)
				wantPacket(t, b, "for b")
				wantPacket(t, d, "for d")
				if s := a.Stats(); s.Stale != 1 || s.Shed != 0 || s.Incoming != 2 {
					t.Errorf("%+v", s)
				}
				out, in := openStream(t, b, a)
				defer out.Close()
				defer in.Close()
				for _, from := range []string{fromB, fromD, fromE, in.RemoteAddr().String()} {
					if !strings.HasPrefix(from, c.host+":") {
						t.Errorf("the sender is %q, want the host %s", from, c.host)
					}
				}
			})
		})
	}
}

// A tunnel may report the address of one member for the connection of another.
func TestIncomingConnectionDoesNotKeepTheAddressOfAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &pipes{remote: textAddr("10.0.0.3:1")}
		a, b, member := listenForeign(t, n.config("10.0.0.1:1")), listenForeign(t, n.config("10.0.0.2:1")), listenForeign(t, n.config("10.0.0.3:1"))
		if from := ask(t, b, a, "b"); from != "10.0.0.3:1#1" {
			t.Errorf("the sender is %q", from)
		}
		out, in := openStream(t, a, member)
		out.Close()
		in.Close()
		synctest.Wait()
		from := ask(t, b, a, "again")
		ask(t, a, member, "for the member")
		send(t, a, "for b", from)
		wantPacket(t, b, "for b")
	})
}

func TestCloseThatBlocksDelaysNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		n := &pipes{remote: textAddr("10.0.0.9:443"), close: func() { <-release }}
		ca, cb := n.config("10.0.0.1:1"), n.config("10.0.0.2:1")
		ca.MaxPerHost, cb.IdleTimeout = 2, time.Second
		a, b := listenForeign(t, ca), listenForeign(t, cb)
		for range 5 { // which replace each other in the lobby
			_, _ = n.dial(t.Context(), "tcp", a.Addr())
			synctest.Wait()
		}
		ask(t, b, a, "first")
		time.Sleep(2 * time.Second)
		if s := b.Stats(); s.Idled != 1 || s.Outgoing != 0 {
			t.Errorf("the idle connection stays: %+v", s)
		}
		ask(t, b, a, "over the next connection")

		out, in := openStream(t, b, a)
		defer in.Close()
		ended := make(chan error)
		go func() { ended <- last(out.Read(make([]byte, 1))) }()
		go func() { ended <- last(out.Write(make([]byte, 1))) }()
		synctest.Wait()
		out.Close()
		if err, other := <-ended, <-ended; !errors.Is(err, net.ErrClosed) || !errors.Is(other, net.ErrClosed) {
			t.Errorf("blocked calls returned %v and %v", err, other)
		}

		l := n.listeners[a.Addr()]
		end := l.close
		l.close = func() { <-release; end() }
		if took := timed(func() { a.Close() }); took != maxForeignClose || a.Stats().Incoming != 0 {
			t.Errorf("Close took %v: %+v", took, a.Stats())
		}
	})
}

// With the PROXY protocol, RemoteAddr reads from the connection.
func TestRemoteAddrThatBlocksDelaysNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := new(pipes)
		a, b := listenForeign(t, n.config("10.0.0.1:1")), listenForeign(t, n.config("10.0.0.2:1"))
		_, far := net.Pipe()
		n.listeners[a.Addr()].conns <- oddConn{Conn: far, remote: func() net.Addr {
			_, _ = far.Read(make([]byte, 1))
			return nil
		}}
		if took := timed(func() { ask(t, b, a, "hello") }); took != 0 {
			t.Errorf("a packet took %v", took)
		}
		time.Sleep(a.config.Timeout + time.Second)
		if s := a.Stats(); s.TimedOut != 1 {
			t.Errorf("%+v", s)
		}
	})
}

func TestDialThatIgnoresItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const vanished = "10.0.0.3:1"
		n, release := new(pipes), make(chan struct{})
		var calls, closed atomic.Int64
		c := n.config("10.0.0.1:1")
		c.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if addr != vanished {
				return n.dial(ctx, network, addr)
			}
			calls.Add(1)
			<-release
			near, _ := net.Pipe()
			return oddConn{Conn: near, close: func() { closed.Add(1) }}, nil
		}
		a, b := listenForeign(t, c), listenForeign(t, n.config("10.0.0.2:1"))
		send(t, a, "lost", vanished)
		time.Sleep(a.config.Timeout + time.Second)
		if s := a.Stats(); s.Unopened != 1 || s.Outgoing != 0 {
			t.Errorf("%+v", s)
		}
		for i := 1; i <= maxLateDialsPerPeer; i++ {
			want := error(context.DeadlineExceeded)
			if i == maxLateDialsPerPeer {
				want = errLateDials
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := a.DialStream(ctx, vanished); !errors.Is(err, want) {
				t.Errorf("stream %d: %v, want %v", i, err, want)
			}
			cancel()
		}
		ask(t, a, b, "to another")
		close(release)
		synctest.Wait()
		if calls.Load() != maxLateDialsPerPeer || closed.Load() != calls.Load() || len(a.lateDials.byPeer) != 0 {
			t.Errorf("%d calls, %d connections closed, counted are %v", calls.Load(), closed.Load(), a.lateDials.byPeer)
		}
	})
}

type noDeadlines struct{ net.Conn }

func (noDeadlines) SetDeadline(time.Time) error { return errors.ErrUnsupported }

func TestUselessResultsOfDial(t *testing.T) {
	unread, _ := net.Pipe()
	other, _ := net.Pipe()
	for want, conn := range map[error]net.Conn{errNoConn: nil, errors.ErrUnsupported: noDeadlines{other}, context.DeadlineExceeded: unread} {
		a := listenTCP(t, TCPConfig{Dial: func(context.Context, string, string) (net.Conn, error) { return conn, nil }})
		limit := time.Minute
		if conn == unread {
			limit = 20 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		if _, err := a.DialStream(ctx, "127.0.0.1:1"); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		cancel()
	}
}

// A Dial with a handshake is connecting once the host of the peer has accepted,
// and not while it waits at a proxy.
func TestConnectingWithAHandshakeInDial(t *testing.T) {
	paused := deaf(t, func(net.Conn) {})
	for to, want := range map[string]bool{paused: true, "127.0.0.1:1": false} {
		connected := make(chan struct{})
		a := listenTCP(t, TCPConfig{Timeout: time.Minute, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, paused)
			close(connected)
			if err == nil {
				<-ctx.Done()
				conn.Close()
			}
			return nil, ctx.Err()
		}})
		send(t, a, "ping", to)
		<-connected
		if got := a.Connecting(to); got != want {
			t.Errorf("Connecting(%s) = %v with a connection to %s", to, got, paused)
		}
	}
}

func TestListenerThatFailsForGood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := new(pipes)
		var troubles atomic.Int64
		c := n.config("10.0.0.1:1")
		c.Trouble = func(string, error) { troubles.Add(1) }
		a, b := listenForeign(t, c), listenForeign(t, n.config("10.0.0.2:1"))
		const failures = 20
		done := make(chan time.Duration)
		go func() {
			done <- timed(func() {
				for range failures {
					n.listeners[a.Addr()].errs <- io.EOF
				}
			})
		}()
		if _, err := a.AcceptStream(); !errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
			t.Errorf("AcceptStream: %v", err)
		}
		took := <-done
		ask(t, b, a, "after all")
		if took < 9*time.Second || troubles.Load() != failures {
			t.Errorf("%d errors in %v, of which %d were reported", failures, took, troubles.Load())
		}
	})
}

func TestListenerThatItsOwnerCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, troubles := newPipeListener("10.0.0.1:1"), make(chan error, 1)
		a := listenForeign(t, TCPConfig{Listener: l, Trouble: func(_ string, err error) { troubles <- err }})
		l.Close()
		for _, err := range []error{second(a.ReadPacket(nil)), last(a.AcceptStream()), <-troubles} {
			if !errors.Is(err, net.ErrClosed) || !strings.Contains(err.Error(), "TCPConfig.Listener") {
				t.Errorf("got %v", err)
			}
		}
	})
}

func TestListenerStaysWithTheCallerAfterAnError(t *testing.T) {
	for want, listen := range map[string]func(l *pipeListener) error{
		"Bind":       func(l *pipeListener) error { return last(ListenTCP(TCPConfig{Listener: l, Bind: "127.0.0.1:0"})) },
		"TLS is nil": func(l *pipeListener) error { return last(ListenTLS(TLSConfig{TCPConfig: TCPConfig{Listener: l}})) },
		`"/run/a"`: func(l *pipeListener) error {
			l.addr = textAddr("/run/a")
			return last(ListenTCP(TCPConfig{Listener: l}))
		},
		"<nil>": func(l *pipeListener) error { l.addr = nil; return last(ListenTCP(TCPConfig{Listener: l})) },
	} {
		l := newPipeListener("10.0.0.1:1")
		if err := listen(l); !errors.Is(err, errConfig) || !strings.Contains(err.Error(), want) || l.closed.Err() != nil {
			t.Errorf("%s: %v; closed: %v", want, err, l.closed.Err())
		}
	}
	l := newPipeListener("10.0.0.1:1")
	if listenForeign(t, TCPConfig{Listener: l}).Close(); l.closed.Err() == nil {
		t.Error("Close leaves the listener open")
	}
}

// The address of a Listener need not be one that connections can come from.
func TestListenerWithoutDial(t *testing.T) {
	b := listenTCP(t, TCPConfig{Dial: new(net.Dialer).DialContext})
	for _, addr := range []string{loopback(2) + ":1", "192.0.2.1:1", "[::1]:1"} {
		a := listenForeign(t, TCPConfig{Listener: newPipeListener(addr)})
		from := ask(t, a, b, "hello")
		if a.Addr() != addr || addr == loopback(2)+":1" && !strings.HasPrefix(from, loopback(2)+":") {
			t.Errorf("a listener at %s has the address %s, and dials from %s", addr, a.Addr(), from)
		}
	}
}

func TestListenerOnAllAddresses(t *testing.T) {
	for _, addr := range []string{":7946", "[::]:7946", "0.0.0.0:7946"} {
		got := netip.MustParseAddrPort(listenForeign(t, TCPConfig{Listener: newPipeListener(addr)}).Addr())
		if got.Addr().IsUnspecified() || got.Port() != 7946 {
			t.Errorf("%s is reached at %s", addr, got)
		}
	}
}

// optionsConn has the optional methods of a socket, which return a mark.
type optionsConn struct{ net.Conn }

func (optionsConn) CloseWrite() error                            { return os.ErrExist }
func (optionsConn) SetKeepAliveConfig(net.KeepAliveConfig) error { return os.ErrExist }

// tunnelConn reveals its socket as a tls.Conn does.
type tunnelConn struct {
	net.Conn
	socket net.Conn
}

func (c tunnelConn) NetConn() net.Conn { return c.socket }
func (tunnelConn) Unwrap() any         { return nil }

func TestOptionsReachAForeignSocket(t *testing.T) {
	type keeper interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}
	ca := newAuthority(t)
	for name, c := range map[string]struct {
		layered, secure, half bool
	}{"plain": {half: true}, "wrapped": {layered: true}, "TLS": {secure: true}} {
		dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			if c.layered {
				return struct{ net.Conn }{tunnelConn{conn, optionsConn{conn}}}, err
			}
			return optionsConn{conn}, err
		}
		var a, b either = listenTCP(t, TCPConfig{Dial: dial}), listenTCP(t, TCPConfig{})
		if c.secure {
			config := ca.config("a")
			config.Dial = dial
			a, b = listenTLS(t, config), listenTLS(t, ca.config("b"))
		}
		out, in := openStream(t, a, b)
		if err := out.(keeper).SetKeepAliveConfig(net.KeepAliveConfig{}); err != os.ErrExist {
			t.Errorf("%s: keep-alives: %v", name, err)
		}
		if half, ok := out.(halfCloser); !c.secure && (ok != c.half || ok && half.CloseWrite() != os.ErrExist) {
			t.Errorf("%s: has CloseWrite: %v", name, ok)
		}
		out.Close()
		in.Close()
	}
}

func TestForeignPacketsCostNoAllocation(t *testing.T) {
	socket := func() *TCP {
		l, err := net.Listen("tcp", loopback(1)+":0")
		if err != nil {
			t.Fatal(err)
		}
		return listenForeign(t, TCPConfig{Listener: tunnelListener{l}, Dial: new(net.Dialer).DialContext})
	}
	a, b := socket(), socket()
	from, p := ask(t, a, b, "hello"), make([]byte, 100)
	if !strings.HasSuffix(from, "#1") {
		t.Fatalf("the sender is %s", from)
	}
	for to, way := range map[string][2]*TCP{b.Addr(): {a, b}, from: {b, a}} {
		allocs := testing.AllocsPerRun(1000, func() {
			_ = way[0].WritePacket(p, to)
			_, _, _ = way[1].ReadPacket(p)
		})
		if allocs != 0 {
			t.Errorf("%v allocations for a packet to %s", allocs, to)
		}
	}
}
