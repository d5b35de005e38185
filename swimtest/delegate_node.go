package swimtest

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
)

var nodeSentences = []sentence[delegates]{
	{
		name:   "A node can call it",
		says:   "A callback that panics or ends its goroutine, as t.FailNow does, is logged and counted, and the next ones are called.",
		check:  delegateOfNode,
		bubble: true,
	},
	{
		name:   "Its node can be closed at any time",
		says:   "All calls come from one goroutine, one at a time and without a lock held, so a callback may block and may call any method of the [Node], including Close.",
		check:  delegateOfClosedNode,
		bubble: true,
	},
}

// delegateOfNode has a node make every call: it receives messages and
// broadcasts, its cluster is partitioned, and members fail, restart and leave.
func delegateOfNode(t testing.TB, newDelegate delegates) {
	c := NewCluster(t, 3, func(_ int, cfg *swim.Config) {
		cfg.Timing.SyncInterval = 10 * time.Second
		cfg.Delegate = closedDelegate(t, newDelegate)
	})
	node, peer := c.Nodes[0], c.Nodes[1]
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range payloads() {
		if len(p) < 1000 {
			must(peer.SendPacket(t.Context(), node.Local().Name, p))
			must(peer.SetAckPayload(p[:min(len(p), 256)]))
		}
		if err := peer.Send(t.Context(), node.Local().Name, p); !errors.Is(err, swim.ErrNoDelegate) {
			must(err)
		}
		must(peer.Broadcast(t.Context(), "chat", p))
		time.Sleep(time.Second)
	}
	must(peer.SetMeta(notText))
	c.AwaitMembers()
	c.Partition([]int{0}, []int{1, 2}) // long enough for suspicions and failures
	time.Sleep(20 * time.Second)
	c.Network.Heal()
	c.AwaitMembers()
	c.Kill(2)
	c.AwaitMembers()
	restarted := c.Start(func(_ int, cfg *swim.Config) { cfg.Name = "node-2" })
	c.AwaitMembers()
	must(restarted.Leave(t.Context()))
	c.AwaitMembers()
	wantServed(t, node, peer)
	startConflict(c, node.Local().Name, peer)
	time.Sleep(time.Minute)
	wantNoPanic(t, node)
}

// startConflict starts another process that uses the name of a running node.
func startConflict(c *Cluster, name string, seed *swim.Node) {
	c.t.Helper()
	m, err := c.Network.Listen("")
	if err != nil {
		c.t.Fatal(err)
	}
	n, err := swim.Start(swim.Config{Name: name, Transport: m, Seeds: []string{seed.Local().Addr}, Logger: hclog.NewNullLogger()})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = n.Close() })
}

// wantServed fails t if the delegate of node no longer receives messages.
func wantServed(t testing.TB, node, peer *swim.Node) {
	t.Helper()
	if err := peer.SendPacket(t.Context(), node.Local().Name, []byte("hello")); err != nil {
		t.Fatal(err)
	}
	time.Sleep(callbackTime)
	if n := node.Stats().Messages.Len; n > 0 {
		t.Errorf("%d messages are queued: a callback did not return within %v", n, callbackTime)
	}
}

func wantNoPanic(t testing.TB, node *swim.Node) {
	t.Helper()
	synctest.Wait()
	if n := node.Stats().Drops.Panics; n > 0 {
		t.Errorf("%d callbacks panicked", n)
	}
}

// delegateOfClosedNode closes a node while its delegate is called.
func delegateOfClosedNode(t testing.TB, newDelegate delegates) {
	for round := range 5 {
		c := NewCluster(t, 2, func(i int, cfg *swim.Config) {
			if i == 0 {
				cfg.Delegate = closedDelegate(t, newDelegate)
			}
		})
		for range 20 {
			if err := c.Nodes[1].SendPacket(t.Context(), c.Nodes[0].Local().Name, []byte("hello")); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Duration(round) * time.Millisecond)
		start := time.Now()
		if err := c.Nodes[0].Close(); err != nil {
			t.Fatalf("Close of the node: %v", err)
		}
		if took := time.Since(start); took > callbackTime {
			t.Errorf("Close of the node took %v", took)
		}
		time.Sleep(callbackTime)
		wantNoPanic(t, c.Nodes[0])
	}
}
