package swimtest_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// The example of the package comment.
func TestFailover(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		c.Kill(2)
		c.AwaitMembers()
		if m, _ := c.Nodes[0].Member("node-2"); m.State != swim.Failed {
			t.Errorf("node-2 is %v, want failed", m.State)
		}
	})
}

func TestPartitionedSidesAgreeWithinThemselves(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 5, nil)
		left, right := c.Nodes[:2], c.Nodes[2:]
		c.Partition([]int{0, 1}, []int{2, 3, 4})
		c.AwaitMembers(left...)
		c.AwaitMembers(right...)
		for _, n := range c.Nodes {
			want := len(left)
			if slices.Contains(right, n) {
				want = len(right)
			}
			if got := len(n.Members()); got != want {
				t.Errorf("%s sees %d members, want the %d of its side", n.Local().Name, got, want)
			}
		}
		c.Network.Heal()
		if err := c.Nodes[0].Join(t.Context(), "node-4"); err != nil {
			t.Fatal(err)
		}
		c.AwaitMembers()
	})
}

func TestConfigureReachesEachNode(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		const nodes = 8
		c := swimtest.NewCluster(t, nodes, func(i int, cfg *swim.Config) {
			cfg.Name = fmt.Sprintf("db-%d", i)
			cfg.Meta = fmt.Sprintf("shard=%d", i)
		})
		for _, n := range c.Nodes {
			members := n.Members()
			if len(members) != nodes {
				t.Errorf("%s sees %d members, want %d", n.Local().Name, len(members), nodes)
			}
			for i, m := range members {
				if m.Name != fmt.Sprintf("db-%d", i) || m.Meta != fmt.Sprintf("shard=%d", i) {
					t.Errorf("%s has member %d as %+v", n.Local().Name, i, m)
				}
			}
		}
	})
}

// Tests can set faults of the network: updates take the delay of its links.
func TestFaultsApply(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 2, nil)
		c.Network.SetFaults(transport.Faults{MinDelay: 70 * time.Millisecond, MaxDelay: 70 * time.Millisecond})
		start := time.Now()
		if err := c.Nodes[1].SetMeta("new"); err != nil {
			t.Fatal(err)
		}
		c.AwaitMembers()
		if took := time.Since(start); took < 70*time.Millisecond {
			t.Errorf("an update took %v over a link of 70ms", took)
		}
	})
}

func TestRunningNodes(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		if err := c.Nodes[0].Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.Kill(1)
		if running := c.Running(); len(running) != 1 || running[0] != c.Nodes[2] {
			t.Errorf("%d nodes are running, want only the last", len(running))
		}
		late := c.Start(nil)
		c.AwaitMembers()
		if m, _ := late.Member("node-0"); m.State != swim.Left {
			t.Errorf("the new node has node-0 as %v, want left", m.State)
		}
	})
}

// Without a bubble, a cluster runs in real time.
func TestRealTime(t *testing.T) {
	c := swimtest.NewCluster(t, 3, nil)
	if got := len(c.Nodes[2].Members()); got != 3 {
		t.Errorf("node-2 sees %d members, want 3", got)
	}
}

// The nodes are closed when the test ends.
func TestClusterEndsWithItsTest(t *testing.T) {
	var c *swimtest.Cluster
	t.Run("cluster", func(t *testing.T) { c = swimtest.NewCluster(t, 3, nil) })
	if running := c.Running(); len(running) != 0 {
		t.Errorf("%d nodes outlived their test", len(running))
	}
}

// judge is a testing.TB that records the text of Fatalf.
type judge struct {
	testing.TB
	said string
}

func (j *judge) Helper() {}

func (j *judge) Fatalf(format string, args ...any) {
	j.said = fmt.Sprintf(format, args...)
	panic(j)
}

// Await fails after a time, and lists the members that each node knows.
func TestAwaitGivesUp(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		j := &judge{TB: t}
		c := swimtest.NewCluster(j, 2, nil)
		defer func() {
			if recover() != any(j) {
				t.Fatal("Await returned, or panicked for another reason")
			}
			for _, want := range []string{"the impossible", "node-0: node-0=alive node-1=alive", "node-1: node-0=alive node-1=alive"} {
				if !strings.Contains(j.said, want) {
					t.Errorf("the failure does not contain %q:\n%s", want, j.said)
				}
			}
		}()
		c.Await("the impossible", func() bool { return false })
	})
}

// The connections of a killed node are closed, and those of a vanished one stay
// silent. So the others know of the first at once, and of the second by probes.
func TestKillAndVanish(t *testing.T) {
	testenv.Long(t)
	for name, end := range map[string]func(c *swimtest.Cluster){
		"kill":   func(c *swimtest.Cluster) { c.Kill(2) },
		"vanish": func(c *swimtest.Cluster) { c.Vanish(2) },
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := swimtest.NewCluster(t, 3, nil)
				client, err := c.Network.Listen("client")
				if err != nil {
					t.Fatal(err)
				}
				defer client.Close()
				conn, err := client.DialStream(t.Context(), "node-2")
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				began := time.Now()
				end(c)
				c.AwaitMembers()
				if took := time.Since(began); (took < time.Second) != (name == "kill") {
					t.Errorf("known to the others after %v", took)
				}
				if m, _ := c.Nodes[0].Member("node-2"); m.State != swim.Failed {
					t.Errorf("node-2 is %v, want failed", m.State)
				}
				if err := conn.SetReadDeadline(time.Now().Add(time.Hour)); err != nil {
					t.Fatal(err)
				}
				want := io.EOF
				if name == "vanish" {
					want = os.ErrDeadlineExceeded
				}
				if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, want) {
					t.Errorf("reading from the node returned %v, want %v", err, want)
				}
			})
		})
	}
}

// A new cluster knows at once of a killed node, as an old one does.
func TestKillAtOnce(t *testing.T) {
	for _, size := range []int{2, 5, 32} {
		testenv.Virtual(t, func(t *testing.T) {
			c := swimtest.NewCluster(t, size, nil)
			began := time.Now()
			c.Kill(size - 1)
			c.AwaitMembers()
			if took := time.Since(began); took > time.Second {
				t.Errorf("%d nodes: known to the others after %v", size, took)
			}
		})
	}
}

// Vanish reports a node that it cannot make silent.
func TestVanishNeedsTheNetwork(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		j := &judge{TB: t}
		other := transport.NewMemoryNetwork(1)
		c := swimtest.NewCluster(j, 2, func(_ int, cfg *swim.Config) { cfg.Transport, _ = other.Listen(cfg.Name) })
		defer func() {
			if recover() != any(j) || !strings.Contains(j.said, "node-1 cannot vanish") {
				t.Errorf("Vanish said %q", j.said)
			}
		}()
		c.Vanish(1)
	})
}

// The log of the test has the warnings of the nodes.
func TestNodesLogToTheTest(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		l := &log{TB: t}
		c := swimtest.NewCluster(l, 3, nil)
		c.Partition([]int{0}, []int{1, 2})
		c.Await("node-0 writes a warning", func() bool { return l.contains("[WARN]  node-0") })
	})
}

// log is a testing.TB that records the lines of Log.
type log struct {
	testing.TB
	mu    sync.Mutex
	lines []string
}

func (l *log) Log(args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, fmt.Sprint(args...))
}

func (l *log) contains(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.lines, func(line string) bool { return strings.Contains(line, text) })
}

// A node joins the side that it reaches, or any one when the partition has healed.
func TestStartDuringPartition(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 3, nil)
		c.Network.Partition([]string{"node-0"}, []string{"node-1", "node-2", "node-3"}, []string{"node-4"})
		began := time.Now()
		reaching, alone := c.Start(nil), c.Start(nil)
		if _, ok := reaching.Member("node-1"); !ok || len(alone.Members()) != 1 || time.Since(began) > time.Second {
			t.Errorf("after %v they list %v and %v", time.Since(began), reaching.Members(), alone.Members())
		}
		time.Sleep(time.Minute)
		c.Network.Heal()
		c.AwaitMembers()
	})
}
