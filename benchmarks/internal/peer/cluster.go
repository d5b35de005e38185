package peer

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Cluster is some nodes of one library, and their reports about each other. One
// goroutine may use it.
type Cluster struct {
	// Nodes are all that were started, including those that were killed since.
	Nodes   []Node
	library Library
	network *Network
	// newcomers are the nodes of Grow. Their events are ignored.
	newcomers []Node

	index      map[string]int // by name; read-only once nodes run
	live       []atomic.Int32 // the number of others that each node sees
	gone       []atomic.Bool  // the nodes that were killed or have left
	closing    atomic.Bool
	complete   atomic.Int64 // the number of nodes that see all others
	failures   atomic.Int64
	suspicions atomic.Int64
	changed    chan struct{}
	asked      atomic.Pointer[question]
}

// Start starts n nodes that do not know each other.
func Start(ctx context.Context, l Library, network *Network, n int) (*Cluster, error) {
	c := &Cluster{
		library: l, network: network, index: make(map[string]int, n), changed: make(chan struct{}, 1),
		live: make([]atomic.Int32, n), gone: make([]atomic.Bool, n),
	}
	for i := range n {
		c.index[name(i)] = i
	}
	for i := range n {
		node, err := l.Start(ctx, name(i), network, func(e Event) { c.watch(i, &e) })
		if err != nil {
			c.Close()
			return nil, fmt.Errorf("starting node %d of %d: %w", i, n, err)
		}
		c.Nodes = append(c.Nodes, node)
	}
	return c, nil
}

func name(i int) string { return fmt.Sprintf("node%04d", i) }

// Close ends all nodes.
func (c *Cluster) Close() {
	c.closing.Store(true) // events about closing nodes do not count
	var ending sync.WaitGroup
	for _, n := range slices.Concat(c.Nodes, c.newcomers) {
		ending.Go(func() { _ = n.Kill() })
	}
	ending.Wait()
}

// Complete returns the number of nodes that see all others. It is undefined
// after a kill.
func (c *Cluster) Complete() int { return int(c.complete.Load()) }

// Failures returns the number of reports, by running nodes, that a running node
// is gone.
func (c *Cluster) Failures() int64 { return c.failures.Load() }

// Suspicions is Failures for reports that a running node is suspect, which only
// swim makes.
func (c *Cluster) Suspicions() int64 { return c.suspicions.Load() }

// watch takes an event of the node with index at.
func (c *Cluster) watch(at int, e *Event) {
	if c.closing.Load() || c.gone[at].Load() {
		return // timers of a killed node may still fire
	}
	if subject, known := c.index[e.Subject]; known {
		if subject == at {
			return
		}
		c.count(at, subject, e.Kind)
	}
	if q := c.asked.Load(); q != nil && q.saw(e) {
		q.told(at)
	}
}

// count updates the number of others that a node sees.
func (c *Cluster) count(at, subject int, k Kind) {
	others := int32(len(c.index) - 1)
	switch k {
	case Joined:
		if c.live[at].Add(1) == others {
			c.complete.Add(1)
		}
	case Failed, Left:
		if c.live[at].Add(-1) == others-1 {
			c.complete.Add(-1)
		}
		if !c.gone[subject].Load() {
			c.failures.Add(1)
		}
	case Suspected:
		if !c.gone[subject].Load() {
			c.suspicions.Add(1)
		}
		return
	default:
		return
	}
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// Joins says how nodes join.
type Joins struct {
	// AtOnce is the maximum number of joins at the same time, and Apart the
	// time between the beginning of two joins.
	AtOnce int
	Apart  time.Duration
	// Again is the time without any change after which some of the nodes that
	// do not see all join again, 0 for never. Gossip may miss a node, and the
	// next comparison of tables may be minutes away.
	Again time.Duration
	// Once makes a failed join an error. Otherwise it is repeated.
	Once bool
}

// Storm lets all nodes join at the same time.
func Storm() Joins { return Joins{AtOnce: 1 << 20} }

// JoinAll lets all nodes join at the same time, and waits until all see all. It
// fails if a join does, or after limit.
func (c *Cluster) JoinAll(ctx context.Context, limit time.Duration) (Formation, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return c.Form(ctx, Joins{AtOnce: len(c.Nodes), Once: true})
}

// Gently lets n nodes join a few at a time, as if machines started one after
// the other, until all see all. All nodes run in this process and process each
// join, so more nodes need more time between two joins.
func Gently(n int) Joins {
	return Joins{AtOnce: 4, Apart: time.Duration(n) * 50 * time.Microsecond, Again: 5 * time.Second}
}

// retryAfter is the time between a failed join and the next attempt.
const retryAfter = time.Second

// Formation is the times and the retries of a cluster that formed.
type Formation struct {
	Joined  time.Duration // until each node had joined
	Settled time.Duration // until all saw all
	Failed  int           // the number of joins that failed and were repeated
	Again   int           // the number of joins of nodes that did not see all in time
}

// Form lets all nodes join through the first, and again where that is
// necessary, until all see all. It returns ctx's error if that ends first.
func (c *Cluster) Form(ctx context.Context, how Joins) (f Formation, err error) {
	begin := time.Now()
	var failed atomic.Int64
	var joining sync.WaitGroup
	slots := make(chan struct{}, min(how.AtOnce, len(c.Nodes)))
	errs := make([]error, len(c.Nodes))
	for i, n := range c.Nodes[1:] {
		slots <- struct{}{}
		joining.Go(func() {
			defer func() { <-slots }()
			if how.Once {
				errs[i] = n.Join(ctx, c.Nodes[0].Addr())
			} else {
				failed.Add(int64(c.join(ctx, n)))
			}
		})
		if Wait(ctx, how.Apart) != nil {
			break
		}
	}
	joining.Wait()
	if errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(errs) > 0 {
		return f, fmt.Errorf("%d of %d joins failed, one of them: %w", len(errs), len(c.Nodes)-1, errs[0])
	}
	f.Failed = int(failed.Load())
	f.Joined = time.Since(begin)
	for c.Complete() < len(c.Nodes) {
		var again <-chan time.Time // never
		if how.Again > 0 {
			again = time.After(how.Again)
		}
		select {
		case <-c.changed:
		case <-again:
			f.Again += c.joinAgain(ctx)
		case <-ctx.Done():
			return f, fmt.Errorf("%d of %d nodes see all after %v: %w", c.Complete(), len(c.Nodes), time.Since(begin).Round(time.Second), ctx.Err())
		}
	}
	f.Settled = time.Since(begin)
	return f, nil
}

// join lets a node join, and returns the number of failed attempts.
func (c *Cluster) join(ctx context.Context, n Node) (failed int) {
	for n.Join(ctx, c.Nodes[0].Addr()) != nil {
		failed++
		if Wait(ctx, retryAfter) != nil {
			break
		}
	}
	return failed
}

// againAtOnce is the maximum number of nodes that joinAgain lets join.
const againAtOnce = 16

// joinAgain lets some of the nodes that do not see all join again, one after
// the other, and returns their number.
func (c *Cluster) joinAgain(ctx context.Context) (joined int) {
	for i, n := range c.Nodes {
		if int(c.live[i].Load()) == len(c.Nodes)-1 || joined == againAtOnce || ctx.Err() != nil {
			continue
		}
		joined++
		through := c.Nodes[0]
		if i == 0 {
			through = c.Nodes[len(c.Nodes)-1]
		}
		_ = n.Join(ctx, through.Addr()) // a node that still does not see all joins again later
	}
	return joined
}

// Wait returns after d, or early with the error of ctx.
func Wait(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
