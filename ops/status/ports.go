package status

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/node/cause"
)

// The protocol of memberlist passes on no reason for a failure, and a process
// with another key or label sends nothing after its Join has failed. So a guest
// opens a stream to each member that is silent, suspect or failed.

const (
	// maxChecked is the maximum number of members that are checked for one
	// report, and checkTime the maximum time for all of them.
	maxChecked = 128
	checkTime  = time.Second
)

// portState is the result of a stream to the address of a member.
type portState uint8

const (
	portUnknown  portState = iota // not checked, or nothing came back
	portClosed                    // the host is up, and no process listens
	portOtherKey                  // the process has another key
	portHangsUp                   // it has another label or name, or is a proxy
	portResponds                  // the member runs
)

func portStateOf(err error) portState {
	switch {
	case err == nil:
		return portResponds
	case errors.Is(err, guest.ErrKey):
		return portOtherKey
	case errors.Is(err, guest.ErrHungUp):
		return portHangsUp
	case cause.PortClosed(err):
		return portClosed
	}
	return portUnknown
}

// checkPorts sets r.ports, and adds processes with another key to the refusals
// of this node.
func (g *guestStatus) checkPorts(ctx context.Context, r *Report) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	members := r.toCheck()
	states := make([]portState, len(members))
	var checks sync.WaitGroup
	for i, m := range members {
		checks.Go(func() {
			select {
			case g.asking <- struct{}{}:
				states[i] = portStateOf(g.Check(ctx, m.Name, m.Addr))
				<-g.asking
			case <-ctx.Done():
			}
		})
	}
	checks.Wait()
	own := r.Views[slices.IndexFunc(r.Views, func(v *View) bool { return v.Name == r.By })]
	r.ports = make(map[string]portState)
	for i, m := range members {
		if r.ports[m.Name] = states[i]; states[i] == portOtherKey {
			own.addRefusal(m.Addr, otherKey)
		}
	}
}

// toCheck returns the members with a problem, the latest change first. It leaves
// out failed ones if a live member has their address now.
func (r *Report) toCheck() (members []*swim.Peer) {
	taken, unanswered := make(map[string]bool), setOf(r.Silent)
	for i := range r.Members {
		if m := &r.Members[i]; live(m.State) {
			taken[m.Addr] = true
		}
	}
	for i := range r.Members {
		m := &r.Members[i]
		silent := unanswered[m.Name] && r.declined[m.Name] == nil && !r.reached[m.Name]
		if m.State == swim.Failed && !taken[m.Addr] || m.State == swim.Suspect || m.State == swim.Alive && silent {
			members = append(members, m)
		}
	}
	slices.SortStableFunc(members, func(a, b *swim.Peer) int { return b.Since.Compare(a.Since) })
	return members[:min(len(members), maxChecked)]
}
