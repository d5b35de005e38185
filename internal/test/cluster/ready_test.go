package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// A node without other seeds is ready, and one with a silent seed is not.
func TestReadyAlone(t *testing.T) {
	for _, test := range []struct {
		name  string
		seeds func(*swim.Config)
		ready bool
	}{
		{"no seeds", seeded(), true},
		{"itself for a seed", seeded("a"), true},
		{"no seeds yet", discovering(func(context.Context) ([]string, error) { return nil, nil }), true},
		{"a silent seed", seeded("a", "b"), false},
		{"seeds that cannot be found", discovering(func(context.Context) ([]string, error) {
			return nil, errors.New("no such host")
		}), false},
	} {
		bubble(t, func(t *testing.T, n network) {
			a := n.start("a", test.seeds)
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			start := time.Now()
			err := a.Ready(ctx)
			switch {
			case test.ready && (err != nil || time.Since(start) > time.Second):
				t.Errorf("%s: after %v: %v", test.name, time.Since(start), err)
			case !test.ready && (!errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "no seed has accepted")):
				t.Errorf("%s: %v", test.name, err)
			}
		})
	}
}

// MinMembers says how many members Ready waits for, and 1 that this node may be
// the first: then it is ready alone as soon as it has tried its seeds.
func TestReadyWaitsForMinMembers(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		wanting := func(members int) func(*swim.Config) {
			return func(c *swim.Config) { c.MinMembers, c.Seeds = members, []string{"a", "b", "c"} }
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		a := n.start("a", wanting(1))
		if err := a.Ready(ended); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "not been contacted") {
			t.Errorf("before it has tried its seeds: %v", err)
		}
		if err := a.Ready(t.Context()); err != nil {
			t.Error(err)
		}
		if err := a.Ready(ended); err != nil {
			t.Errorf("with a ctx that has ended: %v", err)
		}
		b := n.start("b", wanting(3))
		n.waitLive(b, 2)
		n.pass(time.Minute)
		if err := b.Ready(ended); err == nil || !strings.Contains(err.Error(), "2 of at least 3 members") {
			t.Errorf("with two members: %v", err)
		}
		n.start("c", wanting(3))
		if err := b.Ready(t.Context()); err != nil || len(b.Members()) != 3 {
			t.Errorf("%v with %d members", err, len(b.Members()))
		}
	})
}

// Ready waits for three members with the same view. One is not enough: this
// node has its view from it.
func TestReadyWaitsForMoreThanItsSeed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		names := []string{"a", "b", "c", "d", "e"}
		nodes := n.cluster(names...)
		n.Partition([]string{"a", "x"}, names[1:])
		x := n.start("x")
		n.join(x, "a")
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if err := x.Ready(ctx); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "too few members") {
			t.Errorf("cut off from all but one it is ready: %v", err)
		}
		n.Heal()
		for _, node := range append(nodes, x) {
			start := time.Now()
			if err := node.Ready(t.Context()); err != nil || time.Since(start) > 30*time.Second {
				t.Errorf("%s after %v: %v", node.Local().Name, time.Since(start), err)
			}
			if got := len(node.Members()); got != 6 {
				t.Errorf("%s is ready and sees %d members", node.Local().Name, got)
			}
		}
	})
}

// If all nodes of a cluster are started at once, each that is ready has the
// view of others, and when all are ready all see all.
func TestReadyInAJoinStorm(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		const count = 48
		start := time.Now()
		var (
			nodes [count]*swim.Node
			after [count]time.Duration
			saw   [count]int
			ready sync.WaitGroup
		)
		for i := range nodes {
			nodes[i] = n.start(fmt.Sprint("n", i), seeded("n0", "n1", "n2"))
			ready.Go(func() {
				if err := nodes[i].Ready(t.Context()); err != nil {
					t.Errorf("n%d: %v", i, err)
				}
				after[i], saw[i] = time.Since(start), len(nodes[i].Members())
			})
		}
		ready.Wait()
		var last time.Duration
		least := count
		for i := range nodes {
			last, least = max(last, after[i]), min(least, saw[i])
			if got := len(nodes[i].Members()); got != count {
				t.Errorf("all are ready, and n%d sees %d members", i, got)
			}
		}
		t.Logf("the last was ready after %v; the least that one saw was %d of %d", last, least, count)
		if last > 30*time.Second || least < count*9/10 {
			t.Errorf("the last was ready after %v, and one of them saw %d members", last, least)
		}
	})
}

// Ready reports the present state at once if ctx has ended, and the reason.
func TestReadyNow(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		expect := func(when string, node *swim.Node, says string) {
			t.Helper()
			start := time.Now()
			err := node.Ready(ended)
			if took := time.Since(start); took > 0 {
				t.Errorf("%s: it took %v", when, took)
			}
			if says == "" && err == nil {
				return
			}
			if says == "" || !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), says) {
				t.Errorf("%s: %v; want %q", when, err, says)
			}
		}
		nodes := n.cluster("a", "b", "c")
		n.pass(10 * time.Second)
		expect("in a steady cluster", nodes[0], "")

		n.Cut([]string{"a"}, []string{"b"}) // c and d relay
		n.Cut([]string{"b"}, []string{"a"})
		if err := nodes[2].SetMeta("new"); err != nil {
			t.Fatal(err)
		}
		n.pass(200 * time.Millisecond)
		expect("after a change of metadata", nodes[0], "")
		nodes = append(nodes, n.start("d", seeded("c")))
		n.waitLive(nodes[0], 4)
		expect("after a join", nodes[0], "too few members have responded with the same view of the cluster: ")
		n.pass(10 * time.Second)
		expect("without a path to b", nodes[0], "")
		expect("without a path to a", nodes[1], "")

		n.Heal()
		n.Isolate("a")
		n.pass(10 * time.Second)
		expect("cut off", nodes[0], "isolated: no packets from other members for ")
		expect("of the others", nodes[2], "")
		n.pass(time.Minute)
		expect("cut off for long", nodes[0], "isolated")
		n.Heal()
		if err := nodes[0].Ready(t.Context()); err != nil {
			t.Error(err)
		}
		expect("back", nodes[0], "")

		for _, other := range nodes[1:] {
			_ = other.Close()
		}
		n.pass(6 * time.Second)
		for range 60 {
			n.pass(time.Second)
			expect("all others have provably ended", nodes[0], "")
		}
	})
}

// Ready may be called within a callback, which delays the exchange of states.
func TestReadyInACallback(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.start("a", with(newWords("apple")))
		called := 0
		ready := func(b *swim.Node) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			if err := b.Ready(ctx); err != nil || time.Since(began) > 20*time.Second {
				t.Errorf("after %v: %v", time.Since(began), err)
			}
			called++
		}
		w := newWords()
		var b *swim.Node
		w.Start = func(node *swim.Node) {
			b = node
			if err := b.Join(t.Context(), "a"); err != nil {
				t.Error(err)
			}
			ready(b)
		}
		w.Event = func(e swim.Event) {
			if e.Member.Name == "a" {
				ready(b)
			}
		}
		n.start("b", with(w))
		if err := b.Ready(t.Context()); err != nil || w.String() != "apple" || called != 2 {
			t.Errorf("%v, the state is %q, and %d callbacks have returned", err, w, called)
		}
	})
}

// Ready asks the members for their views, and so takes a few round trips.
func TestReadyFollowsAgreement(t *testing.T) {
	for _, size := range []int{1, 3, 16} {
		bubble(t, func(t *testing.T, n network) {
			var names []string
			for i := range size {
				names = append(names, fmt.Sprint("n", i))
			}
			n.cluster(names...)
			n.pass(time.Minute)
			late := n.start("late", seeded("n0"))
			if err := n.ready(late, 300*time.Millisecond); err != nil || len(late.Members()) != size+1 {
				t.Errorf("joining %d, it lists %d: %v", size, len(late.Members()), err)
			}
		})
	}
}

// The members agree with a node that has a wrong address, since they respond to
// the source of its packets.
func TestNotReadyAtAWrongAddress(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.cluster("a", "b", "c")
		x := n.start("x", seeded("a"), func(c *swim.Config) { c.Advertise = "wrong" })
		if err := n.ready(x, 10*time.Second); err == nil || !strings.Contains(err.Error(), "address wrong") {
			t.Errorf("Ready returns %v", err)
		}
	})
}
