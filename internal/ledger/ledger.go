// Package ledger carries the verified names of peers past the wrappers of a
// transport. The transport notes each packet and stream that it returns, and the
// node looks up those that come out of the wrapper.
//
// Asking the transport for the peer at an address would not do: while a wrapper
// holds a packet, its connection can end, and another peer can get the address.
package ledger

import (
	"hash/maphash"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
)

// Unverified stands for a name that may be another peer's. No member has it.
const Unverified = "\x00"

// Ledger has the names behind the packets and streams of one transport. Its
// methods can be called concurrently.
type Ledger struct {
	owner  any
	addr   string
	unused atomic.Bool

	contents, sources, streams table
	// The wrapper is known to return some that were never noted.
	foreignPackets, foreignStreams atomic.Bool
}

// open has one ledger for each open transport. It is global because a wrapper
// may keep its transport out of reach, as in a closure.
var open struct {
	sync.Mutex
	ledgers []*Ledger
}

// Open returns the ledger of a transport that listens at addr.
func Open(owner any, addr string) *Ledger {
	l := &Ledger{addr: addr}
	if reflect.ValueOf(owner).Comparable() {
		l.owner = owner
	}
	open.Lock()
	defer open.Unlock()
	open.ledgers = append(open.ledgers, l)
	return l
}

// Discard closes a ledger that no node needs, and ends the noting.
func (l *Ledger) Discard() {
	l.unused.Store(true)
	l.Close()
}

// Close hides l from new nodes. The noting goes on, since a transport may return
// a packet while it is being closed.
func (l *Ledger) Close() {
	open.Lock()
	defer open.Unlock()
	open.ledgers = slices.DeleteFunc(open.ledgers, func(other *Ledger) bool { return other == l })
}

var seed = maphash.MakeSeed() // secret, so that no peer can choose a collision

// NotePacket notes the sender of a packet.
func (l *Ledger) NotePacket(p []byte, from, name string) {
	if !l.unused.Load() {
		l.contents.note(maphash.Bytes(seed, p), name)
		l.sources.note(maphash.String(seed, from), name)
	}
}

// NoteStream notes the peer of a stream.
func (l *Ledger) NoteStream(remote, name string) {
	if !l.unused.Load() {
		l.streams.note(maphash.String(seed, remote), name)
	}
}

// Set has the ledgers of the transports in one wrapper. Its methods need at
// least one.
type Set []*Ledger

// Of returns the ledgers of these transports.
func Of[T any](owners ...T) Set {
	return find(func(l *Ledger) bool {
		return slices.ContainsFunc(owners, func(owner T) bool { return l.owner == any(owner) })
	})
}

// At returns the ledgers of the transports that listen at addr.
func At(addr string) Set { return find(func(l *Ledger) bool { return l.addr == addr }) }

// Behind returns the ledgers of the transports that a packet has come from.
func Behind(p []byte, from string) Set {
	return find(func(l *Ledger) bool {
		return l.contents.holds(maphash.Bytes(seed, p)) || l.sources.holds(maphash.String(seed, from))
	})
}

func find(matches func(*Ledger) bool) (s Set) {
	open.Lock()
	defer open.Unlock()
	for _, l := range open.ledgers {
		if matches(l) {
			s = append(s, l)
		}
	}
	return s
}

// Packet returns the name of a packet's sender, or Unverified. It goes by the
// content, and by the source if the wrapper has altered the content. traced is
// false if the wrapper has altered both, or has packets of another transport.
func (s Set) Packet(p []byte, from string) (name string, traced bool) {
	var byContent, bySource finding
	for _, l := range s {
		l.contents.take(maphash.Bytes(seed, p), &byContent)
		l.sources.take(maphash.String(seed, from), &bySource)
	}
	switch {
	case byContent.found && byContent.name != Unverified:
		return byContent.name, true
	case bySource.found:
		return bySource.name, true
	case byContent.found:
		return Unverified, true
	}
	return untraced(&s[0].foreignPackets, byContent.forgotten || bySource.forgotten)
}

// Stream is like Packet for a new stream, which it knows by the remote address.
func (s Set) Stream(remote string) (name string, traced bool) {
	var f finding
	for _, l := range s {
		l.streams.take(maphash.String(seed, remote), &f)
	}
	if f.found {
		return f.name, true
	}
	return untraced(&s[0].foreignStreams, f.forgotten)
}

// untraced returns the result for a packet or stream without a note. Only a miss
// in complete tables proves that the wrapper is the cause.
func untraced(foreign *atomic.Bool, forgotten bool) (name string, traced bool) {
	if forgotten && !foreign.Load() {
		return Unverified, true
	}
	foreign.Store(true)
	return "", false
}
