package seek

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol/envelope"
)

// A list of seeds may have hundreds of addresses, for example from DNS, of
// which most are silent: their hosts are gone. A stream to such an address
// takes seconds to fail, so only a few can be open at the same time. A packet
// costs nothing. So if there are many seeds, each gets some packets that ask
// whether a node runs there, and the seeds that respond are contacted first.
// The silent seeds are contacted all the same, because a firewall may block
// packets.

const (
	// crowd is the number of seeds above which they get packets first, and the
	// maximum number of silent seeds to which streams are open at the same time.
	crowd = 32
	// maxResponsive is the same maximum for the seeds that have responded.
	maxResponsive = 8
	// Lists of up to shortList seeds have shortSlots streams of their own, so
	// that they do not wait for a crowd from another source.
	shortList, shortSlots = 8, 16
	// silentDialTime is the maximum time to open a stream to one of many
	// seeds. It leaves time for the first retransmission of TCP.
	silentDialTime = 2 * time.Second
	// Knocks is the number of packets to each of many seeds, and
	// KnockInterval the time between them.
	Knocks        = 4
	KnockInterval = 500 * time.Millisecond
	// minBusyPause and maxBusyPause are the times, on average, after which a
	// seed that is too busy is contacted again. They double in between.
	minBusyPause = 100 * time.Millisecond
	maxBusyPause = time.Second
	// skewPause is the time after which a seed with another time is contacted once
	// more. If its clock was corrected, its Sealer believes that the second time.
	skewPause = 1100 * time.Millisecond
)

var (
	// errSkipped is the result of a seed that was not contacted, because
	// enough others have accepted this node.
	errSkipped = errors.New("swim: enough other seeds have accepted this node")
	// errLate is the result of a seed that there was no time for.
	errLate = errors.New("swim: no time to contact it")
)

// contacted is a seed that has accepted this node, or the reason why not.
type contacted struct {
	seed   seed
	err    error
	shared bool // an earlier round has begun the attempt
}

// contact is the attempt to join one of several seeds.
type contact struct {
	*Joiner
	attempts *attempts
	before   int64 // attempts.accepted at the beginning
	enough   int   // the number of seeds that have to accept this node
	decides  bool  // the node takes itself for the first one if all seeds lead to it, so it makes sure

	added atomic.Int64 // the number of seeds so far
}

func (j *Joiner) newContact(a *attempts, enough int) *contact {
	return &contact{Joiner: j, attempts: a, before: a.accepted.Load(), enough: enough}
}

// add exchanges member lists with seeds until enough seeds have accepted this
// node. The channel receives one result for each seed, and has room for all.
// Seeds that are members of this cluster by then need not be contacted.
func (c *contact) add(ctx context.Context, seeds []seed) <-chan contacted {
	// Earlier seeds get a lead of one step, however many they are.
	earlier := int(c.added.Add(int64(len(seeds)))) - len(seeds)
	lead := min(earlier, bootstrap.EnoughSeeds)
	slots := c.attempts.long
	if len(seeds) <= shortList {
		slots = c.attempts.short
	}
	results := make(chan contacted, len(seeds))
	begun, pending := c.attempts.begin(seeds, results)
	for i, s := range begun {
		go func() {
			err := c.joinSeed(ctx, s, slots, bootstrap.SeedDelay(lead+i), pending > cap(slots))
			if err != nil && !errors.Is(err, errSkipped) && !errors.Is(err, errLate) && !errors.Is(err, cause.ErrSelf) {
				err = c.explainSeed(s, err)
			}
			c.attempts.end(s, err)
		}()
	}
	return results
}

// joinSeed joins one seed after a delay. While the seed is silent, it takes one
// of the slots.
func (c *contact) joinSeed(ctx context.Context, s seed, slots chan struct{}, delay time.Duration, crowded bool) error {
	if ctx.Err() != nil || delay > 0 && !support.Sleep(delay, ctx.Done()) {
		return errLate
	}
	timer := support.NewStoppedTimer()
	defer timer.Stop()
	responded := make(chan struct{}, Knocks)
	var dialTime time.Duration
	if crowded {
		dialTime = silentDialTime
	}
	knocking := crowded && !c.Layers.Connected // over connections, a packet costs as much as a stream
	var blocked error                          // why the seed was not reached while it was silent
	for sent := 0; ; sent++ {
		if knocking && sent < Knocks {
			if err := c.Node.Knock(ctx, s.addr, func() { responded <- struct{}{} }); err != nil {
				return cmp.Or(blocked, err)
			}
			timer.Reset(KnockInterval)
		} else if blocked != nil && len(responded) == 0 {
			return blocked
		}
		select {
		case slots <- struct{}{}:
			err := c.insist(ctx, s, dialTime)
			<-slots
			if !knocking || slots == c.attempts.responsive || !cause.IsBlocked(err) || c.NeedsStream {
				return err
			}
			// A seed can get a slot before it could respond to a packet,
			// and packets may be the only way to it.
			slots, blocked = nil, err
		case <-responded:
			slots, dialTime, sent, blocked = c.attempts.responsive, 0, Knocks, nil
		case <-timer.C:
		case <-ctx.Done():
			return cmp.Or(blocked, errLate)
		}
	}
}

// insist joins one seed, and repeats that while it is too busy. If a whole
// cluster starts at the same time, its first node has more requests than it can
// answer at once.
func (c *contact) insist(ctx context.Context, s seed, dialTime time.Duration) error {
	var busy error
	for pause := minBusyPause; !c.done(s, dialTime > 0); pause = min(2*pause, maxBusyPause) {
		err := c.joinOther(ctx, s, dialTime)
		if cause.Of(err) == envelope.ErrSkew && support.Sleep(skewPause, ctx.Done()) {
			err = c.joinOther(ctx, s, dialTime)
		}
		if busy != nil && err != nil && err == ctx.Err() { // the last response says more
			return busy
		}
		if busy = err; !cause.IsBusy(err) || !support.Sleep(support.Between(c.Random, pause/2, pause*3/2), ctx.Done()) {
			return err
		}
	}
	return errSkipped
}

// done reports whether a seed need not be contacted any more. A few remembered
// members are all contacted: they may have formed clusters of their own.
func (c *contact) done(s seed, crowded bool) bool {
	accepted := int(c.attempts.accepted.Load() - c.before)
	return accepted >= c.enough && (s.member == "" || crowded) || accepted > 0 && c.Directory.LivesAt(s.addr)
}
