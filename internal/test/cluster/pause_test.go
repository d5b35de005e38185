package cluster_test

import (
	"context"
	cryptorand "crypto/rand"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// The reasons of failures.
const (
	reasonEnded  = "its process has ended"
	reasonSilent = "no response to the suspicion"
)

// pauseSetup describes a cluster of eight on a local network.
type pauseSetup struct {
	timing swim.Timing
	wrap   func(*transport.Memory) swim.Transport // may be nil
}

// pauseCluster records the failures that its nodes report.
type pauseCluster struct {
	*swimtest.Cluster
	t      *testing.T
	random *rand.Rand

	mu       sync.Mutex
	failures []swim.Event
}

func (s pauseSetup) start(t *testing.T) *pauseCluster {
	c := &pauseCluster{Cluster: swimtest.NewCluster(t, 0, nil), t: t}
	for range 8 {
		c.Start(func(_ int, cfg *swim.Config) {
			cfg.Timing, cfg.Logger = s.timing, slog.New(slog.DiscardHandler)
			cfg.Delegate = swim.DelegateFuncs{Event: c.record}
			if s.wrap != nil {
				m, _ := c.Network.Listen(cfg.Name)
				cfg.Transport = s.wrap(m)
			}
		})
	}
	c.AwaitMembers()
	c.Network.SetFaults(transport.Faults{MinDelay: 200 * time.Microsecond, MaxDelay: 600 * time.Microsecond})
	var seed [32]byte
	_, _ = cryptorand.Read(seed[:])
	c.random = rand.New(rand.NewChaCha8(seed))
	c.sometime()
	return c
}

func (c *pauseCluster) record(e swim.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.Kind == swim.EventFailed {
		c.failures = append(c.failures, e)
	}
}

func (c *pauseCluster) takeFailures() []swim.Event {
	c.mu.Lock()
	defer c.mu.Unlock()
	failures := c.failures
	c.failures = nil
	return failures
}

// sometime waits for two to four seconds.
func (c *pauseCluster) sometime() {
	time.Sleep(2*time.Second + time.Duration(c.random.Int64N(int64(2*time.Second))))
}

// pauseSome pauses count members for d, and expects no failure.
func (c *pauseCluster) pauseSome(count int, d time.Duration) {
	c.t.Helper()
	some := c.random.Perm(len(c.Nodes))[:count]
	for _, i := range some {
		c.Pause(i)
	}
	time.Sleep(d)
	for _, i := range some {
		c.Resume(i)
	}
	c.sometime()
	if f := c.takeFailures(); len(f) > 0 {
		c.t.Errorf("%v paused for %v: %d failures, the first of %s: %s, by %s", some, d, len(f), f[0].Member.Name, f[0].Reason, f[0].By)
	}
}

// known returns the time until all running nodes agree after end, and expects
// that each reports one failure with one of the reasons.
func (c *pauseCluster) known(end func(), reasons ...string) time.Duration {
	c.t.Helper()
	began := time.Now()
	end()
	c.AwaitMembers()
	took := time.Since(began)
	time.Sleep(time.Millisecond)
	failures := c.takeFailures()
	if len(failures) != len(c.Running()) {
		c.t.Errorf("%d failures at %d nodes", len(failures), len(c.Running()))
	}
	if i := slices.IndexFunc(failures, func(e swim.Event) bool { return !slices.Contains(reasons, e.Reason) }); i >= 0 {
		c.t.Errorf("%s failed with the reason %q, want %q", failures[i].Member.Name, failures[i].Reason, reasons)
	}
	return took
}

// plainStreams has only the methods of a StreamTransport.
type plainStreams struct{ swim.StreamTransport }

// halfCloseProxy ends a stream when this side stops writing, as many proxies
// do.
type halfCloseProxy struct{ *transport.Memory }

func (p halfCloseProxy) DialStream(ctx context.Context, to string) (net.Conn, error) {
	conn, err := p.Memory.DialStream(ctx, to)
	if err != nil {
		return nil, err
	}
	return halfCloseConn{conn}, nil
}

type halfCloseConn struct{ net.Conn }

func (c halfCloseConn) CloseWrite() error { return c.SetReadDeadline(time.Unix(1, 0)) }

func (c halfCloseConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		err = io.EOF
	}
	return n, err
}

// The plans in scenario/testdata/pauses.txt cover transports without a wrapper.
func TestPausesBehindWrappers(t *testing.T) {
	testenv.Slow(t)
	for name, wrap := range map[string]func(*transport.Memory) swim.Transport{
		"wrapped": func(m *transport.Memory) swim.Transport { return plainStreams{m} },
		"proxy":   func(m *transport.Memory) swim.Transport { return halfCloseProxy{m} },
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := pauseSetup{wrap: wrap}.start(t)
				for _, seconds := range []time.Duration{5, 1, 3, 5, 4, 2, 5} {
					c.pauseSome(1+c.random.IntN(4), seconds*time.Second)
				}
			})
		})
	}
}

// proxyFor accepts the streams for a node that has ended.
func (c *pauseCluster) proxyFor(i int, serve func(net.Conn)) {
	m, err := c.Network.Listen(c.Nodes[i].Local().Addr)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = m.Close() })
	go func() {
		for conn, err := m.AcceptStream(); err == nil; conn, err = m.AcceptStream() {
			serve(conn)
		}
	}()
}

// A proxy that accepts streams for a dead process does not make it a paused
// one.
func TestProxyGivesNoGrace(t *testing.T) {
	for name, proxy := range map[string]struct {
		watches bool
		serve   func(net.Conn)
	}{
		"closes":             {true, func(conn net.Conn) { _ = conn.Close() }},
		"closes, no watches": {false, func(conn net.Conn) { _ = conn.Close() }},
		"closes late":        {false, func(conn net.Conn) { time.AfterFunc(time.Second, func() { _ = conn.Close() }) }},
		"holds":              {true, func(net.Conn) {}},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := pauseSetup{timing: swim.Timing{DisableCrashDetection: !proxy.watches}}.start(t)
				took := c.known(func() { c.Kill(0); c.proxyFor(0, proxy.serve) }, reasonEnded, reasonSilent)
				if took > 5*time.Second {
					t.Errorf("known after %v", took)
				}
			})
		})
	}
}
