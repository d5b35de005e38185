package peer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

// Add takes one measured value.
type Add func(metric string, value float64, unit string)

// Setting returns the Row.Setting of a cluster.
func Setting(l Library, network *Network, n int) string {
	return fmt.Sprintf("%s, %s, n=%d", l.Name(), network, n)
}

// FormPatience returns the maximum time until n nodes see all. It is generous,
// for a machine that runs other processes too.
func FormPatience(n int) time.Duration { return time.Minute + time.Duration(n)*100*time.Millisecond }

// Gather lets all nodes join, a few at a time, and returns the time until all
// saw all.
func (c *Cluster) Gather(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, FormPatience(len(c.Nodes)))
	defer cancel()
	f, err := c.Form(ctx, Gently(len(c.Nodes)))
	return f.Settled, err
}

// Quieten waits until the gossip about the joins has ended, which takes longer
// on a busy machine. An idle node sends a ping and an ack each second.
func (c *Cluster) Quieten(ctx context.Context) error {
	const step, idlePackets = 2 * time.Second, 2.5
	for range time.Minute / step {
		before := c.Usage()
		if err := Wait(ctx, step); err != nil {
			return err
		}
		after := c.Usage()
		if spent := after.Since(&before); float64(spent.Packets) <= idlePackets*spent.Elapsed.Seconds()*float64(len(c.Nodes)) {
			return nil
		}
	}
	return errors.New("the cluster is not idle after a minute; the machine may be too busy")
}

// Idle measures the cost of a node during window, in a cluster in which nothing
// changes. empty is the Stock before the cluster started.
func (c *Cluster) Idle(ctx context.Context, empty Stock, window time.Duration, add Add) error {
	spent, err := During(ctx, window, c.Usage)
	if err == nil {
		AddIdle([]IdleCost{{spent, len(c.Nodes), empty, TakeStock()}}, len(c.Nodes)-c.Complete(), add)
	}
	return err
}

// During returns the growth of usage during window.
func During(ctx context.Context, window time.Duration, usage func() Usage) (Spent, error) {
	before := usage()
	err := Wait(ctx, window)
	after := usage()
	return after.Since(&before), err
}

// IdleCost is the cost of the idle nodes of one process.
type IdleCost struct {
	Spent
	Nodes       int
	Empty, Full Stock // before the nodes started, and after the window
}

// AddIdle adds the mean cost of a node, from the processes of one cluster.
// incomplete is the number of nodes that do not see all.
func AddIdle(processes []IdleCost, incomplete int, add Add) {
	sum := func(of func(*IdleCost) float64) (total float64) {
		for i := range processes {
			total += of(&processes[i])
		}
		return total
	}
	nodes := sum(func(c *IdleCost) float64 { return float64(c.Nodes) })
	seconds := sum(func(c *IdleCost) float64 { return c.Elapsed.Seconds() * float64(c.Nodes) })
	add("CPU per node", sum(func(c *IdleCost) float64 { return c.CPU.Seconds() * 1000 })/seconds, "ms/s")
	add("wake-ups of threads per node", sum(func(c *IdleCost) float64 { return float64(c.Wakeups) })/seconds, "/s")
	add("garbage per node", sum(func(c *IdleCost) float64 { return float64(c.Garbage) / 1024 })/seconds, "KiB/s")
	add("allocations per node", sum(func(c *IdleCost) float64 { return float64(c.Mallocs) })/seconds, "/s")
	add("packets per node", sum(func(c *IdleCost) float64 { return float64(c.Packets) })/seconds, "/s")
	add("bytes per node", sum(func(c *IdleCost) float64 { return float64(c.Bytes) })/seconds, "B/s")
	add("goroutines per node", sum(func(c *IdleCost) float64 { return float64(c.Full.Goroutines - c.Empty.Goroutines) })/nodes, "")
	add("heap per node", sum(func(c *IdleCost) float64 { return float64(c.Full.HeapBytes) - float64(c.Empty.HeapBytes) })/nodes/1024, "KiB")
	add("nodes that do not see all", float64(incomplete), "")
	add("suspicions", sum(func(c *IdleCost) float64 { return float64(c.Suspicions) }), "")
	add("failures", sum(func(c *IdleCost) float64 { return float64(c.Failures) }), "")
}

const (
	// NewsPatience is the maximum time until news is known to all. It is
	// shorter than the 30 s between two comparisons of tables, which would hide
	// the news that gossip misses.
	NewsPatience = 10 * time.Second
	// NewsBytes is the size of metadata and of a broadcast.
	NewsBytes = 200
)

// News is a kind of change that all members have to notice.
type News struct {
	name string
	send func(c *Cluster, ctx context.Context, from int, text string) (Answer, error)
}

// The kinds of News. Join makes the cluster grow.
var (
	Metadata  = News{"metadata", (*Cluster).Update}
	Broadcast = News{"broadcast", (*Cluster).Broadcast}
	Join      = News{"join", func(c *Cluster, ctx context.Context, through int, _ string) (Answer, error) {
		return c.Grow(ctx, through)
	}}
)

// Spread measures the time until the other nodes know of news. It sends news n
// times from random nodes, each after a pause of up to a second.
func (c *Cluster) Spread(ctx context.Context, news News, n int, rng *rand.Rand, add Add) error {
	var took []time.Duration
	missing := 0
	for i := range n {
		if err := Wait(ctx, time.Duration(rng.Int64N(int64(time.Second)))); err != nil {
			return err
		}
		text := fmt.Sprintf("%s %d ", news.name, i)
		text += strings.Repeat("x", NewsBytes-len(text))
		telling, cancel := context.WithTimeout(ctx, NewsPatience)
		a, err := news.send(c, telling, rng.IntN(len(c.Nodes)), text)
		cancel()
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		took = append(took, a.Took...)
		missing += a.Missing
	}
	add(news.name+", mean", report.Mean(took)/1e6, "ms")
	add(news.name+", 99 %", float64(report.Quantile(took, 0.99))/1e6, "ms")
	add(news.name+", worst", float64(report.Quantile(took, 1))/1e6, "ms")
	add(news.name+", missing", float64(missing), "")
	return nil
}
