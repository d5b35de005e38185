package seek

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/swim-go/swim/internal/node/cause"
)

// attempts has the joins that are under way. The rounds of a Seeker share it, so
// a silent seed has one attempt at a time, however many rounds wait for it.
type attempts struct {
	accepted atomic.Int64 // the number of attempts that have succeeded
	listed   atomic.Int64 // the same, with those that only lack the state

	// These have one slot for each seed that is contacted: the silent seeds of
	// long and of short lists, and the seeds that have responded.
	long, short, responsive chan struct{}

	mu      sync.Mutex
	pending map[seed][]chan<- contacted // the first channel has begun the attempt
	// late is the number of times in a row that there was no time for an
	// address. It has at most maxSeedAddrs entries.
	late map[string]int
}

func newAttempts() *attempts {
	return &attempts{
		long: make(chan struct{}, crowd), short: make(chan struct{}, shortSlots), responsive: make(chan struct{}, maxResponsive),
		pending: make(map[seed][]chan<- contacted), late: make(map[string]int),
	}
}

// begin arranges that results receives the result of each seed. It returns the
// seeds without a pending attempt, for which the caller has to call end. Those
// that there was no time for come first. pending is the number of all attempts.
func (a *attempts) begin(seeds []seed, results chan<- contacted) (begun []seed, pending int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range seeds {
		if a.pending[s] == nil {
			begun = append(begun, s)
		}
		a.pending[s] = append(a.pending[s], results)
	}
	slices.SortStableFunc(begun, func(x, y seed) int { return a.late[y.addr] - a.late[x.addr] })
	return begun, len(a.pending)
}

// end ends the attempt to join a seed.
func (a *attempts) end(s seed, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.accepted.Add(1)
	}
	if isListed(err) {
		a.listed.Add(1)
	}
	times := a.late[s.addr]
	delete(a.late, s.addr)
	if errors.Is(err, errLate) {
		if len(a.late) == maxSeedAddrs { // the sources may have dropped these long ago
			clear(a.late)
		}
		a.late[s.addr] = times + 1
	}
	for i, results := range a.pending[s] {
		results <- contacted{seed: s, err: err, shared: i > 0}
	}
	delete(a.pending, s)
}

// isListed reports whether the result of a join says that the seed lists this
// node. That is enough for a Seeker: Ready waits for the state.
func isListed(err error) bool { return err == nil || errors.Is(err, cause.ErrNotMerged) }
