package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/wire"
)

var errGuestDismissal = errors.New("swim: a cluster of memberlist has no dismissals; its members forget a failed one by themselves")

// Dismiss makes a failed member one that has left, for the users of all nodes.
func (n *Node) Dismiss(ctx context.Context, name string) error {
	if n.layers.Guest != nil {
		return errGuestDismissal
	}
	var state wire.State
	if err := n.input(ctx, func(now time.Duration) { state = n.machine.Dismiss(now, name) }); err != nil {
		return err
	}
	switch {
	case name == n.directory.Self():
		return fmt.Errorf("swim: %q is this node, which cannot dismiss itself; let it leave instead", name)
	case state == wire.Alive:
		return fmt.Errorf("swim: %q is alive, and only a failed member can be dismissed; let it leave, or stop it and wait until it has failed", name)
	case state == wire.Suspect:
		return fmt.Errorf("swim: %q is suspect, and only a failed member can be dismissed; try again when it has failed, usually within seconds", name)
	case state == 0:
		return neverListed(name)
	}
	return nil
}

// WriteOff tells all nodes that a process which has failed or left is not
// expected back. A guest has no way to, and neither has a node that has left.
func (i Inspector) WriteOff(name string, epoch uint64) {
	if n := i.node; n.layers.Guest == nil {
		_ = n.input(n.Context, func(now time.Duration) { n.machine.WriteOff(now, name, epoch) })
	}
}

// WrittenOff returns the names of the members that are dismissed or written off.
func (i Inspector) WrittenOff() (names map[string]bool) {
	i.node.look(func() { names = i.node.machine.WrittenOff() })
	return names
}

// neverListed is an ErrUnknownMember for a name that no member in any state has.
type neverListed string

func (name neverListed) Error() string {
	return fmt.Sprintf("swim: no member has the name %q; check it in the list of members; one that is forgotten needs no dismissal", string(name))
}

func (neverListed) Unwrap() error { return cause.ErrUnknownMember }

func (n *Node) logDismissal(e *step.Event) {
	n.Log.Info("member dismissed", "name", e.After.Name, "addr", e.After.Addr, "by", e.By)
}
