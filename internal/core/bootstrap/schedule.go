package bootstrap

import (
	"math/bits"
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/internal/core/params"
)

const (
	// MinSeedPause is the first pause of a node without other members. Each
	// round doubles the pause, up to swim.Timing.SeedInterval: at a start the
	// seeds may be a second late, and later they may be down for a day.
	MinSeedPause = time.Second
	// EnoughSeeds is the number of seeds that have to accept a node without
	// other members. It contacts all seeds until then. Other nodes contact at
	// most as many.
	EnoughSeeds = 3
	// SeedShare is the average number of members that contact a seed in each
	// SeedInterval, in a cluster of any size.
	SeedShare = 4
	// SeedTimeout is the maximum time to contact a list of seeds.
	SeedTimeout = time.Minute
	// seedStep is the time after which further seeds are contacted, each time
	// twice as many. So if the first seeds respond, the others need not send
	// their member lists.
	seedStep = 100 * time.Millisecond
)

// Situation says how a node stands among the other members.
type Situation uint8

const (
	Gone      Situation = iota + 1 // it has left
	Alone                          // it knows no other live member
	CutOff                         // no member answers
	Connected                      // none of these
)

// SeedRound is the work of one round of a [SeedSchedule].
type SeedRound uint8

const (
	// NoMoreRounds ends the search.
	NoMoreRounds SeedRound = iota
	// FindCluster contacts all seeds, until EnoughSeeds have accepted the node.
	FindCluster
	// LookAround contacts up to EnoughSeeds seeds at which no live member is,
	// if [LooksAround] agrees. That merges clusters that were formed apart: two
	// nodes that are each other's seeds would otherwise never contact a third.
	LookAround
)

// SeedSchedule decides the work of each round of the search, and the pause
// after it.
type SeedSchedule struct {
	longest time.Duration // the maximum pause, before jitter
	once    bool          // the search ends with the first other member
	pause   time.Duration
	was     Situation // at the beginning of the last round, or 0
	// settled reports that a seed has accepted the node, or that the pause has
	// reached its maximum. Until then, members that have joined the node may
	// be as lost as it is: the seeds may start a little later.
	settled bool
}

// NewSeedSchedule returns the schedule for a SeedInterval. Unless that is
// positive, the search ends when the node has found another member.
func NewSeedSchedule(interval time.Duration) SeedSchedule {
	s := SeedSchedule{longest: interval, once: interval <= 0, pause: MinSeedPause}
	if s.once {
		s.longest = params.LAN().SeedInterval
	}
	return s
}

// Begin begins a round.
func (s *SeedSchedule) Begin(now Situation) SeedRound {
	was := s.was
	switch s.was = now; {
	case now == Gone || now == Connected && s.once:
		return NoMoreRounds
	case now == Connected && was != CutOff && s.settled:
		// After an isolation, members respond but may have forgotten the node.
		return LookAround
	}
	return FindCluster
}

// Patience returns the shortest pause that can follow the present round if it
// fails. A caller that waits no longer for the result begins the next on time.
func (s *SeedSchedule) Patience() time.Duration { return min(s.pause, s.longest) * 3 / 4 }

// End ends a round, and returns the pause before the next round. failed reports
// a FindCluster in which no seed has accepted the node.
func (s *SeedSchedule) End(now Situation, failed bool, rng *rand.Rand) time.Duration {
	s.settled = !failed || s.pause >= s.longest
	wait := s.longest
	if now == Alone || now == CutOff || !s.settled {
		wait, s.pause = min(s.pause, s.longest), min(2*s.pause, s.longest)
	} else {
		s.pause = MinSeedPause
	}
	return wait*3/4 + time.Duration(rng.Int64N(int64(wait/2)+1))
}

// Settle records that a seed has accepted the node, which End may not have known.
func (s *SeedSchedule) Settle() { s.settled = true }

// LooksAround reports whether a node among that many live members does its
// LookAround in this round.
func LooksAround(live int, rng *rand.Rand) bool { return rng.IntN(max(live, 1)) < SeedShare }

// SeedDelay returns the time after which the seed with index i of a list is
// contacted.
func SeedDelay(i int) time.Duration {
	return seedStep * time.Duration(bits.Len(uint(i/EnoughSeeds)))
}
