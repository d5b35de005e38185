package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// words is a StateDelegate with a set of words, which only grows.
type words struct {
	swim.DelegateFuncs
	mu     sync.Mutex
	all    map[string]bool
	merges []string // from whom, and whether after a join
	asks   []bool   // for LocalState
	hold   chan struct{}
}

func newWords(all ...string) *words {
	w := &words{all: map[string]bool{}}
	for _, word := range all {
		w.all[word] = true
	}
	return w
}

func (w *words) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []string
	for word := range w.all {
		all = append(all, word)
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func (w *words) add(word string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all[word] = true
}

func (w *words) LocalState(join bool) []byte {
	w.mu.Lock()
	w.asks = append(w.asks, join)
	hold := w.hold
	w.mu.Unlock()
	if hold != nil {
		<-hold
	}
	return []byte(w.String())
}

func (w *words) MergeState(from swim.Member, state []byte, join bool) {
	w.mu.Lock()
	w.merges = append(w.merges, fmt.Sprint(from.Name, " ", join))
	w.mu.Unlock()
	for word := range strings.FieldsSeq(string(state)) {
		w.add(word)
	}
	clear(state) // it is ours
}

func (w *words) merged() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.merges)
}

// A join brings both sides the same state, each merged once, and told as of a
// join.
func TestStateIsExchangedOnJoin(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		one, two := newWords("a"), newWords("b", "c")
		a := n.start("a", with(one))
		b := n.start("b", with(two))
		n.join(b, "a")
		n.pass(time.Second)
		if one.String() != "a b c" || two.String() != "a b c" {
			t.Errorf("the states are %q and %q", one, two)
		}
		if got := one.merged(); !slices.Equal(got, []string{"b true"}) {
			t.Errorf("a merged %q", got)
		}
		if got := two.merged(); !slices.Equal(got, []string{"a true"}) {
			t.Errorf("b merged %q", got)
		}
		if slices.Contains(one.asks, false) || slices.Contains(two.asks, false) {
			t.Errorf("asked %v and %v, none of it after a join", one.asks, two.asks)
		}
		sa, sb := a.Stats(), b.Stats()
		if sa.StatesSent != 1 || sb.StatesSent != 1 || sa.StatesMerged != 1 || sb.StatesMerged != 1 || sb.StateExchanges != 1 {
			t.Errorf("a: %d sent, %d merged; b: %d sent, %d merged of %d exchanges",
				sa.StatesSent, sa.StatesMerged, sb.StatesSent, sb.StatesMerged, sb.StateExchanges)
		}
	})
}

// States that are the same are compared, and none travels; one that changes
// reaches all.
func TestStateTravelsOnlyWhenItDiffers(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		var nodes []*swim.Node
		var delegates []*words
		for _, name := range []string{"a", "b", "c", "d"} {
			w := newWords("same")
			node := n.start(name, with(w))
			if name != "a" {
				n.join(node, "a")
			}
			nodes, delegates = append(nodes, node), append(delegates, w)
		}
		sum := func() (exchanges, sent uint64) {
			for _, node := range nodes {
				s := node.Stats()
				exchanges, sent = exchanges+s.StateExchanges, sent+s.StatesSent
			}
			return exchanges, sent
		}
		n.pass(10 * time.Minute)
		if exchanges, sent := sum(); exchanges < 4*18 || exchanges > 4*21+3 || sent != 0 {
			t.Errorf("%d exchanges in 10 minutes, and %d states were sent", exchanges, sent)
		}

		delegates[2].add("new")
		took := n.eventually("all have it", func() bool {
			return !slices.ContainsFunc(delegates, func(w *words) bool { return w.String() != "new same" })
		})
		n.pass(10 * time.Minute)
		if _, sent := sum(); took > 3*time.Minute || sent < 3 || sent > 12 {
			t.Errorf("that took %v, and %d states", took, sent)
		}
		for i, w := range delegates {
			if i != 2 && len(w.merged()) > 3 {
				t.Errorf("%d merged %q", i, w.merged())
			}
			if slices.ContainsFunc(w.merged(), func(m string) bool { return strings.HasSuffix(m, "true") }) {
				t.Errorf("%d merged %q, none of it after a join", i, w.merged())
			}
		}
	})
}

// A Delegate that blocks costs only the exchange of states: its node joins, is
// probed, and syncs its table; the others' exchanges with one another go on, and
// its own later. A Join waits for the state until its ctx ends, and says why.
func TestSlowStateHarmsNobody(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		slow := newWords("s")
		slow.hold = make(chan struct{})
		a, b := newWords("a"), newWords("b")
		s := n.start("s", with(slow))
		nodes := []*swim.Node{s, n.start("a", with(a)), n.start("b", with(b))}
		for _, join := range []struct {
			node       *swim.Node
			seed, says string
		}{
			{nodes[1], "s", "its Delegate has not returned"},
			{nodes[2], "s", "its Delegate has not returned"},
			{s, "a", "the Delegate has not returned"},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
			err := join.node.Join(ctx, join.seed)
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, swim.ErrNotJoined) || !strings.Contains(err.Error(), join.says) {
				t.Errorf("%s joins %s: %v", join.node.Local().Name, join.seed, err)
			}
		}
		if err := nodes[1].Join(t.Context(), "s", "b"); err != nil {
			t.Errorf("with another seed: %v", err)
		}
		n.eventually("the others agree", func() bool { return a.String() == "a b" && b.String() == "a b" })
		n.pass(5 * time.Minute)
		for _, node := range nodes {
			if got := len(node.Members(swim.Alive)); got != 3 {
				t.Errorf("%s sees %d alive", node.Local().Name, got)
			}
		}
		if got := nodes[1].Stats().Protocol.Suspicions; got != 0 {
			t.Errorf("%d suspicions", got)
		}
		close(slow.hold)
		slow.mu.Lock()
		slow.hold = nil
		slow.mu.Unlock()
		n.eventually("all agree", func() bool {
			return a.String() == "a b s" && b.String() == "a b s" && slow.String() == "a b s"
		})
	})
}

// A state that is too large stays at home, and does no harm to those that are
// not.
func TestStateHasALimit(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		limit := func(c *swim.Config) { c.Limits.PayloadBytes = 100 }
		big, one, two := newWords(strings.Repeat("x", 101)), newWords("a"), newWords(strings.Repeat("y", 98))
		a := n.start("a", with(one), limit)
		b := n.start("b", with(big), limit)
		c := n.start("c", with(two), limit)
		if err := b.Join(t.Context(), "a"); err == nil || !strings.Contains(err.Error(), "Limits.PayloadBytes") {
			t.Errorf("with a state that is too large: %v", err)
		}
		n.join(c, "a")
		n.pass(time.Second)
		// c merges the state of a, and its own has exactly the maximum
		// size.
		if want := "a " + strings.Repeat("y", 98); one.String() != want || two.String() != want {
			t.Errorf("the states are %q and %q", one, two)
		}
		n.pass(5 * time.Minute)
		if got := b.Stats().Drops.StatesOversized; got == 0 || len(big.merged()) > 0 {
			t.Errorf("%d states too large, and it merged %q", got, big.merged())
		}
		if strings.Contains(one.String(), "x") || len(a.Members()) != 3 {
			t.Errorf("a has %q and %d members", one, len(a.Members()))
		}
	})
}

// Of a member without a StateDelegate, or a transport without streams, nothing
// is asked and nothing is wanted.
func TestStateIsForThoseWhoHaveOne(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		have := newWords("a")
		a := n.start("a", with(have))
		b := n.start("b")
		n.join(b, "a")
		n.join(a, "b")
		n.pass(time.Minute)
		if s := b.Stats(); s.StateExchanges != 0 || s.Drops.Unexpected == 0 {
			t.Errorf("b began %d exchanges and refused %d", s.StateExchanges, s.Drops.Unexpected)
		}
		if s := a.Stats(); s.StatesSent != 0 || len(have.merged()) != 0 || s.Protocol.Suspicions != 0 {
			t.Errorf("a sent %d states and merged %q", s.StatesSent, have.merged())
		}

		packets := func(c *swim.Config) { c.Transport = packetsOnly{c.Transport} }
		one, two := newWords("c"), newWords("d")
		c := n.start("c", with(one), packets)
		n.start("d", with(two), packets)
		n.join(c, "d")
		n.pass(time.Minute)
		if len(one.merged()) != 0 || len(two.merged()) != 0 || c.Stats().StateExchanges != 0 {
			t.Errorf("without streams they merged %q and %q", one.merged(), two.merged())
		}
	})
}

// An empty state is no state: its node gets the other's and sends none.
func TestEmptyState(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		for i, joiner := range [][]string{{}, {"b"}} {
			none, some := newWords(), newWords("b")
			if i == 1 {
				none, some = some, none
			}
			first, second := fmt.Sprint("first", i), fmt.Sprint("second", i)
			n.start(first, with(some))
			node := n.start(second, with(none))
			n.join(node, first)
			n.pass(time.Second)
			if none.String() != "b" || some.String() != "b" {
				t.Errorf("%v joins: the states are %q and %q", joiner, none, some)
			}
			if len(none.merged())+len(some.merged()) != 1 {
				t.Errorf("%v joins: merged %q and %q", joiner, none.merged(), some.merged())
			}
		}
	})
}

// When Join returns, both sides have the state of both. A callback that joins
// does not wait for itself, and Ready does.
func TestJoinBringsTheState(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a, b := newWords("a"), newWords("b")
		n.start("a", with(a))
		node := n.start("b", with(b))
		n.join(node, "a")
		if a.String() != "a b" || b.String() != "a b" {
			t.Errorf("after Join the states are %q and %q", a, b)
		}

		c := &joiner{words: newWords("c"), took: make(chan time.Duration, 1)}
		node = n.start("c", with(c))
		if took := <-c.took; took > time.Second {
			t.Errorf("Join took %v within a callback", took)
		}
		if err := node.Ready(t.Context()); err != nil || c.String() != "a b c" {
			t.Errorf("it is ready with %q: %v", c, err)
		}
	})
}

// joiner joins as soon as it is given its node.
type joiner struct {
	*words
	took chan time.Duration
}

func (j *joiner) NotifyStart(node *swim.Node) {
	start := time.Now()
	if err := node.Join(context.Background(), "a"); err != nil {
		panic(err)
	}
	j.took <- time.Since(start)
}

// A member is not ready before it has merged the state of others, also if they
// ask for its own first. And one that has more than the others is told so.
func TestReadyWaitsForTheStateOfOthers(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		first, late := newWords("a", "b"), newWords("b")
		a := n.start("a", with(first))
		b := n.start("b", with(late), func(c *swim.Config) { c.Seeds = []string{"a"} })
		if err := b.Ready(t.Context()); err != nil || late.String() != "a b" {
			t.Errorf("ready with %q: %v", late, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := a.Ready(ctx); err != nil {
			t.Errorf("the first member: %v", err)
		}
	})
}

// A callback may take longer than a stream.
func TestJoinWaitsForASlowMerge(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		slow := &slowMerge{words: newWords("b")}
		n.start("a", with(newWords("a")))
		b := n.start("b", with(slow))
		n.join(b, "a")
		if slow.String() != "a b" {
			t.Errorf("after Join the state is %q", slow)
		}
	})
}

type slowMerge struct{ *words }

func (s *slowMerge) MergeState(from swim.Member, state []byte, join bool) {
	pause(15 * time.Second)
	s.words.MergeState(from, state, join)
}

// The member that has accepted a node ends before it has sent its state. Join and
// Ready wait for that of another one, or say that it is missing.
func TestStateIsNotLostWithTheSeed(t *testing.T) {
	for _, others := range []int{0, 1, 3} {
		bubble(t, func(t *testing.T, n network) {
			seed, late := newWords("apple"), newWords()
			a := n.start("a", with(seed))
			for i := range others {
				n.join(n.start(fmt.Sprint("other", i), with(newWords("apple"))), "a")
			}
			n.pass(5 * time.Second)
			hold := make(chan struct{})
			defer close(hold)
			seed.mu.Lock()
			seed.hold = hold
			seed.mu.Unlock()
			b := n.start("b", with(late))
			go func() {
				time.Sleep(time.Second)
				_ = a.Close()
			}()
			err := b.Join(t.Context(), "a")
			if others == 0 && (err == nil || errors.Is(err, swim.ErrNotJoined)) || others > 0 && (err != nil || late.String() != "apple") {
				t.Errorf("with %d others: %v, and the state is %q", others, err, late)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := b.Ready(ctx); others > 0 && err != nil {
				t.Errorf("with %d others: %v", others, err)
			}
		})
	}
}

// The members delete the word of one that has failed, and it misses a new word.
// All have both as soon as it is back.
func TestStateReturnsWithTheMember(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var all []*words
		var nodes []*swim.Node
		for _, name := range []string{"a", "b", "c", "d", "e"} {
			w := newWords()
			w.Event = func(e swim.Event) {
				if w.mu.Lock(); e.Kind == swim.EventFailed {
					delete(w.all, e.Member.Name)
				}
				w.mu.Unlock()
			}
			all, nodes = append(all, w), append(nodes, n.start(name, with(w), seeded("a")))
		}
		all[4].add("e")
		n.pass(3 * time.Minute)
		n.Isolate("e")
		n.pass(12 * time.Second)
		for _, w := range all[:4] {
			w.add("new")
		}
		n.Heal()
		for _, node := range nodes {
			n.waitLive(node, 5)
		}
		n.pass(time.Second)
		for i, w := range all {
			if w.String() != "e new" {
				t.Errorf("%s has %q", nodes[i].Local().Name, w)
			}
		}
	})
}

// A node restarts without seeds, and the others find it.
func TestStateReachesANodeThatIsFound(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", with(newWords("apple")))
		n.join(n.start("b", with(newWords())), "a")
		_ = a.Close()
		w := newWords()
		a = n.start("a", with(w))
		n.waitLive(a, 2)
		if err := n.ready(a, 2*time.Second); err != nil || w.String() != "apple" {
			t.Errorf("it has %q: %v", w, err)
		}
	})
}

// Only the state of the seed is too large, so the joining node takes another one.
func TestJoinPassesOverAnOversizedState(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		limit := func(c *swim.Config) { c.Limits.PayloadBytes = 1000 }
		large, w := newWords(), newWords()
		n.start("a", with(large), limit)
		n.join(n.start("b", with(newWords("apple")), limit), "a")
		large.add(strings.Repeat("x", 1001))
		if n.join(n.start("c", with(w), limit), "a"); w.String() != "apple" {
			t.Errorf("it has %q", w)
		}
	})
}
