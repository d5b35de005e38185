package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// A node whose sends block learns nothing from the silence of the others: it suspects
// none of them, and does not take the silence for an outage, in which it would check 32
// members in each period. A quarter of the cluster stalls for 2 s, again and again.
func TestBlockedNodesAccuseNoOther(t *testing.T) {
	testenv.Long(t)
	const size, rounds = 64, 10
	s := sim.New(1)
	s.Net.Streams = true
	coretest.ClusterOf(t, s, size)
	pings := func() (count uint64) {
		for _, n := range s.Nodes() {
			count += n.Sent.ByKind[protocol.Ping]
		}
		return count
	}
	before, began := pings(), s.Now()
	stalled := s.Nodes()[:size/4]
	for range rounds {
		for _, n := range stalled {
			s.Block(n)
		}
		s.Run(s.Now() + 2*time.Second)
		for _, n := range stalled {
			s.Release(n)
		}
		s.Run(s.Now() + time.Second)
	}
	for _, n := range stalled {
		if raised := n.M.Stats().SuspicionsRaised; raised > 0 {
			t.Errorf("%s has suspected %d members", n.Name, raised)
		}
	}
	rate := float64(pings()-before) / size / (s.Now() - began).Seconds()
	t.Logf("each node sends %.2f pings a second", rate)
	if rate > 8 { // most are the sweeps of the stalled ones
		t.Errorf("each node sends %.2f pings a second", rate)
	}
}

// A single member may block the transport of a node that still receives from all
// others. Its silence counts.
func TestMemberThatBlocksTheTransportIsSuspected(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	b.M.SetBlocked(true)
	b.Among("c", b.Now+10*time.Second)
	if got := b.State("b"); got != wire.Suspect && got != wire.Failed {
		t.Errorf("b is %v after 10 s of silence", got)
	}
}
