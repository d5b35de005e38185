// Package ratelimit limits the rate of packets and streams for each source, in
// a fixed amount of memory.
package ratelimit

import (
	"cmp"
	"hash/maphash"
	"math/bits"
	"sync/atomic"
	"time"
)

// Rate is a maximum rate. If PerSecond is 0, the default applies, and if it is
// negative, there is no limit; values above a billion count as a billion. Burst
// is the number of arrivals that are allowed at once after a pause; below 1 it
// is PerSecond.
type Rate struct {
	PerSecond int
	Burst     int
}

// Limits are the settings of a [Limiter].
type Limits struct {
	// Source is the rate for each source. Default: 1,000 a second.
	Source Rate
	// Total is the rate for all sources together. Default: 20,000 a second.
	Total Rate
	// Cells is the number of cells in each of the four rows. It is rounded
	// up to a power of two, at most 65,536. Four cells, one of each row,
	// take 32 bytes. Default: 1,024.
	Cells int
}

const (
	defaultSourcePerSecond = 1_000
	defaultTotalPerSecond  = 20_000
	defaultCells           = 1 << 10
	maxCells               = 1 << cellBits

	// rows is the number of cells for each source. Each is chosen by
	// cellBits of a 64-bit hash.
	rows     = 4
	cellBits = 64 / rows
)

// Limiter decides for each arrival whether it exceeds the rate of its source or
// the total rate. Its memory does not depend on the number of sources, and a
// decision takes some tens of nanoseconds, so it can stand before all other
// checks. Only the first arrival, and the first one after [Limiter.Release],
// allocates. It is safe for concurrent use.
//
// The rule is the generic cell rate algorithm of ITU-T I.371: a cell holds the
// time at which the next arrival is due if they come evenly, and an arrival is
// accepted if it is early by at most a burst. Rejected arrivals are not
// charged, so a source that sends too much still gets its rate.
//
// Attackers can choose the addresses that they send from. They could fill a
// table with an entry for each source, and if it evicted entries, they could
// empty it. So each source has a cell in each of four rows, chosen by a secret
// hash, and the lowest of the four counts. Sources may share cells. No source
// ever gets more than its rate, and one gets less only if other sources fill
// all of its four cells. With c cells in a row and k sources that flood, the
// probability of that is (1 - (1-1/c)^k)^4:
//
//	c        k = 1      10         100        1,000
//	1,024    9e-13      9e-09      7e-05      1.5e-01
//	65,536   5e-20      5e-16      5e-12      5e-08
//
// For a single node, two rows would be enough. In a cluster of a thousand nodes
// with a thousand peers each, every flood would then block some pair of them.
//
// The total rate protects against floods from forged addresses. While it is
// exceeded, arrivals of all sources are rejected. So use one Limiter for
// members and another one for unknown sources.
//
// The zero Limiter and a nil one have no limits.
type Limiter struct {
	source, total pace
	seed          maphash.Seed
	mask          uint64
	sources       bool                   // sources are limited
	table         atomic.Pointer[[]cell] // row by row; nil if no source was charged of late
	all           cell

	shedSource, shedTotal atomic.Uint64
}

// Shed is the number of arrivals that a [Limiter] has rejected: those above the
// rate of their source, and those above the total rate.
type Shed struct {
	Source, Total uint64
}

// New returns a Limiter.
func New(l Limits) *Limiter {
	n := min(max(cmp.Or(l.Cells, defaultCells), 1), maxCells)
	n = 1 << bits.Len(uint(n-1))
	source := l.Source.pace(defaultSourcePerSecond)
	return &Limiter{
		source:  source,
		total:   l.Total.pace(defaultTotalPerSecond),
		seed:    maphash.MakeSeed(),
		mask:    uint64(n - 1),
		sources: !source.unlimited(),
	}
}

// Allow reports whether an arrival from source is within the limits, and
// charges it if so. Each different string is a source.
//
// now is the caller's clock and not negative. It may go back a little between
// calls, because several goroutines read the clock.
func (l *Limiter) Allow(now time.Duration, source string) bool {
	return l.AllowAccount(now, source, 0)
}

// AllowAccount is like Allow, for one of a few accounts of a source. Each has the
// whole rate.
func (l *Limiter) AllowAccount(now time.Duration, source string, account int) bool {
	const eachRow = 0x0001_0001_0001_0001 // so the accounts of a source share no cell
	if l == nil {
		return true
	}
	var key uint64
	if l.sources {
		key = maphash.String(l.seed, source) ^ uint64(account)*eachRow
	}
	return l.allow(int64(now), key)
}

// AllowHost is like Allow, for the host of a source in host:port notation. A
// host is an IPv4 address, an IPv6 /64 network, or a name. A machine usually
// has a whole /64 network to choose its addresses from.
func (l *Limiter) AllowHost(now time.Duration, source string) bool {
	if l == nil {
		return true
	}
	var key uint64
	if l.sources {
		key = hashHost(l.seed, source)
	}
	return l.allow(int64(now), key)
}

// Shed returns the number of rejected arrivals.
func (l *Limiter) Shed() Shed {
	if l == nil {
		return Shed{}
	}
	return Shed{Source: l.shedSource.Load(), Total: l.shedTotal.Load()}
}

// allow checks the total first and charges it last. So during a flood from
// forged addresses, a single load is enough to reject, and neither the source
// nor the total is charged for an arrival that the other one rejects. The two
// charges are not one step: an arrival may be charged to its source and then
// exceed the total, which other goroutines have used up meanwhile.
func (l *Limiter) allow(now int64, key uint64) bool {
	if !l.total.due(now, l.all.Load()) {
		l.shedTotal.Add(1)
		return false
	}
	if l.sources && !l.charge(now, key) {
		l.shedSource.Add(1)
		return false
	}
	if !l.chargeTotal(now) {
		l.shedTotal.Add(1)
		return false
	}
	return true
}
