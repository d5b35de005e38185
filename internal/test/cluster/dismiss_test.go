package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// dismissing is a cluster without seeds, whose members are node-0 and so on.
type dismissing struct {
	*swimtest.Cluster
	t *testing.T
}

func dismissIn(t *testing.T, size int, test func(c dismissing)) {
	testenv.Virtual(t, func(t *testing.T) {
		c := dismissing{swimtest.NewCluster(t, size, nil), t}
		time.Sleep(10 * time.Second)
		test(c)
	})
}

func (c dismissing) name(i int) string { return c.Nodes[i].Local().Name }

// dismiss dismisses members at a node as soon as they have failed there.
func (c dismissing) dismiss(at int, members ...int) {
	c.t.Helper()
	for _, i := range members {
		c.Await("it has failed", func() bool {
			m, _ := c.Nodes[at].Member(c.name(i))
			return m.State == swim.Failed
		})
		if err := c.Nodes[at].Dismiss(c.t.Context(), c.name(i)); err != nil {
			c.t.Fatal(err)
		}
		c.want(i, swim.Left, "dismissed by "+c.name(at), at)
	}
}

// want checks the state of a member at some nodes, and a part of its reason.
func (c dismissing) want(member int, state swim.State, reason string, at ...int) {
	c.t.Helper()
	for _, i := range at {
		if p, _ := c.Nodes[i].Peer(c.name(member)); p.State != state || !strings.Contains(p.Reason, reason) {
			c.t.Errorf("node-%d lists node-%d as %v (%q), want %v (%q)", i, member, p.State, p.Reason, state, reason)
		}
	}
}

// follow returns a function for the kinds of events about a member at a node so
// far, without suspicions.
func (c dismissing) follow(member, at int) func() []swim.EventKind {
	name, kinds := c.name(member), make(chan swim.EventKind, 100)
	events := c.Nodes[at].Events(c.t.Context())
	go func() {
		for e := range events {
			if e.Member.Name == name && e.Kind != swim.EventSuspected && e.Kind != swim.EventRecovered {
				kinds <- e.Kind
			}
		}
	}()
	return func() (all []swim.EventKind) {
		for synctest.Wait(); len(kinds) > 0; {
			all = append(all, <-kinds)
		}
		return all
	}
}

func TestDismissalReachesAllMembers(t *testing.T) {
	dismissIn(t, 5, func(c dismissing) {
		events := c.follow(4, 1)
		c.Kill(4)
		time.Sleep(time.Second) // the verdict is still gossiped
		c.dismiss(0, 4)
		time.Sleep(time.Second)
		c.want(4, swim.Left, "dismissed by node-0", 1, 2, 3)
		if err := c.Nodes[1].Dismiss(c.t.Context(), "node-4"); err != nil {
			t.Errorf("the second dismissal: %v", err)
		}
		c.Start(nil)
		c.want(4, swim.Left, "dismissed by node-0", 1, 5)
		time.Sleep(10 * time.Minute)
		c.want(4, swim.Left, "dismissed by node-0", 0, 1, 2, 3, 5)
		if s := c.Nodes[2].Stats(); s.Failed != 0 || s.Left != 1 {
			t.Errorf("%d failed and %d left", s.Failed, s.Left)
		}
		if got := events(); !slices.Equal(got, []swim.EventKind{swim.EventJoined, swim.EventFailed}) {
			t.Errorf("events: %v", got)
		}
	})
}

// Comparisons leave out rows that have been failed for half an hour.
func TestDismissalReachesAbsentMembers(t *testing.T) {
	for name, failedFor := range map[string]time.Duration{"alive there": 0, "failed there": time.Minute, "failed long ago": 35 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			dismissIn(t, 5, func(c dismissing) {
				if c.Vanish(4); failedFor > 0 {
					time.Sleep(failedFor)
				}
				c.Pause(2)
				c.Network.Isolate("node-2", "node-3")
				c.dismiss(0, 4)
				time.Sleep(time.Minute)
				c.Network.Heal()
				c.Resume(2)
				time.Sleep(time.Minute)
				c.want(4, swim.Left, "dismissed by node-0", 0, 1, 2, 3)
			})
		})
	}
}

func TestSidesThatDismissEachOtherMerge(t *testing.T) {
	for name, sides := range map[string][2][]int{"halves": {{0, 1, 2}, {3, 4, 5}}, "one": {{0}, {1, 2, 3}}, "pair": {{0}, {1}}} {
		t.Run(name, func(t *testing.T) {
			a, b := sides[0], sides[1]
			size := len(a) + len(b)
			dismissIn(t, size, func(c dismissing) {
				dismissed, neighbour := b[0], b[len(b)-1]
				own, near := c.follow(dismissed, dismissed), c.follow(dismissed, neighbour)
				c.Partition(a, b)
				time.Sleep(time.Minute)
				c.dismiss(a[0], b...)
				c.dismiss(b[0], a...)
				time.Sleep(time.Second)
				if c.Nodes[a[0]].Majority(size) {
					t.Error("a dismissal gives a majority")
				}
				c.Network.Heal()
				time.Sleep(30 * time.Second)
				for i, n := range c.Nodes {
					if alive := n.Members(swim.Alive); len(alive) != size || n.Err() != nil {
						t.Errorf("node-%d lists %v; error %v", i, alive, n.Err())
					}
				}
				if got := slices.Concat(own(), near()); slices.Contains(got, swim.EventLeft) || slices.Contains(got, swim.EventFailed) {
					t.Errorf("events on its own side: %v", got)
				}

				// The dismissal does not outlast the return.
				c.Kill(dismissed)
				time.Sleep(time.Minute)
				c.want(dismissed, swim.Failed, "", a...)
			})
		})
	}
}

func TestDismissedMemberRestarts(t *testing.T) {
	for name, wait := range map[string]time.Duration{"at once": 0, "later": time.Minute} {
		t.Run(name, func(t *testing.T) {
			dismissIn(t, 4, func(c dismissing) {
				c.Kill(3)
				c.dismiss(2, 3)
				if wait > 0 {
					time.Sleep(wait)
				}
				c.Start(func(_ int, cfg *swim.Config) { cfg.Name = "node-3" })
				time.Sleep(time.Minute)
				c.want(3, swim.Alive, "", 0, 1, 2)
				c.Kill(4)
				time.Sleep(time.Minute)
				c.want(3, swim.Failed, "", 0, 1, 2)
			})
		})
	}
}

// The last member has declared the other one failed alone.
func TestLastMemberTellsANewOneOfItsDismissal(t *testing.T) {
	dismissIn(t, 2, func(c dismissing) {
		c.Kill(1)
		c.dismiss(0, 1)
		c.Start(nil)
		time.Sleep(10 * time.Second)
		c.want(1, swim.Left, "dismissed by node-0", 0, 2)
	})
}

func TestDismissRefuses(t *testing.T) {
	dismissIn(t, 3, func(c dismissing) {
		n := c.Nodes[0]
		for name, want := range map[string]string{"node-0": "this node", "node-1": "is alive", "eva": "no member", "": "no member"} {
			err := n.Dismiss(c.t.Context(), name)
			if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, swim.ErrUnknownMember) != (want == "no member") {
				t.Errorf("%q: %v, want %q", name, err, want)
			}
		}
		time.Sleep(time.Second)
		c.want(1, swim.Alive, "", 0, 2)
		_ = n.Leave(c.t.Context())
		if err := n.Dismiss(c.t.Context(), "node-1"); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("after Leave: %v", err)
		}
	})
}
