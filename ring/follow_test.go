package ring

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// The nodes of a cluster have the same ring, while members fail, leave and
// join.
func TestFollowNodes(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 5, nil)
		rings := make([]*Ring, 5)
		for i, node := range c.Nodes {
			rings[i] = Follow(t.Context(), node, Options{})
			if got := names(rings[i].Snapshot().Members()); got != "node-0 node-1 node-2 node-3 node-4" {
				t.Errorf("a new ring has the members %q", got)
			}
		}
		agree := func(want string) {
			t.Helper()
			c.Await("the rings have "+want, func() bool {
				for i, node := range c.Nodes {
					if slices.Contains(c.Running(), node) && names(rings[i].Snapshot().Members()) != want {
						return false
					}
				}
				return true
			})
			for i := range 200 {
				key := fmt.Sprint("key-", i)
				if a, b := rings[0].Snapshot().Owners(key, 3), rings[1].Snapshot().Owners(key, 3); names(a) != names(b) {
					t.Fatalf("%q belongs to %s and to %s", key, names(a), names(b))
				}
			}
		}
		c.Kill(4)
		agree("node-0 node-1 node-2 node-3")
		if err := c.Nodes[3].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		agree("node-0 node-1 node-2")
		rings = append(rings, Follow(t.Context(), c.Start(nil), Options{}))
		agree("node-0 node-1 node-2 node-5")
	})
}

// A new ring makes one snapshot, not one for each member.
func TestFollowFillsTheRingAtOnce(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 20, nil)
		weighed := 0
		r := Follow(t.Context(), c.Nodes[0], Options{Weight: func(swim.Member) int { weighed++; return 1 }})
		s := r.Snapshot()
		synctest.Wait()
		if len(s.Members()) != 20 || weighed != 20 || r.Snapshot() != s {
			t.Errorf("%d members, whose weights were read %d times", len(s.Members()), weighed)
		}
	})
}

// The ring of a node that stops has its last members, and the channel of
// changes is closed.
func TestFollowEndsWithTheNode(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		r := Follow(t.Context(), c.Nodes[0], Options{})
		changes := r.Changes(t.Context())
		c.Kill(2)
		c.AwaitMembers()
		c.Kill(0)
		if s, ok := <-changes; !ok || names(s.Members()) != "node-0 node-1" {
			t.Errorf("the last change is %v, %v", s, ok)
		}
		if s, ok := <-changes; ok {
			t.Errorf("a change after the end: %q", names(s.Members()))
		}
		if got := names(r.Snapshot().Members()); got != "node-0 node-1" {
			t.Errorf("the ring has %q in the end", got)
		}
	})
}

func TestFollowEndsWithItsContext(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		ctx, cancel := context.WithCancel(t.Context())
		r := Follow(ctx, c.Nodes[0], Options{})
		changes := r.Changes(t.Context())
		cancel()
		if s, ok := <-changes; ok {
			t.Errorf("a change: %q", names(s.Members()))
		}
		c.Kill(2)
		c.AwaitMembers()
		if got := names(r.Snapshot().Members()); got != "node-0 node-1 node-2" {
			t.Errorf("the ring has %q after its context has ended", got)
		}
	})
}

// Only changes that move keys are reported. A member that was restarted has
// lost its own.
func TestChangesMoveKeys(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		r := Follow(t.Context(), c.Nodes[0], Options{})
		changes := r.Changes(t.Context())
		before := r.Snapshot()
		if err := c.Nodes[1].SetMeta("new"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if m := r.Snapshot().members[1]; m.Meta != "new" {
			t.Errorf("the ring has %+v", m)
		}
		select {
		case <-changes:
			t.Error("new metadata was reported as a change")
		default:
		}
		c.Kill(1)
		c.Start(func(_ int, cfg *swim.Config) { cfg.Name = "node-1" })
		after := <-changes
		moved := 0.0
		for m := range Diff(before, after, 3) {
			if moved += m.fraction(); m.To.Name != "node-1" || m.From.Name != "node-0" && m.From.Name != "node-2" {
				t.Fatalf("after a restart of node-1, keys move from %q to %q", m.From.Name, m.To.Name)
			}
		}
		if moved < 1-1e-9 || moved > 1+1e-9 {
			t.Errorf("node-1 was restarted, and gets %.3f of the keys", moved)
		}
		if got := names(after.Members()); got != "node-0 node-1 node-2" {
			t.Errorf("the ring has %q", got)
		}
	})
}

// A reader that is busy skips snapshots. It is told of a change that was undone:
// writes went to other owners meanwhile.
func TestSlowReaderOfChanges(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		r := newFake(Options{}, cluster(2)...)
		changes := r.Changes(ctx)
		want := func(members string) {
			t.Helper()
			synctest.Wait()
			select {
			case s := <-changes:
				if got := names(s.Members()); got != members {
					t.Errorf("a change to %q, want %q", got, members)
				}
			default:
				if members != "" {
					t.Errorf("no change, want one to %q", members)
				}
			}
		}
		want("")
		r.remove("node-1")
		synctest.Wait()
		r.add(swim.Member{Name: "x"})
		want("node-0 x")
		want("")
		r.remove("x")
		synctest.Wait()
		r.add(swim.Member{Name: "x"})
		want("node-0 x")
		cancel()
		if _, ok := <-changes; ok {
			t.Error("a change after the end of the context")
		}
	})
}

// The ring reads the list of members while their events wait. A member that is on
// it for that reason alone, and leaves before its event is read, is removed too.
func TestFollowRemovesMembersThatLeaveAtOnce(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 1, nil)
		r := Follow(t.Context(), c.Nodes[0], Options{Weight: func(swim.Member) int {
			time.Sleep(50 * time.Millisecond) // stands for the drawing of a large ring
			return 1
		}})
		time.Sleep(time.Second)
		for range 3 { // the ring is drawn with the first one while the others join
			c.Start(nil)
		}
		time.Sleep(60 * time.Millisecond) // it is drawn with all, and the event of the last one waits
		if err := c.Nodes[3].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if got := names(r.Snapshot().Members()); got != "node-0 node-1 node-2" {
			t.Errorf("the ring has %s", got)
		}
	})
}

// The member leaves before the goroutines of the ring have run.
func TestFollowDropsAMemberThatLeavesAtOnce(t *testing.T) {
	testenv.Sequential(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 2, nil)
		rings := make([]*Ring, 1000)
		for i := range rings {
			rings[i] = Follow(t.Context(), c.Nodes[0], Options{Weight: func(swim.Member) int { return 0 }})
		}
		if err := c.Nodes[1].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for i, r := range rings {
			if got := names(r.Snapshot().Members()); got != "node-0" {
				t.Fatalf("ring %d has %q", i, got)
			}
		}
	})
}
