package cluster_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// stop ends a node as SIGTERM ends an agent.
func (n network) stop(node *swim.Node) {
	_ = node.Leave(n.Context()) // the last members may be gone already
	_ = node.Close()
}

// ready returns the result of Ready after at most limit.
func (n network) ready(node *swim.Node, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(n.Context(), limit)
	defer cancel()
	return node.Ready(ctx)
}

// form starts nodes with snapshots that have joined the first.
func (k *keeper) form(names ...string) (nodes []*swim.Node) {
	for _, name := range names {
		nodes = append(nodes, k.start(name))
		k.join(nodes[len(nodes)-1], names[0])
	}
	k.pass(time.Second)
	return nodes
}

// Hosts without seeds are shut down one after the other. Each start makes the
// cluster whole again, also if the members have long forgotten each other.
func TestOrderlyShutdownAndStart(t *testing.T) {
	for _, gap := range []time.Duration{0, time.Minute, 5 * time.Minute} {
		for _, order := range []string{"abcdef", "fedcba", "afbecd"} {
			t.Run(fmt.Sprint(order, " every ", gap), func(t *testing.T) {
				if gap > 0 && order != "abcdef" {
					testenv.Exhaustive(t)
				}
				keeping(t, func(k *keeper) {
					k.configure = func(c *swim.Config) { c.Timing.ForgetAfter = 2 * time.Minute }
					for _, node := range k.form("a", "b", "c", "d", "e", "f") {
						k.stop(node)
						k.pass(gap)
					}
					var nodes []*swim.Node
					for _, name := range order {
						nodes = append(nodes, k.start(string(name)))
						k.pass(2 * time.Second)
						for _, node := range nodes {
							if len(node.Members()) != len(nodes) {
								k.Fatalf("2 s after the start of %c, %s lists %s", name, node.Local().Name, liveNames(node))
							}
						}
						k.pass(gap)
					}
				})
			})
		}
	}
}

// Released versions leave departed members out of their snapshots. So only the
// nodes that were stopped first know the others, and they have company by then.
func TestStartFromSnapshotsOfARelease(t *testing.T) {
	keeping(t, func(k *keeper) {
		k.put("a", snapshotOf("", "a", 1, "b", "c", "d"))
		k.put("b", snapshotOf("", "b", 1, "c", "d"))
		k.put("c", snapshotOf("", "c", 1, "d"))
		k.put("d", snapshotOf("", "d", 1, "c"))
		var last *swim.Node
		for _, name := range []string{"a", "b", "c", "d"} {
			k.pass(time.Minute)
			last = k.start(name)
		}
		if took := k.waitLive(last, 4); took > 40*time.Second {
			k.Errorf("one cluster after %v", took)
		}
	})
}

// A member leaves or is killed, and is forgotten. It runs again with its name and
// address, but without its snapshot, and is taken back unless it has another cluster.
func TestFormerMemberWithoutItsSnapshot(t *testing.T) {
	for _, test := range []struct {
		leaves, company bool
		want            string
	}{{true, false, "a b c"}, {false, false, "a b c"}, {true, true, "a b"}, {false, true, "a b"}} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			keeping(t, func(k *keeper) {
				k.configure = func(c *swim.Config) { c.Timing.ForgetAfter = time.Minute }
				nodes := k.form("a", "b", "c")
				if test.leaves {
					k.stop(nodes[2])
				}
				_ = nodes[2].Close()
				k.pass(2 * time.Minute)
				if err := os.Remove(k.path("c")); err != nil {
					k.Fatal(err)
				}
				k.Partition([]string{"a", "b"}, []string{"c"})
				if c := k.start("c"); test.company {
					k.join(k.start("x"), c.Local().Addr)
				}
				k.Heal()
				k.pass(2 * time.Minute)
				k.stop(nodes[1])
				k.start("b")
				if k.pass(time.Minute); liveNames(nodes[0]) != test.want {
					k.Errorf("a lists %s, want %s", liveNames(nodes[0]), test.want)
				}
			})
		})
	}
}

// A StatefulSet starts each pod when the one before it is ready, and its Service
// names the pods that exist. The addresses in a snapshot are no seeds to wait for.
func TestScaleToZeroAndBack(t *testing.T) {
	keeping(t, func(k *keeper) {
		var service atomic.Value
		for round := range 2 {
			var pods []*swim.Node
			var addrs []string
			for i := range 3 {
				name, addr := fmt.Sprint("pod-", i), fmt.Sprintf("10.0.%d.%d:7946", round, i+1)
				addrs = append(addrs, addr)
				service.Store(slices.Clone(addrs))
				pods = append(pods, k.start(addr, func(c *swim.Config) {
					c.Name, c.Snapshot = name, k.path(name)
					c.Discover = func(context.Context) ([]string, error) { return service.Load().([]string), nil }
				}))
				if err := k.ready(pods[i], 3*time.Second); err != nil {
					k.Fatalf("start %d of %s: %v", round+1, name, err)
				}
			}
			for _, pod := range slices.Backward(pods) {
				k.stop(pod)
				k.Isolate(pod.Local().Addr)
			}
		}
	})
}

// routed is an endpoint from which some addresses lead elsewhere.
type routed struct {
	*transport.Memory
	route func(to string) string
}

func (r routed) WritePacket(p []byte, to string) error { return r.Memory.WritePacket(p, r.route(to)) }

func (r routed) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return r.Memory.DialStream(ctx, r.route(to))
}

// The only seed is a load balancer. The first node finds itself behind it, and the
// second one finds the first, although most of its attempts lead back to itself.
func TestLoadBalancerAsSeed(t *testing.T) {
	for name, change := range map[string]func(*swim.Config){
		"streams": func(*swim.Config) {},
		"packets": func(c *swim.Config) { c.Transport = struct{ swim.Transport }{c.Transport} },
		"Merge":   func(c *swim.Config) { c.Merge = func(context.Context, swim.Member, []swim.Member) error { return nil } },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				start := func(name string) *swim.Node {
					var turns atomic.Int64
					return n.start(name, seeded("balancer"), func(c *swim.Config) {
						c.Transport = routed{c.Transport.(*transport.Memory), func(to string) string {
							if to != "balancer" {
								return to
							} else if turns.Add(1) <= 4 {
								return name
							}
							return "a"
						}}
					}, change)
				}
				a := start("a")
				if err := n.ready(a, time.Second); err != nil {
					t.Error(err)
				}
				n.join(a, "balancer")
				b := start("b")
				if err := n.ready(b, time.Second); err != nil || liveNames(b) != "a b" {
					t.Errorf("the second node lists %s: %v", liveNames(b), err)
				}
			})
		})
	}
}

// The link of a node may come up after its start. Members that cannot run are no
// reason to wait.
func TestReadyWaitsForSilentMembersOfTheSnapshot(t *testing.T) {
	const s = time.Second
	for name, test := range map[string]struct {
		left, killed, packets bool
		silence, ready        time.Duration
		want                  string
	}{
		"late link":       {silence: 5 * s, ready: 5 * s, want: "a b"},
		"nearly too late": {silence: 9 * s, ready: 9 * s, want: "a b"},
		"no streams":      {packets: true, silence: 8 * s, ready: 8 * s, want: "a b"},
		"no link":         {silence: time.Hour, ready: 10 * s, want: "a"},
		"former member":   {left: true, silence: time.Hour, ready: 2 * s, want: "a"},
		"closed port":     {killed: true, want: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			keeping(t, func(k *keeper) {
				if test.packets {
					k.configure = func(c *swim.Config) { c.Transport = struct{ swim.Transport }{c.Transport} }
				}
				nodes := k.form("a", "b")
				if test.left {
					k.stop(nodes[1])
				}
				k.stop(nodes[0])
				if test.killed {
					_ = nodes[1].Close()
				} else {
					k.Isolate("a")
					defer time.AfterFunc(test.silence, k.Heal).Stop()
				}
				a, began := k.start("a"), time.Now()
				err := k.ready(a, test.ready+3*s/2)
				if err != nil || time.Since(began) < test.ready || liveNames(a) != test.want {
					k.Errorf("after %v it lists %s: %v", time.Since(began), liveNames(a), err)
				}
			})
		})
	}
}

// A host that has left may found another cluster. One that has failed may be
// behind a long partition.
func TestMemberThatLeftIsSoughtDuringForgetAfter(t *testing.T) {
	testenv.Slow(t)
	const forgetAfter = time.Minute
	for name, test := range map[string]struct {
		fails, restart bool
		after          time.Duration
		want           string
	}{
		"in time":          {after: forgetAfter - 10*time.Second, want: "a b c"},
		"late":             {after: forgetAfter + time.Second, want: "a b"},
		"restart, in time": {restart: true, after: forgetAfter - 10*time.Second, want: "a b c"},
		"restart, late":    {restart: true, after: forgetAfter + time.Second, want: "a b"},
		"restart, failed":  {fails: true, restart: true, after: 2 * forgetAfter, want: "a b c"},
		"failed":           {fails: true, after: 2 * forgetAfter, want: "a b c"},
	} {
		t.Run(name, func(t *testing.T) {
			keeping(t, func(k *keeper) {
				k.configure = func(c *swim.Config) { c.Timing.ForgetAfter, c.Timing.SeedInterval = forgetAfter, 5*time.Second }
				nodes := k.form("a", "b", "c")
				k.pass(forgetAfter / 2)
				if !test.fails {
					k.stop(nodes[2])
				}
				_ = nodes[2].Close()
				if test.restart {
					k.pass(2 * forgetAfter)
					k.stop(nodes[0])
					nodes[0] = k.start("a")
				}
				k.pass(test.after)
				k.network.start("c")
				k.pass(10 * time.Second)
				if liveNames(nodes[0]) != test.want {
					k.Errorf("a lists %s, want %s", liveNames(nodes[0]), test.want)
				}
			})
		})
	}
}
