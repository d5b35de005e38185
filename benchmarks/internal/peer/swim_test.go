package peer

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// memory is a network in the bubble of a test.
func memory() (*transport.MemoryNetwork, Listen) {
	n := transport.NewMemoryNetwork(1)
	return n, func(name string) (swim.Transport, error) { return n.Listen(name) }
}

func started(t *testing.T, n int, listen Listen) *Cluster {
	t.Helper()
	c, err := Start(t.Context(), &Swim{Listen: listen}, Loopback(), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if f, err := c.JoinAll(t.Context(), time.Minute); err != nil || f.Joined > f.Settled {
		t.Fatalf("%+v, %v", f, err)
	}
	return c
}

func TestChangesReachAllAndNobodyIsAccused(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		_, listen := memory()
		c := started(t, 8, listen)
		time.Sleep(time.Minute)
		for name, do := range map[string]func() (Answer, error){
			"update": func() (Answer, error) { return c.Update(t.Context(), 1, "new") },
			"leave":  func() (Answer, error) { return c.Leave(t.Context(), 2) },
			"kill":   func() (Answer, error) { return c.Kill(t.Context(), 3) },
		} {
			first, last, err := Known(do())
			if err != nil || first > last || last > 20*time.Second || name == "kill" && first <= 0 {
				t.Errorf("%s: first %v, last %v, %v", name, first, last, err)
			}
		}
		if got := len(c.Running()); got != 6 {
			t.Errorf("%d nodes run, want 6", got)
		}
		if c.Suspicions() != 0 || c.Failures() != 0 {
			t.Errorf("%d suspicions, %d failures of nodes that run", c.Suspicions(), c.Failures())
		}
	})
}

// Reports about a node that runs but cannot be reached are counted.
func TestAccusationsAreCounted(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		net, listen := memory()
		c := started(t, 4, listen)
		net.Isolate(name(1))
		time.Sleep(time.Minute)
		if c.Suspicions() < 3 || c.Failures() != 6 {
			t.Errorf("%d suspicions, %d failures; three nodes lost one, and that one lost three", c.Suspicions(), c.Failures())
		}
	})
}

// The wait for a change that no node reports ends with ctx.
func TestUnheardChange(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		net, listen := memory()
		c := started(t, 3, listen)
		net.Isolate(name(0), name(1), name(2))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := Known(c.Update(ctx, 0, "new")); err == nil || !strings.Contains(err.Error(), "0 of 2") {
			t.Errorf("error %v", err)
		}
	})
}

func TestFailedJoinsAreCounted(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		net, listen := memory()
		c, err := Start(t.Context(), &Swim{Listen: listen}, Loopback(), 3)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		net.Isolate(name(2))
		_, err = c.JoinAll(t.Context(), time.Hour)
		if !errors.Is(err, swim.ErrNotJoined) || !strings.Contains(err.Error(), "1 of 2") {
			t.Errorf("error %v", err)
		}
	})
}

func TestQuestionIsAnsweredByAllOthers(t *testing.T) {
	q := question{begin: time.Now().Add(-time.Second), after: make([]atomic.Int64, 3), all: make(chan struct{})}
	q.left.Store(2)
	for _, node := range []int{1, q.subject, 1} {
		q.told(node)
	}
	select {
	case <-q.all:
		t.Fatal("node 2 has not told it yet")
	default:
	}
	q.told(2)
	select {
	case <-q.all:
	default:
		t.Fatal("all have told it")
	}
	if first, last := q.after[1].Load(), q.after[2].Load(); first < int64(time.Second) || first > last {
		t.Errorf("first %v, last %v", first, last)
	}
}

func TestListenErrorLeavesNothing(t *testing.T) {
	refused := errors.New("refused")
	count := 0
	net := transport.NewMemoryNetwork(1)
	_, err := Start(t.Context(), &Swim{Listen: func(name string) (swim.Transport, error) {
		if count++; count == 3 {
			return nil, refused
		}
		return net.Listen(name)
	}}, Loopback(), 3)
	if !errors.Is(err, refused) {
		t.Fatalf("error %v", err)
	}
	if again, err := net.Listen(name(0)); err != nil {
		t.Errorf("the first node runs on: %v, %v", again, err)
	}
}

func TestShare(t *testing.T) {
	spent := Spent{Elapsed: time.Second, CPU: time.Duration(runtime.NumCPU()) * time.Second / 4}
	if got := spent.Share(); got != 25 {
		t.Errorf("%v %% of all processors, want 25", got)
	}
	if got := new(Spent).Share(); got != 0 {
		t.Errorf("%v %% in no time", got)
	}
}
