package reconnect

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// Two nodes need ten minutes to ping a thousand failed members in turn, and a
// partition must not last that long. So a node that lists far more failed
// members than live ones also guesses. No bound depends on the guesses.

// A ranking returns a higher value for a failed member that is more likely to
// live. lead is the time by which its process began before the local one.
type ranking func(lead, failedAt time.Duration) time.Duration

var rankings = [...]ranking{
	// The latest failure among those that began before this node. Of two members
	// on different sides, the younger one finds the other so: churn before the
	// partition has failed earlier, and churn during it has begun later.
	func(lead, failedAt time.Duration) time.Duration {
		if lead < 0 {
			return failedAt - step.NoDeadline/2
		}
		return failedAt
	},
	// A node that began during the partition has only these two: the longest
	// life, and the earliest start.
	func(lead, failedAt time.Duration) time.Duration { return lead + failedAt },
	func(lead, _ time.Duration) time.Duration { return lead },
}

const (
	// fewFailed is the maximum number of failed members for each live one at
	// which attempts in turn suffice.
	fewFailed = 2
	// wideSearch is the factor by which a wide guess goes further down a ranking.
	wideSearch = 8
	// manyFailed is the number of failed members for each live one above which a
	// pass is so slow that wide guesses are worth some of its turns.
	manyFailed = wideSearch * maxShareTurns
)

// depth returns the number of ranks that the live members cover together.
func (rc *Reconnector) depth() int { return max(rc.table.Live(), 2) }

// planGuesses adds one of the likeliest members of each ranking to the round.
func (rc *Reconnector) planGuesses(wide bool) {
	for _, rank := range rankings {
		ref, ok := rc.likelyFailed(rank, rc.depth(), wide)
		if !ok || slices.ContainsFunc(rc.round, func(a attempt) bool { return a.ref == ref }) {
			ref = wire.Self // an idle attempt, so that the turns keep their times
		}
		rc.round = append(rc.round, attempt{ref, rc.streamGuesses && !wide})
	}
}

// likelyFailed returns the highest in a random sample of one in depth failed
// members. On average it has that place in the ranking, and needs no sorting.
// Only a wide search includes ended processes: they may have been restarted.
func (rc *Reconnector) likelyFailed(rank ranking, depth int, wide bool) (best wire.Ref, found bool) {
	if wide {
		depth *= wideSearch
	}
	var highest time.Duration
	for ref := range rc.table.Refs() {
		r := rc.table.Row(ref)
		if r.State() != wire.Failed || r.Cause() == wire.Ended && !wide || rc.Rand.IntN(depth) != 0 {
			continue
		}
		lead := time.Duration(rc.table.Epoch() - r.Identity().Epoch) // an epoch is the time of a start
		if value := rank(lead, rc.table.ChangedAt(ref)); !found || value > highest {
			best, highest, found = ref, value, true
		}
	}
	return best, found
}
