package seek

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/node/snapshot"
	"github.com/swim-go/swim/internal/node/support"
)

// maxRounds is the maximum number of rounds under way. A further one waits.
const maxRounds = 32

// Seeker contacts the seeds and the members in the snapshot in the background,
// by the rule of [bootstrap.SeedSchedule].
//
// A round begins on time even if earlier ones still wait for a silent look-up or
// address. It shares their pending requests, and repeats all others.
type Seeker struct {
	*Joiner
	seeds     []string         // Config.Seeds
	discovery *discovery       // Config.Discover, or nil
	snapshot  *snapshot.Keeper // or nil
	wake      chan struct{}    // has a token if the next round should begin now
	retries   support.Retries

	begun      atomic.Uint64 // the number of rounds
	rounds     sync.WaitGroup
	roundSlots chan struct{}

	attempts *attempts
	// unanswered has the members of the snapshot as it was at the start, until
	// they have answered a probe; see earlierAddrs.
	unanswered latest[[]snapshot.Member]
	awaited    awaited

	// trying reports that the first round has begun, triedSeeds that it has the
	// results of the user's seeds, and tried that it has those of the snapshot too.
	trying, triedSeeds, tried atomic.Bool
	only                      latest[bool] // see OnlySelf
	ended                     atomic.Bool  // the seeds have no use any more
	loggedFirst               atomic.Bool  // see logIfFirst
	// empty is why the last look-up of the seeds gave no address, and rejected
	// why none accepted this node in the last round. They are nil otherwise.
	empty, rejected latest[error]
}

// NewSeeker returns a Seeker that does nothing until Seek. discover and kept may
// be nil.
func NewSeeker(j *Joiner, seeds []string, discover address.Source, kept *snapshot.Keeper) *Seeker {
	s := &Seeker{
		Joiner: j, seeds: seeds, snapshot: kept,
		wake: make(chan struct{}, 1), retries: make(support.Retries), roundSlots: make(chan struct{}, maxRounds),
		attempts: newAttempts(),
	}
	if discover != nil {
		s.discovery = newDiscovery(j.Env, discover)
	}
	s.unanswered.set(0, kept.Members())
	return s
}

// Seek contacts seeds until the node closes or has left, or, if the interval is
// negative, until it has found another member.
func (s *Seeker) Seek(interval time.Duration) {
	defer s.rounds.Wait()
	defer s.ended.Store(true)
	stop := context.AfterFunc(s.Context, s.Wake)
	defer stop()
	s.awaited.expect(s.snapshot.Members(), s.isOwn)
	s.rounds.Go(s.retryAwaited)
	schedule, failed := bootstrap.NewSeedSchedule(interval), false
	for s.Context.Err() == nil {
		unanswered := s.unanswered.get()
		if len(unanswered) > 0 {
			s.unanswered.set(s.begun.Load(), s.Node.DeleteAnswered(slices.Clone(unanswered)))
		}
		began, listed := time.Now(), s.attempts.listed.Load()
		switch schedule.Begin(s.Node.Situation()) {
		case bootstrap.NoMoreRounds:
			return
		case bootstrap.LookAround:
			failed = false
			s.begin((*round).lookAround)
		case bootstrap.FindCluster:
			failed = !s.find(failed, schedule.Patience())
		}
		pause := schedule.End(s.Node.Situation(), failed, s.Random)
		s.retries.Sleep(max(pause-time.Since(began), time.Millisecond), s.wake, s.retry)
		if s.attempts.listed.Load() > listed {
			schedule.Settle()
		}
	}
}

// begin begins a round in the background.
func (s *Seeker) begin(work func(*round)) *round {
	s.roundSlots <- struct{}{}
	ctx, cancel := context.WithTimeout(s.Context, bootstrap.SeedTimeout)
	r := &round{
		Seeker: s, ctx: ctx, number: s.begun.Add(1), contact: s.newContact(s.attempts, bootstrap.EnoughSeeds),
		listed: s.attempts.listed.Load(), done: make(chan struct{}), given: make(map[string]bool),
	}
	s.rounds.Go(func() {
		defer func() { <-s.roundSlots }()
		defer close(r.done)
		defer cancel()
		work(r)
	})
	return r
}

// find begins a round of [round.findCluster], and reports whether it succeeds
// within patience.
func (s *Seeker) find(quiet bool, patience time.Duration) bool {
	r := s.begin(func(r *round) { r.findCluster(quiet) })
	select {
	case <-r.done:
		return !r.failed
	case <-time.After(patience):
	case <-s.wake:
		s.Wake() // the pause ends too
	}
	return r.joined()
}

// Wake ends the pause before the next round. It does not block.
func (s *Seeker) Wake() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Tried reports whether the seeds and the members in the snapshot were contacted
// once. Silent members get [SnapshotWait] if they were live, and silentDialTime
// if they are former members.
func (s *Seeker) Tried() bool {
	contacted := s.tried.Load() || s.triedSeeds.Load() && s.Elapsed() > silentDialTime
	return contacted && !s.awaitsMembers()
}

// OnlySelf reports whether there is no seed but this node. The members in the
// snapshot do not count: they may be gone for good, or wait for this one.
func (s *Seeker) OnlySelf() bool { return s.only.get() }

// logIfFirst logs once that the result of Config.Discover makes this node the
// first of its cluster. A service that is only starting returns the same.
func (s *Seeker) logIfFirst() {
	first := s.discovery != nil && s.MinMembers == 0 && s.OnlySelf() && s.Directory.Live() <= 1
	if !first || s.attempts.listed.Load() > 0 || s.awaitsMembers() || s.Context.Err() != nil || s.loggedFirst.Swap(true) {
		return
	}
	log := s.Log.Info
	if errors.Is(s.empty.get(), errNoSeeds) {
		log = s.Log.Warn
	}
	log("discovery found no other member: this node is ready alone", "remedy", "set Config.MinMembers to 2 or more if it has to wait for others")
}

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
	return s.empty.get(), s.rejected.get()
}

// retry looks up the seeds between two rounds, and contacts them if this node is
// alone.
func (s *Seeker) retry() {
	switch s.Node.Situation() {
	case bootstrap.Gone:
	case bootstrap.Alone:
		s.find(true, silentDialTime)
	default:
		r := s.begin(func(r *round) {
			r.lookUp(func([]seed) []seed { return nil })
			r.joins.Wait()
		})
		support.Sleep(silentDialTime, r.done)
	}
}

// latest is a result of the latest round that has one. Rounds end in any order.
type latest[T any] struct {
	mu    sync.Mutex
	round uint64
	value T
}

func (l *latest[T]) get() T {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.value
}

// set stores the result of a round, unless a later round has stored one.
func (l *latest[T]) set(round uint64, value T) (before T, stored bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before = l.value
	if round < l.round {
		return before, false
	}
	l.round, l.value = round, value
	return before, true
}
