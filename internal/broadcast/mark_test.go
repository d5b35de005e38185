package broadcast_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// Members that lack broadcasts of several origins have other marks than those
// that have all, also if they lack as many of one origin as of another one.
func TestMarksDiffer(t *testing.T) {
	seen := map[uint32][2]int{}
	for i := range 40 {
		b := newBench(t)
		b.meet("b", "c")
		for seq := range i {
			b.push("b", spoken("b", uint64(seq+1)))
		}
		for j := range 40 {
			if other, ok := seen[b.m.Mark()]; ok {
				t.Errorf("with %d and %d broadcasts the mark is the same as with %v", i, j, other)
			}
			seen[b.m.Mark()] = [2]int{i, j}
			b.push("c", spoken("c", uint64(j+1)))
		}
	}
}

// markOf returns the mark of a node that has the first broadcast of some members.
func markOf(t *testing.T, origins ...string) uint32 {
	b := newBench(t)
	b.meet(origins...)
	for _, name := range origins {
		b.push(name, spoken(name, 1))
	}
	return b.m.Mark()
}

// listed returns the number of lists that have an origin.
func listed(all []sent, origin string) (n int) {
	for _, p := range all {
		if p.Msg.Kind == protocol.Fetch && slices.ContainsFunc(p.Msg.Broadcasts, func(b wire.Broadcast) bool { return b.Origin == origin }) {
			n++
		}
	}
	return n
}

// A mark causes a list of all origins if a broadcast is lost, but not if it is on
// its way to either node.
func TestMarksOfBroadcastsOnTheirWay(t *testing.T) {
	for has, lists := range map[string]int{
		"old":                   0,
		"old before2":           0,
		"old before1 after2":    0,
		"old after1 after2":     0,
		"before1 before2":       1,
		"old before1 elsewhere": 1,
	} {
		b := newBench(t)
		b.meet("old", "before1", "before2", "after1", "after2", "elsewhere")
		hear := func(name string, wait time.Duration) {
			b.push(name, spoken(name, 1))
			b.until(b.now + wait)
		}
		hear("old", time.Second)
		hear("before1", 10*time.Millisecond)
		hear("before2", 10*time.Millisecond)
		b.compareMark("old", markOf(t, strings.Fields(has)...))
		if len(b.packets) > 0 {
			t.Errorf("a member with %s gets a list at once", has)
		}
		hear("after1", 10*time.Millisecond)
		hear("after2", 10*time.Millisecond)
		if got := listed(b.until(b.now+time.Second), "old"); got != lists {
			t.Errorf("a member with %s gets %d lists of all origins, want %d", has, got, lists)
		}
	}
}

// While broadcasts flow, each is in two lists, also once earlier ones expire.
// One that the pushes have missed is in more.
func TestBroadcastsAreListedTwice(t *testing.T) {
	b := newBench(t)
	var all []sent
	for i := range 300 {
		name := fmt.Sprint("m", i)
		b.meet(name)
		kind := protocol.Broadcast
		if name == "m102" {
			kind = protocol.Fetched
		}
		b.receive(name, wire.Message{Kind: kind, Broadcasts: []wire.Broadcast{spoken(name, 1)}})
		all = append(all, b.until(b.now+50*time.Millisecond)...)
	}
	for name, want := range map[string]int{"m21": 2, "m102": 10, "m250": 2} {
		if got := listed(all, name); got != want {
			t.Errorf("%s is in %d lists, want %d", name, got, want)
		}
	}
}

// Each member broadcasts 100 bytes once in 10 s. Lists cost little, and yet
// broadcasts whose pushes were all lost arrive while further ones flow.
func TestListsAreATenthOfTheBytes(t *testing.T) {
	testenv.Slow(t)
	testenv.Sequential(t)
	for _, size := range []int{100, 300}[:testenv.Rounds(1, 2)] {
		s := sim.New(1)
		s.Broadcasts = broadcast.DefaultLimits()
		for i := range size {
			s.Start(fmt.Sprintf("web-7d9f8b6c5d-%05d", i))
		}
		s.Introduce(s.Nodes())
		s.Run(5 * time.Second)
		var lists, all, delivered int
		s.OnPacket = func(_ *sim.Node, p *step.Packet) {
			bytes := codec.Msgpack{}.Size(p.Msg)
			if all += bytes; p.Msg.Kind == protocol.Fetch {
				lists += bytes
			}
		}
		s.OnBroadcast = func(_ *sim.Node, d *broadcast.Delivery) {
			if d.Missed == 0 {
				delivered++
			}
		}
		flow := func(nodes []*sim.Node) {
			for _, n := range nodes {
				s.Broadcast(n, "chat", "", make([]byte, 100))
				s.Run(s.Now() + 10*time.Second/time.Duration(size))
			}
		}
		flow(s.Nodes())
		flow(s.Nodes())
		if t.Logf("%d members: %d of %d bytes", size, lists, all); 10*lists > all {
			t.Errorf("%d members: lists are %d %% of the bytes, want at most 10", size, 100*lists/all)
		}
		s.Net.Loss = 1
		flow(s.Nodes()[:size/20])
		s.Net.Loss = 0
		flow(s.Nodes()[size/20:])
		s.Run(s.Now() + time.Second)
		if want := 3 * size * (size - 1); delivered != want {
			t.Errorf("%d members: %d deliveries, want %d", size, delivered, want)
		}
	}
}
