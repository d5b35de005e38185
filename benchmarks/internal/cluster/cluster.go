// Package cluster runs many nodes of swim in one process and in real time, and
// counts their false suspicions and failures. All commands that load a live
// cluster use it.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
)

// Listen returns the transport of the node with that name.
type Listen func(name string) (swim.Transport, error)

// Cluster is the nodes under test, with a reader for the events of each. One
// goroutine may use it.
type Cluster struct {
	// Nodes are all that were started, including those that have ended since.
	Nodes []*swim.Node

	ours     map[string]bool // names, which do not change once nodes run
	gone     sync.Map        // names of the nodes that the benchmark has ended
	watching sync.WaitGroup
	stop     context.CancelFunc

	suspicions, failures atomic.Int64 // reports about running nodes
	complete             atomic.Int64 // the number of nodes that see all
	changed              chan struct{}
	asked                atomic.Pointer[question]
}

// Start starts n nodes with the defaults of LAN, which do not know each other
// yet. With a nil Listen each has a socket on the loopback interface. The
// functions can change the configuration of each.
func Start(ctx context.Context, n int, listen Listen, configure ...func(*swim.Config)) (*Cluster, error) {
	c := &Cluster{ours: make(map[string]bool), changed: make(chan struct{}, 1)}
	watch, stop := context.WithCancel(context.Background())
	c.stop = stop
	for i := range n {
		c.ours[name(i)] = true
	}
	for i := range n {
		node, err := StartNode(ctx, name(i), listen, configure...)
		if err != nil {
			c.Close()
			return nil, err
		}
		c.Nodes = append(c.Nodes, node)
		c.watching.Go(func() { c.watch(watch, node) })
	}
	return c, nil
}

func name(i int) string { return fmt.Sprintf("node%04d", i) }

// StartNode starts one node outside of any Cluster. Its events and those about
// it are not counted.
func StartNode(ctx context.Context, name string, listen Listen, configure ...func(*swim.Config)) (*swim.Node, error) {
	cfg := swim.Config{Name: name, Bind: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)}
	if listen != nil {
		var err error
		if cfg.Transport, err = listen(name); err != nil {
			return nil, err
		}
		cfg.Bind = ""
	}
	for _, f := range configure {
		f(&cfg)
	}
	node, err := swim.Start(cfg)
	if err != nil && cfg.Transport != nil {
		err = errors.Join(err, cfg.Transport.Close())
	}
	return node, err
}

// Close ends all nodes.
func (c *Cluster) Close() {
	c.stop() // events about closing nodes do not count
	var closing sync.WaitGroup
	for _, n := range c.Nodes {
		closing.Go(func() { _ = n.Close() })
	}
	closing.Wait()
	c.watching.Wait()
}

// JoinAll lets all nodes join through the first at the same time, and waits
// until all see all. joined is the time until the last join ended, and settled
// that until all see all.
func (c *Cluster) JoinAll(ctx context.Context) (joined, settled time.Duration, err error) {
	begin := time.Now()
	errs := make([]error, len(c.Nodes))
	var joins sync.WaitGroup
	for i, n := range c.Nodes[1:] {
		joins.Go(func() { errs[i] = n.Join(ctx, c.Nodes[0].Local().Addr) })
	}
	joins.Wait()
	if failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(failed) > 0 {
		return 0, 0, fmt.Errorf("%d of %d joins failed, one of them: %w", len(failed), len(c.Nodes)-1, failed[0])
	}
	joined = time.Since(begin)
	for c.complete.Load() < int64(len(c.Nodes)) {
		select {
		case <-c.changed:
		case <-ctx.Done():
			return joined, 0, fmt.Errorf("%d of %d nodes see all: %w", c.complete.Load(), len(c.Nodes), ctx.Err())
		}
	}
	return joined, time.Since(begin), nil
}

// Suspicions returns the number of reports, by any node, that a running node is
// suspect.
func (c *Cluster) Suspicions() int64 { return c.suspicions.Load() }

// Failures returns the number of reports that a running node has failed or
// left.
func (c *Cluster) Failures() int64 { return c.failures.Load() }

// watch counts the events of one node.
func (c *Cluster) watch(ctx context.Context, node *swim.Node) {
	live, self := 0, node.Local().Name
	for e := range node.Events(ctx) {
		if !c.ours[e.Member.Name] {
			continue
		}
		_, ended := c.gone.Load(e.Member.Name)
		before := live
		switch e.Kind {
		case swim.EventJoined:
			live++
		case swim.EventSuspected:
			if !ended {
				c.suspicions.Add(1)
			}
		case swim.EventFailed, swim.EventLeft:
			live--
			if !ended {
				c.failures.Add(1)
			}
		}
		switch all := len(c.ours); {
		case before < all && live == all:
			c.complete.Add(1)
		case before == all && live < all:
			c.complete.Add(-1)
		}
		if q := c.asked.Load(); q != nil && q.saw(&e) {
			q.tell(self)
		}
		select {
		case c.changed <- struct{}{}:
		default:
		}
	}
}
