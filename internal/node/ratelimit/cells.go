package ratelimit

import (
	"cmp"
	"math"
	"sync/atomic"
	"time"
)

// pace is a [Rate] in the form of the generic cell rate algorithm, in
// nanoseconds. The zero pace has no limit.
type pace struct {
	// interval is the time between two arrivals at this rate.
	interval int64
	// slack is the maximum time by which an arrival may be early.
	slack int64
}

// maxSlack bounds the slack for large bursts, so that the sum of a time and a
// pace fits into an int64 for the next century.
const maxSlack = math.MaxInt64 / 4

// pace returns the pace of r. perSecond is the default of r.PerSecond.
func (r Rate) pace(perSecond int) pace {
	if r.PerSecond < 0 {
		return pace{}
	}
	rate := min(int64(cmp.Or(r.PerSecond, perSecond)), int64(time.Second))
	burst := int64(r.Burst)
	if burst < 1 {
		burst = rate
	}
	// The interval is rounded up, so that the rate is never exceeded.
	p := pace{interval: (int64(time.Second) + rate - 1) / rate, slack: maxSlack}
	if burst-1 < maxSlack/p.interval {
		p.slack = (burst - 1) * p.interval
	}
	return p
}

func (p pace) unlimited() bool { return p.interval == 0 }

// due reports whether an arrival is accepted now if the next one is due at the
// given time.
func (p pace) due(now, at int64) bool { return at-now <= p.slack }

// next returns the time at which the following arrival is due.
func (p pace) next(now, at int64) int64 { return max(now, at) + p.interval }

// cell holds the time at which the next arrival is due. It never goes back.
type cell struct{ atomic.Int64 }

// raise sets the cell to at, unless it has that time or a later one.
func (c *cell) raise(at int64) {
	for was := c.Load(); was < at; was = c.Load() {
		if c.CompareAndSwap(was, at) {
			return
		}
	}
}

// cells returns the table.
func (l *Limiter) cells() []cell {
	for {
		if t := l.table.Load(); t != nil {
			return *t
		}
		t := make([]cell, rows*(l.mask+1))
		l.table.CompareAndSwap(nil, &t)
	}
}

// Release frees the memory for sources if none was charged in the time idle before now. A
// cell of a time that has passed says as much as an empty one. An arrival at the same
// moment may not be charged.
func (l *Limiter) Release(now, idle time.Duration) {
	t := l.table.Load()
	if t == nil {
		return
	}
	for i := range *t {
		if (*t)[i].Load() > int64(now-idle) {
			return
		}
	}
	l.table.CompareAndSwap(t, nil)
}

// cellsOf returns the cells of the source with the given hash, one in each row.
func (l *Limiter) cellsOf(key uint64) (mine [rows]*cell) {
	row := l.cells()
	for i := range mine {
		mine[i] = &row[key>>(cellBits*i)&l.mask]
		row = row[l.mask+1:]
	}
	return mine
}

// charge reports whether an arrival from the source with the given hash is due,
// and charges it if so.
//
// The lowest cell of a source counts. A plain count-min sketch would charge all
// four cells in full, and the charges of sources that share a cell would add up
// in it. Here each cell is only raised to the time of its source after the
// charge (conservative update), so a flood raises a cell no further than its
// own time.
//
// If two goroutines charge the same source at once, they must not use the same
// due time. The lowest cell decides between them, so it has to be raised last.
// If it were raised first, another cell would become the lowest, and the second
// goroutine would read the old time from that one. In this order, a goroutine
// that finds the lowest cell unchanged moves the lowest time by exactly one
// arrival, in one step; otherwise it tries again. If another source has moved
// the cell, this source may be charged twice, but no source is ever charged too
// little.
func (l *Limiter) charge(now int64, key uint64) bool {
	mine := l.cellsOf(key)
	for {
		least, at := 0, mine[0].Load()
		for i := 1; i < rows; i++ {
			if t := mine[i].Load(); t < at {
				least, at = i, t
			}
		}
		if !l.source.due(now, at) {
			return false
		}
		next := l.source.next(now, at)
		for i, c := range mine {
			if i != least {
				c.raise(next)
			}
		}
		if mine[least].CompareAndSwap(at, next) {
			return true
		}
	}
}

func (l *Limiter) chargeTotal(now int64) bool {
	if l.total.unlimited() {
		return true
	}
	for {
		at := l.all.Load()
		if !l.total.due(now, at) {
			return false
		}
		if l.all.CompareAndSwap(at, l.total.next(now, at)) {
			return true
		}
	}
}
