package reconnect_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// survivor returns one of the live members, which lists the failed members from
// first up to, but without, end.
func survivor(t testing.TB, self, live, first, end int, interval time.Duration) *coretest.Bench {
	b := coretest.New(t, coretest.NoProbes, func(c *core.Config) {
		c.Name, c.ReconnectInterval = fmt.Sprint("live", self), interval
		c.GossipInterval, c.SyncInterval = 0, 0
	})
	var updates []wire.Update
	for i := range live {
		if i != self {
			updates = append(updates, coretest.Update(fmt.Sprint("live", i), 0, wire.Alive, ""))
		}
	}
	for i := first; i < end; i++ {
		updates = append(updates, coretest.Update(fmt.Sprint("dead", i), 0, wire.Failed, ""))
	}
	b.Gossip("witness", updates...)
	return b
}

// pinged has the members that got a ping, and the paths of those pings.
type pinged map[string]map[bool]bool

func (p pinged) watch(b *coretest.Bench, d time.Duration) {
	for _, ping := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(b.Now+d))) {
		if p[ping.Msg.Target] == nil {
			p[ping.Msg.Target] = map[bool]bool{}
		}
		p[ping.Msg.Target][ping.Stream] = true
	}
}

// Each failed member gets a ping within the stated number of intervals, and
// both a packet and a stream within twice as many.
func TestEachFailedMemberIsPingedInTime(t *testing.T) {
	for name, c := range map[string]struct{ live, searching, failed, intervals int }{
		"one node finds few":      {5, 1, 30, 3},
		"one node finds 40":       {5, 1, 40, 4},
		"one node finds more":     {30, 1, 41, 41},
		"shares":                  {10, 10, 150, 3},
		"shares beyond the limit": {3, 3, 210, 9},
		"shares and wide guesses": {3, 3, 300, 19},
		"a large cluster":         {66, 66, 10, 3},
		"alone":                   {1, 1, 300, 3},
		"alone beyond the limit":  {1, 1, 500, 5},
	} {
		for _, interval := range []time.Duration{time.Second, 10 * time.Second} {
			once, twice := pinged{}, pinged{}
			pass := time.Duration(c.intervals) * interval
			for i := range c.searching {
				b := survivor(t, i, c.live, -i%3, c.failed, interval) // the lists differ
				b.Until(b.Now + 2*interval)
				twice.watch(b, 2*pass)
				once.watch(b, pass)
			}
			for i := range c.failed {
				dead := fmt.Sprint("dead", i)
				if len(once[dead]) == 0 || len(twice[dead]) != 2 {
					t.Errorf("%s, every %v: %s has the paths %v in one pass and %v in two", name, interval, dead, once[dead], twice[dead])
					break
				}
			}
		}
	}
}

// The last node of a cluster has failed its members only locally.
func TestLoneSurvivorPingsAllMembers(t *testing.T) {
	b := coretest.New(t)
	b.Meet(coretest.Numbered(200)...)
	b.Until(b.Now + 2*time.Minute)
	got := pinged{}
	got.watch(b, 30*time.Second)
	if len(got) != 200 {
		t.Errorf("%d of 200 members got a ping in 30 s", len(got))
	}
}

// BenchmarkRound measures one interval among 10,000 members.
func BenchmarkRound(b *testing.B) {
	const interval = time.Millisecond // so that no member is forgotten
	for _, failed := range []int{1, 5000, 9990} {
		b.Run(fmt.Sprint("failed=", failed), func(b *testing.B) {
			node := survivor(b, 0, 10000-failed, 0, failed, interval)
			for b.Loop() {
				node.Now += interval
				for node.M.Deadline() <= node.Now {
					node.M.Tick(node.M.Deadline())
				}
			}
		})
	}
}

func TestReturnsDoNotSlowTheSearch(t *testing.T) {
	b := survivor(t, 0, 20, 0, 30, 10*time.Second)
	got := pinged{}
	for range 44 {
		got.watch(b, time.Second)
		for name := range got {
			b.Answer(name, coretest.Update(name, 1, wire.Alive, ""))
		}
	}
	if b.M.Len() != 50 {
		t.Errorf("%d of 50 members are live", b.M.Len())
	}
}

// The holder of an address would only drop the pings, after a handshake.
func TestSearchWaitsWhileAnAddressIsTaken(t *testing.T) {
	for _, end := range []wire.State{wire.Suspect, wire.Failed, wire.Left} {
		b := survivor(t, 0, 3, 0, 0, time.Second)
		there, here := coretest.Update("there", 0, wire.Failed, ""), coretest.Update("here", 0, wire.Failed, "")
		there.Addr, here.Addr = coretest.Addr("live1"), b.M.Local().Addr
		b.Gossip("witness", there, here)
		got := pinged{}
		got.watch(b, 10*time.Second)
		if len(got) > 0 {
			t.Fatalf("pings to the addresses of alive members: %v", got)
		}

		b.Gossip("witness", coretest.Update("live1", 0, end, "live2"))
		got.watch(b, 3*time.Second)
		if got["there"] == nil {
			t.Errorf("no ping, although the holder of the address is %v", end)
		}
	}
}

// A firewall may drop either packets or streams.
func TestGuessesUseBothPaths(t *testing.T) {
	b := survivor(t, 0, 2, 0, 140, time.Second)
	latest := coretest.Update("latest", 0, wire.Failed, "")
	b.Until(b.Now + time.Second)
	b.Gossip("witness", latest)
	pings := map[bool]int{}
	for _, ping := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(b.Now+100*time.Second))) {
		if ping.Msg.Target == latest.Name {
			pings[ping.Stream]++
		}
	}
	if pings[false] < 20 || pings[true] < 20 { // turns make at most 8 of each
		t.Errorf("the likeliest member got %d packets and %d streams in 100 rounds", pings[false], pings[true])
	}
}
