package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// The checkers in internal/test/scenario try each promise under random faults.
// These tests have the cases that such plans lack.

// cluster has a registry for each node.
type cluster struct {
	*swimtest.Cluster
	t   *testing.T
	r   []*Registry
	log testenv.Log
}

// setup changes the configuration of a node and its registry.
type setup func(i int, cfg *swim.Config, o *Options)

func newCluster(t *testing.T, n int, change setup) *cluster {
	c := &cluster{t: t}
	c.Cluster = swimtest.NewCluster(t, n, c.configure(change))
	time.Sleep(2 * time.Second)
	return c
}

func (c *cluster) configure(change setup) func(int, *swim.Config) {
	return func(i int, cfg *swim.Config) {
		var o Options
		if cfg.Logger = slog.New(slog.NewTextHandler(&c.log, &slog.HandlerOptions{Level: slog.LevelWarn})); change != nil {
			change(i, cfg, &o)
		}
		c.r = append(c.r, New(cfg.Delegate, o))
		cfg.Delegate = c.r[i].Delegate()
	}
}

// fill gives a node n entries with values of a size.
func (c *cluster) fill(i, n, bytes int, text string) {
	c.t.Helper()
	entries := make(map[string]string)
	for k := range n {
		entries[fmt.Sprint("key-", k)] = strings.Repeat(text, bytes)
	}
	if err := c.r[i].SetAll(entries); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) copyOf(owner, at int) map[string]string {
	entries := make(map[string]string)
	for e := range c.r[at].All("") {
		if e.Owner == c.Nodes[owner].Local().Name {
			entries[e.Key] = e.Value
		}
	}
	return entries
}

// wantCopy checks after a time that a node has the table of another one.
func (c *cluster) wantCopy(after time.Duration, owner, at int) {
	c.t.Helper()
	time.Sleep(after)
	if got, want := c.copyOf(owner, at), c.copyOf(owner, owner); !maps.Equal(got, want) {
		c.t.Fatalf("node %d has %d entries of node %d, which differ from its %d; %+v", at, len(got), owner, len(want), c.r[at].Stats())
	}
}

func (c *cluster) ready(i int, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	return c.r[i].Ready(ctx)
}

func TestDelegateContract(t *testing.T) {
	swimtest.TestDelegate(t, func() swim.Delegate { return New(nil, Options{}).Delegate() })
}

func TestReads(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		for _, i := range []int{2, 0, 1} {
			c.r[i].SetAll(map[string]string{"b/\x00\xff": fmt.Sprint(i), fmt.Sprint("a/", i): "", "": "empty"})
			time.Sleep(time.Second)
		}
		want := []Entry{{"node-0", "b/\x00\xff", "0"}, {"node-1", "b/\x00\xff", "1"}, {"node-2", "b/\x00\xff", "2"}}
		r := c.r[1]
		if got := slices.Collect(r.Lookup("b/\x00\xff")); !slices.Equal(got, want) || !slices.Equal(slices.Collect(r.All("b")), want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if value, ok := r.Get("node-2", "a/2"); !ok || value != "" {
			t.Errorf("an empty value is read as %q, %v", value, ok)
		}
		if _, ok := r.Get("node-2", "a/1"); ok {
			t.Error("Get returns the entry of another owner")
		}
		for e := range r.Lookup("") { // no lock is held
			r.Delete(e.Key, "a/1", "b/\x00\xff", "unknown")
		}
		c.wantCopy(time.Second, 1, 0)
		if s := c.r[0].Stats(); s.Entries != 6 || s.Bytes != 2*(3*entryOverhead+13) || s.Behind != 0 || s.Fetches != 2 {
			t.Errorf("%+v", s)
		}
		c.Start(c.configure(nil)) // it fetches a table that has become empty
		if err := c.ready(3, time.Second); err != nil {
			t.Error(err)
		}
	})
}

func TestReadsAllocateNothing(t *testing.T) {
	testenv.Sequential(t)
	r := New(nil, Options{})
	r.Set("key", "value")
	found := 0
	if n := testing.AllocsPerRun(100, func() {
		r.Get("", "key")
		for range r.Lookup("key") {
			found++
		}
	}); n > 0 || found == 0 {
		t.Errorf("%v allocations, and %d entries", n, found)
	}
}

func TestOversizedWritesChangeNothing(t *testing.T) {
	r := New(nil, Options{Bytes: 100_000})
	longest := strings.Repeat("v", maxValueBytes)
	for range 2 { // the old value makes room for the new one
		if err := r.Set(strings.Repeat("k", maxKeyBytes), longest); err != nil {
			t.Fatal(err)
		}
	}
	before := r.Stats()
	for what, entries := range map[string]map[string]string{
		"key":   {"fine": "", strings.Repeat("k", maxKeyBytes+1): ""},
		"value": {"fine": "", "key": longest + "v"},
		"table": {"fine": "", "key": longest},
	} {
		if err, ok := errors.AsType[*swim.SizeError](r.SetAll(entries)); !ok || err.What != what || r.Stats() != before {
			t.Errorf("%s: %v, and %+v", what, err, r.Stats())
		}
	}
}

func TestBeforeStartAndAfterClose(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		r := New(nil, Options{})
		r.Set("key", "value")
		changes := r.Changes(t.Context(), "")
		got := []Change{<-changes}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := r.Ready(ctx); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "Config.Delegate") {
			t.Errorf("Ready without a node: %v", err)
		}
		c := swimtest.NewCluster(t, 1, func(_ int, cfg *swim.Config) { cfg.Delegate = r.Delegate() })
		if err := r.Ready(ctx); err != nil {
			t.Errorf("Ready with a context that has ended: %v", err)
		}
		c.Kill(0)
		synctest.Wait()
		if got[0] != (Change{Entry: Entry{"", "key", "value"}}) || !slices.Equal(slices.Collect(r.All("")), []Entry{{"node-0", "key", "value"}}) {
			t.Errorf("the change is %v, and the entries are %v", got, slices.Collect(r.All("")))
		}
		for range changes { // it is closed
		}
		if err := r.Set("key", "other"); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("Set after Close: %v", err)
		}
	})
}

func TestSlowReaderGetsMergedChanges(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		r := New(nil, Options{})
		r.SetAll(map[string]string{"k/b": "1", "k/a": "1", "k/c": "1", "other": "1"})
		changes := r.Changes(t.Context(), "k/")
		want := func(text string) {
			t.Helper()
			var got []string
			for more := true; more; {
				synctest.Wait()
				select {
				case c := <-changes:
					got = append(got, fmt.Sprint(c.Key, "=", c.Value, map[bool]string{true: " removed"}[c.Removed]))
				default:
					more = false
				}
			}
			if strings.Join(got, ", ") != text {
				t.Errorf("got %q, want %s", got, text)
			}
		}
		want("k/a=1, k/b=1, k/c=1")
		r.Set("k/first", "1")
		synctest.Wait() // the channel offers it
		for i := range 1000 {
			r.SetAll(map[string]string{"k/a": fmt.Sprint(i), fmt.Sprint("k/", i): "", "other": fmt.Sprint(i)})
			r.Delete(fmt.Sprint("k/", i), "k/b")
		}
		r.Set("k/b", "1")
		r.Set("k/c", "2")
		r.Delete("k/c")
		want("k/first=1, k/a=999, k/c=1 removed")
	})
}

func TestBadPayloadsAreDroppedAndCounted(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var passed atomic.Int64
		c := newCluster(t, 2, func(_ int, cfg *swim.Config, _ *Options) {
			cfg.Delegate = swim.DelegateFuncs{
				Message:   func(swim.Member, []byte) { passed.Add(1) },
				Broadcast: func(swim.Member, string, []byte) { passed.Add(1) },
			}
		})
		c.r[0].Set("key", "value")
		batches := [][]byte{
			nil,
			{9, 1, 2},
			batch{first: 2, last: 1}.encode(),
			batch{first: 1, last: 2, edits: []edit{{key: "b"}, {key: "a"}}}.encode(),
			batch{first: 1, last: 2, edits: []edit{{key: strings.Repeat("k", maxKeyBytes+1)}}}.encode(),
			batch{first: 1, last: 2, edits: []edit{{key: "k", value: "cut"}}}.encode()[:7],
		}
		for _, b := range batches {
			c.Nodes[0].Broadcast(t.Context(), channel, b)
		}
		messages := [][]byte{[]byte(magic), []byte(magic + "\x09"), append(request{}.encode(), 0), page{size: 1 << 63}.encode()}
		for _, m := range messages {
			c.Nodes[0].Send(t.Context(), "node-1", m)
		}
		c.Nodes[0].Broadcast(t.Context(), "other", nil)
		c.Nodes[0].Send(t.Context(), "node-1", nil)
		c.wantCopy(time.Second, 0, 1)
		if s := c.r[1].Stats(); int(s.Dropped) != len(batches)+len(messages) || passed.Load() != 2 || c.log.Count("invalid payload") != 4 {
			t.Errorf("%+v; %d payloads are passed on; the log is\n%s", s, passed.Load(), &c.log)
		}
	})
}

// Writers pause for longer if there are more of them.
func TestBatchesArePaced(t *testing.T) {
	testenv.Slow(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 30, nil)
		write := func() (batches uint64) {
			before := c.Nodes[0].Stats().Broadcasts.Delivered
			for i := range 200 {
				for _, r := range c.r {
					r.Set("load", fmt.Sprint(i))
				}
				time.Sleep(5 * time.Millisecond)
			}
			return c.Nodes[0].Stats().Broadcasts.Delivered - before
		}
		write()
		if n := write(); n < 400 || n > 520 {
			t.Errorf("%d batches in a second, want about 500", n)
		}
		c.wantCopy(time.Second, 29, 0)
	})
}
