package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// busyHost runs all processes of a cluster. It makes one TLS handshake at a time.
type busyHost struct {
	turn chan struct{} // has room for one
	each time.Duration
	made atomic.Int64
}

func (h *busyHost) shake() {
	h.turn <- struct{}{}
	time.Sleep(h.each)
	h.made.Add(1)
	<-h.turn
}

// handshaking is a transport over such connections: one for the packets of each
// pair of members, and one for each stream.
type handshaking struct {
	*transport.Memory
	host  *busyHost
	pairs *sync.Map // of *sharedConn, by the two addresses
}

type sharedConn struct {
	mu     sync.Mutex
	opened bool
	queue  []func()
}

func (t handshaking) FromAnyPort() bool { return true }

func (t handshaking) WritePacket(data []byte, to string) error {
	key := [2]string{min(t.Addr(), to), max(t.Addr(), to)}
	value, known := t.pairs.LoadOrStore(key, new(sharedConn))
	p := value.(*sharedConn)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.opened {
		return t.Memory.WritePacket(data, to)
	}
	data = slices.Clone(data)
	p.queue = append(p.queue, func() { _ = t.Memory.WritePacket(data, to) })
	if !known {
		go func() {
			t.host.shake()
			p.mu.Lock()
			defer p.mu.Unlock()
			for p.opened = true; len(p.queue) > 0; p.queue = p.queue[1:] {
				p.queue[0]()
			}
		}()
	}
	return nil
}

func (t handshaking) Connecting(to string) bool {
	value, known := t.pairs.Load([2]string{min(t.Addr(), to), max(t.Addr(), to)})
	if !known {
		return false
	}
	p := value.(*sharedConn)
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.opened
}

// DialStream costs the host as much if it is given up.
func (t handshaking) DialStream(ctx context.Context, to string) (net.Conn, error) {
	made := make(chan struct{})
	go func() {
		defer close(made)
		t.host.shake()
	}()
	select {
	case <-made:
		return t.Memory.DialStream(ctx, to)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Many processes start on a busy machine, and all connect to each other. Handshakes
// must not cause more of them, and no process may be declared failed.
func TestHandshakesOnABusyHost(t *testing.T) {
	testenv.Long(t)
	for _, each := range testenv.Sample([]time.Duration{5 * time.Millisecond, 10 * time.Millisecond, 20 * time.Millisecond}) {
		t.Run(each.String(), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) { startOnBusyHost(t, each) })
		})
	}
}

func startOnBusyHost(t *testing.T, each time.Duration) {
	const size = 32
	memory, host, pairs := transport.NewMemoryNetwork(1), &busyHost{turn: make(chan struct{}, 1), each: each}, new(sync.Map)
	var mu sync.Mutex
	var wrong []string
	var nodes []*swim.Node
	for i := range size {
		m, err := memory.Listen(fmt.Sprint("host-", i))
		if err != nil {
			t.Fatal(err)
		}
		cfg := swim.Config{Name: fmt.Sprint("node-", i), Transport: handshaking{m, host, pairs}, Logger: slog.New(slog.DiscardHandler)}
		cfg.Delegate = swim.DelegateFuncs{Event: func(e swim.Event) {
			if e.Kind == swim.EventFailed {
				mu.Lock()
				defer mu.Unlock()
				wrong = append(wrong, fmt.Sprintf("%s about %s: %s", cfg.Name, e.Member.Name, e.Reason))
			}
		}}
		if i > 0 {
			cfg.Seeds = []string{"host-0"}
		}
		n, err := swim.Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, n)
	}
	time.Sleep(2 * time.Minute)
	mu.Lock()
	if len(wrong) > 0 {
		t.Errorf("%d times a living process was declared failed, such as %s", len(wrong), wrong[0])
	}
	mu.Unlock()
	for _, n := range nodes {
		if !allAlive(n, size) {
			t.Errorf("%s lists %d members", n.Local().Name, len(n.Members()))
			break
		}
	}
	t.Logf("%d handshakes", host.made.Load())
	for _, n := range nodes {
		go n.Close()
	}
	time.Sleep(time.Hour) // until the last handshake
}
