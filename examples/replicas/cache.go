//go:build unix

package main

import (
	"context"
	"sync"
	"time"

	"github.com/swim-go/swim"
)

// cache keeps values of a database that each member of the cluster may change.
// A member that has changed a value broadcasts its key, and all others drop
// their copies.
//
// # What it promises
//
// A read returns a value that was current at some time after the read began, or
// up to a moment before: the milliseconds that a broadcast takes, or seconds
// where packets are lost. If a member dies or stops between its write and its
// broadcast, the moment lasts until the others declare it failed: about five
// seconds.
//
// # How it keeps that
//
//   - A value is only read from the database, never from another member: that
//     one might be about to drop it.
//   - A value that is dropped while it is being read is returned, but not kept.
//   - Everything is dropped if broadcasts may have been missed (NotifyMissed,
//     EventDeclaredFailed), or were perhaps never sent (EventFailed).
//   - A process that was stopped does not know that yet when it runs again. So
//     it looks at the clock before each use of a value.
//
// # What it does not promise
//
// While the network between the members is cut and both sides reach the
// database, no side hears of the changes of the other. A value can be stale for
// as long as that lasts, but at most for maxAge. The same holds if the database
// completes a write although its request has failed, or seconds after the member
// that requested it has died, and if it answers reads from a replica that is
// behind.
type cache struct {
	swim.DelegateFuncs
	read func(ctx context.Context, key string) (string, error) // from the database

	mu     sync.Mutex
	copies map[string]*entry
	ran    time.Time // when this process was last known to run
}

// entry is a value that is kept or, until since is set, being read.
type entry struct {
	value string
	since time.Time
}

const (
	// maxAge is the time after which a value is read again in any case.
	maxAge = 5 * time.Minute
	// maxCopies is the number of values at which the cache starts afresh.
	maxCopies = 100_000
	// maxPause is the time for which the process may stand still without
	// losing its copies. The cluster repeats broadcasts for ten seconds.
	maxPause = time.Second
)

func newCache(read func(ctx context.Context, key string) (string, error)) *cache {
	return &cache{read: read, copies: make(map[string]*entry), ran: now()}
}

// get returns the copy of a value, or reads it from the database and keeps it.
func (c *cache) get(ctx context.Context, key string) (string, error) {
	c.mu.Lock()
	c.checkPause()
	if e := c.copies[key]; e != nil && time.Since(e.since) < maxAge {
		defer c.mu.Unlock()
		return e.value, nil
	}
	if len(c.copies) >= maxCopies {
		clear(c.copies)
	}
	e := new(entry)
	c.copies[key] = e
	c.mu.Unlock()

	began := time.Now()
	value, err := c.read(ctx, key)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.checkPause()
	switch {
	case c.copies[key] != e: // it was dropped meanwhile, so value may be the old one
	case err != nil:
		delete(c.copies, key)
	default:
		*e = entry{value, began}
	}
	return value, err
}

// drop forgets the copy of a value that has changed.
func (c *cache) drop(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.copies, key)
}

func (c *cache) dropAll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.copies)
}

// kept returns all copies.
func (c *cache) kept() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checkPause()
	values := make(map[string]string)
	for key, e := range c.copies {
		if !e.since.IsZero() {
			values[key] = e.value
		}
	}
	return values
}

// NotifyBroadcast is called when another member has changed a value.
func (c *cache) NotifyBroadcast(_ swim.Member, _ string, key []byte) { c.drop(string(key)) }

// NotifyMissed is called when that is unknown for some values.
func (c *cache) NotifyMissed(swim.Member, int) { c.dropAll() }

// NotifyEvent is called for each change in the cluster.
func (c *cache) NotifyEvent(e swim.Event) {
	switch e.Kind {
	case swim.EventFailed:
		// It may have changed a value and died before it said so. A member
		// that leaves has said everything.
		c.dropAll()
	case swim.EventDeclaredFailed:
		// The others did not expect this one to hear them.
		c.dropAll()
	}
}

// watch calls checkPause regularly until ctx ends, so that a process without
// requests does not look like one that was stopped.
func (c *cache) watch(ctx context.Context) {
	for tick := time.Tick(maxPause / 10); ctx.Err() == nil; {
		select {
		case <-tick:
			c.mu.Lock()
			c.checkPause()
			c.mu.Unlock()
		case <-ctx.Done():
		}
	}
}

// checkPause drops everything if the process has not run for a while: SIGSTOP,
// a laptop that was closed, or a virtual machine that was moved. The caller
// holds c.mu.
func (c *cache) checkPause() {
	now := now()
	if pause := now.Sub(c.ran); pause > maxPause || pause < 0 {
		clear(c.copies)
	}
	c.ran = now
}

// now returns the wall clock time. The monotonic clock, which time.Time
// otherwise compares, stands still while a machine sleeps.
func now() time.Time { return time.Now().Round(0) }
