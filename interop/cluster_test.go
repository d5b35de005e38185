package interop

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// state is a StateDelegate that adds up what it has heard.
type state struct {
	swim.DelegateFuncs
	name  string
	mu    sync.Mutex
	heard map[string]bool
}

func (s *state) LocalState(bool) []byte { return []byte(s.name) }

func (s *state) MergeState(from swim.Member, state []byte, _ bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard[string(state)] = true
}

// Three swim nodes that speak memberlist's protocol among themselves, in virtual
// time. Those with real members are in benchmarks/interop.
func TestACluster(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		var nodes []*swim.Node
		var states []*state
		for i := range 4 {
			m, err := network.Listen(fmt.Sprintf("10.0.0.%d:7946", i+1))
			if err != nil {
				t.Fatal(err)
			}
			s := &state{name: fmt.Sprint("n", i), heard: make(map[string]bool)}
			node, err := swim.Start(swim.Config{Name: s.name, Transport: listen(t, m, Config{}), Delegate: s})
			if err != nil {
				t.Fatal(err)
			}
			defer node.Close()
			nodes, states = append(nodes, node), append(states, s)
		}
		for _, n := range nodes[1:] {
			if err := n.Join(t.Context(), "10.0.0.1:7946"); err != nil {
				t.Fatal(err)
			}
			if err := n.Ready(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Minute)
		for i, n := range nodes {
			if alive := n.Members(swim.Alive); len(alive) != len(nodes) {
				t.Errorf("n%d sees %v alive after two quiet minutes", i, alive)
			}
			if s := n.Stats(); s.Drops.Corrupt+s.Drops.Malformed+s.Drops.Invalid > 0 {
				t.Errorf("n%d dropped packets: %+v", i, s.Drops)
			}
		}
		states[0].mu.Lock()
		if len(states[0].heard) != 3 {
			t.Errorf("n0 has merged the states %v, want those of all others", states[0].heard)
		}
		states[0].mu.Unlock()

		if err := nodes[3].Leave(t.Context()); err != nil {
			t.Error(err)
		}
		time.Sleep(2 * time.Second)
		if m, _ := nodes[1].Member("n3"); m.State != swim.Left {
			t.Errorf("n3 has left, and n1 sees %v", m)
		}

		network.Isolate("10.0.0.3:7946")
		began := time.Now()
		for m, _ := nodes[0].Member("n2"); m.State != swim.Failed; m, _ = nodes[0].Member("n2") {
			time.Sleep(100 * time.Millisecond)
			if time.Since(began) > time.Minute {
				t.Fatal("n2 has not failed within a minute")
			}
		}
		if took := time.Since(began); took < 4*time.Second || took > 10*time.Second {
			t.Errorf("n2 was declared failed after %v, want the 4s of memberlist and a few probes", took)
		}
	})
}

func TestWhatAGuestCannotDo(t *testing.T) {
	m, err := transport.NewMemoryNetwork(1).Listen(ownAddr)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := swim.Start(swim.Config{Name: "n", Transport: listen(t, m, Config{}), Meta: strings.Repeat("m", 513)}); err == nil {
		t.Error("513 bytes of metadata are accepted, and the others take 512")
	}
	cfg := swim.Config{Name: "n", Transport: listen(t, m, Config{}), Cluster: "c", Token: "t"}
	if err := cfg.Validate(); err == nil {
		t.Error("a Cluster and a Token are accepted, and have no effect")
	}
	node, err := swim.Start(swim.Config{Name: "n", Transport: listen(t, m, Config{})})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	for name, call := range map[string]func(context.Context) error{
		"Broadcast": func(ctx context.Context) error { return node.Broadcast(ctx, "channel", []byte("x")) },
		"Send":      func(ctx context.Context) error { return node.Send(ctx, "n", []byte("x")) },
	} {
		if err := call(t.Context()); err == nil {
			t.Errorf("%s returns nil and reaches no member", name)
		}
	}
}

// pair returns two nodes, of which the second has joined the first.
func pair(t *testing.T, network *transport.MemoryNetwork, c Callbacks) (nodes [2]*swim.Node) {
	for i, addr := range []string{peerAddr, ownAddr} {
		m, err := network.Listen(addr)
		if err != nil {
			t.Fatal(err)
		}
		if nodes[i], err = swim.Start(swim.Config{Name: addr, Transport: listen(t, m, Config{Callbacks: c})}); err != nil {
			t.Fatal(err)
		}
	}
	if err := nodes[1].Join(t.Context(), peerAddr); err != nil {
		t.Fatal(err)
	}
	return nodes
}

// Programs merge whole databases in an exchange, so there has to be one.
func TestAJoinIsOneExchange(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var lists atomic.Int32
		nodes := pair(t, transport.NewMemoryNetwork(1), Callbacks{Merge: func([]Peer) error { lists.Add(1); return nil }})
		time.Sleep(3 * time.Second)
		if n := lists.Load(); n != 2 {
			t.Errorf("one join exchanges %d lists, want one each way", n)
		}
		for _, n := range nodes {
			_ = n.Close()
		}
	})
}

// A process that takes the place of one that has gone hears that from the member
// that it joins, and refutes it. A second exchange would bring the state of the user
// at any later moment, such as while the new process is leaving.
func TestAReturnIsOneExchange(t *testing.T) {
	for _, leaves := range []bool{true, false} {
		testenv.Virtual(t, func(t *testing.T) {
			var lists atomic.Int32
			network := transport.NewMemoryNetwork(1)
			c := Callbacks{Merge: func([]Peer) error { lists.Add(1); return nil }}
			nodes := pair(t, network, c)
			defer nodes[0].Close()
			time.Sleep(3 * time.Second)
			if leaves {
				_ = nodes[1].Leave(t.Context())
			}
			_ = nodes[1].Close()
			time.Sleep(15 * time.Second)
			if m, _ := nodes[0].Member(ownAddr); m.State != swim.Left && m.State != swim.Failed {
				t.Fatalf("the member is %v after its end", m.State)
			}
			lists.Store(0)
			m, err := network.Listen(ownAddr)
			if err != nil {
				t.Fatal(err)
			}
			again, err := swim.Start(swim.Config{Name: ownAddr, Transport: listen(t, m, Config{Callbacks: c})})
			if err != nil {
				t.Fatal(err)
			}
			defer again.Close()
			if err := again.Join(t.Context(), peerAddr); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Second)
			if m, _ := nodes[0].Member(ownAddr); m.State != swim.Alive {
				t.Errorf("leaves %v: the new process is %v", leaves, m.State)
			}
			if n := lists.Load(); n != 2 {
				t.Errorf("leaves %v: its join exchanges %d lists, want one each way", leaves, n)
			}
		})
	}
}

// In a cluster of two, memberlist fails the other member in five to seven seconds.
func TestTheOtherOfTwoVanishes(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		nodes := pair(t, network, Callbacks{})
		time.Sleep(3 * time.Second)
		network.Isolate(peerAddr)
		began := time.Now()
		state := func() swim.State { m, _ := nodes[1].Member(peerAddr); return m.State }
		for state() != swim.Failed && time.Since(began) < time.Minute {
			time.Sleep(100 * time.Millisecond)
		}
		if took := time.Since(began); took < 4*time.Second || took > 8*time.Second {
			t.Errorf("it was declared failed after %v, want 4s to 8s", took)
		}
		network.Heal()
		time.Sleep(20 * time.Second)
		if s := state(); s != swim.Alive {
			t.Errorf("it is back, and %v", s)
		}
		for _, n := range nodes {
			_ = n.Close()
		}
	})
}

func TestSnapshotFindsOnlyItsOwnMembers(t *testing.T) {
	for next, want := range map[string]int{"b": 2, "other": 1} {
		t.Run(next, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				network, path := transport.NewMemoryNetwork(1), filepath.Join(t.TempDir(), "snapshot")
				run := func(peer string, seeds ...string) int {
					var nodes []*swim.Node
					for i, cfg := range []swim.Config{{Name: peer}, {Name: "a", Snapshot: path, Seeds: seeds}} {
						m, err := network.Listen(fmt.Sprintf("10.0.0.%d:7946", i+1))
						if err != nil {
							t.Fatal(err)
						}
						cfg.Transport = listen(t, m, Config{})
						node, err := swim.Start(cfg)
						if err != nil {
							t.Fatal(err)
						}
						defer node.Close()
						nodes = append(nodes, node)
					}
					time.Sleep(time.Minute)
					return len(nodes[0].Members())
				}
				run("b", "10.0.0.1:7946")
				if got := run(next); got != want {
					t.Errorf("%s has %d members, want %d", next, got, want)
				}
			})
		})
	}
}
