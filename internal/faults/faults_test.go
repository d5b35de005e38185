package faults

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// sees reports whether n lists the given number of members, all of them alive.
func sees(n *swim.Node, live int) bool {
	return len(n.Members()) == live && len(n.Members(swim.Alive)) == live
}

// quiet lets a node log nothing.
func quiet(_ int, cfg *swim.Config) { cfg.Logger = slog.New(slog.DiscardHandler) }

// within waits for ok and reports whether it held before the limit.
func within(limit time.Duration, ok func() bool) bool {
	for began := time.Now(); !ok(); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > limit {
			return false
		}
	}
	return true
}

// Half of the hosts vanish where only streams pass. Those to them hang, and must not
// keep the living members from each other, however few streams a node may open.
func TestHangingStreamsGiveWay(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		const size, gone = 16, 8
		net := transport.NewMemoryNetwork(1)
		var mu sync.Mutex
		var wrong []string
		c := swimtest.NewCluster(t, size, func(i int, cfg *swim.Config) {
			quiet(i, cfg)
			cfg.Transport, _ = net.Listen(cfg.Name)
			cfg.Limits.Streams = 4
			cfg.Delegate = swim.DelegateFuncs{Event: func(e swim.Event) {
				var about int
				_, _ = fmt.Sscanf(e.Member.Name, "node-%d", &about)
				if e.Kind == swim.EventFailed && i < size-gone && about < size-gone {
					mu.Lock()
					defer mu.Unlock()
					wrong = append(wrong, fmt.Sprintf("%s about %s: %s", cfg.Name, e.Member.Name, e.Reason))
				}
			}}
		})
		net.SetFaults(transport.Faults{Loss: 1}) // of packets; streams work
		time.Sleep(20 * time.Second)
		for i := size - gone; i < size; i++ {
			net.Isolate(fmt.Sprint("node-", i))
		}
		if !within(time.Minute, func() bool { return sees(c.Nodes[0], size-gone) }) {
			t.Errorf("a minute after half of them vanished, it lists %d members", len(c.Nodes[0].Members()))
		}
		mu.Lock()
		defer mu.Unlock()
		if len(wrong) > 0 {
			t.Errorf("living members were declared failed: %q", wrong)
		}
	})
}

// The node through which all others joined restarts within a moment. It has no
// seeds, and all others know it.
func TestFirstNodeRestarts(t *testing.T) {
	testenv.Long(t)
	for down := range 10 {
		testenv.Virtual(t, func(t *testing.T) {
			c := swimtest.NewCluster(t, 10, quiet)
			time.Sleep(time.Minute + time.Duration(down)*170*time.Millisecond)
			addr := c.Nodes[0].Local().Addr
			c.Kill(0)
			time.Sleep(200 * time.Millisecond)
			n := start(t, c.Network, addr, swim.Config{Name: "node-0"})
			// The others have seen it end, and ping it after at most 1.25 times
			// Timing.ReconnectInterval.
			if !within(13*time.Second, func() bool { return sees(n, 10) }) {
				t.Errorf("13 s after its restart it knows %d of 10 members", len(n.Members()))
			}
		})
	}
}

// start starts a node that ends with the test.
func start(t *testing.T, net *transport.MemoryNetwork, addr string, cfg swim.Config) *swim.Node {
	t.Helper()
	m, err := net.Listen(addr)
	if err != nil {
		t.Fatal(err)
	}
	cfg.Transport = m
	quiet(0, &cfg)
	n, err := swim.Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// Most addresses in DNS are those of containers that are gone.
func TestStaleSeeds(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 5, quiet)
		var seeds []string
		for i := range 295 {
			seeds = append(seeds, fmt.Sprint("gone-", i))
		}
		for _, n := range c.Nodes {
			seeds = append(seeds, n.Local().Addr)
		}
		c.Network.Isolate(seeds[:295]...) // they do not respond
		n := start(t, c.Network, "late", swim.Config{Name: "late", Seeds: seeds})
		if !within(20*time.Second, func() bool { return sees(n, 6) }) {
			t.Errorf("20 s after its start it knows %d of 6 members", len(n.Members()))
		}
	})
}

// The two members are behind translators that do not let them reach their own
// public addresses.
func TestPairWithoutHairpin(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		net := transport.NewMemoryNetwork(3)
		c := swimtest.NewCluster(t, 2, func(i int, cfg *swim.Config) {
			quiet(i, cfg)
			m, _ := net.Listen(cfg.Name)
			cfg.Transport = noHairpin{m}
		})
		time.Sleep(10 * time.Second)
		c.Kill(1)
		if !within(time.Minute, func() bool { return sees(c.Nodes[0], 1) }) {
			t.Errorf("a minute after its death the other member is still listed")
		}
	})
}

type noHairpin struct{ *transport.Memory }

func (t noHairpin) WritePacket(p []byte, to string) error {
	if to == t.Addr() {
		return nil
	}
	return t.Memory.WritePacket(p, to)
}

// Ready reports the present state: a node that receives nothing is not ready.
func TestCutOffIsNotReady(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, quiet)
		time.Sleep(10 * time.Second)
		c.Partition([]int{0, 1}, []int{2})
		time.Sleep(30 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := c.Nodes[2].Ready(ctx); err == nil {
			t.Errorf("ready, while Stats().Isolated is %v", c.Nodes[2].Stats().Isolated)
		}
	})
}

// A member announces an address at which no other reaches it, such as that of a
// container. It must not occupy the others.
func TestWrongAdvertise(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 10, quiet)
		c.Start(func(i int, cfg *swim.Config) {
			quiet(i, cfg)
			cfg.Advertise = "172.17.0.2:7946"
		})
		time.Sleep(time.Minute)
		changes := 0
		var mu sync.Mutex
		go func() {
			for range c.Nodes[0].Events(t.Context()) {
				mu.Lock()
				changes++
				mu.Unlock()
			}
		}()
		synctest.Wait()
		mu.Lock()
		before := changes
		mu.Unlock()
		time.Sleep(10 * time.Minute)
		mu.Lock()
		defer mu.Unlock()
		if changes-before > 10 {
			t.Errorf("%d events about it within ten minutes", changes-before)
		}
	})
}
