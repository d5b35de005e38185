package port

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
)

// A frame on a stream can be as large as Limits.StreamBytes, and a node knows
// only when it has all of it whether the sender has the key. So all frames that
// are not opened yet share one budget.
//
// A frame pays as its bytes arrive, while all of it would fit into half of the
// budget. Otherwise it waits, which slows its sender, until it gets room for its
// whole rest. So some frame can always finish. The last fifth is for frames that
// have arrived fast so far, so that slow members do not delay the others.
//
// A frame that waits takes the room of frames that have stalled, and of unknown
// hosts that hold more than its own.

const (
	// minUnopenedBytes is the least budget. It is larger if one frame of the
	// maximum size takes most of that.
	minUnopenedBytes = 8 << 20
	// stallTime is the time by which a frame may fall behind minStreamRate
	// while others wait for its room.
	stallTime = time.Second
)

// unopened is the budget for the frames that are not opened yet.
type unopened struct {
	most int
	shed *atomic.Uint64

	mu      sync.Mutex
	total   int // bytes
	claims  map[*claim]struct{}
	byHost  map[netaddr.Network]int // bytes
	waiting []*claim                // the oldest first
}

// claim is the use of the budget by the frame that a stream is reading.
type claim struct {
	host      netaddr.Network
	unknown   bool            // the host has no member
	interrupt func()          // ends the reading
	replaced  <-chan struct{} // closed when the stream has given way; may be nil

	// Guarded by unopened.mu.
	paid, unpaid int           // bytes
	stallsAt     time.Time     // unless more bytes arrive
	turn         chan struct{} // while it waits; closed when that ends
	began        time.Time
	fast         bool // until it had to wait
	complete     bool
	evicted      bool
}

func newUnopened(maxFrameBytes int, shed *atomic.Uint64) *unopened {
	return &unopened{
		most: max(maxFrameBytes+maxFrameBytes/4, minUnopenedBytes), shed: shed,
		claims: make(map[*claim]struct{}), byHost: make(map[netaddr.Network]int),
	}
}

// begin begins a claim for a number of bytes. It has to be freed.
func (u *unopened) begin(c *claim, bytes int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	c.unpaid, c.complete = bytes, false
	c.began = time.Now()
	c.stallsAt = c.began.Add(stallTime)
	u.claims[c] = struct{}{}
}

// pay waits until c has paid for its next bytes.
func (u *unopened) pay(ctx context.Context, c *claim, bytes int) error {
	for {
		turn, err := u.tryPay(c, bytes)
		if turn == nil {
			return err
		}
		select {
		case <-turn:
		case <-time.After(stallTime):
		case <-c.replaced:
			return cause.ErrCrowded
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// tryPay pays, or returns the channel to wait for.
func (u *unopened) tryPay(c *claim, bytes int) (turn <-chan struct{}, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if c.evicted {
		return nil, cause.ErrCrowded
	}
	if c.turn == nil && (c.unpaid == 0 || u.total+c.unpaid <= u.most/2) {
		u.charge(c, min(bytes, c.unpaid))
		return nil, nil
	}
	if c.turn == nil {
		c.turn = make(chan struct{})
		c.fast = time.Since(c.began) <= timeFor(chunkBytes+c.paid, fastRate)
		u.waiting = append(u.waiting, c)
	}
	for !u.fits(c) {
		v := u.victim(c)
		if v == nil {
			break
		}
		u.shed.Add(1)
		v.evicted = true
		u.remove(v)
		v.interrupt()
	}
	u.grant(c)
	u.grantAll()
	return c.turn, nil
}

func (u *unopened) fits(c *claim) bool {
	most := u.most
	if !c.fast {
		most -= most / 5
	}
	return u.total+c.unpaid <= most
}

// victim returns the claim that has to give way to c, or nil. Of several, it is
// one of the host with the most bytes. None gives way to a host that holds more
// in other frames.
func (u *unopened) victim(c *claim) (v *claim) {
	now, own := time.Now(), u.byHost[c.host]
	for o := range u.claims {
		stalled := o.turn == nil && !now.Before(o.stallsAt) && u.byHost[o.host] >= own-c.paid
		greedy := o.unknown && u.byHost[o.host] > own+c.unpaid
		if o.paid == 0 || o.complete || !stalled && !greedy {
			continue
		}
		if v == nil || u.byHost[o.host] > u.byHost[v.host] {
			v = o
		}
	}
	return v
}

// grant gives a claim that waits all that it needs, if that fits.
func (u *unopened) grant(c *claim) {
	if c.turn != nil && u.fits(c) {
		u.charge(c, c.unpaid)
		c.stallsAt = time.Now().Add(stallTime)
		c.endWait()
	}
}

func (u *unopened) grantAll() {
	for _, c := range u.waiting {
		u.grant(c)
	}
	u.waiting = slices.DeleteFunc(u.waiting, func(c *claim) bool { return c.turn == nil })
}

func (c *claim) endWait() {
	if c.turn != nil {
		close(c.turn)
		c.turn = nil
	}
}

// arrived notes bytes that have arrived, and whether they were the last. It
// returns false if c has had to give way.
func (u *unopened) arrived(c *claim, bytes int, last bool) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	lead := max(time.Until(c.stallsAt), 0) + timeFor(bytes, minStreamRate)
	c.stallsAt = time.Now().Add(min(lead, stallTime))
	c.complete = last
	return !c.evicted
}

// free ends a claim.
func (u *unopened) free(c *claim) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.remove(c)
	u.grantAll()
}

func (u *unopened) remove(c *claim) {
	u.charge(c, -c.paid)
	delete(u.claims, c)
	c.endWait()
}

func (u *unopened) charge(c *claim, bytes int) {
	c.paid += bytes
	c.unpaid -= bytes
	u.total += bytes
	u.byHost[c.host] += bytes
	if u.byHost[c.host] == 0 {
		delete(u.byHost, c.host)
	}
}
