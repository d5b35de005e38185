//go:build unix

package main

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// table is a database in memory.
type table struct {
	mu     sync.Mutex
	values map[string]string
	reads  int
}

func (d *table) read(_ context.Context, key string) (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.reads++
	return d.values[key], nil
}

func (d *table) write(key, value string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.values[key] = value
}

// replicas are nodes with a cache each, in virtual time.
type replicas struct {
	*swimtest.Cluster
	*testing.T
	table
	caches []*cache
}

func startReplicas(t *testing.T) *replicas {
	r := &replicas{T: t, table: table{values: make(map[string]string)}}
	r.Cluster = swimtest.NewCluster(t, 5, func(_ int, cfg *swim.Config) {
		c := newCache(r.read)
		r.caches = append(r.caches, c)
		go c.watch(t.Context())
		cfg.Delegate = c
	})
	time.Sleep(time.Minute) // until no node is a joiner any more
	r.write("k", "old")
	r.fill()
	return r
}

// fill has all nodes keep a copy, and checks that they do.
func (r *replicas) fill() {
	r.Helper()
	for range 2 {
		r.table.reads = 0
		for _, c := range r.caches {
			if _, err := c.get(r.Context(), "k"); err != nil {
				r.Fatal(err)
			}
		}
	}
	if r.table.reads != 0 {
		r.Fatalf("%d reads of the database for values that are kept", r.table.reads)
	}
}

// wantNew checks that some nodes return the new value.
func (r *replicas) wantNew(when string, caches ...*cache) {
	r.Helper()
	for _, c := range caches {
		if value, err := c.get(r.Context(), "k"); value != "new" || err != nil {
			r.Errorf("%s: %q, %v", when, value, err)
		}
	}
}

// change changes a value as server.put does.
func (r *replicas) change(i int, key string) {
	r.write(key, "new")
	r.caches[i].drop(key)
	if err := r.Nodes[i].Broadcast(r.Context(), "changed", []byte(key)); err != nil {
		r.Error(err)
	}
}

func TestChangesReachAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startReplicas(t)
		r.change(0, "k")
		time.Sleep(500 * time.Millisecond)
		r.wantNew("after half a second", r.caches...)
	})
}

// A node dies, or stops for good, after its write and before its broadcast.
func TestWriterDiesBeforeItsBroadcast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startReplicas(t)
		r.write("k", "new")
		r.Kill(0)
		time.Sleep(10 * time.Second)
		r.wantNew("after a crash", r.caches[1:]...)
	})
}

// A node hears nothing for as long as a SIGSTOP of 25 seconds lasts, but its
// clock does not tell: so only the cluster can.
func TestMissedChanges(t *testing.T) {
	for _, seconds := range []int{3, 25} {
		t.Run(fmt.Sprint(seconds, " s"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startReplicas(t)
				r.Partition([]int{0, 1, 2, 3}, []int{4})
				r.change(0, "k")
				time.Sleep(time.Duration(seconds) * time.Second)
				r.Network.Heal()
				time.Sleep(8 * time.Second)
				r.wantNew("after the network is whole again", r.caches...)
			})
		})
	}
}

// A process that was stopped does not use its copies, although no message has
// reached it yet.
func TestStoppedProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := table{values: map[string]string{"k": "old"}}
		c := newCache(d.read)
		ctx, cancel := context.WithCancel(t.Context())
		go c.watch(ctx)
		_, _ = c.get(t.Context(), "k")
		time.Sleep(time.Minute)
		d.write("k", "new")
		if value, _ := c.get(t.Context(), "k"); value != "old" {
			t.Error("a process without requests loses its copies")
		}
		cancel() // nothing runs now
		time.Sleep(25 * time.Second)
		if value, _ := c.get(t.Context(), "k"); value != "new" {
			t.Errorf("it returns %q", value)
		}
	})
}

// A value changes, or the process is stopped, while a node reads it from the
// database.
func TestChangeDuringRead(t *testing.T) {
	for name, happens := range map[string]func(c *cache){
		"change": func(c *cache) { c.NotifyBroadcast(swim.Member{}, "changed", []byte("k")) },
		"gap":    func(c *cache) { c.NotifyMissed(swim.Member{}, 1) },
		"crash":  func(c *cache) { c.NotifyEvent(swim.Event{Kind: swim.EventFailed}) },
		"return": func(c *cache) { c.NotifyEvent(swim.Event{Kind: swim.EventDeclaredFailed}) },
		"pause":  func(*cache) { time.Sleep(25 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var c *cache
				value := "old"
				c = newCache(func(context.Context, string) (string, error) {
					read := value
					if value == "old" {
						value = "new"
						happens(c)
					}
					return read, nil
				})
				_, _ = c.get(t.Context(), "k")
				if got, _ := c.get(t.Context(), "k"); got != "new" {
					t.Errorf("it keeps %q", got)
				}
			})
		})
	}
}
