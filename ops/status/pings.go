package status

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/query"
)

const (
	// pingQuestion has the name of a member to ping as its payload.
	pingQuestion = "swim/status/ping"
	// shortSample is the number of members that one member pings for a
	// question, and longSample that of those that also get a long ping. With
	// the acks, that is about 30 kB.
	shortSample, longSample = 128, 8
	// maxDegraded and maxDoubted are the maximum numbers of members that are
	// pinged in addition: with a bad link, and with fewer missed probes.
	maxDegraded, maxDoubted = 256, 16
	// pingTries is the number of pings to a member that does not respond.
	pingTries = 3
	// burstPings is the number of pings that go with the last one.
	burstPings = 24
	// parallelPings is the number of pings at the same time. A Node sends
	// no more.
	parallelPings = 16
)

// pingAll pings live members and updates the state of the links to them. It
// takes at most two thirds of the time that is left for the answer.
func (s *Status) pingAll(ctx context.Context, all []Peer) {
	timeout := s.node.Timing().ProbeTimeout
	if end, limited := ctx.Deadline(); limited {
		available := time.Until(end) * 2 / 3
		timeout = min(timeout, available/(pingTries+1))
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, available)
		defer cancel()
	}
	var narrow atomic.Int32
	measure := func(p *Peer) {
		if !s.overTCP() && narrow.Load() < maxNarrow {
			if p.Passes = s.measurePath(ctx, p); p.Passes > 0 {
				narrow.Add(1)
			}
		}
	}
	targets, long := toPing(all, s.node.Local().Name, sampleSize(s.guest != nil))
	unmeasured := make([]*Peer, len(targets))
	inParallel(targets, func(i int, p *Peer) {
		switch {
		case !s.pingPeer(ctx, p, timeout):
		case long[p]:
			measure(p)
		default:
			unmeasured[i] = p
		}
	})
	if narrow.Load() > 0 { // the other narrow paths tell which end is the cause
		inParallel(slices.DeleteFunc(unmeasured, func(p *Peer) bool { return p == nil }), func(_ int, p *Peer) { measure(p) })
	}
}

// inParallel calls f for all peers in their order, for up to parallelPings at
// the same time.
func inParallel(peers []*Peer, f func(i int, p *Peer)) {
	var (
		calls sync.WaitGroup
		taken atomic.Int32
	)
	for range parallelPings {
		calls.Go(func() {
			for i := int(taken.Add(1)) - 1; i < len(peers); i = int(taken.Add(1)) - 1 {
				f(i, peers[i])
			}
		})
	}
	calls.Wait()
}

// sampleSize returns the number of members that one member pings. A guest sends
// no long pings, and mute members send none at all.
func sampleSize(guest bool) int {
	if guest {
		return 2 * shortSample
	}
	return shortSample
}

// following returns the live members in the order of their names, beginning
// after self.
func following(all []Peer, self string) (peers []*Peer) {
	for i := range all {
		if live(all[i].State) {
			peers = append(peers, &all[i])
		}
	}
	slices.SortFunc(peers, func(a, b *Peer) int {
		return cmp.Or(trueFirst(a.Name > self, b.Name > self), strings.Compare(a.Name, b.Name))
	})
	return peers
}

// toPing returns the members that the member self pings, those with a bad link
// first, and the set of those that also get a long ping. Up to maxPeers, both
// are all live members.
//
// Beyond that, the sample comes from the half of the members that follows self.
// A ping tests both directions, so that covers all links among 2*size+1 members.
// The sample begins with the next member: these pings form a ring, which enters
// and leaves each group of members. A hash chooses the rest, since similar names
// often share a rack. Unlike a random choice, it finds a fault again until that
// is repaired.
func toPing(all []Peer, self string, size int) (targets []*Peer, long map[*Peer]bool) {
	peers := following(all, self)
	targets, measured := peers, peers
	if len(peers) > maxPeers {
		targets = slices.Clone(peers[:min(len(peers), max(size, (len(peers)+1)/2))])
		hash := make(map[*Peer]uint64, len(targets))
		for _, p := range targets {
			sum := sha256.Sum256([]byte(self + " " + p.Name))
			hash[p] = binary.BigEndian.Uint64(sum[:])
		}
		slices.SortFunc(targets[1:], func(a, b *Peer) int { return cmp.Compare(hash[a], hash[b]) })
		targets = targets[:min(len(targets), size)]
		measured = targets[:longSample]
		targets = append(targets, doubted(peers, setOf(targets))...)
	}
	long = setOf(measured)
	slices.SortStableFunc(targets, func(a, b *Peer) int { return trueFirst(a.Degraded, b.Degraded) })
	return targets, long
}

// doubted returns the peers outside of a sample that have missed the most
// probes.
func doubted(peers []*Peer, sample map[*Peer]bool) []*Peer {
	var degraded, missed []*Peer
	for _, p := range peers {
		switch {
		case sample[p]:
		case p.Degraded:
			degraded = append(degraded, p)
		case p.Direct < p.Probed:
			missed = append(missed, p)
		}
	}
	slices.SortStableFunc(missed, func(a, b *Peer) int { return cmp.Compare(b.Probed-b.Direct, a.Probed-a.Direct) })
	return append(degraded[:min(len(degraded), maxDegraded)], missed[:min(len(missed), maxDoubted)]...)
}

// pingPeer updates the state of the link to one member, and reports whether
// that has responded. One response shows that a good link is still good, and
// three that a bad one is good again. With 5 % loss, one of a thousand good
// links loses three pings, and a cluster has many. So a burst decides: a link is
// bad if it loses most pings, as one in a hundred million good ones does then.
func (s *Status) pingPeer(ctx context.Context, p *Peer, timeout time.Duration) bool {
	answered, acks := 0, 0
	var burst sync.WaitGroup
	defer burst.Wait()
	for try := 1; try <= pingTries; try++ {
		if try == pingTries {
			burst.Go(func() {
				acks = len(slices.DeleteFunc(s.pingSizes(ctx, p.Name, timeout, make([]int, burstPings)), func(ack bool) bool { return !ack }))
			})
		}
		took, err := s.ping(ctx, p.Name, timeout)
		switch {
		case err == nil:
			p.RTT = took
			if answered++; !p.Degraded {
				return true
			}
		case ctx.Err() != nil || !errors.Is(err, swim.ErrUnconfirmed):
			return false // nothing was sent, or there was no time, which says nothing
		default:
			p.Lost++
		}
	}
	burst.Wait()
	switch {
	case answered == pingTries, 2*(answered+acks) > pingTries+burstPings:
		p.Degraded = false
	case answered == 0 && acks == 0:
		p.Direct, p.Probed, p.Degraded = 0, pingTries, true
	case answered == 0:
		p.Direct, p.Probed, p.Degraded = acks, pingTries+burstPings, true
	}
	return !p.Degraded
}

// pingSilent returns the silent members that respond to a ping. Their processes
// run, so their answers were lost in another way.
func (s *Status) pingSilent(ctx context.Context, silent []string) map[string]bool {
	var (
		pings sync.WaitGroup
		mu    sync.Mutex
	)
	reached := make(map[string]bool)
	for _, name := range silent {
		pings.Go(func() {
			_, err := s.ping(ctx, name, s.node.Timing().ProbeTimeout)
			mu.Lock()
			defer mu.Unlock()
			reached[name] = err == nil
		})
	}
	pings.Wait()
	return reached
}

func (s *Status) ping(ctx context.Context, name string, timeout time.Duration) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.node.Ping(ctx, name)
}

// pingFrom lets one member ping another. An empty from is this node.
func (s *Status) pingFrom(ctx context.Context, from, to string) (pong control.Pong, err error) {
	if from == "" || from == s.node.Local().Name {
		if pong.RTT, err = s.node.Ping(ctx, to); errors.Is(err, swim.ErrUnconfirmed) {
			return control.Pong{Error: err.Error()}, nil
		}
		return pong, err
	}
	if s.guest != nil {
		return s.pingFromGuest(ctx, from, to)
	}
	if s.queries == nil {
		return pong, errNoQueries
	}
	for answer := range s.queries.Ask(ctx, pingQuestion, []byte(to), query.To(from), query.Relays(2)) {
		if answer.Err != nil {
			return pong, fmt.Errorf("swim: %s: %w", from, answer.Err)
		}
		err = json.Unmarshal(answer.Payload, &pong)
	}
	return pong, err
}

func (s *Status) answerPing(ctx context.Context, _ swim.Member, to []byte) ([]byte, error) {
	pong, err := s.pingFrom(ctx, "", string(to))
	if err != nil {
		return nil, err
	}
	return json.Marshal(pong)
}
