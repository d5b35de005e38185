package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// What users may rely on.
const (
	// viewLimit is the time until the members that run agree, for any number of
	// members that went, and blockedLimit is the same where paths are blocked.
	viewLimit, blockedLimit = 30 * time.Second, time.Minute
	// aloneLimit is the same for a single one that is left. It cannot tell silence
	// from being cut off itself, unless the ports of the others refuse connections.
	aloneLimit = time.Minute
	// readyLimit and joinLimit bound Ready and Join while other members run, and
	// leaveLimit bounds Leave always.
	readyLimit, joinLimit, leaveLimit = 10 * time.Second, 10 * time.Second, 5 * time.Second
	// broadcastLimit is the time until all members that run have a broadcast.
	broadcastLimit = 10 * time.Second
)

// Result is how a [Case] went.
type Result struct {
	// Agreed is the time until all members that run saw exactly each other.
	Agreed time.Duration
	// Ready, Join and Leave are the times of the slowest calls, and Broadcast is
	// the time until all others had the payload.
	Ready, Join, Leave, Broadcast time.Duration
	// Problems are broken promises. A case without any has passed.
	Problems []string
}

// story is a Case under way.
type story struct {
	Case
	rng   *rand.Rand
	net   *network
	began time.Time
	log   func(format string, args ...any)

	mu      sync.Mutex // guards all below
	result  Result
	started []*process          // in that order
	running map[string]*process // those that have to be alive to all, by name
}

// Run runs a case in a bubble of its own. log receives all that its members see.
// Only one case can run at a time: see testenv.Virtual.
func Run(t *testing.T, c Case, log func(format string, args ...any)) Result {
	s := &story{
		Case: c, log: log, running: make(map[string]*process),
		rng: rand.New(rand.NewPCG(c.Seed, uint64(c.Members))),
	}
	testenv.VirtualWith(t, c.String(), func(*testing.T) {
		s.began, s.net = time.Now(), newNetwork(c.Seed)
		s.tell()
		for _, p := range s.started {
			_ = p.node.Close()
			_ = p.socket.Close()
		}
	})
	return s.result
}

// tell is the whole story.
func (s *story) tell() {
	if !s.form() {
		return
	}
	gone := s.live()[s.Members-s.Gone:]
	s.damage()
	s.sleep(5 * time.Second)
	alone := s.Gone == s.Members-1 && s.How < Restarted
	s.leave(gone)

	if !s.cutOff() {
		limit := s.viewLimit()
		if alone && !s.refuses() {
			limit = aloneLimit
		}
		s.result.Agreed = s.agree(fmt.Sprintf("after %d of %d went", s.Gone, s.Members), limit)
		s.judgeLeft(gone)
		if s.well() {
			s.askReady(alone)
		}
	}
	if s.well() {
		s.askJoin()
	}
	if s.well() {
		s.askBroadcast()
	}
	s.askLeave(alone && !s.refuses())
}

// well reports whether there was no problem yet. What follows from one is not
// reported, but calls have to return all the same.
func (s *story) well() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.result.Problems) == 0
}

// viewLimit returns the time until the members that run agree.
func (s *story) viewLimit() time.Duration {
	if s.Network == Sound || s.Network == Lossy {
		return viewLimit
	}
	return blockedLimit
}

// refuses reports whether the ports of the members that went refuse connections.
func (s *story) refuses() bool {
	return s.How == Killed && (s.Network == Sound || s.Network == Lossy || s.Network == PacketsBlocked)
}

// now is the time of the story.
func (s *story) now() time.Duration { return time.Since(s.began).Round(time.Millisecond) }

// sleep waits for a random part of a time.
func (s *story) sleep(most time.Duration) { time.Sleep(time.Duration(s.rng.Int64N(int64(most)))) }

// fail notes a broken promise.
func (s *story) fail(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed(format, args...)
}

// maxProblems is the number of problems that one case reports.
const maxProblems = 5

func (s *story) failed(format string, args ...any) {
	problem := fmt.Sprintf(format, args...)
	s.log("%v PROBLEM: %s", s.now(), problem)
	if len(s.result.Problems) < maxProblems {
		s.result.Problems = append(s.result.Problems, problem)
	}
}

// form starts the cluster on a sound network, and lets it run for a while.
func (s *story) form() bool {
	for i := range s.Members {
		p, err := s.start("node-"+strconv.Itoa(i), "host-"+strconv.Itoa(i))
		if err == nil && i > 0 {
			err = p.node.Join(context.Background(), s.started[0].socket.Addr())
		}
		if err != nil {
			s.fail("forming the cluster: %v", err)
			return false
		}
	}
	s.agree("after the last one joined", viewLimit)
	s.sleep(20 * time.Second)
	return s.well()
}

// damage starts the fault of the network.
func (s *story) damage() {
	switch s.Network {
	case Lossy:
		s.net.lose(0.2)
	case PacketsBlocked:
		s.net.lose(1)
	case StreamsBlocked:
		s.net.blockStreams()
	}
	for _, pair := range s.pairs() {
		a, b := s.started[pair[0]].socket.Addr(), s.started[pair[1]].socket.Addr()
		if s.Network == OneWay {
			s.net.cut(a, b)
		} else {
			s.net.removeRoute(a, b)
		}
	}
}

// cutOff reports whether the network has cut the only two members from each
// other. They can agree as soon as a third one has joined the first,
// which knows the other.
func (s *story) cutOff() bool {
	return s.Members == 2 && s.pairs() != nil && s.How == Restarted
}
