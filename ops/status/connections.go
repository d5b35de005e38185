package status

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
)

// Over TCP and TLS, pings use connections that are open already. They pass
// although a certificate is no longer accepted, or the path drops full segments.
// So Examine also sends a long ping over a new connection.

const (
	// maxDialed is the maximum number of members to which one member opens a
	// connection for a question. Each costs a handshake.
	maxDialed = 8
	// dialTime is the maximum time to wait for the response.
	dialTime = 3 * time.Second
	// minRoundTrips is the number of round trips that have to fit into that
	// time. Otherwise the member or the network may only be slow.
	minRoundTrips = 10
)

// dialed is the result of the test of a new connection to a member.
type dialed struct {
	node.StreamResult
	addr   string
	stuck  bool // it had no response, although the member responds promptly
	passes int  // see Peer.Passes
}

// dialAll tests new connections to some live members, and returns the results
// by name. It takes at most two thirds of the time that is left for the answer.
func (s *Status) dialAll(ctx context.Context, targets []Peer) map[string]dialed {
	wait := dialTime
	if end, limited := ctx.Deadline(); limited {
		wait = min(wait, time.Until(end)/2)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(end)*2/3)
		defer cancel()
	}
	var (
		tests sync.WaitGroup
		mu    sync.Mutex
	)
	results := make(map[string]dialed)
	for _, p := range targets {
		tests.Go(func() {
			d := s.dial(ctx, p.Name, wait)
			if d.Passed { // otherwise a long packet would block the connection of all others
				d.passes = s.measurePath(ctx, &p)
			}
			mu.Lock()
			defer mu.Unlock()
			results[p.Name] = d
		})
	}
	tests.Wait()
	return results
}

// toDial returns the members to which this node tests a new connection.
func (s *Status) toDial(all []Peer) (peers []Peer) {
	if !s.overTCP() {
		return nil
	}
	targets := following(all, s.node.Local().Name)
	slices.SortStableFunc(targets, func(a, b *Peer) int { return trueFirst(a.Degraded, b.Degraded) })
	for _, p := range targets[:min(len(targets), maxDialed)] {
		peers = append(peers, *p)
	}
	return peers
}

// overTCP reports whether packets use connections, and nothing uses UDP.
func (s *Status) overTCP() bool { return s.guest == nil && node.Of(s.node).AnyPort() }

func (s *Status) dial(ctx context.Context, name string, wait time.Duration) dialed {
	m, _ := s.node.Member(name)
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	n := node.Of(s.node)
	// A member that was paused for a part of the time misses one of these.
	prompt := func() bool { return slices.Contains(s.pingSizes(ctx, name, wait/minRoundTrips, []int{0, 0}), true) }
	var watch sync.WaitGroup
	steady := true
	watch.Go(func() {
		for steady && limited.Err() == nil {
			select {
			case <-time.After(wait / 4):
				steady = prompt()
			case <-limited.Done():
			}
		}
	})
	d := dialed{StreamResult: n.CheckStream(limited, name, m.Addr), addr: m.Addr}
	late := limited.Err() != nil
	cancel()
	watch.Wait()
	d.stuck = late && !d.Passed && d.Reason == "" && steady && prompt()
	return d
}

// noteDialed puts the results of dialAll into the peers.
func (s *Status) noteDialed(all []Peer, results map[string]dialed) {
	for i := range all {
		switch p, d := &all[i], results[all[i].Name]; {
		case d.Passed:
			p.StreamsBlocked, p.Passes = false, d.passes
		case serious(d.Reason):
			p.Refused = d.Reason
			s.confirmed.add(d.addr)
		case d.stuck:
			p.Narrow, p.StreamsBlocked = d.Accepted, !d.Accepted
		}
	}
}

// repaired reports whether a refusal of a host was most likely that of a member
// there, which was refused in an earlier test and has passed this one.
func (s *Status) repaired(r swim.Refusal, results map[string]dialed) bool {
	if len(results) == 0 || time.Since(r.Last) < freshTime {
		return false
	}
	confirmed := s.confirmed.addrs()
	for _, d := range results {
		if d.Passed && host(d.addr) == r.From && slices.Contains(confirmed, d.addr) {
			return true
		}
	}
	return false
}

// addTested adds the refusals that the members have found with new connections.
// They replace those of the same hosts.
func (r *Report) addTested() {
	members := r.membersByName()
	for _, v := range r.Views {
		for _, p := range v.Peers {
			if m := members[p.Name]; m != nil && serious(p.Refused) {
				v.Refusals = slices.DeleteFunc(v.Refusals, func(r swim.Refusal) bool { return r.From == host(m.Addr) && r.Reason == p.Refused })
				v.addRefusal(m.Addr, p.Refused)
			}
		}
	}
}

// findNarrowConnections reports the paths on which long messages get stuck.
// Those of one member are one problem. They explain its other bad links: a
// connection delivers nothing after a long segment.
func findNarrowConnections(e *examination) {
	paths := make(narrowPaths)
	for _, v := range e.Views {
		for _, p := range v.Peers {
			if p.Narrow && e.live(p.Name) && p.Name != v.Name {
				paths.add(v.Name, p.Name, 1)
				paths.add(p.Name, v.Name, 1)
			}
		}
	}
	const next = "lower the MTU of the interfaces at both ends to that of the path, clamp the MSS of TCP there, or let ICMP pass"
	found, narrow := 0, make(map[string]bool)
	for _, name := range byCount(paths) {
		others, _ := paths.take(name)
		if len(others) == 0 {
			continue
		}
		peers := list(others)
		if narrow[name] = true; len(others) > 1 {
			peers = "each of " + peers
		} else {
			narrow[others[0]] = true
		}
		if found++; found <= maxAlike {
			e.find("MTU", fmt.Sprintf("long messages between %s and %s get stuck, while short ones pass", name, peers),
				next, append([]string{name}, others...)...)
		}
	}
	maps.Copy(e.explained, narrow)
	e.dropLinks(narrow)
}

// unexplainedStreams is like blockedStreams, without the paths that have another
// finding.
func (e *examination) unexplainedStreams() map[string][]string {
	by := e.blockedStreams()
	for name := range by {
		by[name] = slices.DeleteFunc(by[name], func(reporter string) bool {
			return e.explained[name] || e.explained[reporter] || e.members[name] != nil && e.refusers[e.addr(name)][reporter]
		})
		if len(by[name]) == 0 {
			delete(by, name)
		}
	}
	return by
}
