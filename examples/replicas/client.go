//go:build unix

package main

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"
)

const (
	writeInterval = 10 * time.Millisecond
	// settleTimeout is the time within which a step's keys must have two copies.
	// It is shorter than sweepInterval, so the hand-over has to do that itself.
	settleTimeout = 2 * time.Minute
)

// client writes through random nodes, and remembers what they have confirmed.
type client struct {
	cluster *cluster

	mu        sync.Mutex
	version   int64
	confirmed map[string]int64 // the latest version of each key
}

func newEntry(version int64) entry {
	return entry{Key: fmt.Sprint("key-", version), Value: strconv.FormatInt(version, 10), Version: version}
}

// fill writes the first keys.
func (c *client) fill(ctx context.Context) error {
	for c.version < firstKeys {
		batch := make([]entry, maxBatch)
		for i := range batch {
			c.version++
			batch[i] = newEntry(c.version)
			c.confirmed[batch[i].Key] = c.version
		}
		if err := settle(ctx, func(ctx context.Context) error {
			_, err := call[bool](ctx, c.anyNode()+"/import", batch)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// write writes a new key, or sometimes an old one. Most keys are written once,
// so that no later write hides a loss.
func (c *client) write(ctx context.Context) error {
	c.mu.Lock()
	c.version++
	e := newEntry(c.version)
	if rand.IntN(4) == 0 {
		e.Key = fmt.Sprint("key-", 1+rand.IntN(firstKeys))
	}
	c.mu.Unlock()
	if _, err := call[bool](ctx, c.anyNode()+"/write", e); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.confirmed[e.Key] = max(c.confirmed[e.Key], e.Version)
	return nil
}

func (c *client) anyNode() string {
	nodes := c.cluster.ready()
	return nodes[rand.IntN(len(nodes))].url
}

// load writes until ctx ends. A write that hangs does not delay the next one.
func (c *client) load(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(writeInterval) {
		go c.write(ctx) // it fails while an owner ends or hangs
	}
}

// check waits until exactly two nodes, in different zones, have each write that is
// confirmed now, or a later one of its key. It also reads some of them.
func (c *client) check(ctx context.Context) (keys int, err error) {
	c.mu.Lock()
	confirmed := maps.Clone(c.confirmed)
	c.mu.Unlock()
	return len(confirmed), settle(ctx, func(ctx context.Context) error { return c.problem(ctx, confirmed) })
}

// settle calls try until it succeeds, and returns its last error if it does not.
func settle(ctx context.Context, try func(context.Context) error) error {
	deadline := time.Now().Add(settleTimeout)
	for {
		err := try(ctx)
		if err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(2 * time.Second) // a check takes much of the processor
	}
}

func (c *client) problem(ctx context.Context, confirmed map[string]int64) error {
	zones := make(map[string][]string, len(confirmed))
	for _, p := range c.cluster.ready() {
		entries, err := call[[]entry](ctx, p.url+"/entries", true)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if e.Version >= confirmed[e.Key] && e.Value == strconv.FormatInt(e.Version, 10) {
				zones[e.Key] = append(zones[e.Key], zoneOf(p.name))
			}
		}
	}
	reads := 0
	for key, version := range confirmed {
		if in := zones[key]; len(in) != copies || in[0] == in[1] {
			return fmt.Errorf("version %d of %s is in the zones %v", version, key, in)
		}
		if reads++; reads > 20 {
			continue
		}
		if e, err := call[entry](ctx, c.anyNode()+"/read", key); err != nil || e.Version < version {
			return fmt.Errorf("a read of %s has version %d, want %d: %v", key, e.Version, version, err)
		}
	}
	return nil
}
