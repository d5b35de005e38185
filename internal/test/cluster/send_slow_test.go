package cluster_test

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// forgotten is a stream whose writes a firewall drops from some time on.
type forgotten struct {
	net.Conn
	dropped func() bool
}

func (f forgotten) Write(p []byte) (int, error) {
	if f.dropped() {
		return len(p), nil
	}
	return f.Conn.Write(p)
}

func TestForgottenStreamIsReplaced(t *testing.T) {
	var flushes atomic.Int64
	wrap := func(c net.Conn) net.Conn {
		before := flushes.Load()
		return forgotten{c, func() bool { return flushes.Load() > before }}
	}
	underLoad(t, 2, streamsOfFirst(wrap), func(t *testing.T, c *loaded) {
		c.send(0, 1, nil, 1, time.Second)
		flushes.Add(1)
		c.others(2100*time.Millisecond, func(i int) time.Duration { return c.send(0, i, make([]byte, 4000), 1, 0) })
	})
}

// withBacklog runs a test while the first node, which has one stream for
// messages, sends faster than the second one takes them.
func withBacklog(t *testing.T, nodes int, test func(*testing.T, *loaded)) {
	underLoad(t, nodes, func(_ int, cfg *swim.Config) {
		cfg.Limits.Streams = 4
		cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) { time.Sleep(400 * time.Millisecond) }}
	}, func(t *testing.T, c *loaded) {
		ctx, stop := context.WithCancel(t.Context())
		from, to := c.Nodes[0], c.Nodes[1]
		for range 64 {
			go func() {
				for from.Send(ctx, to.Local().Name, nil) == nil {
				}
			}()
		}
		time.Sleep(3 * time.Second)
		test(t, c)
		stop()
		_ = to.Close()
		time.Sleep(time.Second) // for the last callbacks
	})
}

func TestBacklogGivesWayToOtherMembers(t *testing.T) {
	withBacklog(t, 3, func(t *testing.T, c *loaded) {
		if took := c.send(0, 2, make([]byte, 4000), 1, 0); took > 2*time.Second {
			t.Errorf("a message took %v", took)
		}
	})
}

func TestBacklogHidesNoFailure(t *testing.T) {
	withBacklog(t, 2, func(t *testing.T, c *loaded) {
		name := c.Nodes[0].Local().Name
		c.Vanish(0)
		time.Sleep(12 * time.Second)
		if m, _ := c.Nodes[1].Member(name); m.State != swim.Failed {
			t.Errorf("the sender is %v", m.State)
		}
	})
}

// The slow messages exceed the budget for frames, which is 8 MiB here.
func TestSlowSendersDelayNoFastOne(t *testing.T) {
	testenv.Slow(t)
	payload := incompressible(1e6)
	underLoad(t, 14, func(i int, cfg *swim.Config) {
		cfg.Limits.StreamBytes = 2 << 20
		if i > 1 {
			link := testenv.Uplink{Rate: 300_000}
			cfg.Transport = restreamed{cfg.Transport.(dialCounter).Memory, link.Carry}
		}
	}, func(t *testing.T, c *loaded) {
		c.others(20*time.Millisecond, func(i int) time.Duration {
			if i > 1 {
				c.send(i, 0, payload, 1, 0)
				return 0
			}
			return c.send(i, 0, payload, 6, time.Second)
		})
	})
}

// halting is a stream that drops all but the beginning of each long write.
type halting struct{ net.Conn }

func (h halting) Write(p []byte) (int, error) {
	if len(p) < 2000 {
		return h.Conn.Write(p)
	}
	_, err := h.Conn.Write(p[:10])
	return len(p), err
}

func TestKeptStreamHasToFinishItsFrame(t *testing.T) {
	underLoad(t, 2, streamsOfFirst(func(c net.Conn) net.Conn { return halting{c} }), func(t *testing.T, c *loaded) {
		c.send(0, 1, nil, 1, 0)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		_ = c.Nodes[0].Send(ctx, c.Nodes[1].Local().Name, incompressible(4000))
		if slow := c.Nodes[1].Stats().Drops.StreamsSlow; slow != 1 {
			t.Errorf("%d streams were too slow, want 1", slow)
		}
	})
}

// oneFile is a transport that has a file descriptor for one outgoing stream.
type oneFile struct {
	*transport.Memory
	used *atomic.Bool
}

func (o oneFile) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if o.used.Swap(true) {
		return nil, syscall.EMFILE
	}
	c, err := o.Memory.DialStream(ctx, to)
	return lingering{c, func() { o.used.Store(false) }}, err
}

func TestIdleStreamGivesUpItsFile(t *testing.T) {
	underLoad(t, 3, func(i int, cfg *swim.Config) {
		cfg.Timing.DisableCrashDetection = true
		if i == 0 {
			cfg.Transport = oneFile{cfg.Transport.(dialCounter).Memory, new(atomic.Bool)}
		}
	}, func(t *testing.T, c *loaded) {
		c.others(50*time.Millisecond, func(i int) time.Duration { return c.send(0, i, make([]byte, 4000), 10, 50*time.Millisecond) })
	})
}

// A member closes the stream of a node that it does not know yet.
func TestRefusedMessageDelaysNoLaterOne(t *testing.T) {
	var refuses atomic.Bool
	wrap := func(c net.Conn) net.Conn {
		if refuses.Swap(false) {
			_ = c.Close()
		}
		return c
	}
	underLoad(t, 2, streamsOfFirst(wrap), func(t *testing.T, c *loaded) {
		refuses.Store(true)
		go c.send(1, 0, nil, 1, 0)
		time.Sleep(time.Millisecond / 2)
		c.others(3*time.Millisecond, func(i int) time.Duration { return c.send(i, 0, nil, 1, time.Second) })
	})
}
