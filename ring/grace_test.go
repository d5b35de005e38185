package ring

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

const grace = time.Minute

// graceful is a cluster whose nodes have rings with a grace.
type graceful struct {
	*swimtest.Cluster
	t     *testing.T
	rings []*Ring
}

func newGraceful(t *testing.T, n int) *graceful {
	g := &graceful{t: t}
	g.Cluster = swimtest.NewCluster(t, n, g.configure)
	time.Sleep(time.Second)
	return g
}

// configure starts the ring before the node joins.
func (g *graceful) configure(_ int, cfg *swim.Config) {
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Delegate = swim.DelegateFuncs{Start: func(n *swim.Node) {
		g.rings = append(g.rings, Follow(g.t.Context(), n, Options{Grace: grace}))
	}}
}

func (g *graceful) restart(name string) {
	g.Start(func(i int, cfg *swim.Config) {
		g.configure(i, cfg)
		cfg.Name = name
	})
}

// wantPlace checks whether a member that is gone has a place on all rings.
func (g *graceful) wantPlace(name string, want bool) {
	g.t.Helper()
	for i, node := range g.Nodes {
		s := g.rings[i].Snapshot()
		at, has := s.index(name)
		if slices.Contains(g.Running(), node) && (has != want || has && !isGone(s.members[at])) {
			peer, _ := node.Peer(name)
			g.t.Errorf("%s has a place on the ring of node %d: %v, want %v; it is %v, and gone for %v", name, i, has, want, peer.State, time.Since(peer.Gone))
		}
	}
}

// However a node learns that a member is gone, the grace ends at the same time.
func TestNodesAgreeOnTheGrace(t *testing.T) {
	ends := map[string]func(g *graceful){
		"kill":   func(g *graceful) { g.Kill(1) },
		"vanish": func(g *graceful) { g.Vanish(1); time.Sleep(3 * time.Second) },
		"leave":  func(g *graceful) { g.Nodes[1].Leave(g.t.Context()); g.Kill(1) },
	}
	// Each begins before the member ends, and takes 30 s.
	learners := map[string]func(g *graceful, end func()){
		"starts later": func(g *graceful, end func()) {
			end()
			time.Sleep(30 * time.Second)
			g.Start(g.configure)
		},
		"is paused": func(g *graceful, end func()) {
			g.Pause(0)
			end()
			time.Sleep(30 * time.Second)
			g.Resume(0)
		},
		"is paused later": func(g *graceful, end func()) {
			end()
			time.Sleep(5 * time.Second)
			g.Pause(0)
			time.Sleep(25 * time.Second)
			g.Resume(0)
		},
		"is cut off": func(g *graceful, end func()) {
			g.Partition([]int{0}, []int{1, 2, 3, 4})
			end()
			time.Sleep(30 * time.Second)
			g.Network.Heal()
		},
		"has failed it long before": func(g *graceful, _ func()) { // the earlier verdict counts
			g.Partition([]int{0, 2}, []int{1, 3, 4})
			time.Sleep(25 * time.Second)
			g.Kill(1)
			time.Sleep(10 * time.Second)
			g.Network.Heal()
		},
		"was cut off before": func(g *graceful, end func()) {
			g.Partition([]int{0, 2}, []int{1, 3, 4})
			time.Sleep(5 * time.Second)
			end()
			time.Sleep(30 * time.Second)
			g.Network.Heal()
		},
	}
	for how, end := range testenv.SampleByName("kill", ends) {
		for who, learn := range learners {
			t.Run(how+"/"+who, func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					g := newGraceful(t, 5)
					learn(g, func() { end(g) })
					time.Sleep(22 * time.Second)
					g.wantPlace("node-1", true)
					time.Sleep(14 * time.Second)
					g.wantPlace("node-1", false)
				})
			})
		}
	}
}

func TestGraceInAPair(t *testing.T) {
	for _, how := range []string{"kill", "vanish"} {
		t.Run(how, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				g := newGraceful(t, 2)
				map[string]func(int){"kill": g.Kill, "vanish": g.Vanish}[how](1)
				g.AwaitMembers()
				time.Sleep(30 * time.Second)
				g.Start(g.configure)
				time.Sleep(4 * time.Second) // the survivor first tries the other member again
				g.wantPlace("node-1", true)
				time.Sleep(18 * time.Second)
				g.wantPlace("node-1", true)
				time.Sleep(11 * time.Second)
				g.wantPlace("node-1", false)
			})
		})
	}
}

// The verdict of a survivor is its own. It still reaches a node that joins.
func TestSurvivorTellsOfTheGrace(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 2, func(_ int, cfg *swim.Config) { cfg.Logger = slog.New(slog.DiscardHandler) })
		c.Kill(1)
		time.Sleep(10 * time.Second)
		r := Follow(t.Context(), c.Start(nil), Options{Grace: grace})
		if time.Sleep(5 * time.Second); names(r.Snapshot().Members()) != "node-0 node-1 node-2" {
			t.Errorf("the ring has %s", names(r.Snapshot().Members()))
		}
	})
}

// Only the restarted member gets keys, and those are its own.
func TestRollingRestartChangesNoOwner(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		g := newGraceful(t, 6)
		first := g.rings[0].Snapshot()
		changes, before := g.rings[0].Changes(t.Context()), first
		for i := 1; i < 6; i++ {
			name := fmt.Sprint("node-", i)
			if i%2 == 0 {
				g.Nodes[i].Leave(t.Context())
			}
			g.Kill(i)
			during := <-changes
			for move := range Diff(before, during, 2) {
				t.Fatalf("keys move to %s in the grace of %s", move.To.Name, name)
			}
			for k := range 100 {
				key := fmt.Sprint("key-", k)
				want := slices.DeleteFunc(first.Owners(key, 2), func(m swim.Member) bool { return m.Name == name })
				owner, _ := during.Owner(key)
				if got := during.Owners(key, 2); names(got) != names(want) || owner != got[0] || slices.Collect(during.Preference(key))[0] != owner {
					t.Fatalf("without %s, %s belongs to %q and first to %s, want %q", name, key, names(got), owner.Name, names(want))
				}
			}
			time.Sleep(5 * time.Second)
			g.restart(name)
			before = <-changes
			moved := 0.0
			for move := range Diff(during, before, 2) {
				if moved += move.fraction(); move.To.Name != name || move.From.Name == "" {
					t.Fatalf("%s is back, and keys move from %q to %s", name, move.From.Name, move.To.Name)
				}
			}
			if moved < 0.25 || moved > 0.42 {
				t.Errorf("%s gets %.2f of the keys, want a third", name, moved)
			}
			g.AwaitMembers()
		}
	})
}

func TestDismissalEndsTheGrace(t *testing.T) {
	for _, how := range []string{"kill", "leave"} {
		t.Run(how, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				g := newGraceful(t, 5)
				if how == "leave" {
					g.Nodes[1].Leave(t.Context())
				}
				g.Kill(1)
				time.Sleep(10 * time.Second)
				g.wantPlace("node-1", true)
				g.Partition([]int{0, 2, 3}, []int{4})
				if err := g.Nodes[0].Dismiss(t.Context(), "node-1"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(15 * time.Second)
				g.Network.Heal()
				time.Sleep(15 * time.Second)
				g.Start(g.configure)
				time.Sleep(2 * time.Second)
				g.wantPlace("node-1", false)
				if peer, _ := g.Nodes[2].Peer("node-1"); (peer.By == "") != (how == "leave") {
					t.Errorf("it is listed as %+v", peer)
				}
				g.restart("node-1") // the next process has a grace again
				g.AwaitMembers()
				g.Kill(6)
				time.Sleep(10 * time.Second)
				g.wantPlace("node-1", true)
			})
		})
	}
}

// The ring exchanges member lists after each absence of its node.
func TestFlappingMemberStaysOut(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 7, func(_ int, cfg *swim.Config) { cfg.Logger = slog.New(slog.DiscardHandler) })
		Follow(t.Context(), c.Nodes[4], Options{Grace: 10 * time.Minute})
		c.Nodes[6].Leave(t.Context())
		c.Kill(6)
		returns := 0
		for range 14 {
			c.Partition([]int{4}, []int{0, 1, 2, 3, 5})
			time.Sleep(20 * time.Second)
			c.Network.Heal()
			time.Sleep(20 * time.Second)
			if m, _ := c.Nodes[0].Member("node-4"); !isGone(m) {
				returns++
			}
		}
		if returns > 7 {
			t.Errorf("the member has returned after %d of 14 outages", returns)
		}
	})
}

// The weight of a member that is gone comes from its last metadata, also on a
// node that starts later.
func TestGraceKeepsTheWeight(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, func(i int, cfg *swim.Config) { cfg.Meta = "www"[:i+1] })
		options := Options{Grace: grace, Weight: func(m swim.Member) int { return len(m.Meta) }}
		want := New(c.Nodes[0].Members(), options).Share("node-2")
		c.Start(nil).Leave(t.Context()) // its weight is 0, so it has no grace
		c.Kill(2)
		c.AwaitMembers()
		s := Follow(t.Context(), c.Start(nil), options).Snapshot()
		if got := s.Share("node-2"); got != want || want < 0.4 || names(s.Members()) != "node-0 node-1 node-2 node-4" {
			t.Errorf("node-2 has a share of %.3f, and had %.3f; the ring has %s", got, want, names(s.Members()))
		}
	})
}

func TestAllOwnersAreGone(t *testing.T) {
	members := cluster(3)
	all := New(members, Options{})
	owners := all.Owners("key", 3)
	for gone, owner := range owners {
		members[slices.Index(members, owner)].State = swim.Failed
		s := New(members, Options{})
		if got, ok := s.Owner("key"); ok != (gone < 2) || ok && got != owners[gone+1] {
			t.Errorf("without %d owners, the key belongs to %q, %v", gone+1, got.Name, ok)
		}
		if got := s.Owners("key", gone+1); len(got) > 0 {
			t.Errorf("all %d owners are gone, and Owners returns %s", gone+1, names(got))
		}
	}
}

// Writes follow Owner while the owner is in its grace, also if another member
// takes over from the first stand-in.
func TestWritesOfAStandInMove(t *testing.T) {
	members := cluster(4)
	members[0].State = swim.Failed
	before, after := New(members[:3], Options{}), New(members, Options{})
	moves := slices.Collect(Diff(before, after, 1))
	for i := range 500 {
		key := fmt.Sprint("key-", i)
		from, _ := before.Owner(key)
		to, _ := after.Owner(key)
		if moved := slices.ContainsFunc(moves, func(m Move) bool { return m.Contains(key) && m.From == from && m.To == to }); moved != (from != to) {
			t.Fatalf("%s was at %s and is at %s; it moves: %v", key, from.Name, to.Name, moved)
		}
	}
}
