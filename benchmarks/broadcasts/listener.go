package main

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"
)

// audience checks that each broadcast reaches each listener once, and in the
// order of its speaker.
type audience struct {
	bytes     int // of each payload
	speakers  []speaker
	listeners []listener
}

// speaker counts the broadcasts that a node has sent.
type speaker struct{ said atomic.Uint32 }

// listener is the broadcasts that a node has received. Any goroutine may call
// its methods.
type listener struct {
	mu        sync.Mutex
	heard     [][]bool // by speaker and number
	last      []uint32 // number, by speaker
	took      []time.Duration
	repeated  int
	unordered int
}

func newAudience(n int) *audience {
	a := &audience{bytes: payloadBytes, speakers: make([]speaker, n), listeners: make([]listener, n)}
	for i := range a.listeners {
		a.listeners[i].heard, a.listeners[i].last = make([][]bool, n), make([]uint32, n)
	}
	return a
}

// next returns the next payload for a speaker to send.
func (a *audience) next(speaker int, now time.Duration) []byte {
	payload := make([]byte, a.bytes)
	binary.BigEndian.PutUint32(payload, uint32(speaker))
	binary.BigEndian.PutUint32(payload[4:], a.speakers[speaker].said.Add(1))
	binary.BigEndian.PutUint64(payload[8:], uint64(now))
	return payload
}

// hear counts a payload that reached a listener. One that was never sent counts
// as repeated.
func (a *audience) hear(at int, payload []byte, now time.Duration) {
	l := &a.listeners[at]
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(payload) != a.bytes {
		l.repeated++
		return
	}
	by, number := binary.BigEndian.Uint32(payload), binary.BigEndian.Uint32(payload[4:])
	if int(by) >= len(a.speakers) || int(by) == at || number == 0 || number > a.speakers[by].said.Load() {
		l.repeated++
		return
	}
	for len(l.heard[by]) <= int(number) {
		l.heard[by] = append(l.heard[by], false)
	}
	if l.heard[by][number] {
		l.repeated++
		return
	}
	l.heard[by][number] = true
	if number < l.last[by] {
		l.unordered++
	}
	l.last[by] = max(l.last[by], number)
	l.took = append(l.took, now-time.Duration(binary.BigEndian.Uint64(payload[8:])))
}

// tally is the sum over all speakers and listeners.
type tally struct {
	members                            int
	sent, missing, repeated, unordered int
	took                               []time.Duration // the time of each delivery
}

func (a *audience) tally() *tally {
	t := &tally{members: len(a.listeners), sent: a.said(), missing: a.missing()}
	for i := range a.listeners {
		l := &a.listeners[i]
		l.mu.Lock()
		t.repeated += l.repeated
		t.unordered += l.unordered
		t.took = append(t.took, l.took...)
		l.mu.Unlock()
	}
	return t
}

// said returns the number of broadcasts that were sent.
func (a *audience) said() (n int) {
	for i := range a.speakers {
		n += int(a.speakers[i].said.Load())
	}
	return n
}

// missing returns the number of deliveries that are still missing.
func (a *audience) missing() (n int) {
	said := a.said()
	for i := range a.listeners {
		l := &a.listeners[i]
		l.mu.Lock()
		n += said - int(a.speakers[i].said.Load()) - len(l.took)
		l.mu.Unlock()
	}
	return n
}
