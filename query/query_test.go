package query

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/tags"
)

// cluster is a cluster whose nodes have queries. The last node has the tag
// role=db. Each answers "name" with its name and the payload.
type cluster struct {
	*swimtest.Cluster
	t       *testing.T
	queries []*Queries
}

func inCluster(t *testing.T, n int, test func(t *testing.T, c *cluster)) {
	testenv.Virtual(t, func(t *testing.T) {
		c := &cluster{t: t}
		for range n {
			c.queries = append(c.queries, New(nil))
		}
		c.Cluster = swimtest.NewCluster(t, n, func(i int, cfg *swim.Config) {
			cfg.Delegate = c.queries[i].Delegate()
			if i == n-1 {
				cfg.Meta = tags.Encode(map[string]string{"role": "db"})
			}
		})
		for i, q := range c.queries {
			q.Handle("name", func(_ context.Context, from swim.Member, payload []byte) ([]byte, error) {
				return fmt.Appendf(nil, "node-%d tells %s %s", i, from.Name, payload), nil
			})
		}
		test(t, c)
	})
}

// ask asks a question for five seconds and returns the answers by member. It
// fails the test if a member answers twice.
func (c *cluster) ask(i int, name string, options ...Option) map[string]Answer {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
	defer cancel()
	got := make(map[string]Answer)
	for a := range c.queries[i].Ask(ctx, name, []byte("hello"), options...) {
		if _, twice := got[a.From.Name]; twice {
			c.t.Errorf("%s answers twice", a.From.Name)
		}
		got[a.From.Name] = a
	}
	return got
}

// want fails the test if got does not have the answers of exactly the given
// nodes to the question "name".
func (c *cluster) want(got map[string]Answer, asker int, nodes ...int) {
	c.t.Helper()
	if len(got) != len(nodes) {
		c.t.Errorf("answers of %v, want %v", slices.Sorted(maps.Keys(got)), nodes)
	}
	for _, i := range nodes {
		a := got[fmt.Sprintf("node-%d", i)]
		if want := fmt.Sprintf("node-%d tells node-%d hello", i, asker); a.Err != nil || string(a.Payload) != want {
			c.t.Errorf("node-%d: %q, %v", i, a.Payload, a.Err)
		}
	}
}

func TestAllAnswer(t *testing.T) {
	inCluster(t, 8, func(t *testing.T, c *cluster) {
		began := time.Now()
		c.want(c.ask(2, "name"), 2, 0, 1, 2, 3, 4, 5, 6, 7)
		if took := time.Since(began); took >= 5*time.Second {
			t.Errorf("took %v, though all had answered", took)
		}
		synctest.Wait()
		if s := c.queries[2].Stats(); s != (Stats{Asked: 1, Answered: 8, Served: 1}) {
			t.Errorf("%+v", s)
		}
		if n := c.queries[2].open(); n != 0 {
			t.Errorf("%d questions still wait for answers", n)
		}
	})
}

func TestSomeAreAsked(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		c.want(c.ask(0, "name", To("node-1", "node-3")), 0, 1, 3)
		c.want(c.ask(0, "name", Tagged("role", "db")), 0, 3)
		c.want(c.ask(3, "name", Tagged("role", "db")), 3, 3)
		c.want(c.ask(0, "name", Tagged("role", "db"), To("node-1")), 0)
		c.want(c.ask(0, "name", To()), 0)
		got := c.ask(0, "name", To("node-1", "unknown", "unknown"))
		if !errors.Is(got["unknown"].Err, swim.ErrUnknownMember) {
			t.Errorf("unknown: %v", got["unknown"].Err)
		}
		delete(got, "unknown")
		c.want(got, 0, 1)
		for i, served := range []uint64{0, 2, 0, 3} {
			if s := c.queries[i].Stats(); s.Served != served {
				t.Errorf("node-%d served %d, want %d", i, s.Served, served)
			}
		}
	})
}

func TestAnswersThatFail(t *testing.T) {
	inCluster(t, 6, func(t *testing.T, c *cluster) {
		funcs := []Func{
			func(context.Context, swim.Member, []byte) ([]byte, error) { return nil, nil },
			func(context.Context, swim.Member, []byte) ([]byte, error) { return nil, errors.New("no disk") },
			func(context.Context, swim.Member, []byte) ([]byte, error) { panic("oh") },
			func(ctx context.Context, _ swim.Member, _ []byte) ([]byte, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			},
			func(context.Context, swim.Member, []byte) ([]byte, error) {
				return make([]byte, maxAnswerBytes+1), nil
			},
		}
		for i, f := range funcs {
			c.queries[i].Handle("work", f)
		}
		began := time.Now()
		got := c.ask(0, "work")
		if took := time.Since(began); took != 5*time.Second || len(got) != 6 {
			t.Errorf("%d answers after %v", len(got), took)
		}
		for i, want := range []string{"", "no disk", "panic: oh", "", "answer of 1047553 bytes is too large; the maximum is 1047552", ""} {
			a := got[fmt.Sprintf("node-%d", i)]
			var remote *RemoteError
			if errors.As(a.Err, &remote) != (want != "") || want != "" && !strings.Contains(remote.Text, want) {
				t.Errorf("node-%d: %v, want %q", i, a.Err, want)
			}
		}
		if got["node-0"].Err != nil || got["node-3"].Err != errNotInTime || got["node-5"].Err != ErrUnhandled {
			t.Errorf("%v", got)
		}
		if s := c.queries[0].Stats(); s.Answered != 4 || s.Unanswered != 2 {
			t.Errorf("%+v", s)
		}
	})
}

// Relays deliver the answer of a member that the asking node cannot reach.
func TestRelay(t *testing.T) {
	inCluster(t, 5, func(t *testing.T, c *cluster) {
		c.Partition([]int{0}, []int{4})
		if err := c.ask(0, "name", To("node-4"))["node-4"].Err; err != errNotReceived {
			t.Errorf("without relays: %v", err)
		}
		got := c.ask(0, "name", Relays(2))
		c.want(got, 0, 0, 1, 2, 3, 4)
		c.queries[4].Handle("slow", func(ctx context.Context, _ swim.Member, _ []byte) ([]byte, error) {
			<-ctx.Done()
			return nil, nil
		})
		if err := c.ask(0, "slow", To("node-4"), Relays(1))["node-4"].Err; err != errNotInTime {
			t.Errorf("acknowledged by a relay: %v", err)
		}
	})
}

func TestMemberIsKilledMeanwhile(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		started := make(chan struct{})
		c.queries[3].Handle("name", func(ctx context.Context, _ swim.Member, _ []byte) ([]byte, error) {
			close(started)
			<-ctx.Done() // as the node is closed
			return nil, nil
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		answers := c.queries[0].Ask(ctx, "name", []byte("hello"))
		<-started
		c.Kill(3)
		got := make(map[string]Answer)
		for a := range answers {
			got[a.From.Name] = a
		}
		if err := got["node-3"].Err; err != errGone || time.Since(began) > 30*time.Second {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		delete(got, "node-3")
		c.want(got, 0, 0, 1, 2)
		if n := c.queries[3].serving.len(); n != 0 {
			t.Errorf("%d functions still run", n)
		}
	})
}

func TestTwoAskAtOnce(t *testing.T) {
	inCluster(t, 4, func(_ *testing.T, c *cluster) {
		first, second := make(chan map[string]Answer), make(chan map[string]Answer)
		go func() { first <- c.ask(0, "name") }()
		go func() { second <- c.ask(1, "name") }()
		c.want(<-first, 0, 0, 1, 2, 3)
		c.want(<-second, 1, 0, 1, 2, 3)
	})
}

// A question does not wait for a member that left before the Delegate was told of
// its join.
func TestMemberLeavesBeforeItsJoinIsTold(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var queries []*Queries
		configure := func(i int, c *swim.Config) {
			queries = append(queries, New(swim.DelegateFuncs{Event: func(e swim.Event) {
				if i == 0 && e.Member.Name == "node-1" {
					time.Sleep(500 * time.Millisecond) // a callback may block
				}
			}}))
			c.Delegate = queries[i].Delegate()
		}
		c := swimtest.NewCluster(t, 1, configure)
		c.Start(configure)
		c.Start(configure)
		time.Sleep(50 * time.Millisecond)
		start := time.Now()
		answers := queries[0].Ask(t.Context(), "q", nil)
		if err := c.Nodes[2].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = c.Nodes[2].Close()
		for a := range answers {
			if took := time.Since(start); took > 2*time.Second {
				t.Errorf("%s took %v: %v", a.From.Name, took, a.Err)
			}
		}
	})
}

// Each member knows the number of a question, and could answer for another one.
func TestAnswersInTheNameOfAnother(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		c.queries[2].Handle("vote", func(context.Context, swim.Member, []byte) ([]byte, error) {
			time.Sleep(time.Second)
			return []byte("no"), nil
		})
		answers := c.queries[0].Ask(t.Context(), "vote", nil, To("node-2"))
		c.queries[0].mu.Lock()
		id := slices.Collect(maps.Keys(c.queries[0].asked))[0]
		c.queries[0].mu.Unlock()
		for _, status := range []byte{done, failed, busy, unhandled} {
			forged := reply{id: id, status: status, asker: "node-0", origin: "node-2", payload: []byte("yes")}
			if err := c.Nodes[1].Send(t.Context(), "node-0", forged.append(nil)); err != nil {
				t.Fatal(err)
			}
		}
		for a := range answers {
			if string(a.Payload) != "no" || a.Err != nil {
				t.Errorf("%s answers %q, %v", a.From.Name, a.Payload, a.Err)
			}
		}
	})
}

// HandleOthers gets the names without a function, but none of this module.
func TestHandleOthers(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.queries[1].HandleOthers(func(name string) Func {
			if name == "none" {
				return nil
			}
			return func(context.Context, swim.Member, []byte) ([]byte, error) { return []byte("other " + name), nil }
		})
		for name, want := range map[string]string{"name": "node-1 tells node-0 hello", "a": "other a", "none": "", "swim/keys": ""} {
			a := c.ask(0, name, To("node-1"))["node-1"]
			if string(a.Payload) != want || errors.Is(a.Err, ErrUnhandled) != (want == "") {
				t.Errorf("%s: %q, %v; want %q", name, a.Payload, a.Err, want)
			}
		}
	})
}
