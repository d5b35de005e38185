package cluster_test

import (
	"context"
	"log/slog"
	"net"
	"runtime"
	"slices"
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

// loaded is a cluster without faults, whose messages are timed.
type loaded struct {
	*swimtest.Cluster
	t     *testing.T
	dials atomic.Int64 // since it has come to rest
}

type dialCounter struct {
	*transport.Memory
	dials *atomic.Int64
}

func (d dialCounter) DialStream(ctx context.Context, to string) (net.Conn, error) {
	d.dials.Add(1)
	return d.Memory.DialStream(ctx, to)
}

// underLoad runs a test in virtual time, with a round trip of 1 ms. configure may
// be nil.
func underLoad(t *testing.T, nodes int, configure func(int, *swim.Config), test func(*testing.T, *loaded)) {
	testenv.Virtual(t, func(t *testing.T) {
		c := &loaded{Cluster: swimtest.NewCluster(t, 0, nil), t: t}
		c.Network.SetFaults(transport.Faults{MinDelay: time.Millisecond / 2, MaxDelay: time.Millisecond / 2})
		for range nodes {
			c.Start(func(i int, cfg *swim.Config) {
				m, err := c.Network.Listen(cfg.Name)
				if err != nil {
					t.Fatal(err)
				}
				cfg.Transport = dialCounter{m, &c.dials}
				cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}
				if configure != nil {
					configure(i, cfg)
				}
			})
		}
		c.AwaitMembers()
		time.Sleep(10 * time.Second)
		c.dials.Store(0)
		test(t, c)
	})
}

// send sends count messages with pauses, and returns the time of the slowest.
func (c *loaded) send(from, to int, payload []byte, count int, pause time.Duration) (slowest time.Duration) {
	for range count {
		began := time.Now()
		if err := c.Nodes[from].Send(c.t.Context(), c.Nodes[to].Local().Name, payload); err != nil {
			c.t.Error(err)
		}
		slowest = max(slowest, time.Since(began))
		time.Sleep(pause)
	}
	return slowest
}

// others calls f at once for all nodes but the first. No result may exceed most.
func (c *loaded) others(most time.Duration, f func(i int) time.Duration) {
	c.t.Helper()
	took := make([]time.Duration, len(c.Nodes))
	var callers sync.WaitGroup
	for i := 1; i < len(c.Nodes); i++ {
		callers.Go(func() { took[i] = f(i) })
	}
	callers.Wait()
	if slowest := slices.Max(took); slowest > most {
		c.t.Errorf("the slowest message took %v, want at most %v", slowest, most)
	}
}

func TestSteadyMessagesToManyMembers(t *testing.T) {
	underLoad(t, 25, nil, func(t *testing.T, c *loaded) {
		c.others(2*time.Millisecond, func(i int) time.Duration { return c.send(0, i, make([]byte, 100), 20, 50*time.Millisecond) })
		if out, in := c.Nodes[0].Stats().StreamsOut, c.Nodes[1].Stats().StreamsIn; out != 24 || in != 1 {
			t.Errorf("%d streams out and %d in, want 24 and 1", out, in)
		}
		time.Sleep(6 * time.Second)
		for _, n := range c.Nodes {
			if s := n.Stats(); s.StreamsOut+s.StreamsIn > 0 || s.Drops.StreamsSlow+s.Drops.ReadErrors > 0 {
				t.Errorf("after the traffic: %d streams out and %d in, dropped %+v", s.StreamsOut, s.StreamsIn, s.Drops)
			}
		}
	})
}

func TestSendKeepsItsGuaranteeAmong40Members(t *testing.T) {
	testenv.Slow(t)
	underLoad(t, 40, nil, func(t *testing.T, c *loaded) {
		c.others(2*time.Millisecond, func(i int) time.Duration { return c.send(0, i, make([]byte, 4000), 40, 50*time.Millisecond) })
	})
}

func withStreams(count int) func(int, *swim.Config) {
	return func(i int, cfg *swim.Config) {
		if i == 0 {
			cfg.Limits.Streams = count
		}
	}
}

// Twelve receivers take turns on two streams, and twelve senders on four.
func TestSteadyMessagesToManyMembersDoNotWait(t *testing.T) {
	payload := make([]byte, 4000)
	underLoad(t, 13, withStreams(8), func(t *testing.T, c *loaded) {
		c.others(45*time.Millisecond, func(i int) time.Duration { return c.send(0, i, payload, 20, 0) })
		if out := c.Nodes[0].Stats().StreamsOut; out > 2 {
			t.Errorf("%d streams", out)
		}
	})
	underLoad(t, 13, withStreams(1), func(t *testing.T, c *loaded) {
		c.others(100*time.Millisecond, func(i int) time.Duration { return c.send(i, 0, payload, 20, 5*time.Millisecond) })
		if in := c.Nodes[0].Stats().StreamsIn; in > 4 {
			t.Errorf("%d streams", in)
		}
	})
}

func TestOneCallerDoesNotWaitForItsIdleStreams(t *testing.T) {
	underLoad(t, 4, withStreams(1), func(t *testing.T, c *loaded) {
		for i := range 20 {
			if took := c.send(0, 1+i%3, make([]byte, 4000), 1, time.Millisecond); took > 2*time.Millisecond {
				t.Errorf("a message took %v", took)
			}
		}
		began := time.Now()
		if err := c.Nodes[0].Join(t.Context(), c.Nodes[1].Local().Addr); err != nil || time.Since(began) > 10*time.Millisecond {
			t.Errorf("a join took %v: %v", time.Since(began), err)
		}
	})
}

func TestFourMessagesASecondShareStreams(t *testing.T) {
	noOtherStreams := func(_ int, cfg *swim.Config) {
		cfg.Timing = swim.Timing{SyncInterval: -1, SeedInterval: -1, DisableCrashDetection: true}
	}
	underLoad(t, 2, noOtherStreams, func(t *testing.T, c *loaded) {
		c.send(0, 1, nil, 1, 0)
		if took := c.send(0, 1, nil, 200, 250*time.Millisecond); took > time.Millisecond || c.dials.Load() > 1 {
			t.Errorf("%d streams, and up to %v for a message", c.dials.Load(), took)
		}
	})
}

func TestShortAnswersNeedNoNewStreams(t *testing.T) {
	var q *query.Queries
	underLoad(t, 5, func(_ int, cfg *swim.Config) {
		q = query.New(nil)
		q.Handle("version", func(context.Context, swim.Member, []byte) ([]byte, error) { return nil, nil })
		cfg.Delegate = q.Delegate()
	}, func(t *testing.T, c *loaded) {
		for range 10 {
			for a := range q.Ask(t.Context(), "version", nil) {
				if a.Err != nil {
					t.Error(a.Err)
				}
			}
			time.Sleep(2 * time.Second)
		}
		if c.dials.Load() > 8 {
			t.Errorf("10 questions to 4 members opened %d streams", c.dials.Load())
		}
	})
}

func TestAFullQueueSlowsTheSenderToThePaceOfTheCallback(t *testing.T) {
	var got atomic.Int64
	underLoad(t, 9, func(_ int, cfg *swim.Config) {
		cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) {
			time.Sleep(250 * time.Microsecond)
			got.Add(1)
		}}
	}, func(t *testing.T, c *loaded) {
		began := time.Now()
		c.others(10*time.Millisecond, func(i int) time.Duration { return c.send(i, 0, nil, 400, 0) })
		time.Sleep(time.Until(began.Add(810 * time.Millisecond)))
		if got.Load() != 3200 {
			t.Errorf("%d of 3200 callbacks in the time that they take", got.Load())
		}
	})
}

// Together they exceed the budget for frames.
func TestLargeMessagesOfManyTakeTurns(t *testing.T) {
	testenv.Slow(t)
	payload := incompressible(1e6)
	underLoad(t, 33, nil, func(t *testing.T, c *loaded) {
		c.others(50*time.Millisecond, func(i int) time.Duration { return c.send(i, 0, payload, 1, 0) })
		if full := c.Nodes[0].Stats().Drops.UnopenedFull; full > 0 {
			t.Errorf("%d were rejected", full)
		}
	})
}

func TestALargeMessageIsCopiedAFewTimes(t *testing.T) {
	testenv.Slow(t)
	if testenv.DetectsRaces {
		t.Skip("the race detector empties pools")
	}
	underLoad(t, 2, nil, func(t *testing.T, c *loaded) {
		payload := incompressible(1e6)
		var before, after runtime.MemStats
		c.send(0, 1, payload, 2, 0)
		runtime.ReadMemStats(&before)
		c.send(0, 1, payload, 50, 0)
		runtime.ReadMemStats(&after)
		if copies := float64(after.TotalAlloc-before.TotalAlloc) / 50e6; copies > 4.5 {
			t.Errorf("both nodes allocate %.1f MB for a message of 1 MB", copies)
		}
	})
}

func TestPayloadsLeaveProbesTheirRate(t *testing.T) {
	var log testenv.Log
	underLoad(t, 2, func(_ int, cfg *swim.Config) {
		cfg.Limits.MemberRate = 50
		cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	}, func(t *testing.T, c *loaded) {
		to := c.Nodes[1].Local().Name
		for range 200 {
			if err := c.Nodes[0].SendPacket(t.Context(), to, nil); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := c.Nodes[0].Ping(t.Context(), to); err != nil {
			t.Error(err)
		}
		if dropped, warnings := c.Nodes[1].Stats().Drops.MemberRate, log.Count("raise Limits.MemberRate"); dropped != 100 || warnings != 1 {
			t.Errorf("%d packets dropped with %d warnings, want 100 with 1", dropped, warnings)
		}
	})
}

// streamsOfFirst wraps the streams of the first node.
func streamsOfFirst(wrap func(net.Conn) net.Conn) func(int, *swim.Config) {
	return func(i int, cfg *swim.Config) {
		if i == 0 {
			cfg.Transport = restreamed{cfg.Transport.(dialCounter).Memory, wrap}
		}
	}
}

func TestTransfersShareASlowUplink(t *testing.T) {
	link := testenv.Uplink{Rate: 16_000}
	underLoad(t, 5, streamsOfFirst(link.Carry), func(t *testing.T, c *loaded) {
		c.others(26*time.Second, func(i int) time.Duration { return c.send(0, i, incompressible(100_000), 1, 0) })
		if err := c.Nodes[0].Broadcast(t.Context(), "files", incompressible(30_000)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(9 * time.Second)
		for _, n := range c.Nodes[1:] {
			if s := n.Stats().Broadcasts; s.Fetched != 1 {
				t.Errorf("%s: %+v", n.Local().Name, s)
			}
		}
	})
}

// mortal is a stream whose peer has to be verified again at some time.
type mortal struct {
	net.Conn
	expires time.Time
	late    *atomic.Int64 // writes after that
}

func (m mortal) Expires() time.Time { return m.expires }

func (m mortal) Write(p []byte) (int, error) {
	if time.Since(m.expires) > time.Second {
		m.late.Add(1)
	}
	return m.Conn.Write(p)
}

// Steady messages do not keep a stream beyond its certificate, at either end.
func TestKeptStreamsExpire(t *testing.T) {
	var late atomic.Int64
	wrap := func(c net.Conn) net.Conn { return mortal{c, time.Now().Add(6 * time.Second), &late} }
	underLoad(t, 2, streamsOfFirst(wrap), func(t *testing.T, c *loaded) {
		for from := range 2 {
			if took := c.send(from, 1-from, nil, 40, time.Second/2); took > 3*time.Millisecond || late.Load() > 0 {
				t.Errorf("from %d: up to %v for a message, and %d writes on expired streams", from, took, late.Load())
			}
		}
	})
}
