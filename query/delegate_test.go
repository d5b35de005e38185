package query

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// recorder is a delegate that records its calls.
type recorder struct {
	mu    sync.Mutex
	calls []string
}

func (r *recorder) record(call string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, call)
}

func (r *recorder) NotifyStart(n *swim.Node) { r.record("start " + n.Local().Name) }

func (r *recorder) NotifyEvent(e swim.Event) { r.record(e.Kind.String() + " " + e.Member.Name) }

func (r *recorder) NotifyMessage(from swim.Member, payload []byte) {
	r.record("message " + from.Name + " " + string(payload))
}

func (r *recorder) NotifyBroadcast(from swim.Member, channel string, payload []byte) {
	r.record("broadcast " + from.Name + " " + channel + " " + string(payload))
}

func (r *recorder) NotifyMissed(from swim.Member, _ int) { r.record("missed " + from.Name) }

type withPings struct{ *recorder }

func (p withPings) NotifyPing(m swim.Member, _ time.Duration, _ []byte) { p.record("ping " + m.Name) }

type withState struct{ *recorder }

func (s withState) LocalState(bool) []byte { return []byte("state") }

func (s withState) MergeState(m swim.Member, state []byte, _ bool) {
	s.record("merge " + m.Name + " " + string(state))
}

type withBoth struct {
	withPings
	stateful
}

type stateful interface {
	LocalState(join bool) []byte
	MergeState(from swim.Member, state []byte, join bool)
}

// The delegate has the optional methods of the next one, and no others.
func TestDelegateHasTheMethodsOfNext(t *testing.T) {
	m := swim.Member{Name: "m"}
	for _, c := range []struct {
		next          func(*recorder) swim.Delegate
		pings, states bool
	}{
		{func(r *recorder) swim.Delegate { return r }, false, false},
		{func(r *recorder) swim.Delegate { return withPings{r} }, true, false},
		{func(r *recorder) swim.Delegate { return withState{r} }, false, true},
		{func(r *recorder) swim.Delegate { return withBoth{withPings{r}, withState{r}} }, true, true},
	} {
		r := new(recorder)
		d := New(c.next(r)).Delegate()
		pings, ok := d.(swim.PingDelegate)
		if ok != c.pings {
			t.Errorf("%+v: pings are %v", c, ok)
		}
		var want []string
		if ok {
			pings.NotifyPing(m, time.Second, nil)
			want = append(want, "ping m")
		}
		states, ok := d.(swim.StateDelegate)
		if ok != c.states {
			t.Errorf("%+v: states are %v", c, ok)
		}
		if ok {
			states.MergeState(m, states.LocalState(false), false)
			want = append(want, "merge m state")
		}
		d.NotifyMissed(m, 1)
		if want = append(want, "missed m"); !slices.Equal(r.calls, want) {
			t.Errorf("calls %q, want %q", r.calls, want)
		}
	}
}

func TestContract(t *testing.T) {
	testenv.Long(t)
	for name, next := range map[string]func() swim.Delegate{
		"alone":     func() swim.Delegate { return nil },
		"with next": func() swim.Delegate { r := new(recorder); return withBoth{withPings{r}, withState{r}} },
	} {
		t.Run(name, func(t *testing.T) {
			swimtest.TestDelegate(t, func() swim.Delegate { return New(next()).Delegate() })
		})
	}
}

// The next delegate receives all that is not part of a question. Invalid
// questions and replies are dropped.
func TestPassThrough(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		r := new(recorder)
		q, other := New(r), New(nil)
		c := swimtest.NewCluster(t, 2, func(i int, cfg *swim.Config) {
			cfg.Delegate = []*Queries{q, other}[i].Delegate()
		})
		send := func(payload string) {
			t.Helper()
			if err := c.Nodes[1].Send(t.Context(), "node-0", []byte(payload)); err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // Send may return before the delegate is called
		}
		broadcast := func(channel, payload string) {
			t.Helper()
			if err := c.Nodes[1].Broadcast(t.Context(), channel, []byte(payload)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second) // virtual time
		}
		q.Handle("name", func(context.Context, swim.Member, []byte) ([]byte, error) { return []byte("zero"), nil })
		send("hello")
		send(magic + "rubbish")
		send(magic + "\x01" + "12345678" + "\x02" + "\x06node-1" + "\x06node-9") // was relayed already
		send(magic + "\x01" + "12345678" + "\x02" + "\x06node-0" + "\x06node-1") // to an unknown question
		broadcast("chat", "all")
		broadcast(channel, "rubbish")
		for a := range other.Ask(t.Context(), "name", nil, To("node-0")) {
			if string(a.Payload) != "zero" || a.Err != nil {
				t.Errorf("%+v", a)
			}
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		want := []string{"start node-0", "joined node-0", "joined node-1", "message node-1 hello", "broadcast node-1 chat all"}
		if !slices.Equal(r.calls, want) {
			t.Errorf("calls %q, want %q", r.calls, want)
		}
		if s := q.Stats(); s.Dropped != 4 {
			t.Errorf("%+v, want 4 dropped", s)
		}
	})
}
