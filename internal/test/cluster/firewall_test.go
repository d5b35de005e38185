package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// firewall tracks the connections of a network in memory.
type firewall struct {
	resets     bool         // it resets unknown connections, and otherwise drops their data
	generation atomic.Int64 // it knows only connections of the present one
}

func (f *firewall) forget() { f.generation.Add(1) }

func (f *firewall) track(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &trackedConn{Conn: conn, firewall: f, generation: f.generation.Load()}, nil
}

type trackedConn struct {
	net.Conn
	firewall   *firewall
	generation int64
	reset      atomic.Bool
}

func (c *trackedConn) forgotten() bool { return c.generation != c.firewall.generation.Load() }

func (c *trackedConn) Write(p []byte) (int, error) {
	if !c.forgotten() {
		return c.Conn.Write(p)
	}
	if c.firewall.resets {
		c.reset.Store(true)
		_ = c.Conn.Close()
	}
	return len(p), nil
}

func (c *trackedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.reset.Load() {
		return 0, syscall.ECONNRESET
	}
	return n, err
}

// firewalledHost is the Listener and the Dial of a host behind a firewall.
type firewalledHost struct {
	*transport.Memory
	firewall *firewall
}

func (h firewalledHost) Accept() (net.Conn, error) { return h.firewall.track(h.AcceptStream()) }

func (h firewalledHost) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(h.Memory.Addr()))
}

func (h firewalledHost) dial(ctx context.Context, _, to string) (net.Conn, error) {
	return h.firewall.track(h.DialStream(ctx, to))
}

// cluster starts nodes over TLS behind f, and records their events.
func (f *firewall) cluster(t *testing.T, size int, delay time.Duration) (c *swimtest.Cluster, heard []*recording) {
	c = swimtest.NewCluster(t, 0, nil)
	c.Network.SetFaults(transport.Faults{MinDelay: delay / 2, MaxDelay: delay})
	ca := newAuthority(t)
	for range size {
		c.Start(func(i int, cfg *swim.Config) {
			host := firewalledHost{network{t, c.Network}.listen(fmt.Sprintf("10.0.0.%d:7946", i+1)), f}
			cfg.Logger = slog.New(slog.DiscardHandler)
			cfg.Transport = ca.listen(cfg.Name, func(c *transport.TLSConfig) {
				c.TCPConfig = transport.TCPConfig{Listener: host, Dial: host.dial}
			})
		})
	}
	c.AwaitMembers()
	time.Sleep(10 * time.Second)
	for _, node := range c.Nodes {
		heard = append(heard, record(node, t.Context(), ""))
	}
	return c, heard
}

func wantNoEvents(t *testing.T, heard []*recording, kind swim.EventKind) {
	t.Helper()
	for i, h := range heard {
		for _, e := range h.all() {
			if e.Kind == kind {
				t.Fatalf("node %d at %v: %v of %s: %s", i, e.at, e.Kind, e.Member.Name, e.Reason)
			}
		}
	}
}

// The Dial is no net.Dialer, so only the transport can tell the node that the
// host has accepted, and the handshake waits for the process.
func TestPauseOverTLSWithOwnDial(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c, heard := new(firewall).cluster(t, 3, time.Millisecond)
		c.Pause(1)
		time.Sleep(4800 * time.Millisecond)
		c.Resume(1)
		time.Sleep(10 * time.Second)
		wantNoEvents(t, heard, swim.EventFailed)
	})
}

// New connections work all the time. Without a suspicion, no node loses the
// Majority.
func TestFirewallThatForgetsRaisesNoSuspicion(t *testing.T) {
	testenv.Long(t)
	for _, c := range testenv.Sample([]struct {
		size   int
		delay  time.Duration
		resets bool
	}{
		{3, time.Millisecond, false},
		{2, time.Millisecond, false},
		{2, time.Millisecond, true},
		{5, time.Millisecond, true},
		{5, 30 * time.Millisecond, false},
		{5, 30 * time.Millisecond, true},
		{12, time.Millisecond, false},
	}) {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				f := &firewall{resets: c.resets}
				_, heard := f.cluster(t, c.size, c.delay)
				for range 3 {
					f.forget()
					time.Sleep(7300 * time.Millisecond)
				}
				wantNoEvents(t, heard, swim.EventSuspected)
			})
		})
	}
}
