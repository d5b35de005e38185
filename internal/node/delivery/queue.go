package delivery

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const (
	// MaxHeard is the limit of the broadcasts that wait for a Delegate, and
	// maxHeardBytes the limit of their bytes; see shares.
	MaxHeard      = 4096
	maxHeardBytes = 16 << 20
	// maxGaps is the maximum number of processes whose last entry in the queue is
	// a gap. The gaps of further processes are added to the newest gap: the
	// Delegate has to learn of the loss, even under another name.
	maxGaps = 1 << 16
)

// heard is a broadcast on its way to the Delegate, or a number of broadcasts
// that it cannot be given any more.
type heard struct {
	from    wire.Member
	channel string
	payload []byte
	missed  int
	came    arrival
}

// origin is a process that broadcasts.
type origin struct {
	name  string
	epoch uint64
}

func (h *heard) origin() origin { return origin{h.from.Name, h.from.Epoch} }

// heardQueue has the broadcasts that wait for a Delegate. It takes little
// memory while there are none.
type heardQueue struct {
	mu           sync.Mutex
	waiting      []*heard
	count, bytes shares // of the broadcasts in waiting
	// gaps has, by origin, the last entry in waiting if that is a gap. Each
	// other gap has a broadcast behind it.
	gaps      map[origin]*heard
	newestGap *heard
	wake      chan struct{} // has a token after an entry was added
}

func newHeardQueue() *heardQueue {
	return &heardQueue{count: shares{limit: MaxHeard}, bytes: shares{limit: maxHeardBytes}, wake: make(chan struct{}, 1)}
}

// add queues a broadcast. It returns false and notes a gap if too many wait.
func (q *heardQueue) add(h *heard) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.count.fits(h.from.Name, 1) || !q.bytes.fits(h.from.Name, len(h.payload)) {
		if h.channel != protocol.QuestionChannel {
			q.miss(&heard{from: h.from, missed: 1, came: h.came})
		}
		return false
	}
	delete(q.gaps, h.origin())
	q.waiting = append(q.waiting, h)
	q.count.add(h.from.Name, 1)
	q.bytes.add(h.from.Name, len(h.payload))
	q.signal()
	return true
}

// addGap notes that broadcasts of a process were lost.
func (q *heardQueue) addGap(gap *heard) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.miss(gap)
}

func (q *heardQueue) miss(gap *heard) {
	last := q.gaps[gap.origin()]
	if last == nil && len(q.gaps) >= maxGaps {
		last = q.newestGap
	}
	if last != nil {
		last.missed += min(gap.missed, math.MaxInt-last.missed)
		return
	}
	if q.gaps == nil {
		q.gaps = make(map[origin]*heard)
	}
	q.gaps[gap.origin()], q.newestGap = gap, gap
	q.waiting = append(q.waiting, gap)
	q.signal()
}

func (q *heardQueue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take returns the entry that waits longest, or nil.
func (q *heardQueue) take() *heard {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return nil
	}
	h := q.waiting[0]
	q.waiting[0] = nil
	if h.missed == 0 {
		q.count.remove(h.from.Name, 1)
		q.bytes.remove(h.from.Name, len(h.payload))
	}
	if q.gaps[h.origin()] == h {
		delete(q.gaps, h.origin())
	}
	if q.waiting = q.waiting[1:]; len(q.waiting) == 0 {
		q.waiting, q.gaps, q.newestGap = nil, nil, nil
	}
	return h
}

func (q *heardQueue) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

// maxPings is the maximum number of members whose acks wait for a PingDelegate.
// The acks of further members are dropped.
const maxPings = 1024

// pings is the queue of acks for a PingDelegate. It keeps the latest ack of
// each member; the member that has waited longest comes first.
type pings struct {
	wake chan struct{} // holds a token whenever there are any
	shed *atomic.Uint64

	mu    sync.Mutex
	order []string
	last  map[string]ping
}

// ping is a ping that got an ack.
type ping struct {
	member  wire.Member
	rtt     time.Duration
	payload []byte
}

func newPings(shed *atomic.Uint64) *pings {
	return &pings{wake: make(chan struct{}, 1), shed: shed, last: make(map[string]ping)}
}

// add queues an ack. payload is copied.
func (p *pings) add(member wire.Member, rtt time.Duration, payload []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, waits := p.last[member.Name]; !waits {
		if len(p.order) == maxPings {
			p.shed.Add(1)
			return
		}
		p.order = append(p.order, member.Name)
	}
	p.last[member.Name] = ping{member, rtt, slices.Clone(payload)}
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

func (p *pings) take() (ping, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.order) == 0 {
		return ping{}, false
	}
	name := p.order[0]
	p.order = slices.Delete(p.order, 0, 1)
	next := p.last[name]
	delete(p.last, name)
	return next, true
}
