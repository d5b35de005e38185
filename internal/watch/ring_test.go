package watch_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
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

// Few changes concern the successors of a node, and only those make it read all
// members. It still watches the members that it would find by reading them all.
func TestFarChangesReadNoMembers(t *testing.T) {
	const size, changes = 200, 200
	b := newBench(t, size)
	b.members.scans = 0
	for i := range changes {
		m := member(fmt.Sprint("new", i), i)
		if i%2 == 0 {
			m = b.members.all[1+i]
			m.State = wire.Left
		}
		b.change(m)
		b.pass(2 * time.Second)
		b.wantSuccessors()
	}
	if b.members.scans > changes/5 {
		t.Errorf("%d changes among %d members read all of them %d times", changes, size, b.members.scans)
	}
}

// A private change moves no watch by itself, but the next change of any member
// takes it into account.
func TestPrivateChangeIsFollowedLater(t *testing.T) {
	b := newBench(t, 50)
	ring := b.ring()
	next, last := ring[0], ring[len(ring)-1]
	b.members.all[slices.Index(b.members.all, next)].State = wire.Failed
	b.m.NoteChange(next.Name)
	last.State = wire.Left
	b.change(last)
	b.pass(2 * time.Second)
	b.wantSuccessors()
}

// A node that has left ends its watches at the next change of any member.
func TestDepartedNodeWatchesNothing(t *testing.T) {
	b := newBench(t, 50)
	b.members.all[0].State = wire.Left
	last := b.ring()[49]
	last.State = wire.Left
	b.change(last)
	b.pass(2 * time.Second)
	if got := b.m.Stats().Watches; got != 0 {
		t.Errorf("%d watches", got)
	}
}

// A change of a role is followed without a change of any member.
func TestChangedRoleIsFollowed(t *testing.T) {
	absent := ""
	b := newBench(t, 9, func(c *watch.Config) {
		c.Role = func(m wire.Member) protocol.Role {
			if m.Name == absent {
				return protocol.Absent
			}
			return protocol.Watcher
		}
	})
	ring := b.ring()
	absent = ring[0].Name
	b.m.RingChanged(b.now)
	if b.pass(2 * time.Second); b.ids[ring[3].Name] == 0 {
		t.Errorf("it watches %v, and not %s", b.ids, ring[3].Name)
	}
}

// ring returns the other live members, the next successor first.
func (b *bench) ring() []wire.Member {
	far := func(m wire.Member) uint64 { return protocol.Position(m.Name) - protocol.Position("self") }
	live := b.members.Peers(nil, len(b.members.all))
	slices.SortFunc(live, func(x, y wire.Member) int { return cmp.Compare(far(x), far(y)) })
	return live
}

func (b *bench) wantSuccessors() {
	b.t.Helper()
	for _, m := range b.ring()[:3] {
		if b.ids[m.Name] == 0 || b.m.Stats().Watches != 3 {
			b.t.Fatalf("%d watches, want 3 with one of %s", b.m.Stats().Watches, m.Name)
		}
	}
}
