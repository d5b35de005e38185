// Package seek looks up seeds and contacts them: a [Joiner] for a call of Join,
// and a [Seeker] in the background. It reaches the protocol only through a
// [Node].
package seek

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/node/snapshot"
	"github.com/swim-go/swim/internal/node/support"
)

// Node is all that this package may do with its node. The methods are called
// concurrently.
type Node interface {
	Situation() bootstrap.Situation // bootstrap.Gone if the node is closed
	// DeleteAnswered removes the members that have answered a probe, as
	// slices.DeleteFunc does.
	DeleteAnswered(members []snapshot.Member) []snapshot.Member
	// Knock asks in a packet whether a node runs at addr. responded is called at
	// most once, under the node's lock, and must not block.
	Knock(ctx context.Context, addr string, responded func()) error
	// Recognize checks that the address of a member in the snapshot is still of
	// this cluster. member is "" for a seed that the user has given.
	Recognize(ctx context.Context, addr, member string, dialTime time.Duration) error
	// Join exchanges member lists with the member at addr. dialTime is the
	// maximum time to open a stream, or 0.
	Join(ctx context.Context, addr string, dialTime time.Duration) error
}

// Joiner looks up seeds and joins them.
type Joiner struct {
	*support.Env
	Node      Node
	Directory *directory.Directory
	Layers    *port.Layers
	Cluster   string
	BindsAll  bool // the transport listens on all addresses of the host
	// NeedsStream reports that a join in packets is impossible, as it is with
	// Config.Merge.
	NeedsStream bool
	MinMembers  int           // Config.MinMembers
	ForgetAfter time.Duration // Timing.ForgetAfter
}

// Join contacts the seeds, and returns when one of them has accepted this node.
// Without any seed but this node, it returns false and no error.
func (j *Joiner) Join(ctx context.Context, seeds []string) (accepted bool, err error) {
	// After the first success the other seeds are contacted in the
	// background, when ctx may have ended.
	contact, cancel := context.WithTimeout(j.Context, bootstrap.SeedTimeout)
	if ctx.Err() != nil { // or a seed could be faster than the select below
		cancel()
	}
	var problems []error
	for results, ended := j.contactAll(contact, seeds), ctx.Done(); ; {
		select {
		case <-ended:
			cancel() // the remaining results come at once
			ended = nil
		case r, more := <-results:
			switch {
			case !more:
				cancel()
				return false, notJoined(problems, ctx.Err())
			case errors.Is(r.err, cause.ErrSelf):
				continue
			case r.err != nil:
				problems = append(problems, j.joinProblem(r, ctx.Err() != nil))
				continue
			}
			go func() {
				defer cancel()
				j.logFailedSeeds(results, problems)
			}()
			return true, nil
		}
	}
}

// contactAll contacts each seed as soon as it is looked up. The channel receives
// a result for each address and each failed look-up, and is closed after the
// last. The caller has to read all.
func (j *Joiner) contactAll(ctx context.Context, texts []string) <-chan contacted {
	all := make(chan contacted)
	go func() {
		defer close(all)
		var batches sync.WaitGroup
		defer batches.Wait()
		c := j.newContact(newAttempts(), maxSeedAddrs)
		c.decides = true
		for found, problems := range j.resolve(ctx, texts) {
			for _, err := range problems {
				all <- contacted{err: err}
			}
			results := c.add(ctx, found)
			batches.Go(func() {
				for range found {
					all <- <-results
				}
			})
		}
	}()
	return all
}

// joinProblem returns the reason why a seed has not accepted this node.
// abandoned reports that Join has stopped waiting, which is not the fault of
// the seed.
func (j *Joiner) joinProblem(r contacted, abandoned bool) error {
	e, _ := errors.AsType[seedError](r.err)
	if d, undialed := errors.AsType[cause.DialError](r.err); undialed && !errors.Is(d, context.Canceled) {
		return r.err // it had failed before
	}
	if errors.Is(r.err, errLate) || abandoned && r.seed.addr != "" && (e.error == nil || e.rank != answered) {
		return j.explainSeed(r.seed, errNoResponseYet)
	}
	return r.err
}

// notJoined returns the error of a Join that no seed has accepted. ended is the
// error of its context, or nil. Without problems, there was no seed but this
// node, and the result is nil.
func notJoined(problems []error, ended error) error {
	if len(problems) == 0 {
		return nil
	}
	unmerged := slices.DeleteFunc(slices.Clone(problems), func(err error) bool { return !errors.Is(err, cause.ErrNotMerged) })
	if len(unmerged) > 0 {
		return fmt.Errorf("swim: joined, but without the state: %w", errors.Join(summarize(unmerged), ended))
	}
	return fmt.Errorf("%w: %w", cause.ErrNotJoined, errors.Join(summarize(problems), ended))
}

// logFailedSeeds waits for the remaining results and logs all problems.
func (j *Joiner) logFailedSeeds(results <-chan contacted, problems []error) {
	for r := range results {
		if r.err != nil && !errors.Is(r.err, errSkipped) && !errors.Is(r.err, cause.ErrSelf) && !errors.Is(r.err, cause.ErrNotMerged) {
			problems = append(problems, r.err)
		}
	}
	if len(problems) > 0 && j.Context.Err() == nil {
		j.Log.Warn("some seeds did not accept this node", "failed", len(problems), "error", summarize(problems))
	}
}

// maxProblems is the maximum number of seeds of which an error gives the cause.
const maxProblems = 16

// summarize joins the errors of seeds, the likeliest cause first.
func summarize(problems []error) error {
	rank := func(err error) int {
		e, _ := errors.AsType[seedError](err)
		return e.rank
	}
	problems = slices.Clone(problems)
	slices.SortStableFunc(problems, func(a, b error) int { return rank(a) - rank(b) })
	if more := len(problems) - maxProblems; more > 0 {
		problems = append(problems[:maxProblems], fmt.Errorf("and %d more seeds", more))
	}
	return errors.Join(problems...)
}
