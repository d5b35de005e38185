package node

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/delivery"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/snapshot"
)

// Inspector has what the other public packages need of a node, and the root
// package does not show. The checks of faults are in check.go.
type Inspector struct{ node *Node }

// Of returns the Inspector of a *swim.Node. Package swim sets it.
var Of func(public any) Inspector

// Inspect returns the Inspector of n.
func Inspect(n *Node) Inspector { return Inspector{n} }

// Guest describes a node in a cluster of another protocol.
type Guest struct {
	guest.Questions
	Pace guest.Pace
	// StreamTimeout is the maximum time to answer a question.
	StreamTimeout time.Duration
}

// Guest returns nil unless the node is a guest with a way for questions.
func (i Inspector) Guest() *Guest {
	t, ok := i.node.layers.Guest.(interface{ Questions() guest.Questions })
	if !ok {
		return nil
	}
	return &Guest{t.Questions(), i.node.layers.Guest.Pace(), i.node.cfg.StreamTimeout}
}

// JoinError returns the time and the error of the last Join that failed, or nil
// if a member has joined since.
func (i Inspector) JoinError() (time.Time, error) {
	if f := i.node.failedJoin.Load(); f != nil && f.joined == i.node.directory.Stats().Changes[directory.EventJoined] {
		return f.at, f.err
	}
	return time.Time{}, nil
}

// Stalled returns the share of the last minute in which the process did not run
// when it should have, and reports whether that goes on.
func (i Inspector) Stalled() (share float64, ongoing bool) {
	i.node.look(func() {
		now := i.node.Elapsed()
		share, ongoing = i.node.clock.pauses.share(now), i.node.clock.stalls.ongoing(now)
	})
	return share, ongoing
}

// Seeds returns the problems with the configured seeds; see
// [seek.Seeker.Problems].
func (i Inspector) Seeds(ctx context.Context, retry bool) (empty, rejected error) {
	if i.node.seeker == nil {
		return nil, nil
	}
	return i.node.seeker.Problems(ctx, retry)
}

// Snapshot returns the state of the snapshot; see [snapshot.Keeper.Check].
func (i Inspector) Snapshot(ctx context.Context, test bool) snapshot.State {
	if i.node.snapshot == nil {
		return snapshot.State{}
	}
	return i.node.snapshot.Check(ctx, test)
}

// OversizedState returns why the state of the StateDelegate is too large, or why that
// of another member keeps this node from having any, or nil. It asks the StateDelegate
// if its state was too large at the last exchange or test is set, unless ctx ends.
func (i Inspector) OversizedState(ctx context.Context, test bool) error {
	s := i.node.states
	if s.maxBytes > 0 && (test || s.size.Load() > int64(s.maxBytes)) {
		_ = s.delivery.CallState(ctx, func(d *delivery.Callbacks) { _ = s.checkSize(d.LocalState(false)) })
	}
	if size := s.size.Load(); size > int64(s.maxBytes) {
		return s.sizeError(int(size))
	}
	if problem := s.problem.Load(); problem != nil && cause.Of(*problem) == cause.ErrStateSize && !s.merged.Load() {
		return *problem
	}
	return nil
}

// CallbackDelay returns how far the Delegate is behind.
func (i Inspector) CallbackDelay() time.Duration {
	if i.node.delivery == nil {
		return 0
	}
	return i.node.delivery.Delay()
}

// SetRegistry sets the function that RegistryProblem calls.
func (i Inspector) SetRegistry(problem func() error) { i.node.registry.Store(&problem) }

// RegistryProblem returns which copies of the node's registry stay behind, or nil.
func (i Inspector) RegistryProblem() error {
	if problem := i.node.registry.Load(); problem != nil {
		return (*problem)()
	}
	return nil
}

// AddressProblem returns what is wrong with the address that this node announces, as
// a sentence without its subject, or "".
func (i Inspector) AddressProblem() (problem string) {
	i.node.look(func() { problem = i.node.addressProblem() })
	return problem
}

// RefusalGap returns the longest time between two rejected packets of a source.
func (i Inspector) RefusalGap(from, reason string) time.Duration {
	for _, r := range i.node.Refusals() {
		if r.From == from && r.Reason == reason {
			return r.Gap
		}
	}
	return 0
}

// LogKeys logs a change of the keys, or the error that has prevented it. The
// node does not see such changes, but its log is where an operator looks.
func (i Inspector) LogKeys(err error, args ...any) {
	if err != nil {
		i.node.Log.Warn("changing the keys failed", append(args, "error", err)...)
		return
	}
	i.node.Log.Info("changed the keys", args...)
}

// Pause holds the lock until resume or kill is called, so that no Machine gets
// an input and no timer of one is served. kill stops the node without another
// input. It is for tests, which have to pause the transport too.
func (i Inspector) Pause() (resume, kill func()) {
	paused, resumed := make(chan struct{}), make(chan struct{})
	wait := func(time.Duration) {
		close(paused)
		select {
		case <-resumed:
		case <-i.node.Closing:
		}
	}
	go func() { _ = i.node.do(i.node.Context, wait) }()
	select {
	case <-paused:
	case <-i.node.Closing:
	}
	return func() { close(resumed) }, func() { i.node.stop(nil) }
}
