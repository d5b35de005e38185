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
	// firstKeys is the number of keys before the first step.
	firstKeys     = 1200
	writeInterval = 10 * time.Millisecond
	// settleTimeout is the time within which a step's keys must have two copies.
	// It is shorter than sweepInterval, so the hand-over has to do that itself.
	settleTimeout = 40 * time.Second
)

// client writes through random nodes, and remembers what they have confirmed.
type client struct {
	cluster *cluster

	mu        sync.Mutex
	version   int64
	confirmed map[string]int64 // the latest version of each key
}

// write writes a new key, or sometimes an old one. Most keys are written once,
// so that no later write hides a loss.
func (c *client) write(ctx context.Context) error {
	c.mu.Lock()
	c.version++
	e := entry{Key: fmt.Sprint("key-", c.version), Value: strconv.FormatInt(c.version, 10), Version: c.version}
	if c.version > firstKeys && rand.IntN(4) == 0 {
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

// check waits until exactly two nodes have each write that is confirmed now, or
// a later one of its key. It also reads some of them.
func (c *client) check(ctx context.Context) (keys int, err error) {
	c.mu.Lock()
	confirmed := maps.Clone(c.confirmed)
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	var problem error
	err = retry(ctx, "no end of the hand-over", func() bool {
		if found := c.problem(ctx, confirmed); ctx.Err() == nil {
			problem = found
			return found == nil
		}
		return false
	})
	if err != nil {
		return 0, fmt.Errorf("%w: %w", err, problem)
	}
	return len(confirmed), nil
}

func (c *client) problem(ctx context.Context, confirmed map[string]int64) error {
	current := make(map[string]int)
	for _, p := range c.cluster.ready() {
		entries, err := call[[]entry](ctx, p.url+"/entries", true)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if e.Version >= confirmed[e.Key] && e.Value == strconv.FormatInt(e.Version, 10) {
				current[e.Key]++
			}
		}
	}
	reads := 0
	for key, version := range confirmed {
		if current[key] != copies {
			return fmt.Errorf("%d nodes have version %d of %s", current[key], version, key)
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
