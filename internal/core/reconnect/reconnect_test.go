package reconnect_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// Two halves that have declared each other failed merge as soon as they can
// reach each other, after any time, and no reachable member is declared failed
// meanwhile.
func TestHalvesMergeByThemselves(t *testing.T) {
	testenv.Long(t)
	for _, apart := range []time.Duration{30 * time.Second, 10 * time.Minute, 50 * time.Minute} {
		for _, streams := range []bool{true, false} {
			s := sim.New(uint64(apart))
			s.Net.Streams = streams
			coretest.ClusterOf(t, s, 16)
			half := []string{"n0", "n3", "n4", "n7", "n9", "n10", "n12"}
			s.Net.Partition(half)
			s.Run(s.Now() + apart)
			if n := s.Node("n0").M.Len(); n != len(half) {
				t.Fatalf("after %v apart n0 sees %d, want its half of %d", apart, n, len(half))
			}
			s.OnEvent = func(n *sim.Node, e *step.Event) {
				if e.Kind == step.Changed && e.After.State == wire.Failed && protocol.Live(e.Before.State) {
					t.Errorf("%s declares %s failed while they merge", n.Name, e.After.Name)
				}
			}
			s.Net.Heal()
			begin := s.Now()
			if !s.RunUntil(begin+time.Minute, func() bool { return sim.Disagreement(s) == "" }) {
				t.Errorf("a minute after %v apart, streams %v: %s", apart, streams, sim.Disagreement(s))
			}
		}
	}
}

// From time to time one failed member gets a ping with its failure. Members
// that left get none.
func TestFailedMembersAreAskedAfter(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d", "e")
	if retries := b.Until(b.Now + 10*time.Minute); len(coretest.Of(protocol.Ping, coretest.Plain(retries))) != 0 {
		t.Fatalf("nobody failed, and %v", coretest.Describe(coretest.Plain(retries)))
	}
	b.Gossip("b", coretest.Update("c", 0, wire.Failed, "b"), coretest.Update("d", 0, wire.Failed, "b"), coretest.Update("e", 1, wire.Left, ""))
	asked := map[string]int{}
	begin := b.Now
	for _, s := range b.Until(begin + 20*time.Minute) {
		if s.Msg.Kind != protocol.Ping {
			continue
		}
		asked[s.Msg.Target]++
		if u := s.Msg.Updates; len(u) == 0 || u[0].Name != s.Msg.Target || u[0].State != wire.Failed {
			t.Errorf("%s is not told: %+v", s.Msg.Target, u)
		}
	}
	// every 10 s
	if n := asked["c"] + asked["d"]; n < 96 || n > 160 || asked["c"] < 20 || asked["d"] < 20 || len(asked) != 2 {
		t.Errorf("pinged in 20 minutes: %v", asked)
	}
	if got := b.M.Stats().Retries; got != uint64(asked["c"]+asked["d"]) {
		t.Errorf("%d counted", got)
	}
	b.M.Leave(b.Now)
	b.Collect()
	for _, s := range b.Until(b.Now + time.Minute) {
		if s.To == coretest.Addr("c") || s.To == coretest.Addr("d") {
			t.Errorf("%v to %s after we left", protocol.KindName(s.Msg.Kind), s.To)
		}
	}
}
