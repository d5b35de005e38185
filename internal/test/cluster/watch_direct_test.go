package cluster_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// wrapsStreams hides the type of the streams that it opens.
type wrapsStreams struct{ swim.StreamTransport }

func (w wrapsStreams) DialStream(ctx context.Context, to string) (net.Conn, error) {
	conn, err := w.StreamTransport.DialStream(ctx, to)
	return struct{ net.Conn }{conn}, err
}

// bareGreetings writes greetings without addresses, as earlier versions do.
type bareGreetings struct{ codec.Msgpack }

func (c bareGreetings) Append(dst []byte, m *wire.Message) ([]byte, error) {
	bare := *m
	if m.Kind == protocol.Watched {
		bare.Payload = nil
	}
	return c.Msgpack.Append(dst, &bare)
}

func listenLoopback(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// forward is a proxy from l to an address, until ctx ends.
func forward(ctx context.Context, l net.Listener, to string) {
	context.AfterFunc(ctx, func() { _ = l.Close() })
	for near, err := l.Accept(); err == nil; near, err = l.Accept() {
		far, err := net.Dial("tcp", to)
		if err != nil {
			_ = near.Close()
			continue
		}
		both, end := context.WithCancel(ctx)
		context.AfterFunc(both, func() { _, _ = near.Close(), far.Close() })
		go func() { defer end(); _, _ = io.Copy(near, far) }()
		go func() { defer end(); _, _ = io.Copy(far, near) }()
	}
}

// watchPath describes how three nodes are connected.
type watchPath struct {
	proves                bool
	tls                   bool
	bind                  string
	listener, dial, proxy bool
	wrapped               bool
	codec                 swim.Codec
}

// Over TCP and TLS, only a watch without a proxy proves the end of a process.
// Any other begins a suspicion.
func TestOnlyDirectWatchesProveACrash(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it waits most of the time
	for name, p := range map[string]watchPath{
		"TCP":             {proves: true},
		"TLS":             {proves: true, tls: true},
		"both families":   {proves: true, bind: ":0"},
		"wrapped":         {proves: true, tls: true, wrapped: true},
		"proxy":           {proxy: true},
		"TLS, proxy":      {tls: true, proxy: true},
		"own Listener":    {listener: true},
		"own Dial":        {dial: true},
		"TLS, own Dial":   {tls: true, dial: true},
		"earlier version": {codec: bareGreetings{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			proved := p.provesEnd(t)
			for i := 0; i < 3 && p.proves && !proved; i++ { // a stall of the machine can end a look
				proved = p.provesEnd(t)
			}
			if proved != p.proves {
				t.Errorf("a watch has proved the end: %v", proved)
			}
		})
	}
}

// provesEnd ends one of three nodes, or only its proxy, and reports whether a
// watch has proved a crash.
func (p watchPath) provesEnd(t *testing.T) bool {
	ca := newAuthority(t)
	var nodes []*swim.Node
	var end func()
	for i := range 3 {
		cfg := swim.Config{Name: fmt.Sprint("n", i), Codec: p.codec, Logger: slog.New(slog.DiscardHandler)}
		cfg.Timing.ProbeInterval = time.Minute // only watches notice the end
		cfg.Transport = p.listen(t, ca, cfg.Name)
		_, port, _ := net.SplitHostPort(cfg.Transport.Addr())
		cfg.Advertise = "127.0.0.1:" + port
		if p.proxy {
			var ctx context.Context
			ctx, end = context.WithCancel(t.Context())
			l := listenLoopback(t)
			go forward(ctx, l, cfg.Advertise)
			cfg.Advertise = l.Addr().String()
		}
		node := start(t, cfg)
		if !p.proxy {
			end = func() { _ = node.Close() }
		}
		if nodes = append(nodes, node); i > 0 {
			if err := node.Join(t.Context(), nodes[0].Local().Addr); err != nil {
				t.Fatal(err)
			}
		}
	}
	await := func(what string, holds func(a, b swim.Stats) bool) {
		for began := time.Now(); !holds(nodes[0].Stats(), nodes[1].Stats()); time.Sleep(5 * time.Millisecond) {
			if time.Since(began) > patience {
				t.Fatalf("not within %v: %s", patience, what)
			}
		}
	}
	await("both others are watched", func(a, b swim.Stats) bool { return a.Watched+b.Watched == 4 })
	end()
	proved := false
	await("the end is noticed", func(a, b swim.Stats) bool {
		proved = a.Protocol.Crashes+b.Protocol.Crashes > 0
		return proved || a.Protocol.Suspicions+b.Protocol.Suspicions > 0
	})
	return proved
}

func (p watchPath) listen(t *testing.T, ca *authority, name string) (tr swim.StreamTransport) {
	c := transport.TCPConfig{Bind: cmp.Or(p.bind, "127.0.0.1:0")}
	if p.listener {
		c = transport.TCPConfig{Listener: listenLoopback(t)}
	}
	if p.dial {
		c.Dial = new(net.Dialer).DialContext
	}
	var err error
	if p.tls {
		tr = ca.listen(name, func(tls *transport.TLSConfig) { tls.TCPConfig = c })
	} else if tr, err = transport.ListenTCP(c); err != nil {
		t.Fatal(err)
	}
	if p.wrapped {
		return wrapsStreams{tr}
	}
	return tr
}
