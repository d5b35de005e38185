package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
)

// newsReaches changes the metadata of members one after another, and returns the longest
// time until all know a change.
func newsReaches(t *testing.T, s *Sim, changes int, every time.Duration) (worst time.Duration, late int) {
	t.Helper()
	began, left := make(map[string]time.Duration), make(map[string]int)
	s.OnEvent = func(_ *Node, e *step.Event) {
		if e.Kind != step.Changed || e.After.Meta == e.Before.Meta || left[e.After.Meta] == 0 {
			return
		}
		if left[e.After.Meta]--; left[e.After.Meta] == 0 {
			took := s.Now() - began[e.After.Meta]
			if worst = max(worst, took); took > time.Second {
				late++
			}
		}
	}
	for i := range changes {
		meta := fmt.Sprint("v", i)
		began[meta], left[meta] = s.Now(), len(s.nodes)-1
		s.SetMeta(s.nodes[i%len(s.nodes)], meta)
		s.Run(s.Now() + every)
	}
	s.Run(s.Now() + 30*time.Second)
	for meta, n := range left {
		if n > 0 {
			t.Errorf("%d members never hear of %s", n, meta)
		}
	}
	return worst, late
}

// Gossip alone nearly always reaches all nodes of a cluster of 64. A comparison of tables
// finds the changes that loss made it miss within some probes.
func TestNewsReachesAll(t *testing.T) {
	testenv.Long(t)
	for _, loss := range []float64{0, 0.05} {
		s := New(1)
		cluster(s, 64)
		s.Run(15 * time.Second)
		s.Net.Loss = loss
		if worst, late := newsReaches(t, s, 60, 5*time.Second); worst > 8*time.Second || late > 3 {
			t.Errorf("loss %v: the slowest of 60 changes takes %v, and %d more than a second", loss, worst, late)
		}
	}
}

// If all members change at once, they know that within a few seconds: while more updates
// wait than a packet holds, gossip does not wait for its interval. No member sends more
// than its limit for that.
func TestNewsOfAllAtOnce(t *testing.T) {
	testenv.Long(t)
	const size, limit = 100, 128 << 10 // see maxGossipRate in package core
	s := New(1)
	cluster(s, size)
	s.Run(15 * time.Second)
	began, most := s.now, uint64(0)
	for _, n := range s.nodes {
		s.SetMeta(n, n.Name+strings.Repeat("x", 200))
	}
	for Disagreement(s) != "" && s.now < began+time.Minute {
		before := make([]uint64, size)
		for i, n := range s.nodes {
			before[i] = n.Sent.BytesByKind[protocol.Gossip]
		}
		s.Run(s.now + 500*time.Millisecond)
		for i, n := range s.nodes {
			most = max(most, n.Sent.BytesByKind[protocol.Gossip]-before[i])
		}
	}
	t.Logf("known to all after %v, with at most %d bytes a second", s.now-began, 2*most)
	if s.now-began > 3*time.Second || 2*most > limit*11/10 {
		t.Errorf("known to all after %v, with %d bytes a second", s.now-began, 2*most)
	}
}

// Each hop of an update in a storm waits for a round. With whole intervals, some
// would take over a second among 300 members.
func TestStormWaitsHalfAnInterval(t *testing.T) {
	testenv.Slow(t)
	testenv.Sequential(t)
	s := New(1)
	cluster(s, 100)
	s.Run(15 * time.Second)
	if worst, _ := newsReaches(t, s, 100, 100*time.Millisecond); worst > 500*time.Millisecond {
		t.Errorf("the slowest of ten changes a second takes %v", worst)
	}
}
