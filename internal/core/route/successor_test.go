package route_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// When the neighbour goes, the next member on the ring takes its place,
// whichever update arrives before the next probe.
func TestSuccessorIsTheNextOnTheRing(t *testing.T) {
	ring := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
	distance := func(name string) uint64 { return protocol.Position(name) - protocol.Position("self") }
	slices.SortFunc(ring, func(x, y string) int { return cmp.Compare(distance(x), distance(y)) })
	left, failed, suspect := coretest.Update(ring[0], 1, wire.Left, ""), coretest.Update(ring[0], 0, wire.Failed, ring[5]), coretest.Update(ring[0], 0, wire.Suspect, ring[5])
	changed, joined, refuted := coretest.Update(ring[8], 1, wire.Alive, ""), coretest.Update(ring[9], 0, wire.Alive, ""), coretest.Update(ring[0], 1, wire.Alive, "")
	for name, test := range map[string]struct {
		updates []wire.Update
		want    string
	}{
		"it leaves":                      {[]wire.Update{left}, ring[1]},
		"it leaves, and another changes": {[]wire.Update{left, changed}, ring[1]},
		"it fails, and another joins":    {[]wire.Update{failed, joined}, ring[1]},
		"it refutes a suspicion":         {[]wire.Update{suspect, changed, refuted}, ring[0]},
	} {
		b := coretest.New(t, func(c *core.Config) { c.Neighbours = true })
		b.Meet(ring[:9]...)
		b.KeepWell(5 * time.Second)
		b.Gossip(ring[5], test.updates...)
		probes := map[string]int{}
		for range 100 {
			p := b.Next(protocol.Ping)
			probes[p.Msg.Target]++
			b.Ack(p.Packet)
		}
		if probes[test.want] < 50 {
			t.Errorf("%s: %s should get every second probe: %v", name, test.want, probes)
		}
	}
	b := coretest.New(t, func(c *core.Config) { c.Neighbours, c.Selector = true, new(ringOnly) })
	b.Meet(ring[1:]...)
	for _, step := range []struct {
		update wire.Update
		want   string
	}{{changed, ring[1]}, {coretest.Update(ring[0], 0, wire.Alive, ""), ring[0]}, {suspect, ring[1]}} {
		b.Gossip(ring[5], step.update)
		p := b.Next(protocol.Ping)
		if b.Ack(p.Packet); p.Msg.Target != step.want {
			t.Errorf("after %+v, %s is probed, want %s", step.update, p.Msg.Target, step.want)
		}
	}
}

// ringOnly is a selector that leaves all probes to the ring.
type ringOnly struct{ coretest.InOrder }

func (*ringOnly) Next(*rand.Rand) (wire.Ref, bool) { return 0, false }

// The rows of members that a node has given up are still alive, but the ring
// has to lead to the member that has joined since.
func TestNewsPassesMembersThatWereGivenUp(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.RingNews = true })
	b.Meet(coretest.Numbered(60)...)
	b.Until(b.Now + 40*time.Second)
	b.Answer("new", coretest.Update("new", 0, wire.Alive, ""))
	b.Answer("new")
	b.Want("new", wire.Alive, 0)
	b.M.SetMeta(b.Now, "news")
	b.Collect()
	if to := b.Next(protocol.Gossip).To; to != coretest.Addr("new") {
		t.Errorf("the news first goes to the member %s, which was given up", to)
	}
}
