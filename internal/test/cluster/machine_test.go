package cluster_test

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/internal/testhook"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// These tests are about the machine below a node: its clock, its addresses and its
// memory.

// startOn starts a node on a machine.
func (n network) startOn(h *testhook.Host, name string, configure ...func(*swim.Config)) *swim.Node {
	testhook.Next.Store(h)
	defer testhook.Next.Store(nil)
	return n.start(name, configure...)
}

func aheadBy(d time.Duration) *testhook.Host {
	h := new(testhook.Host)
	h.Ahead.Store(int64(d))
	return h
}

func sealedWith(key security.Key) func(*swim.Config) {
	return func(c *swim.Config) { c.Sealer = security.NewSealer(security.NewKeyring(key)) }
}

// All hosts have run two hours ahead, and their clocks are corrected. One restarts.
func TestJoinAfterClocksAreCorrected(t *testing.T) {
	for _, size := range []int{2, 5} {
		bubble(t, func(t *testing.T, n network) {
			h, sealed := aheadBy(2*time.Hour), sealedWith(security.GenerateKey())
			var nodes []*swim.Node
			for i := range size {
				nodes = append(nodes, n.startOn(h, fmt.Sprint("n", i), sealed, seeded("n0")))
			}
			n.pass(time.Minute)
			h.Ahead.Store(0)
			n.stop(nodes[1])
			nodes[1] = n.start("n1", sealed)
			n.join(nodes[1], "n0")
			n.pass(20 * time.Second)
			for _, node := range nodes {
				if s := node.Stats(); s.Alive != size || s.Protocol.SuspicionsExpired > 0 {
					t.Errorf("%s lists %s, and has declared %d failures", node.Local().Name, liveNames(node), s.Protocol.SuspicionsExpired)
				}
			}
		})
	}
}

// The member that restarts has no seeds, so the others have to try the new time.
func TestRestartWithoutSeedsAfterClocksAreCorrected(t *testing.T) {
	for _, size := range []int{2, 4} {
		bubble(t, func(t *testing.T, n network) {
			h, sealed := aheadBy(2*time.Hour), sealedWith(security.GenerateKey())
			a := n.startOn(h, "a", sealed)
			for i := range size - 1 {
				n.startOn(h, fmt.Sprint("n", i), sealed, seeded("a"))
			}
			n.pass(time.Minute)
			h.Ahead.Store(0)
			n.pass(10 * time.Minute)
			n.stop(a)
			if took := n.waitLive(n.start("a", sealed), size); took > time.Minute {
				t.Errorf("back after %v", took)
			}
		})
	}
}

// Two clocks are set back by mistake. Both nodes keep the time that a new one has.
func TestWrongClocksDoNotConfirmEachOther(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		h, sealed := aheadBy(0), sealedWith(security.GenerateKey())
		n.start("a", sealed)
		n.startOn(h, "b", sealed, seeded("a"))
		n.startOn(h, "c", sealed, seeded("a"))
		n.pass(time.Minute)
		h.Ahead.Store(int64(-time.Hour))
		n.pass(10 * time.Minute)
		n.join(n.start("new", sealed), "b")
	})
}

// The members list the predecessor for a while, with a higher epoch and another
// address. That is no conflict.
func TestRestartElsewhereWithTheClockSetBack(t *testing.T) {
	for _, size := range []int{1, 3} {
		bubble(t, func(t *testing.T, n network) {
			a := n.cluster([]string{"a", "b", "c"}[:size]...)[0]
			old := n.startOn(aheadBy(time.Hour), "x", seeded("a"))
			n.pass(10 * time.Second)
			n.Isolate("x")
			_ = old.Close()
			x := n.start("moved", seeded("a"), func(c *swim.Config) { c.Name = "x" })
			took := n.eventually("it is back", func() bool { m, _ := a.Member("x"); return m.Addr == "moved" && m.State == swim.Alive })
			if n.pass(time.Minute); took > 15*time.Second || x.Stats().Protocol.NameConflicts > 0 {
				t.Errorf("back after %v, with %d conflicts", took, x.Stats().Protocol.NameConflicts)
			}
		})
	}
}

// A virtual machine is rolled back to a memory snapshot. That is a second node which
// began at the same instant with the same random numbers, and had no network since.
func TestRollback(t *testing.T) {
	for name, seal := range map[string]func(*swim.Config){"plain": func(*swim.Config) {}, "sealed": sealedWith(security.GenerateKey())} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				var endpoint atomic.Value
				var messages, broadcasts atomic.Int64
				endpoint.Store("running")
				for _, name := range []string{"a", "b", "c"} {
					n.start(name, seal, seeded("a"), func(c *swim.Config) {
						c.Transport = routed{c.Transport.(*transport.Memory), func(to string) string { return strings.Replace(to, "vm", endpoint.Load().(string), 1) }}
						c.Delegate = swim.DelegateFuncs{
							Message:   func(swim.Member, []byte) { messages.Add(1) },
							Broadcast: func(swim.Member, string, []byte) { broadcasts.Add(1) },
						}
					})
				}
				n.pass(10 * time.Second)
				boot := func(at string) *swim.Node {
					cryptotest.SetGlobalRandom(t, 1)
					return n.start(at, seal, func(c *swim.Config) { c.Name, c.Advertise = "vm", "vm" })
				}
				work := func(vm *swim.Node) {
					messages.Store(0)
					broadcasts.Store(0)
					n.join(vm, "a")
					for range 50 {
						if err := cmp.Or(vm.Send(t.Context(), "a", []byte("job")), vm.Broadcast(t.Context(), "jobs", []byte("job"))); err != nil {
							t.Fatal(err)
						}
						n.pass(100 * time.Millisecond)
					}
					if n.pass(10 * time.Second); messages.Load() != 50 || broadcasts.Load() != 3*50 {
						t.Errorf("%d of 50 messages and %d of 150 broadcasts have arrived", messages.Load(), broadcasts.Load())
					}
				}
				running, first, second := boot("running"), boot("first"), boot("second")
				work(running)
				revert := func(from, to string, before, after *swim.Node) {
					n.Isolate(from)
					_ = before.Close()
					n.pass(10 * time.Second)
					endpoint.Store(to)
					heard := record(after, t.Context(), "vm")
					if work(after); after.Local().Epoch <= before.Local().Epoch {
						t.Errorf("its epoch is %d, and was %d", after.Local().Epoch, before.Local().Epoch)
					}
					if got := slices.Compact(heard.kinds()); !slices.Equal(got, []swim.EventKind{swim.EventJoined, swim.EventDeclaredFailed}) {
						t.Errorf("its events about itself are %v", got)
					}
				}
				revert("running", "first", running, first)
				revert("first", "second", first, second)
			})
		})
	}
}

// misaddressed is an endpoint that announces an address at which it is not reached.
type misaddressed struct {
	*transport.Memory
}

func (m misaddressed) Addr() string { return "wrong-" + m.Memory.Addr() }

// A node has chosen a wrong address of its host, and the right one comes later. That
// also works if all have made this mistake, and not if the user has set the address.
func TestNodeMovesToAReachedAddress(t *testing.T) {
	for _, test := range []struct {
		wrong     string
		late      time.Duration
		advertise string
	}{{"c", 0, ""}, {"c", time.Minute, ""}, {"abc", 0, ""}, {"abc", 2 * time.Second, ""}, {"c", 0, "wrong-c"}} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				began := time.Now()
				var nodes []*swim.Node
				for _, name := range []string{"a", "b", "c"} {
					h := &testhook.Host{Addrs: func() []string {
						if time.Since(began) < test.late {
							return []string{"wrong-" + name, "bridge"}
						}
						return []string{"wrong-" + name, "bridge", name}
					}}
					nodes = append(nodes, n.startOn(h, name, seeded("a"), func(c *swim.Config) {
						if strings.Contains(test.wrong, name) {
							c.Transport, c.Advertise = misaddressed{c.Transport.(*transport.Memory)}, test.advertise
						}
					}))
				}
				n.pass(test.late + 5*time.Second)
				if test.advertise != "" {
					if addr := nodes[2].Local().Addr; addr != test.advertise {
						t.Errorf("it has moved to %s", addr)
					}
					return
				}
				for _, node := range nodes {
					for m := range node.All(swim.Alive, swim.Suspect, swim.Failed) {
						if m.State != swim.Alive || m.Addr != m.Name {
							t.Errorf("%s lists %s as %v at %s", node.Local().Name, m.Name, m.State, m.Addr)
						}
					}
					if liveNames(node) != "a b c" {
						t.Errorf("%s lists %s", node.Local().Name, liveNames(node))
					}
				}
			})
		})
	}
}

// The announced address is not reached for a while. When that ends, the node may be
// trying another one, and must not take the next ping for its success.
func TestNodeStaysWhenItsAddressReturns(t *testing.T) {
	testenv.Long(t)
	for outage := 12 * time.Second; outage < 24*time.Second; outage += 300 * time.Millisecond {
		bubble(t, func(t *testing.T, n network) {
			var target atomic.Value
			target.Store("c")
			for _, name := range []string{"a", "b"} {
				n.start(name, seeded("a"), func(c *swim.Config) {
					c.Transport = routed{c.Transport.(*transport.Memory), func(to string) string { return strings.Replace(to, "wrong-c", target.Load().(string), 1) }}
				})
			}
			h := &testhook.Host{Addrs: func() []string { return []string{"bridge-1", "bridge-2", "bridge-3"} }}
			c := n.startOn(h, "c", seeded("a"), func(c *swim.Config) { c.Transport = misaddressed{c.Transport.(*transport.Memory)} })
			n.pass(10 * time.Second)
			target.Store("nowhere")
			n.pass(outage)
			target.Store("c")
			for range 10 {
				if n.pass(500 * time.Millisecond); c.Local().Addr != "wrong-c" {
					t.Fatalf("after an outage of %v it announces %s", outage, c.Local().Addr)
				}
			}
		})
	}
}

// Containers on three hosts announce the address of a bridge, which leads to the
// local one on each host. All say so at once, and none blames the network.
func TestAllAnnounceOneAddress(t *testing.T) {
	for _, seeds := range [][]string{{"a"}, {"a", "b", "c"}} {
		bubble(t, func(t *testing.T, n network) {
			logs, nodes := make([]testenv.Log, 3), make([]*swim.Node, 3)
			for i, name := range []string{"a", "b", "c"} {
				nodes[i] = n.start(name, seeded(seeds...), func(c *swim.Config) {
					c.Transport = routed{c.Transport.(*transport.Memory), func(to string) string { return strings.Replace(to, "172.18.0.3:7946", name, 1) }}
					c.Advertise, c.Logger = "172.18.0.3:7946", slog.New(slog.NewTextHandler(&logs[i], &slog.HandlerOptions{Level: slog.LevelWarn}))
				})
			}
			for _, wait := range []time.Duration{2 * time.Second, time.Minute} {
				n.pass(wait)
				for i := range logs {
					text := logs[i].String()
					if !strings.Contains(text, "172.18.0.3:7946") || !strings.Contains(text, "Advertise") || strings.Contains(text, "firewall") || strings.Contains(text, "check the network") {
						t.Errorf("after %v, node %d has logged:\n%s", wait, i, text)
					}
					if err := n.ready(nodes[i], 0); err == nil || !strings.Contains(err.Error(), "Advertise") {
						t.Errorf("after %v, Ready of node %d returns %v", wait, i, err)
					}
				}
			}
			if !strings.Contains(logs[0].String(), "another member announces the address of this node") {
				t.Errorf("the seed does not name the other members:\n%s", logs[0].String())
			}
		})
	}
}
