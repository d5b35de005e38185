package memberlist

import (
	"context"
	"net"
	"sync"
	"time"
)

// spareDials limits the dials with which the node looks for failed members. A
// Transport may send no packets during a dial, so each is short, and a rest
// follows it.
type spareDials struct {
	timeout time.Duration

	mu      sync.Mutex
	pending bool
	count   int
	next    time.Time
	fastest map[string]time.Duration // of all successful dials, by address
}

const (
	// minSpareTime is the minimum timeout of such a dial.
	minSpareTime = 50 * time.Millisecond
	// restFactor is the time of the rest divided by that of the dial.
	restFactor = 9
	// One of longEvery dials has longFactor times the timeout: a new connection,
	// or a new route, may be slower than all earlier dials.
	longEvery  = 5
	longFactor = 4
	// maxDialTimes is the maximum number of addresses with a known time.
	maxDialTimes = 1024
)

// DialSpare opens a stream to a failed member, or returns nil. rejected reports
// whether the dial has failed at once.
func (s *sockets) DialSpare(ctx context.Context, to string) (conn net.Conn, rejected bool) {
	d := &s.spare
	d.mu.Lock()
	if d.pending || time.Now().Before(d.next) {
		d.mu.Unlock()
		return nil, false
	}
	d.pending = true
	timeout := min(max(d.timeout, 2*d.fastest[to]), s.timeout) // a distant member needs longer
	var extra time.Duration                                    // it earns no rest, which would delay a reunion
	if d.count++; d.count%longEvery == 0 {
		extra = max(min(longFactor*d.timeout, s.timeout)-timeout, 0)
	}
	d.mu.Unlock()
	began := time.Now()
	conn, err := s.dial(ctx, to, timeout+extra, func(took time.Duration) { d.rest(took - extra) })
	return conn, err != nil && ctx.Err() == nil && time.Since(began) < timeout/2
}

// rest ends a dial. took may exceed the timeout, which a Transport can ignore.
func (d *spareDials) rest(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending, d.next = false, time.Now().Add(restFactor*took)
}

// note records the time of a successful dial. The fastest counts, since others
// may have waited for the Transport.
func (d *spareDials) note(to string, took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if before, ok := d.fastest[to]; ok {
		took = min(took, before)
	} else if len(d.fastest) == maxDialTimes {
		for other := range d.fastest {
			delete(d.fastest, other)
			break
		}
	}
	d.fastest[to] = took
}
