package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// ear is a Delegate that records broadcasts.
type ear struct {
	swim.DelegateFuncs
	mu    sync.Mutex
	heard []string
	each  func(from swim.Member, channel string, payload []byte) // or nil
}

func (e *ear) NotifyBroadcast(from swim.Member, channel string, payload []byte) {
	if e.each != nil {
		e.each(from, channel, payload)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.heard = append(e.heard, fmt.Sprintf("%s %s %.40s", from.Name, channel, payload))
}

func (e *ear) NotifyMissed(from swim.Member, count int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.heard = append(e.heard, fmt.Sprintf("%s missed %d", from.Name, count))
}

func (e *ear) all() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.heard)
}

// hearing starts a cluster whose members record broadcasts.
func (n network) hearing(names ...string) ([]*swim.Node, []*ear) {
	n.Helper()
	var nodes []*swim.Node
	var ears []*ear
	for i, name := range names {
		ears = append(ears, new(ear))
		nodes = append(nodes, n.start(name, with(ears[i])))
		if i > 0 {
			n.join(nodes[i], names[0])
		}
	}
	for _, node := range nodes {
		n.waitLive(node, len(names))
	}
	return nodes, ears
}

func TestBroadcast(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes, ears := n.hearing("a", "b", "c", "d", "e", "f")
		payload := []byte("hello 0")
		var want []string
		for i := range 20 {
			payload = fmt.Appendf(payload[:0], "hello %d", i)
			want = append(want, "b chat "+string(payload))
			if err := nodes[1].Broadcast(t.Context(), "chat", payload); err != nil {
				t.Fatal(err)
			}
		}
		payload[0] = 'X' // it was copied
		n.pass(5 * time.Second)
		for i, e := range ears {
			heard := e.all()
			if i == 1 && len(heard) != 0 {
				t.Errorf("the origin hears %v", heard)
			}
			if i != 1 && !slices.Equal(heard, want) {
				t.Errorf("%s hears %q", nodes[i].Local().Name, heard)
			}
		}
		s := nodes[1].Stats().Broadcasts
		if s.Sent != 20 || s.Queued != 0 || s.QueuedBytes != 0 || nodes[2].Stats().Broadcasts.Delivered != 20 {
			t.Errorf("%+v\n%+v", s, nodes[2].Stats().Broadcasts)
		}
		n.pass(15 * time.Second)
		if s = nodes[2].Stats().Broadcasts; s.Kept != 0 || s.KeptBytes != 0 || s.Missed != 0 {
			t.Errorf("afterwards %+v", s)
		}
	})
}

func TestBroadcastRefuses(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		for _, channel := range []string{"", "new\nline", strings.Repeat("c", 65)} {
			if err := a.Broadcast(t.Context(), channel, nil); err == nil || !strings.HasPrefix(err.Error(), "swim: ") {
				t.Errorf("channel %q: %v", channel, err)
			}
		}
		var size *swim.SizeError
		if err := a.BroadcastLatest(t.Context(), "c", strings.Repeat("k", 256), nil); !errors.As(err, &size) || size.Limit != 255 {
			t.Errorf("long key: %v", err)
		}
		if err := a.Broadcast(t.Context(), "c", make([]byte, 1<<20+1)); !errors.As(err, &size) || size.Limit != 1<<20 {
			t.Errorf("large: %v", err)
		}
		if err := a.Broadcast(t.Context(), "c", make([]byte, 1<<20)); err != nil {
			t.Error(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := a.Broadcast(ctx, "c", nil); !errors.Is(err, context.Canceled) {
			t.Errorf("ended ctx: %v", err)
		}
		_ = a.Close()
		if err := a.Broadcast(t.Context(), "c", nil); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("closed: %v", err)
		}
	})
}

// Without streams a payload has to fit into a packet. One of exactly the limit
// does.
func TestBroadcastWithoutStreams(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		e := new(ear)
		var got []byte
		e.each = func(_ swim.Member, _ string, payload []byte) { got = payload }
		a := n.start("a", func(c *swim.Config) { c.Transport = packetsOnly{c.Transport} })
		b := n.start("b", with(e), func(c *swim.Config) { c.Transport = packetsOnly{c.Transport} })
		n.join(b, "a")
		n.waitLive(a, 2)
		var size *swim.SizeError
		if err := a.Broadcast(t.Context(), "c", make([]byte, 5000)); !errors.As(err, &size) {
			t.Fatal(err)
		}
		largest := bytes.Repeat([]byte{7}, size.Limit)
		if err := a.Broadcast(t.Context(), "c", append(largest, 7)); !errors.As(err, &size) {
			t.Errorf("one byte more: %v", err)
		}
		if err := a.Broadcast(t.Context(), "c", largest); err != nil {
			t.Fatal(err)
		}
		n.pass(time.Second)
		if !bytes.Equal(got, largest) {
			t.Errorf("got %d bytes of %d", len(got), len(largest))
		}
	})
}

// packetsOnly hides the streams of a transport.
type packetsOnly struct{ swim.Transport }

func TestLargeBroadcastsAreFetched(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes, ears := n.hearing("a", "b", "c", "d", "e")
		large := bytes.Repeat([]byte("0123456789abcdef"), 1<<14)
		var wrong int
		for _, e := range ears {
			e.each = func(_ swim.Member, _ string, payload []byte) {
				if len(payload) > 100 && !bytes.Equal(payload, large) {
					wrong++
				}
				clear(payload) // it is the callee's
			}
		}
		for _, payload := range [][]byte{[]byte("before"), large, []byte("after")} {
			if err := nodes[0].Broadcast(t.Context(), "files", payload); err != nil {
				t.Fatal(err)
			}
		}
		n.pass(4 * time.Second)
		for i, e := range ears[1:] {
			if heard := e.all(); len(heard) != 3 || nodes[i+1].Stats().Broadcasts.Fetched != 1 {
				t.Errorf("%s hears %q; %+v", nodes[i+1].Local().Name, heard, nodes[i+1].Stats().Broadcasts)
			}
		}
		if wrong > 0 {
			t.Errorf("%d payloads are not what was sent", wrong)
		}
	})
}

// Where more is broadcast than can be sent, Broadcast waits, or says so.
func TestBroadcastWaitsForRoom(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		narrow := func(c *swim.Config) { c.Limits.BroadcastBytes = 1 << 16 }
		e := new(ear)
		a, b := n.start("a", narrow), n.start("b", narrow, with(e))
		n.join(b, "a")
		n.waitLive(a, 2)
		payload := make([]byte, 900)
		var full error
		accepted := 0
		for full == nil && accepted < 100 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Microsecond)
			if full = a.Broadcast(ctx, "c", payload); full == nil {
				accepted++
			}
			cancel()
		}
		if !errors.Is(full, context.DeadlineExceeded) || accepted < 5 || accepted > 20 {
			t.Fatalf("%d accepted, then %v", accepted, full)
		}
		for range 200 {
			if err := a.Broadcast(t.Context(), "c", payload); err != nil {
				t.Fatal(err)
			}
		}
		n.pass(5 * time.Second)
		if got := len(e.all()); got != accepted+200 {
			t.Errorf("%d of %d arrived", got, accepted+200)
		}

		// From now on no packet arrives.
		n.SetFaults(transport.Faults{Loss: 1})
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
		defer cancel()
		var err error
		for err == nil {
			err = a.Broadcast(ctx, "c", payload)
		}
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "queue is full") {
			t.Error(err)
		}
	})
}

// A member that was cut off for longer than broadcasts are kept is told how
// many of them it has missed, before the next one.
func TestMissedBroadcastsAreTold(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes, ears := n.hearing("a", "b", "c")
		say := func(count int) {
			for range count {
				if err := nodes[0].Broadcast(t.Context(), "c", []byte("hello")); err != nil {
					t.Fatal(err)
				}
			}
			n.pass(30 * time.Second)
		}
		n.pass(30 * time.Second)
		say(1)
		n.Isolate("c")
		say(20)
		n.Heal()
		for _, node := range nodes {
			n.waitLive(node, 3)
		}
		say(1)
		if want := []string{"a c hello", "a missed 20", "a c hello"}; !slices.Equal(ears[2].all(), want) {
			t.Errorf("it hears %q, want %q", ears[2].all(), want)
		}
		if heard := ears[1].all(); len(heard) != 22 {
			t.Errorf("the other hears %q", heard)
		}
	})
}

// A callback that never returns costs its node nothing but memory within a
// limit.
func TestBlockedBroadcastDelegate(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		release := make(chan struct{})
		e := &ear{each: func(swim.Member, string, []byte) { <-release }}
		heard := new(ear)
		a, b, c := n.start("a"), n.start("b", with(e)), n.start("c", with(heard))
		n.join(b, "a")
		n.join(c, "a")
		n.waitLive(a, 3)
		n.waitLive(b, 3)
		n.waitLive(c, 3)
		for range 6000 {
			if err := a.Broadcast(t.Context(), "c", []byte("hello")); err != nil {
				t.Fatal(err)
			}
		}
		n.pass(time.Minute)
		s := b.Stats()
		if s.Broadcasts.Delivered != 6000 || s.Drops.BroadcastsFull != 6000-4096-1 || s.Heard != (swim.Queue{Len: 4097, Cap: 4096}) {
			t.Errorf("%d delivered, %d shed; %+v", s.Broadcasts.Delivered, s.Drops.BroadcastsFull, s.Broadcasts)
		}
		if got := len(heard.all()); got != 6000 || a.Stats().Alive != 3 {
			t.Errorf("the other hears %d; %+v", got, c.Stats().Broadcasts)
		}
		close(release)
		n.pass(time.Second)
		if got := e.all(); len(got) != 4096+1+1 || got[4097] != fmt.Sprintf("a missed %d", 6000-4096-1) {
			t.Errorf("afterwards it hears %d, the last %q", len(got), got[len(got)-1])
		}
	})
}

func TestLaterBroadcastsReplaceEarlierOnes(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes, ears := n.hearing("a", "b", "c")
		for i := range 500 {
			if err := nodes[0].BroadcastLatest(t.Context(), "state", fmt.Sprint("k", i%2), fmt.Appendf(nil, "%d", i)); err != nil {
				t.Fatal(err)
			}
		}
		n.pass(5 * time.Second)
		for i, e := range ears[1:] {
			heard := e.all()
			if len(heard) < 2 || len(heard) > 250 || heard[len(heard)-1] != "a state 499" {
				t.Errorf("%s hears %d, the last %q", nodes[i+1].Local().Name, len(heard), heard[max(len(heard)-1, 0):])
			}
		}
		if s := nodes[0].Stats().Broadcasts; s.Replaced < 400 {
			t.Errorf("%+v", s)
		}
	})
}

// The last broadcast of a node is delivered, even if the node leaves or closes
// at once.
func TestLastWords(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes, ears := n.hearing("a", "b", "c", "d")
		if err := nodes[3].Broadcast(t.Context(), "chat", []byte("goodbye")); err != nil {
			t.Fatal(err)
		}
		if err := nodes[3].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = nodes[3].Close()
		n.pass(2 * time.Second)
		// Another process takes the name, and counts from 1 again.
		e := n.start("d2", func(c *swim.Config) { c.Name = "d" })
		n.join(e, "a")
		n.waitLive(nodes[0], 4)
		n.pass(2 * time.Second)
		if err := e.Broadcast(t.Context(), "chat", []byte("hello again")); err != nil {
			t.Fatal(err)
		}
		n.pass(2 * time.Second)
		for i, e := range ears[:3] {
			if heard := e.all(); !slices.Equal(heard, []string{"d chat goodbye", "d chat hello again"}) {
				t.Errorf("%s hears %q", nodes[i].Local().Name, heard)
			}
		}
	})
}

// Whole nodes under load, on a network that loses and repeats: up to 64 of
// them, a thousand broadcasts a second, each to each once and in order, and all
// stay alive to all.
func TestManyBroadcastsReachAllOnce(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		var names []string
		for i := range testenv.Rounds(32, 64) {
			names = append(names, fmt.Sprint("n", i))
		}
		nodes, ears := n.hearing(names...)
		n.pass(12 * time.Second) // so that none is a joiner any more
		n.SetFaults(transport.Faults{MinDelay: 200 * time.Microsecond, MaxDelay: 2 * time.Millisecond, Loss: 0.05, Duplicate: 0.05})
		sent, total := make([]int, len(nodes)), testenv.Rounds(200, 1500)
		for i := range total {
			who := i * 7 % len(nodes)
			sent[who]++
			payload := fmt.Appendf(make([]byte, 0, 200), "%d %0195d", sent[who], 0)
			if err := nodes[who].Broadcast(t.Context(), "chat", payload); err != nil {
				t.Fatal(err)
			}
			n.pass(time.Millisecond)
		}
		n.pass(6 * time.Second)
		for i, e := range ears {
			next := map[string]int{}
			for _, line := range e.all() {
				var from, channel string
				var number int
				fmt.Sscanf(line, "%s %s %d", &from, &channel, &number)
				if next[from]++; number != next[from] {
					t.Fatalf("n%d hears number %d of %s, want %d", i, number, from, next[from])
				}
			}
			s := nodes[i].Stats()
			if want := uint64(total - sent[i]); s.Broadcasts.Delivered != want || len(e.all()) != int(want) || s.Alive != len(nodes) || s.Broadcasts.Missed != 0 {
				t.Errorf("n%d hears %d of %d; %d alive; %+v", i, len(e.all()), want, s.Alive, s.Broadcasts)
			}
		}
	})
}

// A node that joins a moment later gets recent broadcasts from the members that
// have them. Delegates may change their payloads.
func TestJoinersHearWhatWasSaidBefore(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a, b := n.start("a"), n.start("b", with(&ear{each: func(_ swim.Member, _ string, payload []byte) { clear(payload) }}))
		n.join(b, "a")
		n.waitLive(a, 2)
		if err := a.Broadcast(t.Context(), "chat", []byte("hello")); err != nil {
			t.Fatal(err)
		}
		n.pass(time.Second)
		_ = a.Close()
		e := new(ear)
		c := n.start("c", with(e))
		n.join(c, "b")
		n.pass(2 * time.Second)
		if heard := e.all(); !slices.Equal(heard, []string{"a chat hello"}) {
			t.Errorf("it hears %q; %+v", heard, c.Stats().Broadcasts)
		}
	})
}

// A Broadcast that waits for room in the queue returns when its node leaves.
func TestLeaveEndsWaitingBroadcast(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		a := n.cluster("a", "b")[0]
		ended, sent := make(chan error, 1), new(atomic.Int64)
		go func() {
			for {
				if err := a.Broadcast(context.Background(), "test", make([]byte, 100<<10)); err != nil {
					ended <- err
					return
				}
				sent.Add(1)
			}
		}()
		synctest.Wait()
		if got := sent.Load(); got == 0 || got > 100 {
			t.Errorf("the queue has room for %d broadcasts", got)
		}
		_ = a.Leave(t.Context())
		select {
		case err := <-ended:
			if !errors.Is(err, swim.ErrClosed) {
				t.Errorf("Broadcast = %v", err)
			}
		case <-time.After(time.Minute):
			t.Error("Broadcast has not returned a minute after Leave")
		}
	})
}

// A process whose name a later one has taken is told that nobody hears it.
func TestBroadcastWithANameThatIsTaken(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		e := new(ear)
		a, older := n.start("a", with(e)), n.start("x")
		n.join(older, "a")
		n.waitLive(a, 2)
		if err := older.Broadcast(t.Context(), "c", []byte("one")); err != nil {
			t.Fatal(err)
		}
		n.pass(time.Second)
		later := n.start("x2", func(c *swim.Config) { c.Name = "x" })
		n.join(later, "a")
		n.pass(5 * time.Second)
		if err := older.Broadcast(t.Context(), "c", []byte("two")); err == nil || !strings.Contains(err.Error(), `uses the name "x"`) {
			t.Errorf("Broadcast of the older process: %v", err)
		}
		if err := later.Broadcast(t.Context(), "c", []byte("three")); err != nil {
			t.Errorf("Broadcast of the later process: %v", err)
		}
		n.pass(time.Second)
		if want := []string{"x c one", "x c three"}; !slices.Equal(e.all(), want) {
			t.Errorf("a hears %q, want %q", e.all(), want)
		}
	})
}

// Close gives the last broadcasts a moment, also without Leave.
func TestCloseSendsTheLastBroadcasts(t *testing.T) {
	for _, size := range []int{10, 100_000} {
		bubble(t, func(t *testing.T, n network) {
			nodes, ears := n.hearing("a", "b", "c", "d")
			if err := nodes[3].Broadcast(t.Context(), "c", make([]byte, size)); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			_ = nodes[3].Close()
			if took := time.Since(began); took > time.Second {
				t.Errorf("Close took %v", took)
			}
			n.pass(2 * time.Second)
			for i, e := range ears[:3] {
				if len(e.all()) != 1 {
					t.Errorf("%s hears %d broadcasts of %d bytes, want 1", nodes[i].Local().Name, len(e.all()), size)
				}
			}
		})
	}
}
