package faults

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/swim-go/swim"
)

// patience is the time after which a call counts as one that never returns.
const patience = 2 * time.Minute

// call makes a call for each process at the same time, and returns when the last
// one has returned, or after patience. check judges the error of each. slowest
// receives the longest time.
func (s *story) call(name string, of []*process, limit time.Duration, slowest *time.Duration,
	do func(*process) error, check func(*process, error) bool,
) {
	ended := make(chan struct{}, len(of))
	for _, p := range of {
		go func() {
			defer func() { ended <- struct{}{} }()
			began := time.Now()
			err := do(p)
			took := time.Since(began)
			s.mu.Lock()
			defer s.mu.Unlock()
			*slowest = max(*slowest, took)
			s.log("%v %s: %s returned %v after %v", s.now(), p.name, name, err, took)
			if took > limit {
				s.failed("%s of %s took %v: %v", name, p.name, took, err)
			} else if !check(p, err) {
				s.failed("%s of %s after %v: %v", name, p.name, took, err)
			}
		}()
	}
	timeout := time.NewTimer(patience)
	defer timeout.Stop()
	for left := len(of); left > 0; left-- {
		select {
		case <-ended:
		case <-timeout.C:
			s.fail("%s has not returned after %v on %d of %d members", name, patience, left, len(of))
			return
		}
	}
}

func succeeded(_ *process, err error) bool { return err == nil }

// askReady asks whether the members are ready. One that was left alone by
// silence is isolated, and must not say that it is.
func (s *story) askReady(alone bool) {
	ready := func(p *process) error {
		ctx, cancel := context.WithTimeout(context.Background(), readyLimit)
		defer cancel()
		return p.node.Ready(ctx)
	}
	// Late news of the others can make a member unready for a moment, so it is
	// asked again. Each call has to return at once.
	readyNow := func(p *process) (err error) {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		for begin := time.Now(); time.Since(begin) < readyLimit; time.Sleep(time.Second) {
			asked := time.Now()
			if err = p.node.Ready(ctx); time.Since(asked) > 0 {
				return fmt.Errorf("it took %v", time.Since(asked))
			}
			if err == nil || alone {
				return err
			}
		}
		return err
	}
	expected := succeeded
	if alone {
		expected = func(p *process, err error) bool {
			return (err != nil) == (s.How != Left || p.node.Stats().Isolated)
		}
	}
	var took time.Duration
	some := s.some(maxSeeds)
	if !alone {
		s.call("Ready", some, readyLimit, &s.result.Ready, ready, expected)
	}
	if s.well() {
		s.call("Ready with a context that has ended", some, 2*readyLimit, &took, readyNow, expected)
	}
}

// some returns up to n members that run, in random order.
func (s *story) some(n int) []*process {
	live := s.live()
	s.rng.Shuffle(len(live), func(i, j int) { live[i], live[j] = live[j], live[i] })
	return live[:min(n, len(live))]
}

// askJoin lets a new member join through one of the others.
func (s *story) askJoin() {
	through := s.some(1)[0].socket.Addr()
	if s.cutOff() { // the one that restarted knows no other
		through = s.started[0].socket.Addr()
	}
	p, err := s.start("late", "host-late")
	if err != nil {
		s.fail("%v", err)
		return
	}
	s.call("Join", []*process{p}, joinLimit, &s.result.Join, func(p *process) error {
		return p.node.Join(context.Background(), through)
	}, succeeded)
	if !s.well() {
		return
	}
	agreed := s.agree("after a new member joined", s.viewLimit())
	if s.cutOff() {
		s.result.Agreed = agreed
	}
	if !s.well() {
		return
	}
	s.call("Ready", []*process{p}, readyLimit, &s.result.Ready, func(p *process) error {
		return p.node.Ready(context.Background())
	}, succeeded)
}

// askBroadcast lets one member broadcast, and waits until all others have the
// payload.
func (s *story) askBroadcast() {
	s.call("Broadcast", s.some(1), broadcastLimit, &s.result.Broadcast, func(from *process) error {
		if err := from.node.Broadcast(context.Background(), "faults", []byte("hello")); err != nil {
			return err
		}
		for began := time.Now(); ; time.Sleep(pollInterval) {
			var missing []string
			for _, p := range s.live() {
				if p != from && p.heard.Load() == 0 {
					missing = append(missing, p.name)
				}
			}
			if len(missing) == 0 {
				return nil
			}
			if time.Since(began) > broadcastLimit {
				return fmt.Errorf("these do not have it: %q", missing)
			}
		}
	}, succeeded)
}

// askLeave lets one member leave, and then all others at the same time.
//
// If silence left a member alone, the new one may have heard of some that went.
// Then it is alone in turn, and cannot tell whether they would confirm.
func (s *story) askLeave(silent bool) {
	one := s.some(1)
	s.end(one[0])
	s.callLeave(one, false)
	_ = one[0].node.Close()
	if s.well() {
		limit := s.viewLimit()
		if silent {
			limit = aloneLimit
		}
		s.agree("after one member left", limit)
		s.judgeLeft(one)
	}
	rest := s.live()
	for _, p := range rest {
		s.end(p)
	}
	s.callLeave(rest, silent)
}

// callLeave calls Leave on all given members at the same time, without a limit of
// its own.
func (s *story) callLeave(of []*process, isolated bool) {
	well := s.well()
	// Where pairs of members cannot reach each other, the only one that stays may
	// be the one that cannot confirm.
	unconfirmed := isolated || s.pairs() != nil && (s.Members == 2 || len(of) > 1)
	s.call("Leave", of, leaveLimit, &s.result.Leave, func(p *process) error {
		return p.node.Leave(context.Background())
	}, func(p *process, err error) bool {
		p.left = err == nil
		return p.left || !well || unconfirmed && errors.Is(err, swim.ErrUnconfirmed)
	})
}
