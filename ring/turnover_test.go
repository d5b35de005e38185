package ring

import (
	"fmt"
	"maps"
	"slices"
	"strings"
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

// A story begins with a1 a2 a3 aweb1 b1 b2 c1, which were started in that order an
// hour ago. The first letter of a name is its zone.
func TestWhoIsReplaced(t *testing.T) {
	for story, want := range map[string]string{
		"fail:a1 join:a9":                             "",
		"fail:a1 join:a9 leave:a2":                    "a1",
		"fail:a1 fail:a2 join:a9":                     "a2",
		"fail:a1 fail:a2 told:a1 join:a9":             "a1",
		"fail:a1 fail:a2 join:a9 back:a2":             "",
		"fail:a1 fail:a2 fail:a3 join:a9 back:a3":     "a2",
		"fail:a1 fail:a2 fail:a3 join:a3":             "",
		"fail:a1 fail:a2 weightless:a9":               "",
		"fail:a1 fail:a2 old:a9":                      "",
		"fail:a1 fail:a2 join:b9":                     "",
		"fail:a1 leave:b1 join:a9":                    "a1",
		"fail:a1 leave:b1 join:c9":                    "",
		"fail:a1 fail:a2 fail:b1 join:c9":             "b1",
		"fail:a1 fail:a2 fail:a3 join:c9":             "",
		"fail:a1 fail:b1 fail:c1 join:d9":             "c1",
		"fail:a1 fail:b1 fail:c1 join:b9":             "b1",
		"join:a1 leave:a1 leave:aweb1 join:aweb2":     "aweb1",
		"join:a9 50s leave:a1 leave:a2":               "a2",
		"join:a9 70s leave:a1 leave:a2":               "",
		"join:a9 fail:a1 fail:a2":                     "a2",
		"join:a9 2s fail:a1 fail:a2":                  "",
		"join:a9 2s suspect:a1 9s fail:a1 fail:a2":    "a1",
		"join:a9 9s suspect:a1 fail:a1 fail:a2":       "",
		"fail:a1 join:a9 fail:a9":                     "a9",
		"join:a8 fail:a8 2s leave:b1 join:b9 fail:b9": "a8 b9",
		"fail:a1 fail:a2 join:a8 join:a9 5s fail:a8":  "a1 a2",

		"join:at1 fail:at1 join:at2 fail:at2 join:at3 2s leave:a1 join:at4":       "at1 at2",
		"join:a5 fail:a5 join:a6 fail:a6 join:a7 2s leave:a1 join:a8":             "a5 a6",
		"join:at1 fail:at1 join:at2 fail:at2 join:at3 leave:a1 leave:a2 join:at4": "a2 at1 at2",
	} {
		if got := replacedIn(story); got != want {
			t.Errorf("%s: the graces of %q end, want %q", story, got, want)
		}
	}
}

func replacedIn(story string) string {
	options, now := zoned, time.Unix(1e9, 0)
	options.Grace = grace
	members, told := make(map[string]swim.Member), make(map[string]bool)
	start := func(name, weight string, ago time.Duration) {
		now = now.Add(time.Millisecond)
		members[name] = swim.Member{Name: name, Meta: name[:1] + "/" + weight, State: swim.Alive, Epoch: uint64(now.Add(-ago).UnixNano())}
	}
	for name := range strings.FieldsSeq("a1 a2 a3 aweb1 b1 b2 c1") {
		start(name, "w", time.Hour)
	}
	turnover := newTurnover(&options, members["a1"].Epoch, time.Second)
	for step := range strings.FieldsSeq("0s " + story) {
		switch verb, name, _ := strings.Cut(step, ":"); verb {
		case "join":
			start(name, "w", 0)
		case "weightless":
			start(name, "", 0)
		case "old":
			start(name, "w", 2*grace)
		case "told":
			told[name] = true
		case "back", "suspect", "fail", "leave":
			m := members[name]
			m.State = map[string]swim.State{"back": swim.Alive, "suspect": swim.Suspect, "fail": swim.Failed, "leave": swim.Left}[verb]
			members[name] = m
		default:
			d, _ := time.ParseDuration(step)
			now = now.Add(d)
		}
		var away []swim.Peer
		for _, m := range members {
			if isGone(m) {
				away = append(away, swim.Peer{Member: m})
			}
		}
		turnover.note(slices.Collect(maps.Values(members)), now)
		turnover.informed = true
		turnover.pair(away, told, now)
	}
	ended := slices.DeleteFunc(slices.Sorted(maps.Keys(members)), func(name string) bool { return !turnover.ended(name) })
	return strings.Join(ended, " ")
}
