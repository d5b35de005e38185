package seek

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

var errNoSeeds = errors.New("swim: the list is empty")

// round is one look at all sources of seeds: Config.Seeds, Config.Discover and
// the snapshot. It contacts the addresses of each when they arrive.
type round struct {
	*Seeker
	ctx     context.Context
	number  uint64
	contact *contact
	listed  int64 // attempts.listed at the beginning

	done   chan struct{} // closed at the end
	failed bool          // there were seeds, and none has accepted this node; set before done

	lookups, joins sync.WaitGroup // of the user's seeds

	mu       sync.Mutex      // guards all below
	given    map[string]bool // the addresses of the user's seeds
	own      int             // the number of those that have led to this node
	usable   bool            // a seed has an address, if only that of this node
	searches bool            // see address.MarkSearch
	problems []error         // of the look-ups
	failures []error         // of the joins
	accepted int             // without the attempts that other rounds have begun
}

// choice returns the seeds of a batch that are to be contacted.
type choice func([]seed) []seed

// joined reports whether a seed has accepted this node since the round began.
func (r *round) joined() bool { return r.attempts.listed.Load() > r.listed }

// findCluster contacts some of the seeds and of the members in the snapshot. If
// none accepts this node, it logs that unless quiet is set.
func (r *round) findCluster(quiet bool) {
	first := !r.trying.Swap(true) // a later round may end sooner, because it has found less
	r.contact.decides = !r.OnlySelf()
	wait := r.contactSources(func(found []seed) []seed { return found }, r.withOneLive)
	// The first node does not wait until the streams to vanished members have
	// failed.
	r.only.set(r.number, r.own == len(r.given) && len(r.problems) == 0)
	if first {
		r.triedSeeds.Store(true)
		defer r.tried.Store(true)
	}
	wait()
	var rejected error
	if !r.joined() {
		rejected = summarize(slices.Concat(r.problems, r.failures))
	}
	r.rejected.set(r.number, rejected)
	r.failed = rejected != nil
	switch {
	case r.accepted > 0:
		r.Log.Info("joined the cluster", "seeds", r.accepted)
		if len(r.problems) > 0 {
			r.Log.Warn("some seeds cannot be used", "error", summarize(r.problems))
		}
	case r.failed && !quiet && r.Context.Err() == nil:
		r.Log.Warn("no seed accepted this node, retrying", "error", rejected)
	}
	r.logIfFirst()
}

// withOneLive returns the remembered members. For a connected node, one of those
// that are live is enough.
func (r *round) withOneLive() []seed {
	remembered := r.remembered(r.ctx, r.isGiven)
	lives := func(f seed) bool { return r.Directory.LivesAt(f.addr) }
	i := slices.IndexFunc(remembered, lives)
	if i < 0 || r.Node.Situation() != bootstrap.Connected {
		return remembered
	}
	return append(remembered[:i+1], slices.DeleteFunc(remembered[i+1:], lives)...)
}

// lookAround contacts some of the seeds and remembered members where no live
// member is, if this node is among the few that do so in this round.
func (r *round) lookAround() {
	if !bootstrap.LooksAround(r.Directory.Live(), r.Random) {
		return
	}
	few := func(found []seed) []seed {
		found = slices.DeleteFunc(found, r.isPresent)
		return found[:min(len(found), bootstrap.EnoughSeeds)]
	}
	wait := r.contactSources(few, func() []seed {
		absent := r.remembered(r.ctx, func(s seed) bool { return r.isGiven(s) || r.isPresent(s) })
		return r.likely(r.ctx, absent)
	})
	wait()
	problems := slices.Concat(r.problems, r.failures)
	if len(problems) > 0 && r.Log.Debugs() {
		r.Log.Debug("seeds without a live member", "error", errors.Join(problems...))
	}
}

// isPresent reports whether a seed has the address or the name of a live member.
func (r *round) isPresent(s seed) bool {
	m, _ := r.Directory.Member(s.member)
	return protocol.Live(m.State) || r.Directory.LivesAt(s.addr)
}

// isGiven reports whether one of the user's seeds has the address of s.
func (r *round) isGiven(s seed) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.given[s.addr]
}

// contactSources contacts a choice of the user's seeds, and members of the
// snapshot. It waits for the seeds, and its result waits for the members.
func (r *round) contactSources(seeds choice, members func() []seed) (wait func()) {
	var remembered sync.WaitGroup
	lookedUp := make(chan struct{})
	remembered.Go(func() {
		// Members are often seeds too, and then need no second attempt.
		support.Sleep(batchTime, lookedUp)
		r.join(members())
	})
	r.lookUp(seeds)
	close(lookedUp)
	r.joins.Wait()
	return remembered.Wait
}

// lookUp looks up the user's seeds, and begins to join a choice of them. It
// warns when they begin to yield no address.
func (r *round) lookUp(choose choice) {
	r.lookups.Go(func() { r.use(r.seeds, choose) })
	if r.discovery != nil {
		r.discover(r.discovery, choose)
	}
	r.lookups.Wait()
	var empty error
	switch {
	case r.usable:
	case len(r.problems) > 0:
		empty = summarize(r.problems)
	case r.discovery != nil && !r.searches:
		empty = errNoSeeds
	}
	before, stored := r.empty.set(r.number, empty)
	if stored && empty != nil && before == nil && r.Context.Err() == nil {
		r.Log.Warn("the seeds yield no address", "error", empty, "remedy", "add the addresses of some members; they are read again")
	}
}

// discover uses the seeds of a discovery and of its parts.
func (r *round) discover(d *discovery, choose choice) {
	request := d.request()
	<-request.done
	result := request.result
	for _, part := range result.parts {
		r.lookups.Go(func() { r.discover(part, choose) })
	}
	r.use(result.texts, choose)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.searches = r.searches || result.searches
	if result.err != nil {
		r.problems = append(r.problems, result.err)
	}
}

// use looks up the seeds of one source, and begins to join a choice of them.
func (r *round) use(texts []string, choose choice) {
	ctx, cancel := context.WithTimeout(r.ctx, lookUpTimeout)
	defer cancel()
	texts = r.sample(texts)
	var problems []error
	for found, failed := range r.resolve(ctx, texts) {
		problems = append(problems, failed...)
		found = r.noteGiven(found)
		r.Random.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
		r.joins.Go(func() { r.join(choose(found)) })
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.problems = append(r.problems, problems...)
	// A seed without an address or a problem is this node.
	r.usable = r.usable || len(r.given) > 0 || len(problems) < len(texts)
}

// noteGiven records addresses of the user's seeds, and returns the new ones.
func (r *round) noteGiven(found []seed) []seed {
	r.mu.Lock()
	defer r.mu.Unlock()
	found = slices.DeleteFunc(found, func(s seed) bool { return r.given[s.addr] })
	for _, s := range found {
		r.given[s.addr] = true
	}
	return found
}

// join exchanges member lists with seeds until enough of them have accepted this
// node.
func (r *round) join(seeds []seed) {
	results := r.contact.add(r.ctx, seeds)
	for range seeds {
		result := <-results
		r.awaited.note(result)
		r.note(result)
	}
}

// note records the result of a join.
func (r *round) note(result contacted) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case errors.Is(result.err, errLate), errors.Is(result.err, errSkipped):
	case errors.Is(result.err, cause.ErrSelf):
		if result.seed.member == "" {
			r.own++
		}
	case !isListed(result.err):
		r.failures = append(r.failures, result.err)
		if !result.shared {
			r.Counters.SeedsAsked.Add(1)
			r.Counters.SeedsSilent.Add(1)
		}
	case !result.shared:
		r.accepted++
		r.Counters.SeedsAsked.Add(1)
		r.rejected.set(r.number, nil)
	}
}
