package node

import (
	"time"
)

const (
	// calmTime is the time without significant pauses that ends a stall.
	calmTime = 7 * time.Second
	// longPause is the minimum duration of a pause that is significant by
	// itself.
	longPause = calmTime / 20
)

// stalls tells pauses that go on from those that have ended. A CPU quota causes
// many short ones. Garbage collections or backups cause long ones, with more
// than calmTime between them.
type stalls struct {
	sum  time.Duration    // of the pauses since the last significant one
	from time.Duration    // the end of the first of those
	ends [3]time.Duration // of the last significant pauses, the latest first
}

func (s *stalls) add(now, d time.Duration) {
	if now-s.from > calmTime {
		s.from, s.sum = now, 0
	}
	if s.sum += d; s.sum < longPause {
		return
	}
	if now-d-s.ends[0] >= calmTime/2 || s.ends[0] == 0 { // otherwise the same stall goes on
		s.ends[2], s.ends[1] = s.ends[1], s.ends[0]
	}
	s.ends[0], s.from, s.sum = now, now, 0
}

func (s *stalls) ongoing(now time.Duration) bool {
	calm := calmTime
	if gap := max(s.ends[0]-s.ends[1], s.ends[1]-s.ends[2]); s.ends[2] > 0 && gap <= time.Minute {
		calm = max(calm, gap*3/2)
	}
	return s.ends[0] > 0 && now-s.ends[0] < calm
}

// pauseSpan is the time that one element of pauses covers.
const pauseSpan = 10 * time.Second

// pauses sums up the pauses of the process that ended in the present span and
// in the minute before it. Only a pause changes it, so it needs no timer.
type pauses [1 + time.Minute/pauseSpan]struct{ began, sum time.Duration }

func (p *pauses) add(now, d time.Duration) {
	span := &p[int(now/pauseSpan)%len(p)]
	if began := now.Truncate(pauseSpan); span.began != began {
		span.began, span.sum = began, 0
	}
	span.sum += d
}

func (p *pauses) share(now time.Duration) float64 {
	var sum time.Duration
	for _, span := range p {
		if now-span.began < time.Minute+pauseSpan {
			sum += span.sum
		}
	}
	return min(1, sum.Seconds()/time.Minute.Seconds())
}
