package status

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/swimtest"
)

// program is a cluster of programs with a Delegate of their own and a Status.
type program struct {
	*swimtest.Cluster
	status   []*Status
	delegate func(i int) swim.Delegate
	log      testenv.Log
}

func newProgram(t *testing.T, size int, delegate func(i int) swim.Delegate) *program {
	p := &program{Cluster: swimtest.NewCluster(t, 0, nil), delegate: delegate}
	for range size {
		p.start("")
	}
	p.AwaitMembers()
	return p
}

func (p *program) start(name string) {
	var queries *query.Queries
	n := p.Start(func(i int, cfg *swim.Config) {
		queries = query.New(p.delegate(i))
		cfg.Name, cfg.Delegate, cfg.Logger = cmp.Or(name, cfg.Name), queries.Delegate(), slog.New(slog.NewTextHandler(&p.log, nil))
	})
	p.status = append(p.status, New(n, queries, Options{}))
}

// An operator opens the status page while a member is cut off. That member misses
// the broadcasts of the program, and no others.
func TestQuestionsAreNotMissed(t *testing.T) {
	for name, test := range map[string]struct {
		before, during int // broadcasts of the program
		restart        bool
	}{"none": {}, "before": {before: 1}, "during": {during: 2}, "restart": {restart: true}} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				var missed atomic.Int64
				p := newProgram(t, 4, func(int) swim.Delegate {
					return swim.DelegateFuncs{Missed: func(_ swim.Member, n int) { missed.Add(int64(n)) }}
				})
				broadcast := func(n int) {
					for range n {
						if err := p.Nodes[0].Broadcast(t.Context(), "data", nil); err != nil {
							t.Fatal(err)
						}
					}
					time.Sleep(15 * time.Second)
				}
				broadcast(test.before)
				p.Partition([]int{0, 1, 2}, []int{3})
				for _, n := range []int{test.during, 0, 0} {
					if _, err := p.status[0].Report(t.Context()); err != nil {
						t.Fatal(err)
					}
					broadcast(n)
				}
				if test.restart {
					p.Kill(0)
					p.start("node-0")
					time.Sleep(15 * time.Second)
				}
				p.Network.Heal()
				p.AwaitMembers()
				if time.Sleep(time.Minute); missed.Load() != int64(test.during) {
					t.Errorf("NotifyMissed counted %d broadcasts, want %d", missed.Load(), test.during)
				}
			})
		})
	}
}

type sizedState struct {
	swim.DelegateFuncs
	size *atomic.Int64
}

func (s sizedState) LocalState(bool) []byte             { return make([]byte, s.size.Load()) }
func (sizedState) MergeState(swim.Member, []byte, bool) {}

// A state grows beyond its limit. Join, Ready and the doctor name that, and each
// member logs it once.
func TestOversizedStateIsExplained(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var size atomic.Int64
		p := newProgram(t, 3, func(int) swim.Delegate { return sizedState{size: &size} })
		size.Store(1<<20 + 1)
		endpoint, _ := p.Network.Listen("late")
		late, err := swim.Start(swim.Config{Transport: endpoint, Delegate: sizedState{size: new(atomic.Int64)}})
		if err != nil {
			t.Fatal(err)
		}
		defer late.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		for call, err := range map[string]error{"Join": late.Join(ctx, "node-0"), "Ready": late.Ready(ctx)} {
			if err == nil || !strings.Contains(err.Error(), "Limits.PayloadBytes") {
				t.Errorf("%s returns %v", call, err)
			}
		}
		if n := strings.Count(p.log.String(), "exceeds Limits.PayloadBytes"); n != 3 {
			t.Errorf("three members have warned %d times", n)
		}
		for _, want := range []bool{true, false} {
			r, err := p.status[0].Examine(t.Context(), 3*time.Second)
			if err != nil {
				t.Fatal(err)
			}
			if got := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Kind == "STATE" && f.Members[0] == "node-0" }); got != want {
				t.Errorf("with %d bytes the findings are %v", size.Load(), r.Findings)
			}
			size.Store(1)
		}
	})
}
