package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// restreamed wraps each stream of a transport.
type restreamed struct {
	swim.StreamTransport
	wrap func(net.Conn) net.Conn
}

func (r restreamed) wrapped(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return r.wrap(c), nil
}

func (r restreamed) AcceptStream() (net.Conn, error) {
	return r.wrapped(r.StreamTransport.AcceptStream())
}

func (r restreamed) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return r.wrapped(r.StreamTransport.DialStream(ctx, to))
}

// wrappedCluster starts nodes that take messages, each on a wrapped endpoint.
func wrappedCluster(t *testing.T, size int, wrap func(*transport.Memory) swim.Transport) *swimtest.Cluster {
	c := swimtest.NewCluster(t, 0, nil)
	c.Network.SetFaults(transport.Faults{MinDelay: 200 * time.Microsecond, MaxDelay: time.Millisecond})
	for range size {
		c.Start(func(_ int, cfg *swim.Config) {
			cfg.Transport = wrap(network{t, c.Network}.listen(cfg.Name))
			cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}
		})
	}
	c.AwaitMembers()
	time.Sleep(3 * time.Second)
	return c
}

// timeToKnow ends a member, and returns the time until all know of it.
func timeToKnow(c *swimtest.Cluster, end func(int), i int) time.Duration {
	began := time.Now()
	end(i)
	c.AwaitMembers()
	return time.Since(began)
}

// Each of these is a valid net.Conn.
type (
	incomparable struct {
		net.Conn
		count func(int)
	}
	anonymous struct{ net.Conn }
	hesitant  struct {
		net.Conn
		reads atomic.Int64
	}
	lingering struct {
		net.Conn
		wait func()
	}
	// buffered passes its last bytes on in Close.
	buffered struct {
		net.Conn
		t    *testing.T
		rest []byte
	}
)

func (anonymous) RemoteAddr() net.Addr { return nil }

func (h *hesitant) Read(p []byte) (int, error) {
	if h.reads.Add(1)%2 == 1 {
		return 0, nil
	}
	return h.Conn.Read(p)
}

func (l lingering) Close() error { l.wait(); return l.Conn.Close() }

func (b *buffered) Write(p []byte) (int, error) {
	if len(p) == 1 { // the goodbye of a watch
		b.rest = append(b.rest, p...)
		return 1, nil
	}
	return b.Conn.Write(p)
}

func (b *buffered) Close() error {
	if len(b.rest) > 0 {
		if _, err := b.Conn.Write(b.rest); errors.Is(err, os.ErrDeadlineExceeded) {
			b.t.Error("a deadline keeps Close from writing")
		}
	}
	return b.Conn.Close()
}

func TestAnyStreamWorks(t *testing.T) {
	for name, test := range map[string]struct {
		wrap func(*testing.T, net.Conn) net.Conn
		kill time.Duration
	}{
		"incomparable":  {func(_ *testing.T, c net.Conn) net.Conn { return incomparable{c, nil} }, time.Second},
		"no RemoteAddr": {func(_ *testing.T, c net.Conn) net.Conn { return anonymous{c} }, time.Second},
		"empty reads":   {func(_ *testing.T, c net.Conn) net.Conn { return &hesitant{Conn: c} }, time.Second},
		"buffered":      {func(t *testing.T, c net.Conn) net.Conn { return &buffered{Conn: c, t: t} }, time.Second},
		"endless Close": {func(t *testing.T, c net.Conn) net.Conn { return lingering{c, func() { <-t.Context().Done() }} }, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, _ network) {
				var opened atomic.Int64
				c := wrappedCluster(t, 6, func(m *transport.Memory) swim.Transport {
					return restreamed{m, func(c net.Conn) net.Conn { opened.Add(1); return test.wrap(t, c) }}
				})
				before := opened.Load()
				if time.Sleep(20 * time.Second); opened.Load()-before > 12 {
					t.Errorf("%d streams in an idle cluster", opened.Load()-before)
				}
				if err := c.Nodes[0].Send(t.Context(), "node-1", make([]byte, 100_000)); err != nil {
					t.Error(err)
				}
				if took := timeToKnow(c, c.Kill, 5); took > test.kill {
					t.Errorf("a kill was known after %v, want at most %v", took, test.kill)
				}
				timeToKnow(c, c.Vanish, 4)
				if err := c.Nodes[3].Leave(t.Context()); err != nil {
					t.Error(err)
				}
				time.Sleep(time.Minute)
				for _, n := range c.Running() {
					if s := n.Stats(); s.Alive != 3 || s.Changes[swim.EventFailed] != 2 {
						t.Errorf("%s has %d alive and %d failures, want 3 and 2", n.Local().Name, s.Alive, s.Changes[swim.EventFailed])
					}
				}
			})
		})
	}
}

// If Close never returns, a node stops opening streams. Its memory is bounded,
// and no member fails.
func TestStreamsThatWaitInCloseAreBounded(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, _ network) {
		var waiting atomic.Int64
		release := make(chan struct{})
		c := wrappedCluster(t, 3, func(m *transport.Memory) swim.Transport {
			if m.Addr() != "node-0" {
				return m
			}
			return restreamed{m, func(c net.Conn) net.Conn { return lingering{c, func() { waiting.Add(1); <-release }} }}
		})
		send := func(from, to int) error {
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			defer cancel()
			defer time.Sleep(3 * time.Second) // two of these end an idle stream
			return c.Nodes[from].Send(ctx, fmt.Sprint("node-", to), make([]byte, 2000))
		}
		for range 1100 {
			_, _ = send(0, 1), send(1, 0)
		}
		if got := waiting.Load(); got < 2048 || got > 2060 {
			t.Errorf("%d streams wait in Close, want about 2 × 1024", got)
		}
		close(release)
		time.Sleep(10 * time.Second)
		if there, back := send(0, 1), send(1, 0); there != nil || back != nil {
			t.Errorf("afterwards: %v, %v", there, back)
		}
		for _, n := range c.Nodes {
			if failures := n.Stats().Changes[swim.EventFailed]; failures != 0 {
				t.Errorf("%s saw %d failures", n.Local().Name, failures)
			}
		}
	})
}

// A process may exit after Close, and its peers need the ends of the streams.
func TestCloseWaitsForStreams(t *testing.T) {
	bubble(t, func(t *testing.T, _ network) {
		var open atomic.Int64
		c := wrappedCluster(t, 2, func(m *transport.Memory) swim.Transport {
			if m.Addr() != "node-0" {
				return m
			}
			return restreamed{m, func(c net.Conn) net.Conn {
				open.Add(1)
				return lingering{c, func() { time.Sleep(100 * time.Millisecond); open.Add(-1) }}
			}}
		})
		before := open.Load()
		if c.Kill(0); before == 0 || open.Load() != 0 {
			t.Errorf("%d of %d streams are open after Close", open.Load(), before)
		}
	})
}

type panickingCodec struct{ codec.Msgpack }

func (panickingCodec) Decode(*wire.Message, []byte) error { panic("a bug of the layer") }

// stderrLogger writes errors at once.
type stderrLogger struct{}

func (stderrLogger) Info(string, ...any)        {}
func (stderrLogger) Debug(string, ...any)       {}
func (stderrLogger) Warn(string, ...any)        {}
func (stderrLogger) Error(msg string, a ...any) { fmt.Fprintln(os.Stderr, msg, a) }

func TestPanicOfALayerIsNoGoexit(t *testing.T) {
	if os.Getenv("SWIM_PANIC") != "" {
		bubble(t, func(t *testing.T, n network) {
			n.start("a", func(c *swim.Config) { c.Codec, c.Logger = panickingCodec{}, stderrLogger{} })
			n.join(n.start("b"), "a")
		})
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestPanicOfALayerIsNoGoexit$")
	cmd.Env = append(os.Environ(), "SWIM_PANIC=1")
	out, err := cmd.CombinedOutput()
	text := string(out)
	if err == nil || !strings.Contains(text, "panic: a bug of the layer") || !strings.Contains(text, "panickingCodec.Decode") ||
		strings.Contains(text, "ended its goroutine") {
		t.Errorf("exit: %v, output:\n%s", err, out)
	}
}
