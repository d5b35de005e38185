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
	"github.com/swim-go/swim/transport"
)

func TestLeaveAlone(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		if err := a.Leave(t.Context()); err != nil {
			t.Errorf("Leave = %v", err)
		}
		if got := a.Local().State; got != swim.Left {
			t.Errorf("afterwards it is %v", got)
		}
		if err := a.Leave(t.Context()); err != nil {
			t.Errorf("a second time: %v", err)
		}
	})
}

// Leave returns when enough members know of the departure.
func TestLeaveWaitsUntilEnoughKnow(t *testing.T) {
	for peers, want := range map[int]int{1: 1, 2: 2, 3: 3, 9: 4} {
		t.Run(fmt.Sprint(peers), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				names := []string{"leaver"}
				for i := range peers {
					names = append(names, fmt.Sprint("n", i))
				}
				nodes := n.cluster(names...)
				if err := nodes[0].Leave(t.Context()); err != nil {
					t.Errorf("of %d peers Leave = %v", peers, err)
				}
				told := 0
				for _, node := range nodes[1:] {
					if m, _ := node.Member("leaver"); m.State == swim.Left {
						told++
					}
				}
				if told < want {
					t.Errorf("%d of %d know, want at least %d", told, peers, want)
				}
				_ = nodes[0].Close()
				if err := nodes[0].Leave(t.Context()); err != nil {
					t.Errorf("after Close Leave = %v", err)
				}
			})
		})
	}
}

// A node that has left still answers, and begins nothing new.
func TestAfterLeave(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		if err := nodes[0].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		for what, err := range map[string]error{
			"Join":    nodes[0].Join(t.Context(), "b"),
			"Ready":   nodes[0].Ready(t.Context()),
			"SetMeta": nodes[0].SetMeta("x"),
			"Send":    nodes[0].SendPacket(t.Context(), "b", []byte("x")),
		} {
			if !errors.Is(err, swim.ErrClosed) {
				t.Errorf("%s after Leave: %v, want ErrClosed", what, err)
			}
		}
		if got := len(nodes[0].Members()); got != 2 {
			t.Errorf("it sees %d live members, want the 2 others", got)
		}
		select {
		case <-nodes[0].Done():
			t.Error("it is closed")
		default:
		}
	})
}

// A departure that too few confirm ends with the context, which is said, with
// how many they were.
func TestLeaveUnheard(t *testing.T) {
	for _, test := range []struct {
		cut  []string
		know int
	}{{[]string{"b", "c", "d"}, 0}, {[]string{"c", "d"}, 1}} {
		bubble(t, func(t *testing.T, n network) {
			nodes := n.cluster("a", "b", "c", "d")
			n.Partition([]string{"a"}, test.cut)
			// Later it gives up the members that do not respond.
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			err := nodes[0].Leave(ctx)
			if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, swim.ErrUnconfirmed) ||
				!strings.Contains(err.Error(), fmt.Sprintf("%d of 3 other members have confirmed", test.know)) {
				t.Errorf("Leave = %v, want %d", err, test.know)
			}
			n.Heal() // it goes on trying
			if err := nodes[0].Leave(t.Context()); err != nil {
				t.Errorf("once heard: %v", err)
			}
			n.waitState(nodes[1], "a", swim.Left)
		})
	}
}

// Without a deadline, Leave ends within seconds all the same.
func TestLeaveOfAnIsolatedNode(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		n.Isolate("a")
		start := time.Now()
		err := nodes[0].Leave(t.Context())
		if !errors.Is(err, swim.ErrUnconfirmed) || !strings.Contains(err.Error(), "0 of 2 other members") || time.Since(start) > 10*time.Second {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
	})
}

func TestAfterClose(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b")
		for range 2 {
			if err := nodes[0].Close(); err != nil {
				t.Error(err)
			}
		}
		<-nodes[0].Done()
		for what, err := range map[string]error{
			"Join":    nodes[0].Join(t.Context(), "b"),
			"Ready":   nodes[0].Ready(t.Context()),
			"Leave":   nodes[0].Leave(t.Context()),
			"SetMeta": nodes[0].SetMeta("x"),
			"Send":    nodes[0].SendPacket(t.Context(), "b", []byte("x")),
		} {
			if !errors.Is(err, swim.ErrClosed) {
				t.Errorf("%s after Close: %v, want ErrClosed", what, err)
			}
		}
		if got := len(nodes[0].Members()); got != 2 {
			t.Errorf("it knows %d members, want 2", got)
		}
		if s := nodes[0].Stats(); s.Alive != 2 || s.Protocol.Syncs+s.Protocol.SyncsServed == 0 {
			t.Errorf("its numbers are gone: %+v", s)
		}
	})
}

// Calls that wait end with ErrClosed when the node closes.
func TestCloseEndsWhatWaits(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		n.Isolate("a", "deaf")
		ended := make(chan error, 3)
		go func() {
			err := nodes[0].Join(t.Context(), "deaf")
			ended <- err
		}()
		go func() {
			lonely := n.start("lonely", func(c *swim.Config) { c.Seeds = []string{"deaf"} })
			timer := time.AfterFunc(3*time.Second, func() { _ = lonely.Close() })
			defer timer.Stop()
			ended <- lonely.Ready(t.Context())
		}()
		n.pass(time.Second)
		go func() {
			err := nodes[0].Leave(t.Context())
			ended <- err
		}()
		n.pass(2 * time.Second)
		start := time.Now()
		_ = nodes[0].Close()
		for range 3 {
			if err := <-ended; !errors.Is(err, swim.ErrClosed) {
				t.Errorf("%v, want ErrClosed", err)
			}
		}
		if took := time.Since(start); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

// Leave announces the departure, or does not say that it did.
func TestLeaveWithAContextThatIsOver(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		ctx, cancel := context.WithCancel(t.Context())
		cancel() // as that of signal.NotifyContext is on SIGTERM
		err := nodes[0].Leave(ctx)
		n.pass(10 * time.Second)
		m, _ := nodes[1].Member("a")
		if m.State != swim.Left {
			t.Errorf("Leave said %q, and 10 s later it is %v", err, m.State)
		}
		_ = nodes[0].Close()
		n.pass(30 * time.Second)
		if m, _ := nodes[1].Member("a"); m.State != swim.Left {
			t.Errorf("after Close it is %v", m.State)
		}
	})
}

// All members of a cluster are stopped at once, and each process exits as soon
// as its Leave has returned. None waits for others that have exited.
func TestAllLeaveAtOnce(t *testing.T) {
	testenv.Long(t)
	for name, damage := range map[string]func(n network){
		"sound":           func(network) {},
		"lossy":           func(n network) { n.SetFaults(transport.Faults{Loss: 0.2}) },
		"packets blocked": func(n network) { n.SetFaults(transport.Faults{Loss: 1}) },
	} {
		for _, size := range testenv.Sample([]int{2, 3, 10, 30}) {
			t.Run(fmt.Sprint(name, " ", size), func(t *testing.T) {
				bubble(t, func(t *testing.T, n network) {
					names := make([]string, size)
					for i := range names {
						names[i] = fmt.Sprint("n", i)
					}
					nodes := n.cluster(names...)
					damage(n)
					var ended sync.WaitGroup
					for _, node := range nodes {
						ended.Go(func() {
							start := time.Now()
							if err := node.Leave(context.Background()); err != nil {
								t.Errorf("%s after %v: %v", node.Local().Name, time.Since(start), err)
							}
							_ = node.Close()
						})
					}
					ended.Wait()
				})
			})
		}
	}
}

// Members whose ports refuse connections need not be told. Silent ones may run.
func TestLeaveAfterOthersWent(t *testing.T) {
	testenv.Slow(t)
	for _, size := range []int{2, 3, 10, 50} {
		for _, silent := range []int{0, 1, size - 1} {
			bubble(t, func(t *testing.T, n network) {
				names := make([]string, size)
				for i := range names {
					names[i] = fmt.Sprint("n", i)
				}
				nodes := n.cluster(names...)
				n.Isolate(names[size-silent:]...)
				for _, node := range nodes[1:] {
					_ = node.Close()
				}
				start := time.Now()
				err := nodes[0].Leave(context.Background())
				if took := time.Since(start); took > 5*time.Second || (err != nil) != (silent > 0) {
					t.Errorf("%d of %d are silent: after %v: %v", silent, size, took, err)
				}
				if says := fmt.Sprintf("0 of %d other members", silent); silent > 0 &&
					(!errors.Is(err, swim.ErrUnconfirmed) || !strings.Contains(err.Error(), says)) {
					t.Errorf("%v; want it to say %q", err, says)
				}
			})
		}
	}
}
