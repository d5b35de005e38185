package swimtest

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

const (
	// trialNodes is the size of the cluster that ends a suite. Two nodes
	// remain after a kill, a vanished host and a leave.
	trialNodes = 5
	// trialLimit is the maximum virtual time for one step. The default
	// layers need a few seconds for the slowest.
	trialLimit = time.Minute
	// trialStart is the delay before the first node starts. A bubble begins
	// at a round time, which would give round epochs.
	trialStart = 1234567891 * time.Nanosecond
)

// worksInCluster is the last sentence of a suite: a cluster with a layer of
// type T on all nodes keeps its promises. install puts a layer into a
// configuration.
func worksInCluster[T any](says string, install func(*swim.Config, *outside, T)) sentence[func() T] {
	check := func(t testing.TB, newLayer func() T) {
		layers := make([]T, trialNodes+1) // one node is restarted
		for i := range layers {
			layers[i] = newLayer()
		}
		out := newOutside(t)
		defer out.close()
		runInBubble(t, func(inner testing.TB) {
			r := &trial{
				t: inner, cluster: NewCluster(inner, 0, nil), panicked: t.Failed,
				install: func(i int, cfg *swim.Config) { install(cfg, out, layers[i]) },
				ended:   make(map[process]bool), received: make(map[delivery]int),
			}
			r.run()
		})
	}
	return sentence[func() T]{name: "A cluster works with it", says: says, check: check, broad: true}
}

// trial is a run of a small cluster through all that happens to members.
type trial struct {
	t        testing.TB
	cluster  *Cluster
	install  func(i int, cfg *swim.Config)
	panicked func() bool // reports whether a layer has

	mu       sync.Mutex
	ended    map[process]bool
	received map[delivery]int
	wronged  string // the first failure of a living member
}

type process struct {
	name  string
	epoch uint64
}

// delivery is a payload at a node. The channel of a message is "".
type delivery struct{ at, channel, payload string }

func (r *trial) run() {
	c := r.cluster
	time.Sleep(trialStart)
	for i := range trialNodes {
		r.start(i)
	}
	r.awaitMembers("the joins")
	r.must("SetMeta", c.Nodes[1].SetMeta("zone=a&version=2"))
	r.awaitMembers("a change of metadata")
	for _, size := range []int{20, 70_000} {
		r.deliver(c.Nodes[1], c.Nodes[2], noise(size))
	}
	time.Sleep(2 * trialNodes * time.Second) // for probes of all members

	r.end(4, c.Kill)
	r.awaitGone("a kill", 4, swim.Failed)
	r.end(3, c.Vanish)
	r.awaitGone("a vanished host", 3, swim.Failed)
	r.end(2, func(i int) {
		ctx, cancel := context.WithTimeout(r.t.Context(), trialLimit)
		defer cancel()
		r.must("Leave", c.Nodes[i].Leave(ctx))
	})
	r.awaitGone("a leave", 2, swim.Left)

	restarted := r.start(4)
	r.awaitMembers("a restart")
	r.deliver(restarted, c.Nodes[0], noise(30))
	time.Sleep(2 * trialNodes * time.Second)
	r.awaitMembers("a quiet time")
	r.wantNoDrops()
}

// start starts a process of the given member. Its address has the usual form,
// which a layer may parse.
func (r *trial) start(member int) *swim.Node {
	return r.cluster.Start(func(i int, cfg *swim.Config) {
		endpoint, err := r.cluster.Network.Listen(fmt.Sprintf("127.0.0.%d:7946", member+1))
		r.must("Listen", err)
		cfg.Name, cfg.Meta = fmt.Sprint("node-", member), "zone="+string(rune('a'+member%3))
		cfg.Transport, cfg.Delegate = endpoint, r.delegate(cfg.Name)
		cfg.Compression = swim.CompressNone // the layers see the full sizes
		r.install(i, cfg)
	})
}

func (r *trial) delegate(name string) swim.Delegate {
	receive := func(_ swim.Member, channel string, payload []byte) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.received[delivery{name, channel, string(payload)}]++
	}
	return swim.DelegateFuncs{
		Broadcast: receive,
		Message:   func(from swim.Member, payload []byte) { receive(from, "", payload) },
		Event: func(e swim.Event) {
			r.mu.Lock()
			defer r.mu.Unlock()
			if e.Kind == swim.EventFailed && !r.ended[process{e.Member.Name, e.Member.Epoch}] && r.wronged == "" {
				r.wronged = fmt.Sprintf("%s declared the living %s failed: %s", name, e.Member.Name, e.Reason)
			}
		},
	}
}

func (r *trial) must(call string, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%s in a cluster: %v", call, err)
	}
}

// end notes that node i may fail from now on, and ends it.
func (r *trial) end(i int, how func(i int)) {
	m := r.cluster.Nodes[i].Local()
	r.mu.Lock()
	r.ended[process{m.Name, m.Epoch}] = true
	r.mu.Unlock()
	how(i)
}

// await waits until condition holds for all running nodes. It ends the test as
// soon as a node stops by itself or a living member fails.
func (r *trial) await(description string, condition func(n *swim.Node) bool) {
	r.t.Helper()
	for end := time.Now().Add(trialLimit); ; time.Sleep(5 * awaitPause) {
		switch fault := r.fault(); {
		case fault != "":
			r.t.Fatalf("while waiting until %s: %s", description, fault)
		case !slices.ContainsFunc(r.cluster.Running(), func(n *swim.Node) bool { return !condition(n) }):
			return
		case time.Now().After(end):
			r.t.Fatalf("not within %v of virtual time: %s\n%s", trialLimit, description, r.cluster.views())
		}
	}
}

// fault describes damage that no waiting repairs, or returns "".
func (r *trial) fault() string {
	if r.panicked() {
		return "the layer has failed"
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.cluster.Nodes {
		if m := n.Local(); n.Err() != nil && !r.ended[process{m.Name, m.Epoch}] {
			return fmt.Sprintf("%s stopped: %v", m.Name, n.Err())
		}
	}
	return r.wronged
}

func (r *trial) awaitMembers(after string) {
	r.t.Helper()
	r.await("the nodes agree on their members after "+after, func(n *swim.Node) bool {
		running := r.cluster.Running()
		return len(n.Members()) == len(running) && !slices.ContainsFunc(running, func(other *swim.Node) bool {
			m, _ := n.Member(other.Local().Name)
			return m != other.Local()
		})
	})
}

func (r *trial) awaitGone(after string, i int, want swim.State) {
	r.t.Helper()
	name := r.cluster.Nodes[i].Local().Name
	r.await(fmt.Sprintf("all list %s as %v after %s", name, want, after), func(n *swim.Node) bool {
		m, _ := n.Member(name)
		return m.State == want
	})
}

// deliver sends payload as a message and as a broadcast.
func (r *trial) deliver(from, to *swim.Node, payload []byte) {
	r.t.Helper()
	const channel = "trial"
	got := func(n *swim.Node, channel string) bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.received[delivery{n.Local().Name, channel, string(payload)}] == 1
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), trialLimit)
	defer cancel()
	r.must(fmt.Sprintf("Send of %d bytes", len(payload)), from.Send(ctx, to.Local().Name, bytes.Clone(payload)))
	r.must(fmt.Sprintf("Broadcast of %d bytes", len(payload)), from.Broadcast(ctx, channel, bytes.Clone(payload)))
	r.await(fmt.Sprintf("a message of %d bytes arrives once", len(payload)), func(n *swim.Node) bool { return n != to || got(n, "") })
	r.await(fmt.Sprintf("a broadcast of %d bytes arrives once", len(payload)), func(n *swim.Node) bool { return n == from || got(n, channel) })
}

// wantNoDrops finds the mistakes of a layer that retries have hidden. The
// network of a trial alters and repeats nothing.
func (r *trial) wantNoDrops() {
	r.t.Helper()
	for _, n := range r.cluster.Running() {
		d := n.Stats().Drops
		for name, count := range map[string]uint64{
			"Oversized": d.Oversized, "Malformed": d.Malformed, "EncodeErrors": d.EncodeErrors, "SelectorErrors": d.SelectorErrors,
			"Unopened": d.Unopened, "Unsealed": d.Unsealed, "UnknownKey": d.UnknownKey, "Forged": d.Forged, "Replayed": d.Replayed,
		} {
			if count > 0 {
				r.t.Errorf("Drops.%s of %s is %d on a network without faults", name, n.Local().Name, count)
			}
		}
	}
}
