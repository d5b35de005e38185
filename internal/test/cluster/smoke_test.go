package cluster_test

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// patience bounds each wait in real time. No test takes that long unless it
// fails.
const patience = time.Minute

// despiteStalls repeats try if it fails while the process stalls. It is for a
// step in which a short timeout of the node must not fire.
func despiteStalls(try func() (ok bool)) {
	const stall = 50 * time.Millisecond // half of the shortest of these timeouts
	for end := time.Now().Add(patience); time.Now().Before(end); {
		var ok bool
		if longest := longestStall(func() { ok = try() }); ok || longest < stall {
			return
		}
	}
}

// longestStall calls do, and returns the longest time for which another
// goroutine did not run meanwhile.
func longestStall(do func()) (longest time.Duration) {
	var watching sync.WaitGroup
	defer watching.Wait()
	done, last := make(chan struct{}), time.Now()
	defer close(done)
	watching.Go(func() {
		for tick, ended := time.Tick(5*time.Millisecond), false; !ended; {
			select {
			case <-tick:
			case <-done:
				ended = true
			}
			now := time.Now()
			longest, last = max(longest, now.Sub(last)), now
		}
	})
	do()
	return // the deferred calls wait for the last measurement
}

// until waits, in real time, for something that a node's readers are told of.
func until(t testing.TB, node *swim.Node, what string, holds func() bool) {
	t.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	changed := make(chan struct{}, 1)
	go func() {
		for range node.Events(t.Context()) {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}()
	for !holds() {
		select {
		case <-changed:
		case <-deadline.C:
			t.Fatalf("%s: not within %v; members are %+v", what, patience, node.Members(swim.Alive, swim.Suspect, swim.Failed, swim.Left))
		}
	}
}

// The main job over real sockets, with both families of addresses.
func TestRealSockets(t *testing.T) {
	testenv.Long(t)
	t.Parallel() // it waits most of the time
	for _, host := range []string{"127.0.0.1", "::1"} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			probe, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
			if err != nil {
				t.Skipf("this machine has no %s: %v", host, err)
			}
			_ = probe.Close()

			quick := swim.Config{Bind: net.JoinHostPort(host, "0")}
			quick.Timing = swim.Timing{ProbeInterval: 100 * time.Millisecond, ProbeTimeout: 50 * time.Millisecond, GossipInterval: 100 * time.Millisecond}
			messages := make(chan string, 10)
			var nodes []*swim.Node
			for _, name := range []string{"a", "b", "c"} {
				cfg := quick
				cfg.Name, cfg.Meta = name, "I am "+name
				cfg.Delegate = swim.DelegateFuncs{Message: func(from swim.Member, payload []byte) {
					messages <- from.Name + " to " + name + ": " + string(payload)
				}}
				node := start(t, cfg)
				if len(nodes) > 0 {
					if err := node.Join(t.Context(), nodes[0].Local().Addr); err != nil {
						t.Fatal(err)
					}
				}
				nodes = append(nodes, node)
			}
			state := func(node *swim.Node, name string) swim.State {
				m, _ := node.Member(name)
				return m.State
			}
			for _, node := range nodes {
				until(t, node, "three members", func() bool { return len(node.Members()) == 3 })
				if m, _ := node.Member("c"); m.Meta != "I am c" {
					t.Errorf("%s holds %+v", node.Local().Name, m)
				}
			}
			if err := nodes[0].SendPacket(t.Context(), "b", []byte("hello")); err != nil {
				t.Fatal(err)
			}
			if got := <-messages; got != "a to b: hello" {
				t.Errorf("received %q", got)
			}
			if err := nodes[1].SetMeta("changed"); err != nil {
				t.Fatal(err)
			}
			until(t, nodes[2], "b's metadata", func() bool {
				m, _ := nodes[2].Member("b")
				return m.Meta == "changed"
			})
			if err := nodes[1].Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
			_ = nodes[1].Close()
			until(t, nodes[0], "b left", func() bool { return state(nodes[0], "b") == swim.Left })
			_ = nodes[2].Close()
			until(t, nodes[0], "c failed", func() bool { return state(nodes[0], "c") == swim.Failed })
			if got := nodes[0].Stats(); got.Alive != 1 || got.Left != 1 || got.Failed != 1 {
				t.Errorf("%d alive, %d left, %d failed", got.Alive, got.Left, got.Failed)
			}
		})
	}
}
