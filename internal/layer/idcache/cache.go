// Package idcache carries the verified names of peers past the wrappers of a
// transport. The transport notes each packet and stream that it returns, and the
// node looks up those that come out of the wrapper.
//
// Asking the transport for the peer at an address would not do: while a wrapper
// holds a packet, its connection can end, and another peer can get the address.
package idcache

import (
	"hash/maphash"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
)

// Cache has the names behind the packets and streams of one transport. Its
// methods can be called concurrently.
type Cache struct {
	owner  any
	addr   string
	unused atomic.Bool

	contents, sources, streams table
}

// open has one cache for each open transport. It is global because a wrapper
// may keep its transport out of reach, as in a closure.
var open struct {
	sync.RWMutex
	caches Set
}

// Open returns the cache of a transport that listens at addr.
func Open(owner any, addr string) *Cache {
	c := &Cache{addr: addr}
	if reflect.ValueOf(owner).Comparable() {
		c.owner = owner
	}
	open.Lock()
	defer open.Unlock()
	open.caches = append(open.caches, c)
	return c
}

// Discard closes a cache that no node needs, and ends the noting.
func (c *Cache) Discard() {
	c.unused.Store(true)
	c.Close()
}

// Close hides c from searches. The noting goes on, since a transport may return
// a packet while it is being closed.
func (c *Cache) Close() {
	open.Lock()
	defer open.Unlock()
	open.caches = slices.DeleteFunc(open.caches, func(other *Cache) bool { return other == c })
}

var seed = maphash.MakeSeed() // secret, so that no peer can choose a collision

// NotePacket notes the sender of a packet.
func (c *Cache) NotePacket(p []byte, from, name string) {
	if !c.unused.Load() {
		c.contents.put(maphash.Bytes(seed, p), name)
		c.sources.put(maphash.String(seed, from), name)
	}
}

// NoteStream notes the peer of a stream.
func (c *Cache) NoteStream(remote, name string) {
	if !c.unused.Load() {
		c.streams.put(maphash.String(seed, remote), name)
	}
}

// Set has the caches that are known to be behind one wrapper. It may be empty.
type Set []*Cache

// Of returns the caches of these transports.
func Of[T any](owners ...T) Set {
	return find(func(c *Cache) bool {
		return slices.ContainsFunc(owners, func(owner T) bool { return c.owner == any(owner) })
	})
}

// At returns the caches of the transports that listen at addr, the newest first.
// A transport that is built on another one notes the streams of both, so an entry
// of the older cache may be outdated.
func At(addr string) Set {
	s := find(func(c *Cache) bool { return c.addr == addr })
	slices.Reverse(s)
	return s
}

func find(matches func(*Cache) bool) (s Set) {
	open.RLock()
	defer open.RUnlock()
	for _, c := range open.caches {
		if matches(c) {
			s = append(s, c)
		}
	}
	return s
}

// Packet returns the name of a packet's sender. The content proves it in any open
// cache. If the wrapper has altered the content, the source tells it, but only
// in s: an unrelated transport may have another peer at that address.
func (s Set) Packet(p []byte, from string) (name string, found bool) {
	open.RLock()
	defer open.RUnlock()
	if len(s)+len(open.caches) == 0 {
		return "", false
	}
	content := maphash.Bytes(seed, p)
	for _, caches := range [...]Set{s, open.caches} {
		if name, found = caches.get(content, func(c *Cache) *table { return &c.contents }); found {
			return name, true
		}
	}
	return s.get(maphash.String(seed, from), func(c *Cache) *table { return &c.sources })
}

// Stream returns the name of the peer of the latest stream with that address.
func (s Set) Stream(remote string) (name string, found bool) {
	return s.get(maphash.String(seed, remote), func(c *Cache) *table { return &c.streams })
}

func (s Set) get(key uint64, of func(*Cache) *table) (name string, found bool) {
	for _, c := range s {
		if name, found = of(c).get(key); found {
			break
		}
	}
	return name, found
}

// maxEntries is the maximum size of each of the two generations of a table.
const maxEntries = 4096

// table has the latest name for the hash of a packet or an address. When the
// young generation is full, it replaces the old one.
type table struct {
	mu         sync.Mutex
	young, old map[uint64]string
}

func (t *table) put(key uint64, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.young) == maxEntries {
		clear(t.old)
		t.young, t.old = t.old, t.young
	}
	if t.young == nil {
		t.young = make(map[uint64]string)
	}
	t.young[key] = name
}

func (t *table) get(key uint64) (name string, found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if name, found = t.young[key]; !found {
		name, found = t.old[key]
	}
	return name, found
}
