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

// fewFailed is the maximum number of failed members for each live one at which
// attempts in turn suffice.
const fewFailed = 2

// planGuesses adds the likeliest of that many failed members to the round.
func (rc *Reconnector) planGuesses(failed int) {
	// All live members search, so together they cover as many ranks.
	depth := max(rc.table.Live(), 2)
	if failed <= fewFailed*depth {
		return
	}
	rc.streamGuesses = !rc.streamGuesses
	for _, rank := range rankings {
		ref, ok := rc.likelyFailed(rank, depth)
		if !ok || slices.ContainsFunc(rc.round, func(a attempt) bool { return a.ref == ref }) {
			ref = wire.Self // an idle attempt, so that the turns keep their times
		}
		rc.round = append(rc.round, attempt{ref, rc.streamGuesses})
	}
}

// likelyFailed returns the highest in a random sample of one in depth failed
// members. On average it has that place in the ranking, and needs no sorting.
// It leaves ended processes to the turns.
func (rc *Reconnector) likelyFailed(rank ranking, depth int) (best wire.Ref, found bool) {
	var highest time.Duration
	for ref := range rc.table.Refs() {
		r := rc.table.Row(ref)
		if r.State() != wire.Failed || r.Cause() == wire.Ended || rc.Rand.IntN(depth) != 0 {
			continue
		}
		lead := time.Duration(rc.table.Epoch() - r.Identity().Epoch) // an epoch is the time of a start
		if value := rank(lead, rc.table.ChangedAt(ref)); !found || value > highest {
			best, highest, found = ref, value, true
		}
	}
	return best, found
}
