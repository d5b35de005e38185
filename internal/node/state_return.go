package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

// A member that returns has missed changes, and the others may have deleted its
// data when it failed. So each of them exchanges states with it, without waiting
// for the periodic exchange. A node that others have found, without a join of its
// own, has no state yet and does the same.

const (
	// maxReturns is the maximum number of members that wait for an exchange. If
	// more return, a cut has healed, and any of them has the state of its side.
	maxReturns = 8
	// returnSpread is the time for each live member over which they spread their
	// exchanges with one that has returned. They add the time for a state at
	// returnRate bytes a second.
	returnSpread = 5 * time.Millisecond
	returnRate   = 10 << 20
	// returnTries is the maximum number of attempts. The other side may not have
	// seen the return yet.
	returnTries = 3
)

// returns has the names of the members that wait for an exchange.
type returns struct {
	mu      sync.Mutex
	names   []string
	running bool // a goroutine serves them
}

// add reports whether the caller has to start that goroutine.
func (r *returns) add(name string) (start bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.names, name) {
		r.names = append(r.names[max(len(r.names)+1-maxReturns, 0):], name)
	}
	start, r.running = !r.running, true
	return start
}

// next returns false if the goroutine has to end.
func (r *returns) next() (name string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running = len(r.names) > 0; r.running {
		name, r.names = r.names[0], r.names[1:]
	}
	return name, r.running
}

// noteChange follows a change of a member that users see. The loop calls it.
func (s *states) noteChange(before, after *Member) {
	if s.maxBytes == 0 || protocol.Live(before.State) || !protocol.Live(after.State) {
		return
	}
	switch {
	case before.State != 0 && before.Epoch == after.Epoch:
		s.owe(after.Name)
	case !s.met:
		s.met = true
		name := after.Name // the event is used again
		s.RunOnce(func() {
			if support.Sleep(statePause, s.Closing) && !s.began.Load() { // otherwise it was a join
				s.catchUp(name, true)
			}
		}, nil)
	}
}

// owe schedules an exchange with a member. The loop calls it.
func (s *states) owe(name string) {
	if s.maxBytes > 0 && s.returns.add(name) {
		s.Run(s.serveReturns)
	}
}

func (s *states) serveReturns() {
	for name, ok := s.returns.next(); ok; name, ok = s.returns.next() {
		spread := returnSpread + time.Duration(min(s.size.Load(), int64(s.maxBytes)))*time.Second/returnRate
		if support.Sleep(support.Between(s.Random, returnSpread, spread*time.Duration(s.directory.Live()+1)), s.Closing) {
			s.catchUp(name, false)
		}
	}
}

// catchUp exchanges states with a member while it is live.
func (s *states) catchUp(name string, join bool) {
	for range returnTries {
		with, _ := s.directory.Member(name)
		if !protocol.Live(with.State) {
			return
		}
		ctx, cancel := context.WithTimeout(s.Context, s.timeout)
		err := s.try(ctx, with, join)
		if cancel(); err == nil || cause.Of(err) == cause.ErrStateSize || !support.Sleep(statePause, s.Closing) {
			return
		}
	}
}
