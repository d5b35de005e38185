//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// stores is a cluster in virtual time, whose stores call each other directly.
type stores struct {
	*swimtest.Cluster
	t      *testing.T
	random *rand.Rand
	live   []int        // indexes of Nodes
	delay  atomic.Int64 // of responses

	mu        sync.Mutex
	all       []*store // like Nodes
	stops     []context.CancelFunc
	sides     map[int]int // nodes on different sides do not reach each other
	confirmed []entry
}

func (c *stores) start(name string) {
	i := len(c.Nodes)
	c.Start(func(_ int, cfg *swim.Config) {
		if cfg.Logger = slog.New(slog.DiscardHandler); name != "" {
			cfg.Name = name
		}
		cfg.Meta = fmt.Sprint("zone=", cfg.Name[len(cfg.Name)-1]%3)
	})
	ctx, stop := context.WithCancel(c.t.Context())
	wait := func(d time.Duration) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.live, c.stops = append(c.live, i), append(c.stops, stop)
	c.all = append(c.all, newStore(ctx, c.Nodes[i], func(_ context.Context, to swim.Member, entries []entry) ([]string, error) {
		wait(5 * time.Millisecond)
		defer wait(5*time.Millisecond + time.Duration(c.delay.Load()))
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, j := range c.live {
			if m := c.all[j].node.Local(); m.Name == to.Name && m.Epoch == to.Epoch && c.sides[i] == c.sides[j] && ctx.Err() == nil {
				return c.all[j].accept(entries), nil
			}
		}
		return nil, errors.New("no response")
	}))
}

func (c *stores) kill(i int) {
	c.mu.Lock()
	c.live = slices.DeleteFunc(c.live, func(j int) bool { return j == i })
	c.stops[i]()
	c.mu.Unlock()
	c.Kill(i)
}

func (c *stores) setSides(sides map[int]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sides = sides
}

// write writes through random nodes for a time.
func (c *stores) write(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(300 * time.Millisecond) {
		e := entry{Key: fmt.Sprint("key-", time.Now().UnixNano()), Version: 1}
		if c.all[c.live[c.random.IntN(len(c.live))]].write(c.t.Context(), e) == nil {
			c.confirmed = append(c.confirmed, e)
		}
	}
}

// fault does one thing to the cluster, with writes during it.
func (c *stores) fault() string {
	i := c.live[c.random.IntN(len(c.live))]
	name, lasts := c.Nodes[i].Local().Name, time.Duration(c.random.Int64N(int64(2*options.Grace)))
	switch c.random.IntN(7) {
	case 0:
		for range 2 {
			c.start("")
			c.write(time.Millisecond)
		}
		return "two joins"
	case 1:
		c.kill(i)
		c.write(lasts)
		c.start(name)
		return fmt.Sprint("a kill of ", name, " for ", lasts)
	case 2:
		c.setSides(map[int]int{i: 1})
		c.Pause(i)
		c.write(lasts)
		c.Resume(i)
		c.setSides(nil)
		return fmt.Sprint("a pause of ", name, " for ", lasts)
	case 3:
		a, b := c.live[:len(c.live)/2], c.live[len(c.live)/2:]
		sides := make(map[int]int)
		for _, j := range a {
			sides[j] = 1
		}
		c.setSides(sides)
		c.Partition(a, b)
		c.write(lasts)
		c.Network.Heal()
		c.setSides(nil)
		return fmt.Sprint("a partition for ", lasts)
	case 4:
		for _, i := range slices.Clone(c.live) { // without a wait for the keys of the new process
			name := c.Nodes[i].Local().Name
			c.stop(i, c.all[i].prepareRestart)
			c.write(time.Millisecond)
			c.start(name)
		}
		return "a rolling restart"
	case 5:
		for range 3 {
			c.start("")
			c.write(lasts / 10)
			c.kill(len(c.Nodes) - 1)
			c.write(2 * time.Second)
		}
		c.write(options.Grace)
		return "a crash loop under new names"
	}
	c.start("")
	c.stop(i, c.all[i].retire)
	return "the replacement of " + name
}

func (c *stores) stop(i int, prepare func(context.Context) error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), stopTimeout)
	defer cancel()
	if err := errors.Join(prepare(ctx), c.Nodes[i].Leave(ctx)); err != nil {
		c.t.Fatal(err)
	}
	c.kill(i)
}

// misplaced returns a confirmed write that is not at exactly its two owners.
func (c *stores) misplaced() string {
	for _, e := range c.confirmed {
		owners := c.all[c.live[0]].ring.Snapshot().Owners(e.Key, copies)
		for _, i := range c.live {
			s := c.all[i]
			if has := s.get(e.Key) == e; len(owners) < copies || has != slices.ContainsFunc(owners, s.isLocal) {
				return fmt.Sprintf("%s has %s: %v; the owners are %v", s.node.Local().Name, e.Key, has, owners)
			}
		}
	}
	return ""
}

func TestNoConfirmedWriteIsLost(t *testing.T) {
	for range testenv.Seeds(10, 300) {
		testenv.Virtual(t, func(t *testing.T) {
			c := &stores{Cluster: swimtest.NewCluster(t, 0, nil), t: t, random: rand.New(rand.NewPCG(testenv.Seed(t), 0))}
			for range 3 {
				c.start("")
			}
			c.write(15 * time.Second)
			for range 5 {
				fault := c.fault()
				c.AwaitMembers()
				c.write(2 * time.Second)
				if problem := c.misplaced(); problem != "" || len(c.confirmed) < 40 {
					t.Fatalf("2 s after %s, with %d writes: %s", fault, len(c.confirmed), problem)
				}
			}
		})
	}
}

func TestRestartWaitsForTheOtherOwner(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := &stores{Cluster: swimtest.NewCluster(t, 0, nil), t: t, random: rand.New(rand.NewPCG(1, 0))}
		for range 2 {
			c.start("")
		}
		c.write(3 * time.Second)
		c.kill(1)
		prepare := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 2*options.Grace)
			defer cancel()
			return c.all[0].prepareRestart(ctx)
		}
		if prepare() == nil {
			t.Fatal("the node with the only copies may restart")
		}
		c.start("node-1")
		if err := prepare(); err != nil || c.misplaced() != "" {
			t.Errorf("after the return of the other owner: %v; %s", err, c.misplaced())
		}
	})
}

// filled returns four stores with 2,000 keys.
func filled(t *testing.T) *stores {
	c := &stores{Cluster: swimtest.NewCluster(t, 0, nil), t: t}
	for range 4 {
		c.start("")
	}
	time.Sleep(15 * time.Second)
	for i := range 2000 {
		c.confirmed = append(c.confirmed, entry{Key: fmt.Sprint("key-", i), Version: 1})
	}
	for _, s := range c.all {
		s.accept(c.confirmed)
	}
	time.Sleep(time.Second)
	return c
}

// Each request takes longer than the time between two snapshots.
func TestHandOverEndsWhileMetadataChanges(t *testing.T) {
	for _, prepare := range []func(*store, context.Context) error{(*store).prepareRestart, (*store).retire} {
		testenv.Virtual(t, func(t *testing.T) {
			t.Cleanup(func() { time.Sleep(time.Second) }) // for the goroutine below
			c := filled(t)
			c.delay.Store(int64(time.Second))
			other := c.Nodes[0]
			go func() {
				for i := 0; other.SetMeta(fmt.Sprint("zone=0&load=", i)) == nil; i++ {
					time.Sleep(300 * time.Millisecond)
				}
			}()
			c.stop(3, func(ctx context.Context) error { return prepare(c.all[3], ctx) })
			time.Sleep(2 * options.Grace)
			if problem := c.misplaced(); problem != "" {
				t.Error(problem)
			}
		})
	}
}

func TestReceiptFallsOnlyIfItsKeyMoves(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := filled(t)
		s := c.all[0]
		before := s.ring.Snapshot()
		c.delay.Store(int64(10 * time.Second))
		s.mu.Lock()
		s.markAll(unmoved)
		s.mu.Unlock()
		time.Sleep(time.Second)
		c.start("")
		time.Sleep(10 * time.Second) // the receipts are there, and the next requests on their way
		s.mu.Lock()
		defer s.mu.Unlock()
		for key := range s.entries {
			_, pending := s.pending[key]
			if moved := !slices.Equal(before.Owners(key, copies), s.placement.Owners(key, copies)); pending != moved {
				t.Fatalf("%s has moved: %v, and is pending: %v", key, moved, pending)
			}
		}
	})
}

// A node that does not own a key gets a second write while it hands the first over.
func TestReceiptsDoNotCoverALaterWrite(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := filled(t)
		s := c.all[0]
		e := &c.confirmed[slices.IndexFunc(c.confirmed, func(e entry) bool { return s.get(e.Key) != e })]
		c.delay.Store(int64(time.Second))
		for range 2 {
			e.Version++
			s.mu.Lock()
			s.keep(*e)
			s.mu.Unlock()
			time.Sleep(500 * time.Millisecond)
		}
		time.Sleep(5 * time.Second)
		if problem := c.misplaced(); problem != "" {
			t.Error(problem)
		}
	})
}

// The second node has copies that stand in for the first.
func TestZoneRestartsWithinTheGrace(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := filled(t)
		c.random = rand.New(rand.NewPCG(1, 0))
		began := time.Now()
		c.stop(0, c.all[0].prepareRestart)
		c.write(10 * time.Second)
		c.stop(3, c.all[3].prepareRestart)
		if took := time.Since(began); took >= options.Grace {
			t.Errorf("the zone has stopped after %v", took)
		}
	})
}

func TestReadNeverMissesAConfirmedKey(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := filled(t)
		readAll := func() (failed int) {
			for _, want := range c.confirmed {
				got, err := c.all[0].read(want.Key, func(m swim.Member) (entry, error) {
					return c.all[slices.IndexFunc(c.all, func(s *store) bool { return s.isLocal(m) })].get(want.Key), nil
				})
				if err != nil {
					failed++
				} else if got != want {
					t.Fatalf("%s is read as %+v", want.Key, got)
				}
			}
			return failed
		}
		for range 4 {
			c.start("")
		}
		time.Sleep(100 * time.Millisecond)
		if failed := readAll(); failed > 0 {
			t.Errorf("%d reads fail during a hand-over", failed)
		}
		time.Sleep(5 * time.Second)
		c.Pause(1)
		c.Pause(2)
		time.Sleep(12 * time.Second)
		if readAll() == 0 {
			t.Error("no read fails while two members are in their grace")
		}
		c.start("")
		time.Sleep(2 * time.Second)
		readAll()
	})
}
