package node

import (
	"errors"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/standing"
	"github.com/swim-go/swim/internal/node/cause"
)

// Majority reports whether more than half of size members are alive and count
// this node. It is false after a long pause, until the loop has noticed it.
func (n *Node) Majority(size int) bool {
	if n.Context.Err() != nil || n.overdue() > params.StalePeriods*n.cfg.Machine.ProbeInterval {
		return false
	}
	// The directory follows a moment later, and the user reads the leader there.
	return min(int(n.support.Load()), n.directory.Alive()) > max(size/2, 0)
}

// noteStanding makes the standing after the last input known to Majority, which
// must not wait for the loop.
func (n *Node) noteStanding() {
	if support := int64(n.machine.Standing(0).Support); support != n.support.Load() {
		n.support.Store(support)
	}
}

var (
	errDelayed = errors.New("this node was declared failed, and waits before it returns; see Timing.ReturnDelay")
	errUnheard = errors.New("no other member has answered since this node started, or resumed from a pause")
)

// uncounted returns why the cluster does not count this node as a member, or nil
// if it does. The loop calls it.
func (n *Node) uncounted(s standing.Standing) error {
	switch s.Reason {
	case standing.Left:
		return cause.ErrClosed
	case standing.Replaced:
		return fmt.Errorf("the members follow a later process with the name %q; give each node a Config.Name of its own", n.directory.Self())
	case standing.Isolated:
		return fmt.Errorf("isolated: no packets from other members for %v; check the network, or dismiss the members that will not return",
			s.Silence.Round(time.Second))
	case standing.Delayed:
		return errDelayed
	case standing.Rejected:
		return fmt.Errorf("the other members answer, but do not list this node%s", n.rejection)
	case standing.Unheard:
		return errUnheard
	}
	return nil
}

// Standing returns whether the cluster counts this node, and the error that Ready
// has if it does not.
func (i Inspector) Standing() (reason standing.Reason, err error) {
	i.node.look(func() {
		s := i.node.machine.Standing(0)
		reason, err = s.Reason, i.node.uncounted(s)
	})
	return reason, err
}
