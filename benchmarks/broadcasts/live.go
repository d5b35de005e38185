package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/transport"
)

const (
	firstRate = 125
	lastRate  = 1000
	maxRate   = 20_000
	// joinPatience is the maximum time until all nodes know each other, and
	// livePatience that from the last broadcast to its last delivery.
	joinPatience = 30 * time.Second
	livePatience = 10 * time.Second
	// Above either limit, a higher rate would only measure the machine.
	spareShare = 40 // percent of all processors
	spareDelay = 50 * time.Millisecond
)

// live lets 64 real nodes broadcast in real time. A rate of 0 is doubled as
// long as the machine has capacity left.
func live(ctx context.Context, b *bench, through string, rate int) error {
	length := pick(b, 2*time.Second, 5*time.Second)
	b.Title("%d real nodes in one process, %s, defaults of LAN", nodes, through)
	b.Note("Each node sends its share of the rate for %v, and its Delegate receives. The rate doubles from %d to %d a second as long as the process", length, firstRate, lastRate)
	b.Note("uses at most %d %% of the processors and its timers are rarely late by %v or more, unless -rate fixes it. The times depend on the machine and its load.", spareShare, spareDelay)
	g, err := gather(ctx, through, nodes, b.Seed)
	if err != nil {
		return fmt.Errorf("real, %s: %w", through, err)
	}
	defer g.close()
	last := lastRate
	if rate > 0 {
		last = rate
	} else {
		rate = firstRate
	}
	for ; rate <= last; rate *= 2 {
		spare, err := g.speak(ctx, b, fmt.Sprintf("n=%d, %s, %d a second", nodes, through, rate), rate, length)
		if b.Flush(); err != nil {
			return err
		}
		if !spare && rate < last {
			b.Note("This machine has no capacity for %d a second.", 2*rate)
			return nil
		}
	}
	return nil
}

// gathering is some nodes that know each other.
type gathering struct {
	nodes    []*swim.Node
	began    time.Time
	audience atomic.Pointer[audience] // of the current rate
	accused  atomic.Int64             // suspicions and failures, which are all false
}

// ear is the Delegate of a node.
type ear struct {
	swim.DelegateFuncs
	g  *gathering
	at int
}

func (e *ear) NotifyEvent(event swim.Event) {
	if event.Kind == swim.EventSuspected || event.Kind == swim.EventFailed {
		e.g.accused.Add(1)
	}
}

func (e *ear) NotifyBroadcast(_ swim.Member, _ string, payload []byte) {
	e.g.audience.Load().hear(e.at, payload, time.Since(e.g.began))
}

// gather starts some nodes and waits until all know each other.
func gather(ctx context.Context, through string, nodes int, seed uint64) (_ *gathering, err error) {
	ctx, cancel := context.WithTimeout(ctx, joinPatience)
	defer cancel()
	g := &gathering{began: time.Now()}
	g.audience.Store(newAudience(nodes))
	defer func() {
		if err != nil {
			g.close()
		}
	}()
	var library peer.Swim
	if through == "memory" {
		network := transport.NewMemoryNetwork(seed)
		library.Listen = func(name string) (swim.Transport, error) { return network.Listen(name) }
	}
	for i := range nodes {
		node, err := library.StartNode(swim.Config{Name: fmt.Sprintf("n%02d", i), Delegate: &ear{g: g, at: i}})
		if err != nil {
			return nil, err
		}
		g.nodes = append(g.nodes, node)
	}
	errs := g.each(func(i int, n *swim.Node) error {
		if i > 0 {
			if err := n.Join(ctx, g.nodes[0].Local().Addr); err != nil {
				return err
			}
		}
		for len(n.Members(swim.Alive)) < nodes {
			if peer.Wait(ctx, 100*time.Millisecond) != nil {
				return fmt.Errorf("%s knows %d of %d: %w", n.Local().Name, len(n.Members(swim.Alive)), nodes, ctx.Err())
			}
		}
		return nil
	})
	return g, errors.Join(errs...)
}

// each calls f for all nodes at the same time.
func (g *gathering) each(f func(i int, n *swim.Node) error) []error {
	errs := make([]error, len(g.nodes))
	var all sync.WaitGroup
	for i, n := range g.nodes {
		all.Go(func() { errs[i] = f(i, n) })
	}
	all.Wait()
	return errs
}

func (g *gathering) close() { g.each(func(_ int, n *swim.Node) error { return n.Close() }) }

// speak measures a rate, and reports whether the machine has capacity for more.
func (g *gathering) speak(ctx context.Context, b *bench, setting string, rate int, length time.Duration) (spare bool, err error) {
	a := newAudience(nodes)
	g.audience.Store(a)
	g.accused.Store(0)
	before, canary := g.usage(), gauge.StartCanary()
	stop, most := g.watchQueues()
	gap := time.Duration(nodes) * time.Second / time.Duration(rate)
	errs := g.each(func(i int, n *swim.Node) error {
		begin := time.Now().Add(gap * time.Duration(i) / nodes)
		for due := begin; due.Before(begin.Add(length)); due = due.Add(gap) {
			if err := peer.Wait(ctx, time.Until(due)); err != nil {
				return err
			}
			if err := n.Broadcast(ctx, "chat", a.next(i, time.Since(g.began))); err != nil {
				return err
			}
		}
		return nil
	})
	after := g.usage()
	late, _ := canary.Stop()
	for deadline := time.Now().Add(livePatience); a.missing() > 0 && time.Now().Before(deadline) && ctx.Err() == nil; {
		time.Sleep(10 * time.Millisecond)
	}
	stop()
	final := g.usage()
	spent := after.Since(&before.Usage)
	elapsed, share := spent.Elapsed.Seconds()*nodes, spent.Share()

	err = errors.Join(append(errs, b.addTally("real", setting, a.tally()))...)
	add := b.adder("real", setting)
	add("packets of a node", float64(spent.Packets)/elapsed, "/s", "", "")
	add("bytes of a node", float64(spent.Bytes)/elapsed/1000, "KB/s", "", "")
	add("queued at a node, most", float64(most.queued.Load()), "", "", "")
	add("kept for others at a node, most bytes", float64(most.keptBytes.Load())/1000, "KB", "", "")
	add("shed because a queue was full", float64(final.shed-before.shed), "", "0", "aim")
	add("given up on because it did not come in time", float64(final.missed-before.missed), "", "0", "aim")
	add("suspicions and failures of nodes, all of which run", float64(g.accused.Load()), "", "0", "aim")
	add("processors", share, "%", "", "")
	add("the process is late by, 99 %", float64(late)/1e6, "ms", "", "")
	return share <= spareShare && late < spareDelay, err
}

// usage is the use of resources by all nodes so far, with the broadcasts that
// they have dropped or missed.
type usage struct {
	peer.Usage
	shed, missed uint64
}

func (g *gathering) usage() (u usage) {
	u.At, u.CPU = time.Now(), gauge.CPU()
	for _, s := range gauge.Stats(g.nodes) {
		u.Counts.Packets += s.PacketsOut
		u.Counts.Bytes += s.PacketBytesOut + s.StreamBytesOut
		u.shed += s.Broadcasts.Dropped + s.Drops.BroadcastsFull
		u.missed += s.Broadcasts.Missed
	}
	return u
}

// queues are the largest queues of any node.
type queues struct{ queued, keptBytes atomic.Int64 }

// watchQueues reads the queues of all nodes regularly until it is stopped.
func (g *gathering) watchQueues() (stop func(), most *queues) {
	most = new(queues)
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			select {
			case <-time.After(200 * time.Millisecond):
			case <-done:
				return
			}
			for _, s := range gauge.Stats(g.nodes) {
				most.queued.Store(max(most.queued.Load(), int64(s.Broadcasts.Queued)))
				most.keptBytes.Store(max(most.keptBytes.Load(), int64(s.Broadcasts.KeptBytes)))
			}
		}
	}()
	return func() { close(done); <-ended }, most
}
