package peer

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

// question is a change that all running nodes but its subject have to notice.
type question struct {
	saw     func(*Event) bool
	subject int
	begin   time.Time
	after   []atomic.Int64 // the time at which each noticed, 0 for not yet
	left    atomic.Int64
	all     chan struct{} // closed when all have noticed
}

// told notes that a node has noticed the change.
func (q *question) told(at int) {
	if at == q.subject || !q.after[at].CompareAndSwap(0, int64(max(time.Since(q.begin), 1))) {
		return
	}
	if q.left.Add(-1) == 0 {
		close(q.all)
	}
}

// Answer is the times at which the others noticed a change.
type Answer struct {
	Took    []time.Duration // the times of those that noticed, ascending
	Missing int             // the number of those that did not
}

// Known returns the times until the first and until all others noticed a change.
// It fails if some did not.
func Known(a Answer, err error) (first, last time.Duration, _ error) {
	if err == nil && a.Missing > 0 {
		err = fmt.Errorf("only %d of %d nodes noticed the change in time", len(a.Took), len(a.Took)+a.Missing)
	}
	return report.Quantile(a.Took, 0), report.Quantile(a.Took, 1), err
}

// Kill ends a node without a departure, and waits until all others have
// declared it gone, or ctx ends.
func (c *Cluster) Kill(ctx context.Context, subject int) (Answer, error) {
	c.gone[subject].Store(true)
	gone := name(subject)
	return c.ask(ctx, subject, func(e *Event) bool { return e.Kind == Failed && e.Subject == gone },
		func() error { return c.Nodes[subject].Kill() })
}

// Leave lets a node of [Swim] leave, and waits for the others as Kill does.
func (c *Cluster) Leave(ctx context.Context, subject int) (Answer, error) {
	c.gone[subject].Store(true)
	gone := name(subject)
	return c.ask(ctx, subject, func(e *Event) bool { return e.Kind == Left && e.Subject == gone },
		func() error { return c.Nodes[subject].Leave(ctx) })
}

// Update gives a node new metadata, and waits for the others as Kill does. text
// must differ from all earlier ones.
func (c *Cluster) Update(ctx context.Context, subject int, meta string) (Answer, error) {
	changed := name(subject)
	return c.ask(ctx, subject, func(e *Event) bool { return e.Subject == changed && e.Text == meta },
		func() error { return c.Nodes[subject].SetMeta(ctx, meta) })
}

// Broadcast sends a payload, and waits as Update does.
func (c *Cluster) Broadcast(ctx context.Context, subject int, payload string) (Answer, error) {
	return c.ask(ctx, subject, func(e *Event) bool { return e.Kind == Heard && e.Text == payload },
		func() error { return c.Nodes[subject].Broadcast(ctx, []byte(payload)) })
}

// Grow starts one more node, lets it join through one of Nodes, and waits for
// all of those as Kill does. The new node runs until Close, but is not one of
// Nodes.
func (c *Cluster) Grow(ctx context.Context, through int) (Answer, error) {
	joined := name(len(c.Nodes) + len(c.newcomers))
	n, err := c.library.Start(ctx, joined, c.network, func(Event) {})
	if err != nil {
		return Answer{}, err
	}
	c.newcomers = append(c.newcomers, n)
	return c.ask(ctx, -1, func(e *Event) bool { return e.Kind == Joined && e.Subject == joined },
		func() error { return n.Join(ctx, c.Nodes[through].Addr()) })
}

// ask calls do and waits until it has returned and the others have noticed the
// change.
func (c *Cluster) ask(ctx context.Context, subject int, saw func(*Event) bool, do func() error) (Answer, error) {
	q := &question{
		saw: saw, subject: subject, begin: time.Now(),
		after: make([]atomic.Int64, len(c.Nodes)), all: make(chan struct{}),
	}
	want := 0
	for i := range c.Nodes {
		if i != subject && !c.gone[i].Load() {
			want++
		}
	}
	q.left.Store(int64(want))
	c.asked.Store(q)
	defer c.asked.Store(nil)
	done := make(chan error, 1)
	go func() { done <- do() }()
	err, doing := error(nil), true
	for waiting := true; waiting; {
		select {
		case err = <-done:
			doing, waiting = false, err == nil
			done = nil
		case <-q.all:
			waiting = false
		case <-ctx.Done():
			waiting = false
		}
	}
	if doing {
		err = <-done
	}
	if ctx.Err() != nil {
		err = nil // Missing says that the time was too short
	}

	var a Answer
	for i := range q.after {
		if took := q.after[i].Load(); took > 0 {
			a.Took = append(a.Took, time.Duration(took))
		}
	}
	slices.Sort(a.Took)
	a.Missing = want - len(a.Took)
	return a, err
}

// Running returns the indexes of the nodes that were not killed and have not left.
func (c *Cluster) Running() (numbers []int) {
	for i := range c.Nodes {
		if !c.gone[i].Load() {
			numbers = append(numbers, i)
		}
	}
	return numbers
}
