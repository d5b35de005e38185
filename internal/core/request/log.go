// Package request numbers the requests of a Machine, and tells by the number in
// a response which part waits for it, and how old its request is.
//
// Responses come late, twice, or for another process at the same address. They
// must not end another probe (gone-is-dropped) or count as present contact
// (majority-ends). The parts keep their own timeouts and retries.
//
// Invariants:
//   - Numbers count up from a random start, and wrap below
//     [protocol.FirstWatchSeq]. 0 is no request.
//   - A request displaces only requests with the same purpose. So no amount of
//     other traffic makes a probe miss its ack.
package request

import (
	"slices"
	"sort"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/protocol"
)

// Purpose says which part waits for the ack to a request. Each purpose has an
// entry in limits, and a case in receiveAck of package core.
type Purpose uint8

const (
	// none: no part does, as for a ping that only carries updates. The log
	// needs no entry for such a request.
	none Purpose = iota

	// These stay open until their owner calls Close.

	Probe    // a probe of this node
	Relay    // a ping for another member
	Leave    // the notice that this node leaves
	UserPing // a ping of the user

	// These go to several members, and stay open for knownPeriods.

	FinalProbe // the pings to the relays of a final probe
	Agreement  // the pings that ask for digests
	RollCall   // the pings that ask whether members list this node

	// closed: its owner waits no longer, so a response is late.
	closed
)

// limits has the maximum number of entries for each purpose. One more closes
// the oldest. The owners of the first three stay within their limits.
var limits = [...]int{
	Probe:      params.MaxExtraProbes + 1,
	Relay:      params.MaxRelays,
	Leave:      params.MaxLeaveNotices,
	UserPing:   params.MaxPings,
	FinalProbe: 1 << 14, // all members beyond a partition can be suspect at once
	Agreement:  8,
	RollCall:   32,
	closed:     64,
}

// The ages of a request, in periods. The current period counts as one.
const (
	promptPeriods = 2
	recentPeriods = 4
	knownPeriods  = 16
)

// keepEntries is the maximum capacity that the log keeps after a burst.
const keepEntries = 32

// Request is an entry of the log. The last three fields are for owners that
// keep no record of their own.
type Request struct {
	seq     uint32
	Purpose Purpose
	Digest  uint32 // in its pings
	Member  string // that it is about
	SentAt  time.Duration
}

// Log is the record of the requests of one Machine.
type Log struct {
	last    uint32    // the number of the latest request
	entries []Request // the oldest first
	counts  [len(limits)]int

	// Index 0 is the current period, 1 the period before, and so on.
	before [knownPeriods]uint32 // the last number before the period
	began  [recentPeriods]time.Duration

	stale uint32 // the last number that is not recent; it only advances
}

// NewLog returns an empty log whose numbers follow a random one.
func NewLog(random uint32) Log {
	last := random % protocol.FirstWatchSeq
	l := Log{last: last, stale: last}
	for i := range l.before {
		l.before[i] = last
	}
	return l
}

// Next returns the number for a request whose ack no part waits for.
func (l *Log) Next() uint32 {
	l.last++
	if l.last >= protocol.FirstWatchSeq {
		l.last = 1
	}
	return l.last
}

// Last returns the number of the latest request.
func (l *Log) Last() uint32 { return l.last }

// Open returns the number for a request whose ack a part waits for.
func (l *Log) Open(r Request) uint32 {
	seq := l.Next()
	l.Await(seq, r)
	return seq
}

// Await opens a request that has got its number from Next, unless it has an entry.
func (l *Log) Await(seq uint32, r Request) {
	i, found := l.search(seq)
	if found {
		return
	}
	r.seq = seq
	l.entries = slices.Insert(l.entries, i, r)
	l.counts[r.Purpose]++
	if l.counts[r.Purpose] > limits[r.Purpose] {
		l.Close(l.entries[l.oldest(r.Purpose)].seq)
	}
}

// Close records that the owner of a request waits no longer.
func (l *Log) Close(seq uint32) {
	i, found := l.search(seq)
	if !found {
		return
	}
	r := &l.entries[i]
	l.counts[r.Purpose]--
	r.Purpose = closed
	l.counts[closed]++
	if l.counts[closed] > limits[closed] {
		i = l.oldest(closed)
		l.entries = slices.Delete(l.entries, i, i+1)
		l.counts[closed]--
	}
}

// Find returns the request with that number. Unless it is open, its Purpose is
// none of the exported values.
func (l *Log) Find(seq uint32) Request {
	if i, found := l.search(seq); found {
		return l.entries[i]
	}
	return Request{}
}

// search returns the index that the entry for a number has, or would have.
func (l *Log) search(seq uint32) (i int, found bool) {
	age := func(seq uint32) uint32 { return (l.last - seq) % protocol.FirstWatchSeq }
	i = sort.Search(len(l.entries), func(i int) bool { return age(l.entries[i].seq) <= age(seq) })
	return i, i < len(l.entries) && l.entries[i].seq == seq
}

func (l *Log) oldest(p Purpose) int {
	return slices.IndexFunc(l.entries, func(r Request) bool { return r.Purpose == p })
}

// NotePeriod records the start of a protocol period, whose usual length is
// interval, and drops the entries that have become too old.
func (l *Log) NotePeriod(now, interval time.Duration) {
	copy(l.before[1:], l.before[:])
	copy(l.began[1:], l.began[:])
	l.before[0], l.began[0] = l.last, now

	// Poor local health makes periods longer. Then fewer of them are recent.
	i := recentPeriods - 1
	for i >= promptPeriods && now-l.began[i] >= recentPeriods*interval {
		i--
	}
	if l.Recent(l.before[i]) {
		l.stale = l.before[i]
	}

	l.entries = slices.DeleteFunc(l.entries, func(r Request) bool {
		expired := l.expired(&r)
		if expired {
			l.counts[r.Purpose]--
		}
		return expired
	})
	if cap(l.entries) > keepEntries && len(l.entries) <= keepEntries/4 {
		l.entries = slices.Clone(l.entries)
	}
}

func (l *Log) expired(r *Request) bool {
	switch r.Purpose {
	case closed:
		return !l.prompt(r.seq)
	case FinalProbe, Agreement, RollCall:
		return !l.Knows(r.seq)
	}
	return false
}

// NotePause records a long pause of this process. No earlier request is recent.
func (l *Log) NotePause() { l.stale = l.last }

// UsedSince reports whether seq is the number first, or that of a later request.
func (l *Log) UsedSince(first, seq uint32) bool {
	return seq < protocol.FirstWatchSeq && (seq-first)%protocol.FirstWatchSeq <= (l.last-first)%protocol.FirstWatchSeq
}

func (l *Log) usedAfter(earlier, seq uint32) bool { return seq != earlier && l.UsedSince(earlier, seq) }

func (l *Log) prompt(seq uint32) bool { return l.usedAfter(l.before[promptPeriods-1], seq) }

// Recent reports whether a response shows that its sender hears this node now.
func (l *Log) Recent(seq uint32) bool { return l.usedAfter(l.stale, seq) }

// Knows reports whether this process has used a number within knownPeriods.
func (l *Log) Knows(seq uint32) bool { return l.usedAfter(l.before[knownPeriods-1], seq) }

// Overdue reports whether a whole period has passed since a known request.
func (l *Log) Overdue(seq uint32) bool { return l.Knows(seq) && !l.prompt(seq) }

// Late reports whether a response that no part has used counts as late. A prompt
// response does not, if no part waited for it or several members were asked.
func (l *Log) Late(seq uint32) bool {
	if seq >= protocol.FirstWatchSeq { // the request of another Machine
		return false
	}
	p := l.Find(seq).Purpose
	return !l.prompt(seq) || p != none && p != FinalProbe
}
