package cluster_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// narrowed drops long packets without an error.
type narrowed struct {
	*transport.Memory
	drops func(bytes int, to string) bool
}

func (n narrowed) WritePacket(p []byte, to string) error {
	if n.drops(len(p), to) {
		return nil
	}
	return n.Memory.WritePacket(p, to)
}

// narrowCluster is a cluster on paths that drop long packets. It counts what
// its nodes deliver and log.
type narrowCluster struct {
	*swimtest.Cluster
	t       *testing.T
	drops   func(bytes int, from, to string) bool
	streams bool
	queries []*query.Queries

	broadcasts, messages, missed, failed atomic.Int64

	mu  sync.Mutex
	log strings.Builder
}

func newNarrowCluster(t *testing.T, size int, streams bool, drops func(bytes int, from, to string) bool) *narrowCluster {
	c := &narrowCluster{Cluster: swimtest.NewCluster(t, 0, nil), t: t, drops: drops, streams: streams}
	for range size {
		c.start("")
	}
	c.AwaitMembers()
	time.Sleep(5 * time.Second)
	return c
}

func (c *narrowCluster) start(meta string) {
	c.Start(func(_ int, cfg *swim.Config) {
		name := cfg.Name
		memory, err := c.Network.Listen(name)
		if err != nil {
			c.t.Fatal(err)
		}
		cfg.Transport = narrowed{memory, func(bytes int, to string) bool { return c.drops(bytes, name, to) }}
		if !c.streams {
			cfg.Transport = struct{ swim.Transport }{cfg.Transport}
		}
		cfg.Meta, cfg.Logger = meta, slog.New(slog.NewTextHandler(c, &slog.HandlerOptions{Level: slog.LevelWarn}))
		cfg.Delegate = swim.DelegateFuncs{
			Broadcast: func(swim.Member, string, []byte) { c.broadcasts.Add(1) },
			Message:   func(swim.Member, []byte) { c.messages.Add(1) },
			Missed:    func(_ swim.Member, count int) { c.missed.Add(int64(count)) },
			Event: func(e swim.Event) {
				if e.Kind == swim.EventFailed {
					c.failed.Add(1)
				}
			},
		}
		q := query.New(cfg.Delegate)
		q.Handle("echo", func(_ context.Context, _ swim.Member, payload []byte) ([]byte, error) { return payload, nil })
		cfg.Delegate, c.queries = q.Delegate(), append(c.queries, q)
	})
}

func (c *narrowCluster) Write(line []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.streams && strings.Contains(string(line), "method=DialStream") { // hidden on purpose
		return len(line), nil
	}
	return c.log.Write(line)
}

// wantWarning checks that no member has failed, and that the nodes have logged
// the narrow path alone, or nothing.
func (c *narrowCluster) wantWarning(want bool) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	log := c.log.String()
	if found := strings.Count(log, "Limits.PacketBytes"); found > 0 != want || found != strings.Count(log, "\n") || c.failed.Load() > 0 {
		c.t.Errorf("%d failures, want 0; a warning about Limits.PacketBytes is wanted: %v; the log:\n%s", c.failed.Load(), want, log)
	}
}

func (c *narrowCluster) broadcast(count int, sizes ...int) {
	c.t.Helper()
	for i := range count {
		if err := c.Nodes[0].Broadcast(c.t.Context(), "c", incompressible(sizes[i%len(sizes)])); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c *narrowCluster) wantBroadcasts(count int) {
	c.t.Helper()
	if got, want := int(c.broadcasts.Load()), count*(len(c.Nodes)-1); got != want || c.missed.Load() > 0 {
		c.t.Errorf("%d broadcasts delivered and %d missed, want %d and 0", got, c.missed.Load(), want)
	}
}

func (c *narrowCluster) wantMeta(i int, meta string) {
	c.t.Helper()
	for _, n := range c.Nodes {
		if m, _ := n.Member(c.Nodes[i].Local().Name); m.Meta != meta {
			c.t.Errorf("%s has %d bytes of metadata of node %d, want %d others", n.Local().Name, len(m.Meta), i, len(meta))
		}
	}
}

func incompressible(bytes int) []byte {
	p := make([]byte, bytes)
	_, _ = rand.Read(p)
	return p
}

// onNarrowPaths runs a test on several kinds of narrow networks.
func onNarrowPaths(t *testing.T, streams bool, test func(*testing.T, *narrowCluster)) {
	testenv.Long(t)
	for _, way := range testenv.Sample([]struct {
		name   string
		size   int
		narrow func(from, to string) bool
	}{
		{"all", 5, func(_, _ string) bool { return true }},
		{"from one", 3, func(from, _ string) bool { return from == "node-0" }},
		{"to one", 4, func(_, to string) bool { return to == "node-1" }},
		{"only pair", 2, func(from, _ string) bool { return from == "node-0" }},
	}) {
		for _, limit := range testenv.Sample([]int{900, 1252, 1200, 548}) {
			t.Run(fmt.Sprint(way.name, " ", limit), func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					test(t, newNarrowCluster(t, way.size, streams, func(bytes int, from, to string) bool { return bytes > limit && way.narrow(from, to) }))
				})
			})
		}
	}
}

func TestBroadcastsPassNarrowPaths(t *testing.T) {
	onNarrowPaths(t, true, func(t *testing.T, c *narrowCluster) {
		c.broadcast(200, 100)
		c.broadcast(70, 1, 450, 600, 1000, 1250, 1300, 5000)
		time.Sleep(20 * time.Second)
		c.wantBroadcasts(270)
		c.wantWarning(true)
	})
}

func TestLastBroadcastPassesNarrowPaths(t *testing.T) {
	onNarrowPaths(t, true, func(t *testing.T, c *narrowCluster) {
		c.broadcast(1, 1290)
		if err := c.Nodes[0].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = c.Nodes[0].Close()
		time.Sleep(20 * time.Second)
		c.wantBroadcasts(1)
	})
}

func TestMetadataPassesNarrowPaths(t *testing.T) {
	onNarrowPaths(t, true, func(t *testing.T, c *narrowCluster) {
		for _, bytes := range []int{930, 100, 450, 600, 935} {
			meta := string(incompressible(bytes))
			if err := c.Nodes[0].SetMeta(meta); err != nil {
				t.Fatal(err)
			}
			time.Sleep(8 * time.Second)
			c.wantMeta(0, meta)
		}
		meta := string(incompressible(935))
		c.start(meta)
		time.Sleep(30 * time.Second)
		c.wantMeta(len(c.Nodes)-1, meta)
		c.wantWarning(true)
	})
}

func TestMessagesAndQueriesPassNarrowPaths(t *testing.T) {
	onNarrowPaths(t, true, func(t *testing.T, c *narrowCluster) {
		for i, bytes := range []int{1260, 1, 600, 1000, 1300, 5000} {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			if err := c.Nodes[0].Send(ctx, "node-1", incompressible(bytes)); err != nil {
				t.Errorf("Send of %d bytes: %v", bytes, err)
			}
			for answer := range c.queries[0].Ask(ctx, "echo", incompressible(bytes)) {
				if answer.Err != nil || len(answer.Payload) != bytes {
					t.Errorf("%s answered %d bytes with %d: %v", answer.From.Name, bytes, len(answer.Payload), answer.Err)
				}
			}
			cancel()
			if got := c.messages.Load(); got != int64(i+1) {
				t.Errorf("%d messages delivered, want %d", got, i+1)
			}
		}
		c.wantWarning(true)
	})
}

// The burst is over before the narrow path is found.
func TestBurstPassesNarrowNetwork(t *testing.T) {
	testenv.Slow(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := newNarrowCluster(t, 16, true, func(bytes int, _, _ string) bool { return bytes > 548 })
		c.broadcast(1000, 100, 100, 100, 800)
		time.Sleep(20 * time.Second)
		c.wantBroadcasts(1000)
		c.wantWarning(true)
	})
}

// A refutation has the metadata, so it fits into no packet here.
func TestLongRefutationPassesNarrowPaths(t *testing.T) {
	onNarrowPaths(t, true, func(t *testing.T, c *narrowCluster) {
		if err := c.Nodes[0].SetMeta(string(incompressible(935))); err != nil {
			t.Fatal(err)
		}
		for range 5 {
			time.Sleep(20 * time.Second)
			var others []int
			for i := 1; i < len(c.Nodes); i++ {
				others = append(others, i)
			}
			c.Partition([]int{0}, others)
			time.Sleep(1200 * time.Millisecond)
			c.Network.Heal()
		}
		time.Sleep(20 * time.Second)
		if failed := c.failed.Load(); failed > 0 {
			t.Errorf("%d failures, want 0", failed)
		}
	})
}

// Without streams, all that fits into a short packet arrives.
func TestNarrowPathsWithoutStreams(t *testing.T) {
	onNarrowPaths(t, false, func(t *testing.T, c *narrowCluster) {
		for range 4 {
			c.start(string(incompressible(350)))
		}
		c.AwaitMembers()
		c.broadcast(200, 100, 400)
		time.Sleep(20 * time.Second)
		c.wantBroadcasts(200)
		c.wantWarning(true)
	})
}

// Random loss is no narrow path, and the checks end with the long packets.
func TestLossIsNoNarrowPath(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var lossy atomic.Bool
		var long atomic.Int64
		c := newNarrowCluster(t, 3, true, func(bytes int, _, _ string) bool {
			if bytes > 512 {
				long.Add(1)
			}
			return lossy.Load() && incompressible(1)[0] < 64
		})
		lossy.Store(true)
		for range 100 {
			c.broadcast(1, 1000)
			time.Sleep(time.Second)
		}
		lossy.Store(false)
		time.Sleep(15 * time.Second)
		long.Store(0)
		time.Sleep(time.Minute)
		c.mu.Lock()
		defer c.mu.Unlock()
		if strings.Contains(c.log.String(), "PacketBytes") || long.Load() > 0 {
			t.Errorf("%d long packets in an idle minute, want 0 and no warning; the log:\n%s", long.Load(), &c.log)
		}
	})
}
