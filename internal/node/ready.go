package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/delivery"
)

// The time between two checks of Ready is a quarter of its wait so far, within
// these limits.
const minReadyPause, maxReadyPause = time.Millisecond, 50 * time.Millisecond

// fewMembers is the size up to which agreement says little while seeds have yet to
// respond: if all start together, the first to meet agree with each other.
const fewMembers = 3

var (
	errAlone        = errors.New("this node is alone: no seed has accepted it")
	errLastOne      = errors.New("this node is alone: all other members have failed or left")
	errSeedsPending = errors.New("the seeds have not been contacted yet")
	errNotSynced    = errors.New("no member list has been exchanged with another member")
	errNoState      = errors.New("the state of the StateDelegate has not been exchanged with another member")
	errNotReached   = errors.New("no other member has reached this node at the address that it announces yet")
)

// Ready waits until the view of this node can be relied on.
func (n *Node) Ready(ctx context.Context) error {
	// A callback would wait for itself: no state is merged before it returns.
	stateless := n.cfg.Machine.MaxStateBytes == 0 || delivery.InCallback()
	since := step.NoDeadline // from when on this call has waited for agreement
	for began := time.Now(); ; {
		var missing error
		err := n.do(context.Background(), func(now time.Duration) {
			missing = n.unready(now, since, stateless)
			if _, differs := missing.(disagreement); differs && ctx.Err() == nil {
				since = min(since, now)
				n.machine.PollAgreement(now, since)
				n.flush(nil)
			}
		})
		if err != nil {
			return err
		}
		switch {
		case missing == nil || errors.Is(missing, cause.ErrClosed):
			return missing
		case ctx.Err() != nil:
			return fmt.Errorf("swim: not ready: %w: %w", missing, ctx.Err())
		}
		select {
		case <-time.After(min(max(time.Since(began)/4, minReadyPause), maxReadyPause)):
		case <-ctx.Done():
		case <-n.Closing:
		}
	}
}

// unready returns the condition of Ready that is not met, or nil. If stateless is
// set, the state of the StateDelegate is none. The loop calls it.
func (n *Node) unready(now, since time.Duration, stateless bool) error {
	m := n.machine
	counts := n.directory.Stats().States
	alive, want := counts[Alive], n.cfg.MinMembers
	if want == 0 {
		want = 1
		if n.seeker != nil && !n.seeker.OnlySelf() {
			want = 2
		}
	}
	uncounted := n.uncounted(m.Standing(now))
	var d disagreement
	d.have, d.want, d.differs = m.Agreement(since)
	switch s := m.Stats(); {
	case n.hasLeft():
		return cause.ErrClosed
	case n.addressProblem() != "":
		return fmt.Errorf("no other member reaches this node at the address %s that it announces; %s", m.Local().Addr, advertiseRemedy)
	case uncounted != nil:
		return uncounted
	case alive < want && m.Len() <= 1 && counts[Failed]+counts[Left] > 0:
		return errLastOne
	case alive < want && m.Len() <= 1 && n.seeker != nil && !n.seeker.OnlySelf():
		return fmt.Errorf("%w%s", errAlone, n.rejection)
	case alive < want:
		return fmt.Errorf("%d of at least %d members are alive", alive, want)
	case m.Len() <= 1:
		if n.seeker != nil && !n.seeker.Tried() {
			return errSeedsPending
		}
		return nil
	case s.Syncs+s.SyncsAnswered == 0:
		return errNotSynced
	case !stateless && !n.states.merged.Load():
		if problem := n.states.problem.Load(); problem != nil {
			return fmt.Errorf("%w: %w", errNoState, *problem)
		}
		return errNoState
	case m.WholeLists: // there are neither digests nor address checks
	case d.have < d.want:
		return d
	case m.Len() <= fewMembers && n.seeker != nil && !n.seeker.Tried() && now < n.cfg.Machine.ProbeTimeout/2:
		return errSeedsPending
	case !m.Reached():
		return errNotReached
	}
	return nil
}

// disagreement reports that too few members agree with this node.
type disagreement struct {
	have, want int
	differs    string
}

func (d disagreement) Error() string {
	text := fmt.Sprintf("too few members have responded with the same view of the cluster: %d of %d", d.have, d.want)
	if d.differs != "" {
		text += fmt.Sprintf("; %q has another view", d.differs)
	}
	return text
}
