package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/transport"
)

// Wrappers with a named field, as many people write them.
type (
	forwarding  struct{ next swim.StreamTransport }
	unwrapping  struct{ forwarding }
	disclaiming struct{ forwarding }
	heldSealer  struct {
		nopSealer
		next swim.Sealer
	}
)

func (f forwarding) Addr() string                             { return f.next.Addr() }
func (f forwarding) ReadPacket(p []byte) (int, string, error) { return f.next.ReadPacket(p) }
func (f forwarding) WritePacket(p []byte, to string) error    { return f.next.WritePacket(p, to) }
func (f forwarding) Close() error                             { return f.next.Close() }
func (f forwarding) AcceptStream() (net.Conn, error)          { return f.next.AcceptStream() }
func (f forwarding) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return f.next.DialStream(ctx, to)
}

type forwardingSealer struct{ next swim.Sealer }

func (s forwardingSealer) Seal(dst, p, h []byte) ([]byte, error) { return s.next.Seal(dst, p, h) }
func (s forwardingSealer) Open(dst, p, h []byte) ([]byte, error) { return s.next.Open(dst, p, h) }
func (s forwardingSealer) Overhead() int                         { return s.next.Overhead() }

func (u unwrapping) Unwrap() any { return u.next }
func (disclaiming) Unwrap() any  { return nil }
func (h heldSealer) Unwrap() any { return h.next }

// Wrappers of TLS that read packets.
type (
	readsPackets struct{ *transport.TLS }
	readsBoth    struct{ readsPackets }
)

func (r readsPackets) ReadPacket(p []byte) (int, string, error) { return r.TLS.ReadPacket(p) }
func (r readsBoth) ReadPacketIdentity(p []byte) (int, string, string, error) {
	return r.TLS.ReadPacketIdentity(p)
}

type statefulDelegate struct{ swim.DelegateFuncs }

func (statefulDelegate) LocalState(bool) []byte               { return nil }
func (statefulDelegate) MergeState(swim.Member, []byte, bool) {}

func opened[T swim.Transport](t T, err error) T {
	if err != nil {
		panic(err)
	}
	return t
}

// warningsOf starts and closes a node, and returns its warnings.
func warningsOf(t *testing.T, cfg swim.Config) string {
	var out testenv.Log
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &out})
	if cfg.Transport == nil {
		cfg.Bind = "127.0.0.1:0"
	}
	_ = start(t, cfg).Close()
	for deadline := time.Now().Add(patience); out.Count("node closed") == 0 && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
	return strings.Join(slices.DeleteFunc(strings.SplitAfter(out.String(), "\n"), func(line string) bool { return !strings.Contains(line, "[WARN]") }), "")
}

func TestStartNamesHiddenMethods(t *testing.T) {
	type (
		packets struct{ swim.Transport }
		streams struct{ swim.StreamTransport }
	)
	const loopback = "127.0.0.1:0"
	udp := func() *transport.UDP { return opened(transport.ListenUDP(loopback)) }
	tcp := func() *transport.TCP { return opened(transport.ListenTCP(transport.TCPConfig{Bind: loopback})) }
	tls := func() *transport.TLS { return newAuthority(t).listen("a") }
	guest := func() *interop.Transport { return opened(interop.Listen(interop.Config{Bind: loopback})) }
	sealer := security.NewSealer(security.NewKeyring(security.GenerateKey()))
	zoned := &selector.Zoned{Zone: func(string) string { return "" }}
	for name, test := range map[string]struct {
		cfg  swim.Config
		want string
	}{
		"defaults":             {swim.Config{Sealer: sealer}, ""},
		"*UDP":                 {swim.Config{Transport: struct{ *transport.UDP }{udp()}}, ""},
		"UDP without streams":  {swim.Config{Transport: packets{udp()}}, "DialStream"},
		"TCP":                  {swim.Config{Transport: streams{tcp()}}, ""},
		"TCP in a field":       {swim.Config{Transport: forwarding{tcp()}}, "Connecting FromAnyPort"},
		"TCP with Unwrap":      {swim.Config{Transport: unwrapping{forwarding{tcp()}}}, ""},
		"TCP that is not told": {swim.Config{Transport: disclaiming{forwarding{tcp()}}}, ""},
		"bare TLS":             {swim.Config{Transport: tls()}, ""},
		"*TLS":                 {swim.Config{Transport: struct{ *transport.TLS }{tls()}}, ""},
		"TLS":                  {swim.Config{Transport: streams{tls()}}, ""},
		"TLS, twice":           {swim.Config{Transport: &packets{streams{tls()}}}, "DialStream"},
		"TLS in a field":       {swim.Config{Transport: forwarding{tls()}}, "Connecting FromAnyPort OnRejection"},
		"own ReadPacket":       {swim.Config{Transport: readsPackets{tls()}}, "ReadPacket"},
		"ReadPacket, embedded": {swim.Config{Transport: &struct{ readsPackets }{readsPackets{tls()}}}, "ReadPacket"},
		"both ways to read":    {swim.Config{Transport: readsBoth{readsPackets{tls()}}}, ""},
		"untracked names":      {swim.Config{Transport: streams{identified{opened(new(transport.MemoryNetwork).Listen("a"))}}}, "ReadPacketIdentity"},
		"interop":              {swim.Config{Transport: streams{guest()}}, ""},
		"Sealer":               {swim.Config{Sealer: struct{ swim.Sealer }{sealer}}, "Plain"},
		"*KeyedSealer":         {swim.Config{Sealer: struct{ *security.KeyedSealer }{sealer}}, ""},
		"Sealer with Unwrap":   {swim.Config{Sealer: heldSealer{next: sealer}}, "Plain"},
		"Sealer in a field":    {swim.Config{Sealer: forwardingSealer{next: sealer}}, "Plain Renew Validate"},
		"PingDelegate":         {swim.Config{Delegate: struct{ swim.Delegate }{pingedDelegate{}}}, "NotifyPing"},
		"StateDelegate":        {swim.Config{Delegate: struct{ swim.Delegate }{statefulDelegate{}}}, "LocalState"},
		"bare Zoned":           {swim.Config{Selector: zoned}, ""},
		"Zoned":                {swim.Config{Selector: struct{ swim.MemberSelector }{zoned}}, "Neighbours"},
		"RoundRobin":           {swim.Config{Selector: new(struct{ selector.RoundRobin })}, "Neighbours NeighbourGossip"},
		"Delegate in a field": {swim.Config{Delegate: struct {
			swim.DelegateFuncs
			next swim.Delegate
		}{next: statefulDelegate{}}}, "LocalState"},
		"no neighbours": {swim.Config{Selector: new(ownRing)}, ""},
		"Random":        {swim.Config{Selector: new(struct{ selector.Random })}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			text := warningsOf(t, test.cfg)
			var got []string
			for _, m := range regexp.MustCompile(`method=(\w+)`).FindAllStringSubmatch(text, -1) {
				got = append(got, m[1])
			}
			if strings.Join(got, " ") != test.want || strings.Count(text, "\n") != len(got) {
				t.Errorf("want warnings of %q, got:\n%s", test.want, text)
			}
		})
	}
}

func TestWrappedLayersAreValidated(t *testing.T) {
	guest := opened(interop.Listen(interop.Config{Bind: "127.0.0.1:0"}))
	defer guest.Close()
	for name, test := range map[string]struct {
		cfg   swim.Config
		field string
	}{
		"Sealer":           {swim.Config{Sealer: struct{ swim.Sealer }{security.NewSealer(nil)}}, "Sealer"},
		"Unwrap":           {swim.Config{Sealer: heldSealer{next: security.NewSealer(nil)}}, "Sealer"},
		"Selector":         {swim.Config{Selector: struct{ swim.MemberSelector }{new(selector.Zoned)}}, "Selector"},
		"guest":            {swim.Config{Transport: struct{ swim.StreamTransport }{guest}, Cluster: "c"}, "Cluster"},
		"guest, no stream": {swim.Config{Transport: struct{ swim.Transport }{guest}}, "Transport"},
	} {
		if err, _ := errors.AsType[*swim.ConfigError](test.cfg.Validate()); err == nil || err.Field != test.field {
			t.Errorf("%s: got %v, want an error of %s", name, err, test.field)
		}
	}
}

func TestWrappedGuestJoins(t *testing.T) {
	listen := func() *interop.Transport { return opened(interop.Listen(interop.Config{Bind: "127.0.0.1:0"})) }
	a := start(t, swim.Config{Name: "a", Transport: listen()})
	for name, wrapped := range map[string]swim.Transport{
		"embedded": struct{ swim.StreamTransport }{listen()},
		"Unwrap":   unwrapping{forwarding{listen()}},
	} {
		if err := start(t, swim.Config{Name: name, Transport: wrapped}).Join(t.Context(), a.Local().Addr); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Messages of memberlist do not name their senders, so the names in the
// certificates of its sockets cannot be checked.
func TestGuestOverTLS(t *testing.T) {
	t.Parallel() // its handshakes outlive it, and bubbles replace crypto/rand.Reader
	ca := newAuthority(t)
	guest := func(name string) *swim.Node {
		return start(t, swim.Config{Name: name, Transport: opened(interop.Listen(interop.Config{Sockets: ca.listen("shared")}))})
	}
	a, b := guest("a"), guest("b")
	if err := b.Join(t.Context(), a.Local().Addr); err != nil {
		t.Error(err)
	}
}

// The node cannot find a guest's transport in a named field. Neither side of a
// join may panic.
func TestHiddenGuestIsExplained(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		listen := func(addr string) *interop.Transport {
			return opened(interop.Listen(interop.Config{Sockets: n.listen(addr)}))
		}
		a := n.start("a", func(c *swim.Config) { c.Transport = listen("127.0.0.1:1") })
		b := n.start("b", func(c *swim.Config) { c.Transport = forwarding{listen("127.0.0.1:2")} })
		if err := b.Join(t.Context(), "127.0.0.1:1"); err == nil || !strings.Contains(err.Error(), "Unwrap") {
			t.Errorf("Join: %v", err)
		}
		if err := a.Join(t.Context(), "127.0.0.1:2"); err == nil {
			t.Error("a joined")
		}
	})
}

// identifying has the names in the packets of a TLS, and other streams.
type identifying struct {
	restreamed
	packets swim.IdentifyingTransport
}

func (i identifying) ReadPacketIdentity(p []byte) (int, string, string, error) {
	return i.packets.ReadPacketIdentity(p)
}

type hiddenConn struct{ net.Conn }

func hideConn(c net.Conn) net.Conn { return hiddenConn{c} }
func (hiddenConn) Unwrap() any     { return nil }

// movedConn has another address than the stream in its field.
type movedConn struct {
	net.Conn
	next net.Conn
}

func (movedConn) RemoteAddr() net.Addr { return nil }

func TestWrappedTLSChecksNames(t *testing.T) {
	t.Parallel() // its handshakes outlive it, and bubbles replace crypto/rand.Reader
	ca := newAuthority(t)
	embed := func(c net.Conn) net.Conn { return struct{ net.Conn }{c} }
	for name, wrap := range map[string]func(*transport.TLS) swim.Transport{
		"embedded":        func(s *transport.TLS) swim.Transport { return struct{ swim.StreamTransport }{s} },
		"named field":     func(s *transport.TLS) swim.Transport { return forwarding{s} },
		"wrapped streams": func(s *transport.TLS) swim.Transport { return identifying{restreamed{s, embed}, s} },
		"all wrapped":     func(s *transport.TLS) swim.Transport { return restreamed{s, embed} },
		"streams in a field": func(s *transport.TLS) swim.Transport {
			return restreamed{s, func(c net.Conn) net.Conn { return movedConn{hideConn(c), c} }}
		},
		"hidden streams": func(s *transport.TLS) swim.Transport { return restreamed{s, hideConn} },
	} {
		t.Run(name, func(t *testing.T) {
			ann := start(t, swim.Config{Name: "ann", Transport: wrap(ca.listen("ann"))})
			bob := start(t, swim.Config{Name: "bob", Transport: ca.listen("carol")})
			if err := bob.Join(t.Context(), ann.Local().Addr); err == nil || len(ann.Members()) != 1 {
				t.Errorf("bob joined with the certificate of carol: %v", err)
			}
			dan := start(t, swim.Config{Name: "dan", Transport: wrap(ca.listen("dan"))})
			if err := dan.Join(t.Context(), ann.Local().Addr); err != nil {
				t.Error(err)
			}
			if err := ann.Join(t.Context(), bob.Local().Addr); err == nil || !strings.Contains(err.Error(), "another name") {
				t.Errorf("ann joined bob, which has the certificate of carol: %v", err)
			}
		})
	}
}

// A stream that cannot tell a name is the cause, and not the certificate.
func TestHiddenPeerIdentityIsExplained(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		out := n.startLogged(packetsIdentified{n.listen("from a")})
		b := n.start("unused too", func(c *swim.Config) { c.Name, c.Transport = "b", identified{n.listen("from b")} })
		c := n.start("unused again", func(c *swim.Config) { c.Name, c.Transport = "c", packetsIdentified{n.listen("from c")} })
		if err := b.Join(t.Context(), "from a"); err == nil {
			t.Error("b joined")
		}
		if n.pass(time.Second); out.Count("PeerIdentity") != 1 {
			t.Errorf("the log of a: %q", out)
		}
		if err := c.Join(t.Context(), "from b"); err == nil || !strings.Contains(err.Error(), "PeerIdentity") {
			t.Errorf("Join: %v", err)
		}
	})
}

func TestUncheckedPacketsAreLogged(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		out := n.startLogged(disclaiming{forwarding{identified{n.listen("from a")}}})
		n.join(n.start("unused too", func(c *swim.Config) { c.Name, c.Transport = "b", identified{n.listen("from b")} }), "from a")
		if n.pass(time.Minute); out.Count("ReadPacketIdentity") != 1 {
			t.Errorf("the log of a: %q", out)
		}
	})
}

// restartingProxy carries the packets and streams to node-1.
type restartingProxy struct {
	down  atomic.Bool
	conns sync.Map
}

func (p *restartingProxy) restart(outage time.Duration) {
	p.down.Store(true)
	for conn := range p.conns.Range {
		_ = conn.(net.Conn).Close()
	}
	time.Sleep(outage)
	p.down.Store(false)
}

type behindProxy struct {
	*transport.Memory
	p *restartingProxy
}

func (x behindProxy) WritePacket(p []byte, to string) error {
	if to == "node-1" && x.p.down.Load() {
		return nil
	}
	return x.Memory.WritePacket(p, to)
}

func (x behindProxy) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if to == "node-1" && x.p.down.Load() {
		return nil, syscall.ECONNREFUSED
	}
	return x.Memory.DialStream(ctx, to)
}

func (x behindProxy) AcceptStream() (net.Conn, error) {
	c, err := x.Memory.AcceptStream()
	if err == nil && x.Addr() == "node-1" {
		x.p.conns.Store(c, nil)
	}
	return c, err
}

type (
	connecting struct{ behindProxy }
	likeTCP    struct{ connecting }
	onePort    struct{ *transport.Memory }
)

func (connecting) Connecting(string) bool { return false }
func (likeTCP) FromAnyPort() bool         { return true }
func (onePort) FromAnyPort() bool         { return false }

func TestProxyRestartFailsNoMember(t *testing.T) {
	for name, wrap := range map[string]func(behindProxy) swim.Transport{
		"like TCP":   func(p behindProxy) swim.Transport { return likeTCP{connecting{p}} },
		"embedded":   func(p behindProxy) swim.Transport { return struct{ swim.StreamTransport }{likeTCP{connecting{p}}} },
		"Unwrap":     func(p behindProxy) swim.Transport { return unwrapping{forwarding{likeTCP{connecting{p}}}} },
		"Connecting": func(p behindProxy) swim.Transport { return connecting{p} },
	} {
		t.Run(name, func(t *testing.T) {
			for _, size := range testenv.Sample([]int{2, 3, 5}) {
				bubble(t, func(t *testing.T, _ network) {
					p := new(restartingProxy)
					c := wrappedCluster(t, size, func(m *transport.Memory) swim.Transport { return wrap(behindProxy{m, p}) })
					for range 10 {
						p.restart(300 * time.Millisecond)
						time.Sleep(20130 * time.Millisecond) // at another point of a period
					}
					for _, n := range c.Nodes {
						if got := n.Stats().Changes[swim.EventFailed]; got != 0 {
							t.Errorf("%s of %d saw %d failures of living members", n.Local().Name, size, got)
						}
					}
					if took := timeToKnow(c, c.Kill, size-1); took > 5*time.Second {
						t.Errorf("a kill among %d was known after %v", size, took)
					}
				})
			}
		})
	}
}

func TestFromAnyPortFalseKeepsFastDetection(t *testing.T) {
	bubble(t, func(t *testing.T, _ network) {
		c := wrappedCluster(t, 6, func(m *transport.Memory) swim.Transport { return onePort{m} })
		if took := timeToKnow(c, c.Kill, 3); took > 500*time.Millisecond {
			t.Errorf("a kill was known after %v, want at most 500ms", took)
		}
	})
}

// rejectingSealer rejects all messages for one reason.
type rejectingSealer struct {
	nopSealer
	reason error
}

func (s rejectingSealer) Open(_, _, _ []byte) ([]byte, error) {
	return nil, fmt.Errorf("hardware: %w", s.reason)
}

func TestOwnSealerCanNameItsReasons(t *testing.T) {
	for reason, count := range map[error]func(swim.Drops) uint64{
		security.ErrUnknownKey:     func(d swim.Drops) uint64 { return d.UnknownKey },
		security.ErrForged:         func(d swim.Drops) uint64 { return d.Forged },
		security.ErrReplayed:       func(d swim.Drops) uint64 { return d.Replayed },
		security.ErrClockSkew:      func(d swim.Drops) uint64 { return d.ClockSkew },
		security.ErrTooManySenders: func(d swim.Drops) uint64 { return d.TooManySenders },
	} {
		bubble(t, func(t *testing.T, n network) {
			a := n.start("a", func(c *swim.Config) { c.Sealer = rejectingSealer{reason: reason} })
			err := n.start("b", func(c *swim.Config) { c.Sealer = nopSealer{} }).Join(t.Context(), "a")
			if d := a.Stats().Drops; err == nil || count(d) == 0 || d.Unopened != 0 {
				t.Errorf("%v: Join returned %v, and the drops are %+v", reason, err, d)
			}
		})
	}
}

// interop merges the state of a periodic exchange in the Close of its stream,
// and promises that the Close of the node waits for that.
func TestCloseWaitsForTheMergeOfAGuest(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var merging atomic.Int64
		guest := func(name, addr string, callbacks interop.Callbacks, sync time.Duration) *swim.Node {
			callbacks.LocalState = func(bool) []byte { return []byte(name) }
			return n.start(name, func(c *swim.Config) {
				c.Transport = opened(interop.Listen(interop.Config{Sockets: n.listen(addr), Callbacks: callbacks}))
				c.Timing.SyncInterval = sync
			})
		}
		a := guest("a", "127.0.0.1:1", interop.Callbacks{MergeState: func(_ []byte, join bool) {
			if !join {
				merging.Add(1)
				time.Sleep(5 * time.Second)
				merging.Add(-1)
			}
		}}, 30*time.Second)
		guest("b", "127.0.0.1:2", interop.Callbacks{MergeState: func([]byte, bool) {}}, -1)
		n.join(a, "127.0.0.1:2")
		n.eventually("a merge", func() bool { return merging.Load() > 0 })
		if _ = a.Close(); merging.Load() > 0 {
			t.Error("Close has returned during MergeState")
			time.Sleep(5 * time.Second)
		}
	})
}
