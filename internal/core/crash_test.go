package core_test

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

// The end of a process concerns that process alone, and only a node that hears
// others reports it.
func TestEndedProcessHasFailed(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(b *coretest.Bench)
		epoch   uint64
		want    wire.State
	}{
		"ended":           {func(*coretest.Bench) {}, 1, wire.Failed},
		"another process": {func(*coretest.Bench) {}, 2, wire.Alive},
		"has left":        {func(b *coretest.Bench) { b.Gossip("b", coretest.Update("b", 0, wire.Left, "")) }, 1, wire.Left},
		"this node left":  {func(b *coretest.Bench) { b.M.Leave(b.Now) }, 1, wire.Alive},
		"isolated":        {func(b *coretest.Bench) { b.Until(20 * time.Second) }, 1, wire.Suspect},
	} {
		b := coretest.New(t)
		b.Meet("b", "c", "d")
		c.prepare(b)
		b.M.Ended(b.Now, "b", c.epoch)
		if got, _ := b.M.Member("b"); got.State != c.want {
			t.Errorf("%s: the member is %v, want %v", name, got.State, c.want)
		}
		if events := b.M.Events(); c.want == wire.Failed && (len(events) != 1 || events[0].Reason != protocol.ProcessEnded || events[0].By != "self") {
			t.Errorf("%s: %+v", name, events)
		}
	}
}

// The last member tells only its own user that the others have ended, and takes
// that back for each one that answers.
func TestEndOfAllOthersIsPrivate(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	b.M.EndedUnseen(b.Now, "b", 1)
	if len(b.M.Events()) != 0 || b.M.Isolated() {
		t.Fatalf("one of two has ended: isolated %v, %+v", b.M.Isolated(), b.M.Events())
	}
	b.M.EndedUnseen(b.Now, "c", 1)
	events := b.M.Events()
	if len(events) != 5 || events[0].Kind != step.Isolated || !events[4].Private || events[4].After.State != wire.Failed || events[4].Reason != protocol.PortClosed {
		t.Errorf("%+v", events)
	}
	if b.M.Len() != 1 || b.News.Len() != 0 {
		t.Errorf("%d live members, %d updates for others", b.M.Len(), b.News.Len())
	}
	b.Until(b.Now + 3*time.Second)
	if !b.M.Isolated() || b.M.Len() != 1 {
		t.Errorf("later: isolated %v, %d live members", b.M.Isolated(), b.M.Len())
	}
	for i, name := range []string{"b", "c"} {
		b.Answer(name)
		b.Until(b.Now + time.Second)
		if b.M.Isolated() || b.M.Len() != i+2 {
			t.Errorf("after an answer of %s: isolated %v, %d live members", name, b.M.Isolated(), b.M.Len())
		}
	}
}

// All members know of a crash within a fraction of a second. One that gossip
// misses would need ten.
func TestNewsOfACrashReachesAll(t *testing.T) {
	testenv.Slow(t)
	const size, crashes = 128, 60
	s := sim.New(1)
	coretest.ClusterOf(t, s, size+crashes)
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
