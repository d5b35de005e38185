package cluster_test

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
	"github.com/swim-go/swim/transport"
)

// startListeners starts a cluster, on sockets of this machine unless listen is set. It
// returns the nodes with a channel of the broadcasts that they get.
func startListeners(t *testing.T, size int, listen func(i int) swim.Transport) ([]*swim.Node, chan struct{}) {
	t.Helper()
	heard := make(chan struct{}, 1<<16)
	nodes := make([]*swim.Node, size)
	delegate := swim.DelegateFuncs{Broadcast: func(swim.Member, string, []byte) { heard <- struct{}{} }}
	for i := range nodes {
		cfg := swim.Config{
			Name: fmt.Sprint("n", i), Bind: "127.0.0.1:0", Delegate: delegate, Logger: slog.New(slog.DiscardHandler),
		}
		if listen != nil {
			cfg.Bind, cfg.Transport = "", listen(i)
		}
		nodes[i] = start(t, cfg)
		if i > 0 {
			if err := nodes[i].Join(t.Context(), nodes[0].Local().Addr); err != nil {
				t.Fatal(err)
			}
		}
	}
	// After a stall, a node lists a newcomer only when that has responded, and
	// broadcasts are for the listed members.
	for _, n := range nodes {
		testenv.Eventually(t, time.Minute, 50*time.Millisecond, "all list each other", func() bool { return len(n.Members()) == size })
	}
	return nodes, heard
}

// awaitDeliveries waits for a number of deliveries.
func awaitDeliveries(t *testing.T, heard chan struct{}, want int) {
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
func TestLastWordsOnSockets(t *testing.T) {
	testenv.Slow(t)
	nodes, heard := startListeners(t, 6, nil)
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
	awaitDeliveries(t, heard, runs*len(nodes))
}

// Over connections the port that a packet comes from says nothing about its
// sender. Broadcasts are repaired all the same.
func TestBroadcastsOverTCP(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		const size, sent = 12, 120
		network := transport.NewMemoryNetwork(testenv.Seed(t))
		network.SetFaults(transport.Faults{MaxDelay: time.Millisecond})
		nodes, heard := startListeners(t, size, func(i int) swim.Transport {
			m, err := network.Listen(fmt.Sprintf("10.0.0.%d:7946", i+1))
			if err != nil {
				t.Fatal(err)
			}
			dial := func(ctx context.Context, _, to string) (net.Conn, error) { return m.DialStream(ctx, to) }
			tcp, err := transport.ListenTCP(transport.TCPConfig{Listener: memoryListener{m}, Dial: dial})
			if err != nil {
				t.Fatal(err)
			}
			return lossyTCP{tcp, new(atomic.Int64)}
		})
		for i := range sent {
			if err := nodes[i%size].Broadcast(t.Context(), "x", fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
		}
		awaitDeliveries(t, heard, sent*(size-1))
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

// lossyTCP drops every third packet.
type lossyTCP struct {
	*transport.TCP
	packets *atomic.Int64
}

func (l lossyTCP) WritePacket(p []byte, to string) error {
	if l.packets.Add(1)%3 == 0 {
		return nil
	}
	return l.TCP.WritePacket(p, to)
}
