package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// The end of a process concerns that process alone, and only a node that hears
// others reports it.
func TestEndedProcessHasFailed(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(b *bench)
		epoch   uint64
		want    wire.State
	}{
		"ended":           {func(*bench) {}, 1, wire.Failed},
		"another process": {func(*bench) {}, 2, wire.Alive},
		"has left":        {func(b *bench) { b.gossip("b", claim("b", 0, wire.Left, "")) }, 1, wire.Left},
		"this node left":  {func(b *bench) { b.m.Leave(b.now) }, 1, wire.Alive},
		"isolated":        {func(b *bench) { b.until(20 * time.Second) }, 1, wire.Suspect},
	} {
		b := newBench(t)
		b.meet("b", "c", "d")
		c.prepare(b)
		b.m.Ended(b.now, "b", c.epoch)
		if got, _ := b.m.Member("b"); got.State != c.want {
			t.Errorf("%s: the member is %v, want %v", name, got.State, c.want)
		}
		if events := b.m.Events(); c.want == wire.Failed && (len(events) != 1 || events[0].Reason != protocol.ProcessEnded || events[0].By != "self") {
			t.Errorf("%s: %+v", name, events)
		}
	}
}

// The last member tells only its own user that the others have ended, and takes
// that back for each one that answers.
func TestEndOfAllOthersIsPrivate(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.m.EndedUnseen(b.now, "b", 1)
	if len(b.m.Events()) != 0 || b.m.Isolated() {
		t.Fatalf("one of two has ended: isolated %v, %+v", b.m.Isolated(), b.m.Events())
	}
	b.m.EndedUnseen(b.now, "c", 1)
	events := b.m.Events()
	if len(events) != 5 || events[0].Kind != step.Isolated || !events[4].Private || events[4].After.State != wire.Failed || events[4].Reason != protocol.PortClosed {
		t.Errorf("%+v", events)
	}
	if b.m.Len() != 1 || b.news.Len() != 0 {
		t.Errorf("%d live members, %d updates for others", b.m.Len(), b.news.Len())
	}
	b.until(b.now + 3*time.Second)
	if !b.m.Isolated() || b.m.Len() != 1 {
		t.Errorf("later: isolated %v, %d live members", b.m.Isolated(), b.m.Len())
	}
	for i, name := range []string{"b", "c"} {
		b.answer(name)
		b.until(b.now + time.Second)
		if b.m.Isolated() || b.m.Len() != i+2 {
			t.Errorf("after an answer of %s: isolated %v, %d live members", name, b.m.Isolated(), b.m.Len())
		}
	}
}

// All members know of a crash within a fraction of a second. One that gossip
// misses would need ten.
func TestNewsOfACrashReachesAll(t *testing.T) {
	testenv.Slow(t)
	const size, crashes = 128, 60
	s := sim.New(1)
	clusterOf(t, s, size+crashes)
	for range crashes {
		nodes := s.Nodes()[:size+crashes]
		gone := nodes[s.Rand().IntN(len(nodes))]
		for !gone.Up() {
			gone = nodes[s.Rand().IntN(len(nodes))]
		}
		s.Crash(gone)
		told := 0
		for _, n := range nodes {
			if n.Up() && told < 2 {
				s.Ended(n, gone)
				told++
			}
		}
		s.Run(s.Now() + 300*time.Millisecond)
		for _, n := range nodes {
			if !n.Up() {
				continue
			}
			if m, _ := n.M.Member(gone.Name); m.State != wire.Failed {
				t.Errorf("%s has not heard of %s", n.Name, gone.Name)
			}
		}
		s.Run(s.Now() + 2*time.Second)
	}
}
