package swimtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/layer/unwrap"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/testhook"
	"github.com/swim-go/swim/transport"
)

const (
	// awaitLimit is the maximum duration of [Cluster.Await]. It is far
	// above the time that any timing needs to detect a failure, since in a
	// bubble it costs nothing.
	awaitLimit = 10 * time.Minute
	// awaitPause is the time between two checks of a condition.
	awaitPause = 10 * time.Millisecond
	// watched is the number of members that a node watches, and watchPauses
	// the maximum number of pauses until a new cluster does. Nodes without
	// streams, or with DisableCrashDetection, never do.
	watched     = 3
	watchPauses = 20
	// watchDelay is the maximum time for which a node keeps its watches after
	// members have joined. It is at most twice as long as the joins took.
	watchDelay = time.Second
)

// Cluster is a cluster of nodes on one network in memory. Call its methods from
// the goroutine of the test: they end the test if something goes wrong.
type Cluster struct {
	// Network connects the nodes. The address of each node is its name,
	// unless configure set another Transport.
	Network *transport.MemoryNetwork
	// Nodes has all nodes ever started, including stopped ones.
	Nodes []*swim.Node

	t      testing.TB
	log    *testLog
	addrs  []string // of the transports of Nodes
	paused map[*swim.Node]pause

	timeout   time.Duration     // of Await
	elsewhere bool              // the nodes do not use their endpoints on Network
	polls     *atomic.Int64     // grows while the goroutine of the test is not stuck
	started   chan<- *swim.Node // if not nil, it gets each node before its join
}

// testLog writes to the log of a test until the test ends: a node that was
// closed may still write a record, and a later one would be a panic.
type testLog struct {
	mu    sync.Mutex
	t     testing.TB
	ended bool
}

func (l *testLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.ended {
		l.t.Log(strings.TrimSpace(string(line)))
	}
	return len(line), nil
}

func (l *testLog) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
}

// NewCluster starts n nodes named node-0, node-1 and so on, and returns when
// all of them know each other and would notice a killed one at once. configure
// may change the configuration of each node; it may be nil. cfg.Transport is nil
// in it, and a node gets an endpoint on Network if it stays so. To wrap an
// endpoint, pass 0 for n, and call [Cluster.Start] with a configure that calls
// Network.Listen.
//
// The nodes write warnings and errors to the log of the test, and are closed
// when it ends. With real sockets, call it outside testing/synctest.
func NewCluster(t testing.TB, n int, configure func(i int, cfg *swim.Config)) *Cluster {
	t.Helper()
	c := emptyCluster(t, 1)
	c.populate(n, configure)
	return c
}

// emptyCluster returns a cluster without nodes. seed is that of its network.
func emptyCluster(t testing.TB, seed uint64) *Cluster {
	c := &Cluster{
		Network: transport.NewMemoryNetwork(seed), t: t, log: &testLog{t: t},
		paused: make(map[*swim.Node]pause), timeout: awaitLimit, polls: new(atomic.Int64),
	}
	t.Cleanup(c.log.end)
	return c
}

// populate starts the n nodes of a new cluster.
func (c *Cluster) populate(n int, configure func(i int, cfg *swim.Config)) {
	c.t.Helper()
	began := time.Now()
	for range n {
		c.Start(func(i int, cfg *swim.Config) {
			c.t.Helper()
			if configure != nil {
				configure(i, cfg)
			}
			c.rejectSocketsInBubble(cfg)
		})
		c.polls.Add(1)
	}
	c.AwaitMembers()
	time.Sleep(min(2*time.Since(began), watchDelay))
	c.awaitWatches()
}

// rejectSocketsInBubble ends the test if it would hang: virtual time stands
// still while a goroutine waits for a socket.
func (c *Cluster) rejectSocketsInBubble(cfg *swim.Config) {
	c.t.Helper()
	_, udp := unwrap.Find[*transport.UDP](cfg.Transport)
	_, tcp := unwrap.Find[interface{ Stats() transport.TCPStats }](cfg.Transport) // or TLS
	_, socket := unwrap.Find[syscall.Conn](cfg.Transport)
	if (udp || tcp || socket) && inBubble() {
		_ = cfg.Transport.Close()
		c.t.Fatalf("the Transport of %s is a %T, whose sockets stop virtual time; call NewCluster outside synctest.Test",
			cfg.Name, cfg.Transport)
	}
}

// inBubble reports whether time is virtual. Only the real clock has a monotonic
// reading, which Round removes.
func inBubble() bool {
	now := time.Now()
	return now == now.Round(0)
}

// awaitWatches waits until the nodes watch each other, and then a little longer:
// the end of a watch only proves a crash if the member has responded to a packet.
func (c *Cluster) awaitWatches() {
	running := c.Running()
	want := min(watched, len(running)-1)
	for range watchPauses {
		time.Sleep(awaitPause)
		if !slices.ContainsFunc(running, func(n *swim.Node) bool { return n.Stats().Watched < want }) {
			break
		}
	}
	time.Sleep(awaitPause)
}

// Start starts one more node, which joins the others. It does not wait until
// all of them know it: see [Cluster.AwaitMembers]. configure is that of
// [NewCluster].
//
// During a partition the node joins the side that it reaches. If it reaches no
// running node, Start returns all the same, and the node keeps trying. A node
// that is rejected ends the test.
func (c *Cluster) Start(configure func(i int, cfg *swim.Config)) *swim.Node {
	c.t.Helper()
	i := len(c.Nodes)
	cfg := swim.Config{Name: "node-" + strconv.Itoa(i)}
	if configure != nil {
		configure(i, &cfg)
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.New(&hclog.LoggerOptions{Name: cfg.Name, Level: hclog.Warn, Output: c.log})
	}
	if cfg.Transport == nil {
		m, err := c.Network.Listen(cfg.Name)
		if err != nil {
			c.t.Fatal(err)
		}
		cfg.Transport = m
	}
	// The transport still belongs to the caller if Start fails. Otherwise
	// it is closed twice, which is allowed.
	c.t.Cleanup(func() { _ = cfg.Transport.Close() })
	n, err := swim.Start(cfg)
	if err != nil {
		c.t.Fatalf("starting %s: %v", cfg.Name, err)
	}
	c.t.Cleanup(func() { _ = n.Close() })
	if c.started != nil {
		c.started <- n
	}
	c.join(n, cfg.Transport.Addr())
	c.Nodes, c.addrs = append(c.Nodes, n), append(c.addrs, cfg.Transport.Addr())
	return n
}

// join joins n, which listens at addr, through a running node that it reaches.
func (c *Cluster) join(n *swim.Node, addr string) {
	c.t.Helper()
	var all []string
	running := c.Running()
	for i, other := range c.Nodes {
		seed, runs := other.Local().Addr, slices.Contains(running, other)
		if _, paused := c.paused[other]; !runs && !paused {
			continue
		}
		if all = append(all, seed); runs && !testhook.Cut(c.Network, addr, c.addrs[i]) {
			if err := n.Join(c.t.Context(), seed); err != nil {
				c.t.Fatalf("%s joins: %v", n.Local().Name, err)
			}
			return
		}
	}
	if len(all) == 0 {
		return
	}
	go func() { // until the node stops, as it does with the test
		for errors.Is(n.Join(context.Background(), all...), swim.ErrNotJoined) {
			select {
			case <-time.After(time.Second):
			case <-n.Done():
			}
		}
	}()
}

// Running returns the nodes that have neither left nor stopped, and are not
// paused.
func (c *Cluster) Running() []*swim.Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *swim.Node) bool {
		select {
		case <-n.Done():
			return true
		default:
			_, paused := c.paused[n]
			return paused || n.Local().State == swim.Left
		}
	})
}

// Kill ends a node as if its process was killed: the other members are not
// told, but its connections are closed.
func (c *Cluster) Kill(i int) {
	c.t.Helper()
	if p, paused := c.paused[c.Nodes[i]]; paused {
		delete(c.paused, c.Nodes[i])
		p.kill()
	}
	if err := c.Nodes[i].Close(); err != nil {
		c.t.Fatalf("killing %s: %v", c.Nodes[i].Local().Name, err)
	}
}

// Vanish ends a node as if its machine lost power: it is silent from now on,
// and its connections stay open without a response. Network.Heal ends the
// silence of its address. The node has to be on c.Network.
func (c *Cluster) Vanish(i int) {
	c.t.Helper()
	c.Network.Isolate(c.onNetwork(i, "vanish"))
	c.Kill(i)
}

// onNetwork returns the address of a node on c.Network, or ends the test.
func (c *Cluster) onNetwork(i int, action string) string {
	c.t.Helper()
	addr := c.addrs[i]
	if !listens(c.Network, addr) {
		c.t.Fatalf("%s cannot %s: no node runs at %s on Cluster.Network", c.Nodes[i].Local().Name, action, addr)
	}
	return addr
}

// listens reports whether an open endpoint of network has the address.
func listens(network *transport.MemoryNetwork, addr string) bool {
	free, err := network.Listen(addr)
	if err == nil {
		_ = free.Close()
	}
	return errors.Is(err, transport.ErrInUse)
}

// pause has the two ways to end the pause of a node.
type pause struct{ resume, kill func() }

// Pause stops a node as SIGSTOP or a long garbage collection stops its process,
// until [Cluster.Resume]. It sends nothing, responds to nothing and serves no
// timer. Its host still queues packets, accepts streams and keeps them open.
// The node has to be on c.Network; its Transport may wrap an endpoint there.
//
// Local, Member, Members and All return what the node knew before, and so does
// Majority for five probe intervals. Its other methods, Stats included, may
// block until it resumes. Callbacks for events from before the pause still run.
// Kill and Vanish end a paused node. Pause does nothing if the node is paused
// or has stopped.
func (c *Cluster) Pause(i int) {
	c.t.Helper()
	n := c.Nodes[i]
	if _, paused := c.paused[n]; paused || n.Err() != nil {
		return
	}
	addr := c.onNetwork(i, "pause")
	// The node comes first: it must not have the turn in a call that blocks.
	resume, kill := node.Of(n).Pause()
	c.Network.Pause(addr)
	c.paused[n] = pause{resume, kill}
}

// Resume lets a paused node continue, as SIGCONT does: its timers are late, and
// it reads what has arrived meanwhile. It does nothing to other nodes.
func (c *Cluster) Resume(i int) {
	p, paused := c.paused[c.Nodes[i]]
	if !paused {
		return
	}
	delete(c.paused, c.Nodes[i])
	if c.Nodes[i].Err() == nil { // otherwise another node may have the address
		c.Network.Resume(c.addrs[i])
	}
	p.resume()
}

// Partition cuts the network between the given sides, until c.Network.Heal.
// Each side is a list of indexes in c.Nodes. Nodes on no side still reach all
// others.
func (c *Cluster) Partition(sides ...[]int) {
	addrs := make([][]string, len(sides))
	for i, side := range sides {
		for _, node := range side {
			addrs[i] = append(addrs[i], c.addrs[node])
		}
	}
	c.Network.Partition(addrs...)
}

// AwaitMembers waits until the given nodes agree that exactly they are alive,
// and on their addresses, metadata and epochs. Without arguments it does so for
// all running nodes.
func (c *Cluster) AwaitMembers(nodes ...*swim.Node) {
	c.t.Helper()
	if len(nodes) == 0 {
		nodes = c.Running()
	}
	c.Await("the nodes agree on their members", func() bool {
		want := make([]swim.Member, 0, len(nodes))
		for _, n := range nodes {
			want = append(want, n.Local())
		}
		slices.SortFunc(want, func(a, b swim.Member) int { return strings.Compare(a.Name, b.Name) })
		return !slices.ContainsFunc(nodes, func(n *swim.Node) bool { return !slices.Equal(n.Members(), want) })
	})
}

// Await waits until condition holds, and checks it every 10 ms. After 10
// minutes it fails the test with the given description and the members that
// each node knows. In a bubble of testing/synctest these are minutes of virtual
// time.
func (c *Cluster) Await(description string, condition func() bool) {
	c.t.Helper()
	tick := time.NewTicker(awaitPause)
	defer tick.Stop()
	for end := time.Now().Add(c.timeout); !condition(); <-tick.C {
		c.polls.Add(1)
		if time.Now().After(end) {
			c.t.Fatalf("not within %v: %s\n%s", c.timeout, description, c.views())
		}
	}
}

// views returns one line for each running node with the members it knows.
func (c *Cluster) views() string {
	var b strings.Builder
	for _, n := range c.Running() {
		fmt.Fprintf(&b, "%s:", n.Local().Name)
		for m := range n.All(swim.Alive, swim.Suspect, swim.Failed, swim.Left) {
			fmt.Fprintf(&b, " %s=%v", m.Name, m.State)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
