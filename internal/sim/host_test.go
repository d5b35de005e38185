package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

func TestHostDelaysAndDrops(t *testing.T) {
	const ms = time.Millisecond
	h := &Host{MessageTime: ms, ByteTime: time.Microsecond, LinkRate: 25_000}
	for i, want := range []struct {
		stream, sent bool
		delay        time.Duration
	}{
		{true, true, 46 * ms},  // 6 ms of work, and 40 on the link
		{false, true, 48 * ms}, // it overtakes the stream
		{false, true, 88 * ms},
		{false, false, 0}, // the queue is full
		{true, true, 166 * ms},
	} {
		if delay, sent := h.send(0, 1000, want.stream); delay != want.delay || sent != want.sent {
			t.Errorf("message %d: sent %v after %v, want %+v", i, sent, delay, want)
		}
	}
}

// Two nodes with a message each: the second has to wait for the first.
func TestNodesTakeTurnsOnAHost(t *testing.T) {
	s, host := New(1), &Host{MessageTime: 10 * time.Millisecond}
	cluster(s, 3)
	s.Run(20 * time.Second)
	s.nodes[1].Host, s.nodes[2].Host = host, host
	var known []time.Duration
	s.OnEvent = func(n *Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.Meta == "new" {
			known = append(known, s.now)
		}
	}
	s.SetMeta(s.nodes[0], "new")
	s.Run(21 * time.Second)
	if len(known) != 2 || known[1]-known[0] < host.MessageTime {
		t.Errorf("they hear of it at %v", known)
	}
}

// All nodes join at once on two processors, where one turn of each takes seconds.
// So each node finds that it was paused, and calls the roll. Without a budget
// those calls keep the turns that long, and the storm never ends.
func TestStormEnds(t *testing.T) {
	testenv.Slow(t)
	testenv.Sequential(t)
	for _, storm := range testenv.Sample([]struct {
		nodes, slowdown, free int // every free-th node has a host of its own
		within                time.Duration
	}{
		{256, 24, 0, 250 * time.Second},
		{256, 10, 4, 250 * time.Second},
		{1024, 1, 0, time.Minute},
	}) {
		if storm.nodes > 256 && !testenv.All() {
			continue
		}
		newHost := func(slowdown int) *Host {
			return &Host{MessageTime: time.Duration(slowdown) * 25 * time.Microsecond, ByteTime: time.Duration(slowdown) * 20, LinkRate: 125e6}
		}
		s, shared := New(1), []*Host{newHost(storm.slowdown), newHost(storm.slowdown)}
		s.SocketBytes, s.Net.StreamTime = 128<<10, StreamTime
		s.Configure = func(n *Node, cfg *core.Config) { cfg.Meta = fmt.Sprintf("%064d", n.number) }
		failures := 0
		s.OnEvent = func(_ *Node, e *step.Event) {
			if e.Kind == step.Changed && protocol.Live(e.Before.State) && e.After.State == wire.Failed {
				failures++
			}
		}
		seekers := Seek(s, "web-7d9f8b6c5d-00000")
		for i := range storm.nodes {
			n := s.Start(fmt.Sprintf("web-7d9f8b6c5d-%05d", i))
			if n.Host = shared[i/4%2]; storm.free > 0 && i%storm.free == storm.free-1 {
				n.Host = newHost(1)
			}
			seekers.Start(n)
		}
		for s.Run(time.Second); Disagreement(s) != "" && s.now < storm.within; {
			s.Run(s.now + time.Second)
		}
		t.Logf("%+v: calm after %v", storm, s.now)
		if difference := Disagreement(s); difference != "" || failures > 0 {
			t.Errorf("%+v: %d false failures; after %v: %s", storm, failures, s.now, difference)
		}
	}
}

// The end of a cut brings accusations of all members of each side: by gossip if
// it was short, and in member lists if it was long.
func TestHealingSuspectsFewOfTheOwnSide(t *testing.T) {
	testenv.Slow(t)
	testenv.Sequential(t)
	const size = 200
	for _, cut := range []time.Duration{4 * time.Second, 30 * time.Second} {
		s := New(1)
		var side []string
		for i := range size {
			if n := s.Start(fmt.Sprint("n", i)); i%2 == 0 {
				side = append(side, n.Name)
			}
		}
		s.Introduce(s.nodes)
		s.Run(30 * time.Second)
		s.Net.Partition(side)
		s.Run(s.now + cut)
		s.Net.Heal()
		accused := map[wire.State]int{}
		s.OnEvent = func(n *Node, e *step.Event) {
			if e.Kind == step.Changed && e.After.State != e.Before.State && s.Node(e.After.Name).number%2 == n.number%2 {
				accused[e.After.State]++
			}
		}
		s.Run(s.now + 20*time.Second)
		t.Logf("a cut of %v: %v", cut, accused)
		if difference := Disagreement(s); difference != "" || accused[wire.Suspect] > 2*size || accused[wire.Failed] > 0 {
			t.Errorf("a cut of %v: %d nodes report of their own side %v; %s", cut, size, accused, difference)
		}
	}
}
