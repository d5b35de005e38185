package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// roaming is the transport of a host whose address can change.
type roaming struct {
	mu      sync.Mutex
	present *transport.Memory
}

func (r *roaming) now() *transport.Memory {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.present
}

func (r *roaming) move(to *transport.Memory) {
	r.mu.Lock()
	before := r.present
	r.present = to
	r.mu.Unlock()
	_ = before.Close()
}

func (r *roaming) Addr() string                          { return r.now().Addr() }
func (r *roaming) WritePacket(p []byte, to string) error { return r.now().WritePacket(p, to) }
func (r *roaming) Close() error                          { return r.now().Close() }

func (r *roaming) ReadPacket(p []byte) (int, string, error) {
	for {
		m := r.now()
		if n, from, err := m.ReadPacket(p); err == nil || m == r.now() {
			return n, from, err
		}
	}
}

func (r *roaming) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return r.now().DialStream(ctx, to)
}

func (r *roaming) AcceptStream() (net.Conn, error) {
	for {
		m := r.now()
		if c, err := m.AcceptStream(); err == nil || m == r.now() {
			return c, err
		}
	}
}

// The address of a host changes. Its node announces the new one within three
// seconds, and before the others declare it failed.
func TestHostMoves(t *testing.T) {
	testenv.Long(t)
	for _, interval := range []time.Duration{time.Second, 5 * time.Second} {
		for _, size := range []int{2, 3, 10} {
			t.Run(fmt.Sprintf("%d members, probes each %v", size, interval), func(t *testing.T) {
				bubble(t, func(t *testing.T, n network) { moveHost(t, n, size, interval) })
			})
		}
	}
}

func moveHost(t *testing.T, n network, size int, interval time.Duration) {
	timing := func(c *swim.Config) { c.Timing.ProbeInterval = interval }
	host := &roaming{present: n.listen("old")}
	a := n.start("a2", timing, func(c *swim.Config) { c.Name, c.Transport = "a", host })
	var others []*swim.Node
	for i := range size - 1 {
		others = append(others, n.start(fmt.Sprint("n", i), timing))
		n.join(others[i], "old")
	}
	n.waitLive(a, size)
	// With slow probes the others can be faster: in 4 of 1,000 runs of three members.
	mayFail := size > 2 && interval > time.Second
	for _, to := range []string{"new", "newer"} {
		n.pass(time.Minute)
		host.move(n.listen(to))
		if n.pass(3 * time.Second); a.Local().Addr != to {
			t.Errorf("after 3 s it announces %s, want %s", a.Local().Addr, to)
		}
		n.pass(5 * time.Second)
		for _, o := range others {
			if m, _ := o.Member("a"); m.Addr != to || m.State != swim.Alive {
				t.Errorf("%s lists it as %v at %s, want alive at %s", o.Local().Name, m.State, m.Addr, to)
			}
			if failures := o.Stats().Protocol.SuspicionsExpired; failures > 0 && !mayFail {
				t.Errorf("%s has declared it failed %d times", o.Local().Name, failures)
			}
		}
	}
}

// lateNetwork is the transport of a machine that gets a network after the node has started.
type lateNetwork struct {
	*transport.Memory
	up atomic.Bool
}

func (l *lateNetwork) Addr() string {
	if l.up.Load() {
		return "10.0.0.1:7946"
	}
	return l.Memory.Addr()
}

// Two nodes start on a machine without a network. That they reach each other at the
// loopback address does not show that others will.
func TestNetworkComesLate(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		host := &lateNetwork{Memory: n.listen("127.0.0.1:7946")}
		a := n.start("a2", func(c *swim.Config) { c.Name, c.Transport = "a", host })
		n.join(n.start("127.0.0.1:7947"), "127.0.0.1:7946")
		n.waitLive(a, 2)
		n.pass(time.Minute)
		host.up.Store(true)
		n.pass(15 * time.Second)
		if addr := a.Local().Addr; addr != host.Addr() {
			t.Errorf("it announces %s, want %s", addr, host.Addr())
		}
	})
}

// A user corrects a wrong address, and turns the detection on again.
func TestSetAdvertise(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		host := &roaming{present: n.listen("right")}
		a := n.start("a2", func(c *swim.Config) { c.Name, c.Transport, c.Advertise = "a", host, "wrong" })
		b := n.start("b")
		n.join(n.start("c"), "b")
		n.join(a, "b")
		at := func(addr string, s swim.State) func() bool {
			return func() bool {
				m, _ := b.Member("a")
				return m.Addr == addr && m.State == s
			}
		}
		n.eventually("it fails", at("wrong", swim.Failed))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := a.Ready(ctx); err == nil || !a.Stats().Delayed {
			t.Errorf("Ready returns %v, and Stats().Delayed is %v", err, a.Stats().Delayed)
		}
		if err := a.SetAdvertise("right"); err != nil {
			t.Fatal(err)
		}
		n.pass(time.Second)
		if !at("right", swim.Alive)() {
			t.Error("it is not back after a second")
		}
		if err := a.Ready(t.Context()); err != nil {
			t.Error(err)
		}
		host.move(n.listen("moved"))
		n.eventually("a fixed address stays", at("right", swim.Failed))
		if err := a.SetAdvertise(""); err != nil {
			t.Fatal(err)
		}
		n.eventually("the address is that of the transport", at("moved", swim.Alive))
		var size *swim.SizeError
		if err := a.SetAdvertise(string(make([]byte, 300))); !errors.As(err, &size) {
			t.Errorf("an address of 300 bytes: %v", err)
		}
		if err := a.Leave(t.Context()); err != nil {
			t.Error(err)
		}
		if err := a.SetAdvertise("right"); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("after it has left: %v", err)
		}
	})
}

// Join returns while the address stays wrong, and if the node leaves meanwhile.
func TestJoinWithWrongAddressReturns(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) { c.Advertise = "wrong" })
		n.start("b")
		for range 3 {
			began := time.Now()
			n.join(a, "b")
			if took := time.Since(began); took > time.Second {
				t.Errorf("Join took %v", took)
			}
			n.pass(time.Minute)
		}
		joined := make(chan error)
		go func() { joined <- a.Join(context.Background(), "b") }()
		n.pass(100 * time.Millisecond)
		if err := a.Leave(t.Context()); err != nil {
			t.Error(err)
		}
		if err := <-joined; err != nil {
			t.Error(err)
		}
	})
}
