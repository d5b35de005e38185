package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// A node declares no member failed unless packets arrive.

// A node without packets since the last call declares no member failed, and
// repeats the call. After the first packet it sends one more, because the
// suspect may have been unreachable too, and then the member fails.
func TestVerdictNeedsInput(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet("b", "c", "d", "e")
	b.gossip("c", claim("b", 3, wire.Suspect, "c"), claim("b", 3, wire.Suspect, "d"))
	calls := of(protocol.PingReq, plain(b.until(10*time.Minute)))
	b.want("b", wire.Suspect, 3)
	postponed := b.m.Stats().VerdictsPostponed
	if postponed < 100 || uint64(len(calls)) != postponed {
		t.Errorf("%d verdicts postponed, %d relays asked", postponed, len(calls))
	}
	b.gossip("d")
	again := b.next(protocol.PingReq)
	b.gossip("d")
	b.until(again.at + 499*time.Millisecond)
	b.want("b", wire.Suspect, 3)
	b.gossip("d")
	b.until(again.at + 500*time.Millisecond)
	b.want("b", wire.Failed, 3)
}

// An isolated node declares the members failed to its own users only. When
// packets arrive again, it accepts the refutations.
func TestCutOffNodeBuriesNobody(t *testing.T) {
	testenv.Long(t)
	s := sim.New(4)
	buried := 0
	s.OnEvent = func(n *sim.Node, e *core.Event) {
		if n.Name == "n3" && e.After.State == wire.Failed && !e.Private {
			buried++
		}
	}
	clusterOf(t, s, 12)
	s.Net.Partition([]string{"n3"})
	n := s.Node("n3")
	s.Run(s.Now() + time.Hour)
	if buried > 0 || n.M.Len() != 1 || n.M.Stats().VerdictsPostponed < 500 {
		t.Errorf("after an hour %d are buried, want 0, and %d live, want 1; %d verdicts postponed",
			buried, n.M.Len(), n.M.Stats().VerdictsPostponed)
	}
	if m, _ := s.Node("n0").M.Member("n3"); m.State != wire.Failed {
		t.Errorf("the others hold it for %v", m.State)
	}
	s.Net.Heal()
	if !s.RunUntil(s.Now()+2*time.Minute, func() bool { return sim.Disagreement(s) == "" }) || buried > 0 {
		t.Errorf("back again: %s; %d are buried", sim.Disagreement(s), buried)
	}
}

// A node that was paused since its last call repeats it, because the response
// may be lost even if packets arrive now. Either the node reports the pause, or
// late timers show it.
func TestVerdictOfWhoStoodStillWaits(t *testing.T) {
	for what, test := range map[string]struct {
		late  time.Duration
		told  bool
		waits bool
	}{
		"in time":   {0, false, false},
		"hardly so": {100 * time.Millisecond, false, false},
		"late":      {125 * time.Millisecond, false, true},
		"very late": {time.Minute, false, true},
		"told":      {0, true, true},
	} {
		b := newBench(t, noProbes)
		b.meet("b", "c", "d", "e")
		b.gossip("c", claim("b", 3, wire.Suspect, "c"), claim("b", 3, wire.Suspect, "d"))
		call := b.lastCall("b")
		b.until(call.at + 300*time.Millisecond)
		if test.told {
			b.m.Resumed(b.now, time.Second)
		}
		b.gossip("d")
		b.now = call.at + 500*time.Millisecond + test.late
		b.m.Tick(b.now)
		b.collect()
		if waits := b.state("b") == wire.Suspect; waits != test.waits || b.m.Stats().VerdictsPostponed > 0 != test.waits {
			t.Errorf("%s: waits %v, want %v; %d postponed", what, waits, test.waits, b.m.Stats().VerdictsPostponed)
		}
		if test.waits {
			b.gossip("d")
			b.among("d", b.now+500*time.Millisecond)
			b.want("b", wire.Failed, 3)
		}
	}
}
