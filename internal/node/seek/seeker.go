package seek

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/snapshot"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

const (
	// discoverTimeout is the maximum duration of a call of Config.Discover.
	// After it, the call has discoverGrace to return the seeds that it has.
	discoverTimeout = 10 * time.Second
	discoverGrace   = time.Second
)

var (
	errDiscoverBusy = errors.New("swim: the previous call of Config.Discover has not returned")
	errNoSeeds      = errors.New("swim: the list is empty")
)

// Seeker contacts the seeds and the members in the snapshot in the background,
// by the rule of [bootstrap.SeedSchedule].
type Seeker struct {
	*Joiner
	seeds    []string                                // Config.Seeds
	discover func(context.Context) ([]string, error) // Config.Discover, or nil
	snapshot *snapshot.Keeper                        // or nil
	wake     chan struct{}                           // has a token if the next round should begin now
	calling  chan struct{}                           // has a token while discover is called
	// waited is the number of rounds in a row that had no time for an
	// address.
	waited map[string]int
	// unanswered has the members of the snapshot as it was at the start, until
	// they have answered a probe; see earlierAddrs.
	unanswered []snapshot.Member

	tried, only atomic.Bool // see Tried and OnlySelf

	retries support.Retries
	ended   atomic.Bool // the seeds have no use any more
	// empty is why the last look-up of the seeds gave no address, and rejected
	// why none accepted this node in the last round. They point to nil
	// otherwise.
	empty, rejected atomic.Pointer[error]
}

// NewSeeker returns a Seeker that does nothing until Seek. discover and kept may
// be nil.
func NewSeeker(j *Joiner, seeds []string, discover func(context.Context) ([]string, error), kept *snapshot.Keeper) *Seeker {
	return &Seeker{
		Joiner: j, seeds: seeds, discover: discover, snapshot: kept, unanswered: slices.Clone(kept.Members()),
		wake: make(chan struct{}, 1), calling: make(chan struct{}, 1), retries: make(support.Retries),
	}
}

// Seek contacts seeds until the node closes or has left, or, if the interval is
// negative, until it has found another member.
func (s *Seeker) Seek(interval time.Duration) {
	defer s.ended.Store(true)
	stop := context.AfterFunc(s.Context, s.Wake)
	defer stop()
	schedule, failed := bootstrap.NewSeedSchedule(interval), false
	for s.Context.Err() == nil {
		if len(s.unanswered) > 0 {
			s.unanswered = s.Node.DeleteAnswered(s.unanswered)
		}
		switch schedule.Begin(s.Node.Situation()) {
		case bootstrap.NoMoreRounds:
			return
		case bootstrap.LookAround:
			failed = false
			s.lookAround()
		case bootstrap.FindCluster:
			failed = !s.findCluster(failed)
		}
		s.retries.Sleep(schedule.End(s.Node.Situation(), failed, s.Random), s.wake, s.retry)
	}
}

// Wake ends the pause before the next round. It does not block.
func (s *Seeker) Wake() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Tried reports whether the seeds and the members in the snapshot were contacted once.
func (s *Seeker) Tried() bool { return s.tried.Load() || s.OnlySelf() && s.Elapsed() > silentDialTime }

// OnlySelf reports whether there is no seed but this node. The members in the
// snapshot do not count: they may be gone for good, or wait for this one.
func (s *Seeker) OnlySelf() bool { return s.only.Load() }

// Problems returns why the configured seeds yield no address, and why none has
// accepted this node in the last round. With retry, it first tries them again,
// unless ctx ends.
func (s *Seeker) Problems(ctx context.Context, retry bool) (empty, rejected error) {
	if s.ended.Load() {
		return nil, nil
	}
	if retry {
		s.retries.Request(ctx)
	}
	return loadError(&s.empty), loadError(&s.rejected)
}

// retry looks up the seeds between two rounds, and contacts them if this node is
// alone.
func (s *Seeker) retry() {
	switch s.Node.Situation() {
	case bootstrap.Gone:
	case bootstrap.Alone:
		s.findCluster(true)
	default:
		ctx, cancel := context.WithTimeout(s.Context, bootstrap.SeedTimeout)
		defer cancel()
		s.lookUp(ctx)
	}
}

func loadError(p *atomic.Pointer[error]) error {
	if err := p.Load(); err != nil {
		return *err
	}
	return nil
}

// findCluster contacts some of the seeds and of the members in the snapshot. It
// returns false if none has accepted this node, and logs that unless quiet is
// set.
func (s *Seeker) findCluster(quiet bool) bool {
	defer s.tried.Store(true)
	ctx, cancel := context.WithTimeout(s.Context, bootstrap.SeedTimeout)
	defer cancel()
	found, problems := s.lookUp(ctx)
	// The first node does not wait until the streams to vanished members have failed.
	others := len(found) + len(problems)
	if others == 0 {
		s.only.Store(true)
	}
	own := func() {
		if others--; others == 0 {
			s.only.Store(true)
		}
	}
	remembered := s.remembered(ctx, found, func(seed) bool { return false })
	lives := func(f seed) bool { return s.Directory.LivesAt(f.addr) }
	if i := slices.IndexFunc(remembered, lives); i >= 0 && s.Node.Situation() == bootstrap.Connected { // one of them is enough
		remembered = append(remembered[:i+1], slices.DeleteFunc(remembered[i+1:], lives)...)
	}
	accepted, failed := s.contact(ctx, alternate(found, remembered, maxSeedAddrs), !s.OnlySelf(), own)
	s.only.Store(others == 0)
	var rejected error
	if accepted == 0 {
		rejected = summarize(slices.Concat(problems, failed))
	}
	s.rejected.Store(&rejected)
	switch {
	case accepted > 0:
		s.Log.Info("joined the cluster", "seeds", accepted)
		if len(problems) > 0 {
			s.Log.Warn("some seeds cannot be used", "error", summarize(problems))
		}
	case rejected != nil && !quiet && s.Context.Err() == nil:
		s.Log.Warn("no seed accepted this node, retrying", "error", rejected)
	}
	return rejected == nil
}

// lookAround contacts some of the seeds and remembered members where no live
// member is, if this node is among the few that do so in this round.
func (s *Seeker) lookAround() {
	if !bootstrap.LooksAround(s.Directory.Live(), s.Random) {
		return
	}
	ctx, cancel := context.WithTimeout(s.Context, bootstrap.SeedTimeout)
	defer cancel()
	found, problems := s.lookUp(ctx)
	names, addrs := make(map[string]bool), make(map[string]bool)
	for m := range s.Directory.All() {
		if protocol.Live(m.State) {
			names[m.Name], addrs[m.Addr] = true, true
		}
	}
	present := func(f seed) bool { return addrs[f.addr] || names[f.member] }
	absent := s.remembered(ctx, found, present)
	found = slices.DeleteFunc(found, present)
	_, failed := s.contact(ctx, append(found[:min(len(found), bootstrap.EnoughSeeds)], s.likely(ctx, absent)...), false, func() {})
	if problems = append(problems, failed...); len(problems) > 0 && s.Log.Debugs() {
		s.Log.Debug("seeds without a live member", "error", errors.Join(problems...))
	}
}

// contact exchanges member lists with the seeds until enough of them have
// accepted this node. It returns their number, and calls own for each of the user's
// seeds that is this node; see contact.decides. Seeds that it had no time for come first
// in the next round.
func (s *Seeker) contact(ctx context.Context, seeds []seed, decides bool, own func()) (accepted int, problems []error) {
	slices.SortStableFunc(seeds, func(a, b seed) int { return s.waited[b.addr] - s.waited[a.addr] })
	waited := make(map[string]int)
	results := s.newContact(bootstrap.EnoughSeeds, decides).add(ctx, seeds)
	for range seeds {
		switch r := <-results; {
		case r.err == nil, errors.Is(r.err, cause.ErrNotMerged): // Ready waits for the state
			accepted++
		case errors.Is(r.err, cause.ErrSelf):
			if r.seed.member == "" {
				own()
			}
		case errors.Is(r.err, errLate):
			waited[r.seed.addr] = s.waited[r.seed.addr] + 1
		case !errors.Is(r.err, errSkipped):
			problems = append(problems, r.err)
		}
	}
	s.waited = waited
	c := s.Counters
	c.SeedsAsked.Add(uint64(accepted + len(problems)))
	c.SeedsSilent.Add(uint64(len(problems)))
	return accepted, problems
}

// lookUp returns the addresses of all seeds except our own, in random order. It
// warns when they begin to yield none.
func (s *Seeker) lookUp(ctx context.Context) ([]seed, []error) {
	ctx, searches := address.WithSearch(ctx)
	more, err := s.callDiscover(ctx)
	texts := slices.DeleteFunc(slices.Concat(s.seeds, more), func(text string) bool { return text == "" })
	found, problems := s.resolveSome(ctx, texts)
	// A seed without an address or a problem is this node.
	none := len(found) == 0 && len(problems) >= min(len(texts), maxSeedAddrs)
	if err != nil {
		problems = append(problems, err)
	}
	var empty error
	switch {
	case none && len(problems) > 0:
		empty = summarize(problems)
	case none && s.discover != nil && !searches.Load():
		empty = errNoSeeds
	}
	if empty != nil && loadError(&s.empty) == nil && s.Context.Err() == nil {
		s.Log.Warn("the seeds yield no address", "error", empty, "remedy", "add the addresses of some members; they are read again")
	}
	s.empty.Store(&empty)
	return found, problems
}

// resolveSome returns the addresses of seeds, in random order. If there are too
// many, a random selection is looked up, so that no seed is left out for good.
func (s *Seeker) resolveSome(ctx context.Context, texts []string) (found []seed, problems []error) {
	ctx, cancel := context.WithTimeout(ctx, bootstrap.SeedTimeout/2) // a silent name must leave time for the others
	defer cancel()
	texts = slices.Clone(texts)
	s.Random.Shuffle(len(texts), func(i, j int) { texts[i], texts[j] = texts[j], texts[i] })
	for seeds, failed := range s.resolve(ctx, texts[:min(len(texts), maxSeedAddrs)]) {
		found, problems = append(found, seeds...), append(problems, failed...)
	}
	s.Random.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	return found, problems
}

// callDiscover calls Config.Discover, if it is set. A call that does not return
// in time is left alone, and no other call begins until it has returned.
func (s *Seeker) callDiscover(ctx context.Context) ([]string, error) {
	if s.discover == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, discoverTimeout+discoverGrace)
	defer cancel()
	select {
	case s.calling <- struct{}{}:
	default:
		return nil, errDiscoverBusy
	}
	var texts []string
	called := s.Log.Call("Config.Discover", func() (err error) {
		defer func() { <-s.calling }()
		ctx, cancel := context.WithTimeout(ctx, discoverTimeout)
		defer cancel()
		texts, err = s.discover(ctx)
		return err
	})
	select {
	case err := <-called:
		if errors.Is(err, support.ErrNotReturned) {
			return nil, fmt.Errorf("swim: Config.Discover: %w", err)
		}
		return texts, err
	case <-ctx.Done():
		return nil, fmt.Errorf("swim: Config.Discover takes too long: %w", ctx.Err())
	}
}

// alternate returns up to n elements of a and b in turn, without repetitions.
func alternate(a, b []seed, n int) []seed {
	var taken []seed
	seen := make(map[string]bool)
	for len(taken) < n && len(a)+len(b) > 0 {
		if len(a) > 0 {
			if !seen[a[0].addr] {
				taken, seen[a[0].addr] = append(taken, a[0]), true
			}
			a = a[1:]
		}
		a, b = b, a
	}
	return taken
}
