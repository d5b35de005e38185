package registry

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// Tables and writes may be larger than any payload, and their owner keeps
// writing during a fetch.
func TestLargeTables(t *testing.T) {
	for name, change := range testenv.SampleByName("small payloads", map[string]setup{
		"default":        nil,
		"small payloads": func(_ int, cfg *swim.Config, _ *Options) { cfg.Limits.PayloadBytes = 20_000 },
	}) {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := newCluster(t, 2, change)
				c.Network.SetFaults(transport.Faults{MinDelay: 10 * time.Millisecond, MaxDelay: 10 * time.Millisecond})
				c.fill(0, 20, maxValueBytes, "a")
				c.wantCopy(15*time.Second, 0, 1)
				c.Start(c.configure(change))
				for i := range 100 {
					c.r[0].SetAll(map[string]string{"key-0": fmt.Sprint(i), "key-9": fmt.Sprint(i)})
					time.Sleep(100 * time.Millisecond)
					if got := c.copyOf(0, 2); got["key-0"] != got["key-9"] {
						t.Fatalf("a copy has a part of one SetAll")
					}
				}
				c.wantCopy(time.Second, 0, 2)
				if s := c.r[2].Stats(); s.Fetches != 2 {
					t.Errorf("the held batches have not continued the fetch: %+v", s)
				}
				c.fill(0, 1, 30_000, "b")
				c.wantCopy(15*time.Second, 0, 2)
			})
		})
	}
}

func TestManyWritesBecomeAFetch(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 2, nil)
		c.fill(0, 2*maxBatchBytes/entryOverhead, 1, "a")
		c.wantCopy(time.Second, 0, 1)
		if s := c.r[1].Stats(); s.Fetches != 2 || s.Dropped != 0 {
			t.Errorf("%+v", s)
		}
	})
}

// One owner cannot keep the others out, and its copy returns when it fits.
func TestLargestCopyIsDropped(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 3, func(i int, _ *swim.Config, o *Options) { o.Bytes = []int{10_000, 0, 0}[i] })
		c.fill(1, 9, 1000, "a")
		c.wantCopy(time.Second, 1, 0)
		c.fill(2, 2, 1000, "b")
		c.wantCopy(time.Minute, 2, 0)
		if s := c.r[0].Stats(); s.Behind != 1 || s.Entries != 2 || c.log.Count("raise Options.Bytes") != 1 {
			t.Errorf("%+v, and the log is\n%s", s, &c.log)
		}
		if err := c.ready(0, time.Second); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "node-1 (its 9621 bytes") {
			t.Errorf("Ready: %v", err)
		}
		c.r[1].Delete("key-0", "key-1")
		c.wantCopy(lastRetry+time.Second, 1, 0)
		c.Kill(2)
		c.Start(func(i int, cfg *swim.Config) { // its table comes by a fetch, and is smaller than that of node-1
			c.configure(nil)(i, cfg)
			c.fill(i, 4, 1000, "c")
		})
		c.wantCopy(5*time.Second, 3, 0)
	})
}

// The room is gone when the response is read. Meanwhile the owner keeps writing.
func TestRefusedTableIsFetchedAgain(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		c.fill(0, 4, 1000, "a")
		c.Start(c.configure(func(_ int, cfg *swim.Config, o *Options) {
			cfg.Delegate, o.Bytes = swim.DelegateFuncs{Event: func(swim.Event) { time.Sleep(time.Second) }}, 10_000
		}))
		time.Sleep(500 * time.Millisecond)
		c.fill(1, 8, 1000, "b")
		for i := range 100 {
			c.fill(0, 1, 1000, fmt.Sprint(i%10))
			time.Sleep(100 * time.Millisecond)
		}
		c.r[1].mu.Lock()
		if held := c.r[1].held; held > 10_000 {
			t.Errorf("%d bytes of batches are held", held)
		}
		c.r[1].mu.Unlock()
		c.r[1].Delete("key-0", "key-1", "key-2", "key-3")
		c.wantCopy(lastRetry+time.Second, 0, 1)
	})
}

func TestMembersWithoutARegistry(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 2, func(i int, cfg *swim.Config, o *Options) {
			if cfg.Meta = "owner"; i == 1 {
				o.Owners = func(m swim.Member) bool { return m.Meta == "owner" }
			}
		})
		c.Start(nil) // it says that it takes no messages
		c.Start(func(_ int, cfg *swim.Config) {
			cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}
		})
		c.r[0].Set("key", "value")
		err := c.ready(0, time.Minute)
		if err == nil || !strings.Contains(err.Error(), "of node-3 (no response") || c.log.Count("Options.Owners") != 1 {
			t.Errorf("Ready: %v; the log is\n%s", err, &c.log)
		}
		if err := c.ready(1, time.Second); err != nil {
			t.Errorf("Ready with Options.Owners: %v", err)
		}
		c.Nodes[0].SetMeta("other")
		if time.Sleep(time.Second); len(c.copyOf(0, 1)) > 0 {
			t.Error("the entries of a member that is no owner any more stay")
		}
		c.Nodes[0].SetMeta("owner")
		c.wantCopy(time.Second, 0, 1)
		time.AfterFunc(time.Second, func() { c.Nodes[3].Close() })
		if err := c.ready(0, time.Minute); err != nil {
			t.Errorf("Ready waits for a member that has failed: %v", err)
		}
	})
}

func TestSilentOwnersDelayNoOther(t *testing.T) {
	testenv.Slow(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		for range 2 * maxFetches {
			c.r = append(c.r, nil)
			c.Start(func(_ int, cfg *swim.Config) {
				cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}
			})
		}
		owner := len(c.r)
		c.Start(func(i int, cfg *swim.Config) {
			c.configure(nil)(i, cfg)
			c.fill(i, 1, 1, "a")
		})
		c.wantCopy(4*time.Second, owner, 0)
	})
}

// If all owners are slow, a node soon stops beginning more fetches than end.
func TestSlowFetchesKeepTheirSlots(t *testing.T) {
	testenv.Slow(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 4, nil)
		c.Network.SetFaults(transport.Faults{MinDelay: 300 * time.Millisecond, MaxDelay: 300 * time.Millisecond})
		for range 10 {
			c.r[0].Delegate().NotifyEvent(swim.Event{Kind: swim.EventDeclaredFailed})
			time.Sleep(time.Second)
		}
		c.r[0].mu.Lock()
		defer c.r[0].mu.Unlock()
		if got := c.r[0].patience(); got < 2*time.Second || got > 3*time.Second {
			t.Errorf("fetches take 0.6 s, and keep their slots for %v", got)
		}
	})
}

// A fetch may fail while two members return to each other. That must not make the
// next return slower.
func TestEntriesReturnAfterEachPartition(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 5, func(_ int, cfg *swim.Config, _ *Options) { cfg.Timing.ReturnDelay = -1 })
		for i := range testenv.Rounds(4, 50) {
			c.Partition([]int{0, 1}, []int{2, 3, 4})
			time.Sleep(20 * time.Second)
			c.fill(4, 1, 1, fmt.Sprint(i))
			c.Network.Heal()
			c.AwaitMembers()
			c.wantCopy(3*time.Second, 4, 0)
		}
	})
}

func TestEntriesGoWhileACallbackBlocks(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 3, func(_ int, cfg *swim.Config, _ *Options) {
			cfg.Delegate = swim.DelegateFuncs{Message: func(swim.Member, []byte) { <-t.Context().Done() }}
		})
		c.r[1].Set("key", "value")
		c.wantCopy(time.Second, 1, 0)
		c.Nodes[2].Send(t.Context(), "node-0", nil)
		c.Kill(1)
		if time.Sleep(time.Second); c.r[0].Stats().Entries > 0 {
			t.Error("the entry of a dead member stays")
		}
	})
}

// The program's own lost broadcasts cause a fetch, but no table is sent.
func TestUnchangedTableIsNotSent(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var missed atomic.Int64
		c := newCluster(t, 2, func(_ int, cfg *swim.Config, _ *Options) {
			cfg.Compression, cfg.Delegate = swim.CompressNone, swim.DelegateFuncs{Missed: func(swim.Member, int) { missed.Add(1) }}
		})
		c.fill(0, 10, 10_000, "a")
		c.wantCopy(time.Minute, 0, 1)
		before := c.Nodes[0].Stats().StreamBytesOut
		c.r[1].Delegate().NotifyMissed(c.Nodes[0].Local(), 1)
		c.wantCopy(time.Second, 0, 1)
		if sent, s := c.Nodes[0].Stats().StreamBytesOut-before, c.r[1].Stats(); sent > 2000 || s.Fetches != 2 || s.Behind != 0 || missed.Load() != 1 {
			t.Errorf("%d bytes, %+v, and %d calls of NotifyMissed", sent, s, missed.Load())
		}
	})
}

// The requests of a reader whose callbacks block cause no second table.
func TestTableIsSentOnce(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 1, func(_ int, cfg *swim.Config, _ *Options) { cfg.Compression = swim.CompressNone })
		c.fill(0, 10, 20_000, "a")
		time.Sleep(time.Minute) // until the broadcast is forgotten
		c.Start(c.configure(func(_ int, cfg *swim.Config, _ *Options) {
			cfg.Delegate = swim.DelegateFuncs{Event: func(swim.Event) { time.Sleep(time.Minute) }}
		}))
		c.wantCopy(3*time.Minute, 0, 1)
		if sent := c.Nodes[0].Stats().StreamBytesOut; sent > 300_000 {
			t.Errorf("%d bytes for a table of 200,000", sent)
		}
	})
}

func TestReaderThatWasForgottenCatchesUp(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 3, func(_ int, cfg *swim.Config, _ *Options) { cfg.Timing.ForgetAfter = time.Minute })
		c.Pause(1)
		time.Sleep(30 * time.Second)
		c.r[0].Set("key", "value")
		time.Sleep(3 * time.Minute)
		c.Resume(1)
		c.wantCopy(30*time.Second, 0, 1)
	})
}
