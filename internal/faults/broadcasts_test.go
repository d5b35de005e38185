package faults

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// ear counts the broadcasts that a node gets.
type ear struct {
	swim.DelegateFuncs
	count atomic.Int64
	heard chan string // or nil
}

func (e *ear) NotifyBroadcast(_ swim.Member, _ string, p []byte) {
	e.count.Add(1)
	if e.heard != nil {
		e.heard <- string(p[:min(len(p), 10)])
	}
}

// A member that joins later gets the next broadcast of each other one as soon as
// the rest do.
func TestLateJoinerHearsAtOnce(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, quiet)
		if err := c.Nodes[0].Broadcast(t.Context(), "x", []byte("one")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		late := new(ear)
		n := start(t, c.Network, "late", swim.Config{Name: "late", Delegate: late})
		time.Sleep(11 * time.Second)
		if err := n.Join(t.Context(), c.Nodes[0].Local().Addr); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if err := c.Nodes[0].Broadcast(t.Context(), "x", []byte("two")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(200 * time.Millisecond)
		if got := late.count.Load(); got != 1 || n.Stats().Broadcasts.Missed != 0 {
			t.Errorf("after 200 ms it got %d broadcasts, and missed %d", got, n.Stats().Broadcasts.Missed)
		}
	})
}

// gather starts a cluster, on sockets of this machine unless listen is set. It
// returns the nodes with a channel of the broadcasts that they get.
func gather(t *testing.T, size int, listen func(i int) swim.Transport) ([]*swim.Node, chan string) {
	t.Helper()
	heard := make(chan string, 1<<16)
	nodes := make([]*swim.Node, size)
	for i := range nodes {
		cfg := swim.Config{
			Name: fmt.Sprint("n", i), Bind: "127.0.0.1:0", Delegate: &ear{heard: heard}, Logger: slog.New(slog.DiscardHandler),
		}
		if listen != nil {
			cfg.Bind, cfg.Transport = "", listen(i)
		}
		var err error
		if nodes[i], err = swim.Start(cfg); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = nodes[i].Close() })
		if i > 0 {
			if err := nodes[i].Join(t.Context(), nodes[0].Local().Addr); err != nil {
				t.Fatal(err)
			}
		}
	}
	// After a stall, a node lists a newcomer only when that has responded, and
	// broadcasts are for the listed members.
	for _, n := range nodes {
		if !within(time.Minute, func() bool { return len(n.Members()) == size }) {
			t.Fatalf("%s lists %d members", n.Local().Name, len(n.Members()))
		}
	}
	return nodes, heard
}

// await waits for a number of deliveries.
func await(t *testing.T, heard chan string, want int) {
	t.Helper()
	limit := time.After(time.Minute)
	for got := range want {
		select {
		case <-heard:
		case <-limit:
			t.Fatalf("%d of %d deliveries after a minute", got, want)
		}
	}
}

// A process sends something and ends in good order, with payloads in packets and
// over streams.
func TestLastWords(t *testing.T) {
	testenv.Slow(t)
	nodes, heard := gather(t, 6, nil)
	runs := testenv.Rounds(4, 12)
	for run := range runs {
		n, err := swim.Start(swim.Config{Name: fmt.Sprint("leaver", run), Bind: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Join(t.Context(), nodes[0].Local().Addr); err != nil {
			t.Fatal(err)
		}
		if err := n.Broadcast(t.Context(), "bye", bytes.Repeat([]byte("bye"), 1+run%2*10_000)); err != nil {
			t.Fatal(err)
		}
		if err := n.Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = n.Close()
	}
	await(t, heard, runs*len(nodes))
}

// Over connections the port that a packet comes from says nothing about its
// sender. Broadcasts are repaired all the same.
func TestBroadcastsOverTCP(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		const size, sent = 12, 120
		network := transport.NewMemoryNetwork(testenv.Seed(t))
		network.SetFaults(transport.Faults{MaxDelay: time.Millisecond})
		nodes, heard := gather(t, size, func(i int) swim.Transport {
			m, err := network.Listen(fmt.Sprintf("10.0.0.%d:7946", i+1))
			if err != nil {
				t.Fatal(err)
			}
			dial := func(ctx context.Context, _, to string) (net.Conn, error) { return m.DialStream(ctx, to) }
			tcp, err := transport.ListenTCP(transport.TCPConfig{Listener: memoryListener{m}, Dial: dial})
			if err != nil {
				t.Fatal(err)
			}
			return lossy{tcp, new(atomic.Int64)}
		})
		for i := range sent {
			if err := nodes[i%size].Broadcast(t.Context(), "x", fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
		}
		await(t, heard, sent*(size-1))
	})
}

// memoryListener carries TCP in memory. As on sockets, a connection does not
// come from the port of its member.
type memoryListener struct{ *transport.Memory }

func (l memoryListener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.Memory.Addr()))
}

func (l memoryListener) Accept() (net.Conn, error) {
	conn, err := l.AcceptStream()
	if err != nil {
		return nil, err
	}
	return fromOtherPort{conn}, nil
}

type fromOtherPort struct{ net.Conn }

func (c fromOtherPort) RemoteAddr() net.Addr {
	host := netip.MustParseAddrPort(c.Conn.RemoteAddr().String()).Addr()
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(host, 40000))
}

// lossy drops every third packet.
type lossy struct {
	*transport.TCP
	packets *atomic.Int64
}

func (l lossy) WritePacket(p []byte, to string) error {
	if l.packets.Add(1)%3 == 0 {
		return nil
	}
	return l.TCP.WritePacket(p, to)
}
