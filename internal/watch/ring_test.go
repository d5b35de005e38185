package watch_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/watch"
	"github.com/swim-go/swim/wire"
)

// A node watches three others. When one fails, it watches the next one at once,
// which may have ended with it.
func TestNextMemberIsWatchedAtOnce(t *testing.T) {
	b := newBench(t, 9)
	if got := b.m.Stats().Watches; got != 3 {
		t.Fatalf("%d watches, want 3", got)
	}
	before := b.dials
	gone, _ := b.members.Peer(b.victim())
	gone.State = wire.Failed
	b.change(gone)
	b.pass(5 * time.Millisecond)
	if got := b.m.Stats().Watches; got != 3 || b.dials != before+1 {
		t.Errorf("%d watches after %d connections, want 3 after 1", got, b.dials-before)
	}
}

// The next process of a member is watched, and not the one that it replaced.
func TestRestartedMemberIsWatched(t *testing.T) {
	b := newBench(t, 3)
	name := b.victim()
	old := b.ids[name]
	next, _ := b.members.Peer(name)
	next.Epoch = 2
	b.dial = func(string) (watch.Result, uint64) { return watch.Greeted, 2 }
	b.change(next)
	b.pass(2 * time.Second)
	if b.ids[name] == old || b.m.Stats().Watches != 3 {
		t.Errorf("stream %d, before %d; %d watches", b.ids[name], old, b.m.Stats().Watches)
	}
	b.m.Ended(b.now, old, watch.FIN)
	b.react()
	if b.m.Stats().Looks != 0 {
		t.Error("the end of the old process matters")
	}
}

// A new member is watched at once, also if it closes the first stream, because it
// does not know this node yet.
func TestNewMemberIsWatchedAtOnce(t *testing.T) {
	b := newBench(t, 0)
	b.dial = func(string) (watch.Result, uint64) {
		if b.dials == 1 {
			return watch.Dropped, 0
		}
		return watch.Greeted, 1
	}
	b.change(member("new", 1))
	b.pass(100 * time.Millisecond)
	if got := b.m.Stats().Watches; got != 1 || b.dials != 2 {
		t.Errorf("%d watches after %d connections", got, b.dials)
	}
}

// A thousand members that join one after the other cause few connections.
func TestJoinsAreAwaited(t *testing.T) {
	b := newBench(t, 3)
	for i := range 1000 {
		b.change(member(string(rune('a'+i%26))+time.Duration(i).String(), 1+i%250))
		b.pass(10 * time.Millisecond)
	}
	if b.dials > 15 {
		t.Errorf("%d connections", b.dials)
	}
}

// A member with too many watches is asked less and less often.
func TestCrowdedMemberIsLeftAlone(t *testing.T) {
	b := newBench(t, 1)
	before := b.dials
	for range 600 {
		if b.m.Stats().Watches > 0 {
			b.end("m1", watch.Goodbye)
		}
		b.pass(time.Second)
	}
	if got := b.dials - before; got < 5 || got > 10 {
		t.Errorf("%d connections in ten minutes", got)
	}
}
