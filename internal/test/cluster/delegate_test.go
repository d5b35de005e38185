package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

func with(d swim.Delegate) func(*swim.Config) {
	return func(c *swim.Config) { c.Delegate = d }
}

// A callback that never returns must not harm its node: it answers probes, is
// not suspected, and the queues for the callback stay bounded.
func TestBlockedDelegateHarmsNobody(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		release := make(chan struct{})
		defer close(release)
		a := n.start("a")
		b := n.start("b", with(swim.DelegateFuncs{
			Event:   func(swim.Event) { <-release },
			Message: func(swim.Member, []byte) {},
		}))
		n.join(b, "a")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		heard := record(a, ctx, "b")

		// Members come, change and go, and messages flood in.
		for i := range 10 {
			c := n.start(fmt.Sprintf("c%d", i%2))
			n.join(c, "a")
			n.waitLive(b, 3)
			for range 300 {
				if err := c.SendPacket(t.Context(), "b", []byte("hello")); err != nil {
					t.Fatal(err)
				}
			}
			n.pass(10 * time.Second)
			if err := c.Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
			_ = c.Close()
		}
		n.pass(time.Minute)
		heard.want(t, swim.EventJoined)
		s := b.Stats()
		if waiting := s.Messages.Len; waiting == 0 || waiting > 2000 || s.Drops.MessagesFull != 3000-uint64(waiting) {
			t.Errorf("%d messages wait and %d were dropped, of 3000", waiting, s.Drops.MessagesFull)
		}
		start := time.Now()
		_ = b.Close()
		if took := time.Since(start); took > time.Second {
			t.Errorf("Close took %v", took)
		}
	})
}

func TestPanicInDelegateIsCounted(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var heard recording
		a := n.start("a", with(swim.DelegateFuncs{Event: func(e swim.Event) {
			heard.add(e)
			panic("callback of " + e.Member.Name)
		}}))
		b := n.start("b")
		n.join(b, "a")
		n.waitLive(a, 2)
		n.pass(time.Second)
		heard.want(t, swim.EventJoined, swim.EventJoined)
		if got := a.Stats().Drops.Panics; got != 2 {
			t.Errorf("%d panics counted, want 2", got)
		}
		if got := len(b.Members()); got != 2 {
			t.Errorf("the other node sees %d members, want 2", got)
		}
	})
}

func TestDelegateHearsOfItselfFirst(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var heard recording
		a := n.start("a", with(swim.DelegateFuncs{Event: heard.add}))
		n.pass(time.Millisecond)
		if all := heard.all(); len(all) != 1 || all[0].Kind != swim.EventJoined || all[0].Member != a.Local() {
			t.Errorf("heard %+v", all)
		}
	})
}

// A callback may call any method, including Close of its own node.
func TestCallbackMayCallAnything(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		for _, name := range []string{"b", "c"} {
			n.start(name)
		}
		var (
			node  = make(chan *swim.Node, 1)
			ended = make(chan error, 1)
		)
		call := func() error {
			a := <-node
			if err := errors.Join(a.Join(t.Context(), "b"), a.Join(t.Context(), "c")); err != nil {
				return fmt.Errorf("Join: %w", err)
			}
			if err := a.SetMeta("from a callback"); err != nil {
				return err
			}
			if err := a.SendPacket(t.Context(), "b", []byte("hello")); err != nil {
				return err
			}
			for range a.Events(t.Context()) {
				if len(a.Members()) == 3 {
					break
				}
			}
			if m, ok := a.Member("a"); !ok || m != a.Local() || m.Meta != "from a callback" {
				return fmt.Errorf("Member = %+v, %v", m, ok)
			}
			if s := a.Stats(); s.Alive != 3 || len(a.Members()) != 3 {
				return fmt.Errorf("%d alive, %d members", s.Alive, len(a.Members()))
			}
			err := a.Leave(t.Context())
			return errors.Join(err, a.Close(), a.Close())
		}
		var once sync.Once
		a := n.start("a", with(swim.DelegateFuncs{Event: func(swim.Event) {
			once.Do(func() { ended <- call() })
		}}))
		node <- a
		if err := <-ended; err != nil {
			t.Error(err)
		}
		<-a.Done()
	})
}

// The members that a callback sees are never older than its event.
func TestMembersAreNeverOlderThanTheEvent(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		ready := make(chan *swim.Node, 1)
		var (
			node   *swim.Node
			errs   = make(chan error, 100)
			events int
		)
		a := n.start("a", with(swim.DelegateFuncs{Event: func(e swim.Event) {
			if node == nil {
				node = <-ready
			}
			events++
			m, ok := node.Member(e.Member.Name)
			listed := slices.ContainsFunc(node.Members(), func(l swim.Member) bool { return l.Name == m.Name })
			if !ok || m.Epoch < e.Member.Epoch || e.Member.Meta == "new" && m.Meta != "new" || listed != (m.State <= swim.Suspect) {
				errs <- fmt.Errorf("%v of %+v, and Member = %+v, %v, listed %v", e.Kind, e.Member, m, ok, listed)
			}
		}}))
		ready <- a
		nodes := []*swim.Node{n.start("b"), n.start("c"), n.start("d")}
		for _, node := range nodes {
			n.join(node, "a")
			if err := node.SetMeta("new"); err != nil {
				t.Fatal(err)
			}
		}
		n.waitLive(a, 4)
		if err := nodes[1].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = nodes[0].Close()
		n.waitState(a, "b", swim.Failed)
		n.waitState(a, "c", swim.Left)
		n.pass(time.Second)
		close(errs)
		for err := range errs {
			t.Error(err)
		}
		if events < 7 {
			t.Errorf("only %d events", events)
		}
	})
}

// Two processes with one name: both users are told, and neither is killed.
func TestConflictIsToldToBoth(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		told, read := make(chan swim.Member, 10), make(chan swim.Member, 10)
		conflict := swim.DelegateFuncs{Event: func(e swim.Event) {
			if e.Kind == swim.EventConflict {
				told <- e.Member
			}
		}}
		n.start("a")
		names := map[string]bool{}
		for _, addr := range []string{"b1", "b2"} {
			b := n.start(addr, func(c *swim.Config) { c.Name, c.Delegate = "b", conflict })
			n.pass(time.Second)
			_ = b.Join(t.Context(), "a") // the second is refused or not, but told
			go func() {
				for e := range b.Events(t.Context()) {
					if e.Kind == swim.EventConflict {
						read <- e.Member
					}
				}
			}()
		}
		n.pass(time.Minute)
		if len(read) == 0 || len(read) != len(told) {
			t.Errorf("readers of Events are told of %d conflicts, and Delegates of %d", len(read), len(told))
		}
		close(told)
		for other := range told {
			if other.Name != "b" {
				t.Errorf("told of %+v", other)
			}
			names[other.Addr] = true
		}
		if !names["b1"] || !names["b2"] {
			t.Errorf("told of processes at %v, want b1 and b2", names)
		}
	})
}

// A callback that ends its goroutine, as t.FailNow does, is not the last one.
func TestCallbackMayEndItsGoroutine(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var heard recording
		messages := make(chan string, 10)
		a := n.start("a", with(swim.DelegateFuncs{
			Start: func(*swim.Node) { runtime.Goexit() },
			Event: func(e swim.Event) {
				heard.add(e)
				runtime.Goexit()
			},
			Message: func(_ swim.Member, payload []byte) {
				messages <- string(payload)
				runtime.Goexit()
			},
		}))
		b := n.start("b")
		n.join(b, "a")
		n.waitLive(a, 2)
		for _, text := range []string{"one", "two"} {
			if err := b.Send(t.Context(), "a", []byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		n.pass(time.Second)
		heard.want(t, swim.EventJoined, swim.EventJoined)
		if len(messages) != 2 {
			t.Errorf("%d messages, want 2", len(messages))
		}
	})
}

func TestNotifyStartMayClose(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", with(swim.DelegateFuncs{Start: func(node *swim.Node) { _ = node.Close() }}))
		if err := a.Err(); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("Err = %v", err)
		}
	})
}

// A callback that sends to its own node fills the queue that only it can empty.
func TestSendFromCallbackEnds(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var node *swim.Node
		ended := make(chan error, 1)
		n.start("a", with(swim.DelegateFuncs{Start: func(n *swim.Node) {
			node = n
			go func() { _ = n.Send(context.Background(), "a", nil) }()
		}, Message: func(swim.Member, []byte) {
			var err error
			for err == nil {
				err = node.Send(context.Background(), "a", nil)
			}
			select {
			case ended <- err:
			default:
			}
		}}))
		select {
		case err := <-ended:
			if err == nil || errors.Is(err, swim.ErrClosed) {
				t.Errorf("Send = %v", err)
			}
		case <-time.After(time.Minute):
			t.Error("Send has not returned after a minute")
		}
	})
}
