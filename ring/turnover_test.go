package ring

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// agreed returns the ring, which has to be the same on all running nodes.
func (g *graceful) agreed() (s *Snapshot) {
	g.t.Helper()
	for i, node := range g.Nodes {
		if slices.Contains(g.Running(), node) {
			own := g.rings[i].Snapshot()
			if s != nil && !s.sameKeys(own) {
				g.t.Fatalf("node %d has the ring %s, and another one %s", i, names(own.members), names(s.members))
			}
			s = own
		}
	}
	return s
}

func (g *graceful) wantOwners() {
	g.t.Helper()
	s := g.agreed()
	if slices.ContainsFunc(keys(500), func(key string) bool { return len(s.Owners(key, 2)) == 0 }) {
		g.t.Fatalf("a key has no owner among %v", s.members)
	}
}

// leave lets the nodes from first on depart at the same time.
func (g *graceful) leave(first, n int) {
	var leaving sync.WaitGroup
	for _, node := range g.Nodes[first : first+n] {
		leaving.Go(func() { node.Leave(g.t.Context()) })
	}
	leaving.Wait()
	for i := range n {
		g.Kill(first + i)
	}
}

func (g *graceful) grow(n int) {
	for range n {
		g.Start(g.configure)
		time.Sleep(10 * time.Millisecond)
	}
}

// crash runs tasks under new names for a time, and waits until they have failed.
func (g *graceful) crash(tasks int, life time.Duration) {
	g.grow(tasks)
	time.Sleep(life)
	for i := range tasks {
		g.Kill(len(g.Nodes) - 1 - i)
	}
	g.AwaitMembers()
	time.Sleep(2 * time.Second)
}

func TestCrashLoopTakesNoKeys(t *testing.T) {
	for _, tasks := range []int{1, 2} {
		for _, life := range []time.Duration{200 * time.Millisecond, 10 * time.Second} {
			t.Run(fmt.Sprint(tasks, "/", life), func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					g := newGraceful(t, 4)
					want := names(g.agreed().members)
					g.crash(tasks, life) // this may still be a restart
					for turn := range 8 {
						if turn == 5 { // a lasting member has its grace all the same
							g.leave(1, 1)
						}
						g.crash(tasks, life)
						if got := names(g.agreed().members); got != want {
							t.Fatalf("turn %d: the ring has %s", turn, got)
						}
					}
					g.grow(1)
					time.Sleep(2 * time.Second)
					g.wantOwners()
					if peer, _ := g.Nodes[0].Peer("node-4"); peer.State != swim.Failed {
						t.Errorf("users see the first task as %+v", peer)
					}
				})
			})
		}
	}
}

func TestRolloutLeavesEachKeyAnOwner(t *testing.T) {
	for _, batch := range []int{1, 2, 6} {
		for _, order := range []string{"start first", "leave first"} {
			if batch == 6 && order == "leave first" {
				continue
			}
			t.Run(fmt.Sprint(order, "/", batch), func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					g := newGraceful(t, 6)
					for old := 0; old < 12; old += batch { // two rollouts
						if order == "start first" {
							g.grow(batch)
							time.Sleep(time.Second)
						}
						g.leave(old, batch)
						time.Sleep(2 * time.Second)
						if batch == 1 {
							g.wantOwners()
						}
						if order == "leave first" {
							g.grow(batch)
							time.Sleep(2 * time.Second)
						}
						g.wantOwners()
					}
				})
			})
		}
	}
}

// Young processes under old names replace no member, also for a node that has
// itself just started.
func TestRestartsInBatchesKeepTheirGraces(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		g := newGraceful(t, 9)
		want := names(g.agreed().members)
		for first := 0; first < 18; first += 3 {
			g.leave(first, 3)
			for i := range 3 {
				time.Sleep(2 * time.Second)
				if got := names(g.agreed().members); got != want {
					t.Fatalf("before restart %d, the ring has %s", first+i, got)
				}
				g.restart(fmt.Sprint("node-", (first+i)%9))
			}
			g.AwaitMembers()
		}
	})
}

// Growth before a failure replaces no member. Later, a name replaces only one.
func TestEachNewNameEndsOneGrace(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		g := newGraceful(t, 5)
		g.grow(3)
		time.Sleep(5 * time.Second)
		for i := range 3 {
			g.Kill(i)
		}
		g.AwaitMembers()
		for joined := range 4 {
			time.Sleep(3 * time.Second)
			if s := g.agreed(); len(s.members) != 8 {
				t.Fatalf("after %d joins, the ring has %s", joined, names(s.members))
			}
			g.grow(1)
		}
	})
}

func TestJoinEndsNoGraceInAnotherZone(t *testing.T) {
	members := []swim.Member{{Name: "a1", Meta: "a/w"}, {Name: "a2", Meta: "a/w"}}
	options := zoned
	options.Grace = grace
	turnover, now := newPlaces(nil, &options).turnover, time.Now()
	turnover.note(members, 0, now)
	turnover.informed = true
	members[0].State, members[1].State = swim.Failed, swim.Failed
	for _, zone := range []string{"b", "a"} {
		members = append(members, swim.Member{Name: zone + "3", Meta: zone + "/w"})
		turnover.note(members, 0, now)
		turnover.pair([]swim.Peer{{Member: members[0]}, {Member: members[1]}}, nil, now)
		if turnover.ended("a1") != (zone == "a") || turnover.ended("a2") {
			t.Errorf("after a join in zone %s, the graces have ended: %v, %v", zone, turnover.ended("a1"), turnover.ended("a2"))
		}
	}
}
