package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/security"
)

// attack is one kind of attack.
type attack struct {
	name, title string
	// wage attacks until ctx ends.
	wage func(ctx context.Context, p *plan, v *victim) error
	// nodes are the settings of the cluster, by default UDP without a Sealer.
	nodes peer.Swim
	// bounded reports that the memory of the process may not grow by more
	// than maxGrowth. Invented members take some at each of the nodes.
	bounded bool
	// invents reports that the attack adds members that never answer. A node
	// that finds most members silent shows all as suspect until they answer,
	// so only failures count as damage.
	invents bool
}

// attacks are run in this order, before the amplification.
var attacks = []attack{
	{name: "random", title: "a flood of random bytes", wage: flood(randomPackets)},
	{name: "foreign", title: "a flood of well-formed packets of another cluster", wage: flood(foreignPackets)},
	{name: "pings", title: "a flood of well-formed pings from an unknown sender", wage: flood(pingPackets)},
	{name: "joins", title: "a flood of joins of invented members, in packets", wage: flood(joinPackets), invents: true},
	{name: "joinstreams", title: "joins over streams, without end", wage: joinStreams},
	{name: "silent", title: "streams that send nothing, from four hosts", wage: silentConnections, bounded: true},
	{name: "trickle", title: "streams that send one byte a second", wage: slowStreams(time.Second), bounded: true},
	{name: "silenttcp", title: "the same as silent over transport.TCP", wage: silentConnections, nodes: peer.Swim{Listen: overTCP}, bounded: true},
	{name: "silenttls", title: "the same as silent over transport.TLS", wage: silentConnections, nodes: peer.Swim{Listen: overTLS}, bounded: true},
	{name: "unopened", title: "streams with 16 MiB each from hosts without the key, to nodes with a Sealer", wage: unopenedFrames, nodes: peer.Swim{Seal: security.NewSealer}, bounded: true},
}

// victim is the node under attack, with counters of the attack.
type victim struct {
	addr, name string
	rng        *rand.Rand
	did        atomic.Int64 // packets sent or streams opened
	own        atomic.Int64 // goroutines of the attack
}

const (
	// patience is the limit of each wait. An attack lasts at most its time and
	// patience.
	patience = 30 * time.Second
	// calm is the time without an attack before and after it.
	calm = time.Second
	// early is the time from the beginning of an attack until one node is
	// killed and another joins.
	early = 500 * time.Millisecond
	// doomed is the index of the node that is killed. The victim is the first.
	doomed = 3
	// newcomers is the number of nodes that join during an attack, one after
	// the other.
	newcomers = 5
	// maxGrowth is the maximum growth of the memory of the process, which
	// includes the attacker's.
	maxGrowth = 64 << 20
)

var (
	// errAccused is returned if a running node was suspected or declared
	// failed.
	errAccused = errors.New("nodes that run were accused")
	// errGrown is returned if the attack took too much memory.
	errGrown = errors.New("the memory of the process has grown too much")
)

// trial attacks a new cluster. The error describes the damage.
func (p *plan) trial(ctx context.Context, r *report.Report, a *attack) error {
	r.Title("%s: %s, at one of %d nodes", a.name, a.title, p.nodes)
	c, err := p.form(ctx, &a.nodes)
	if err != nil {
		return err
	}
	defer c.Close()
	nodes := peer.SwimNodes(c.Nodes)
	survivors := append(nodes[:doomed:doomed], nodes[doomed+1:]...)
	v := &victim{addr: nodes[0].Local().Addr, name: nodes[0].Local().Name, rng: rand.New(rand.NewPCG(p.seed, 0))}

	rest(ctx, calm)
	heap, goroutines := gauge.HeapBytes(), runtime.NumGoroutine()
	before, shedBefore, read := c.Usage(), shed(survivors), nodes[0].Stats().PacketsIn

	canary, grown := gauge.StartCanary(), watchMemory()
	attacking, stop := context.WithTimeout(ctx, p.length+patience)
	defer stop()
	var waging sync.WaitGroup
	var failed error
	begin := time.Now()
	waging.Go(func() { failed = a.wage(attacking, p, v) })
	rest(attacking, early)
	var joined time.Duration
	var refused error
	var added []*swim.Node
	var joining sync.WaitGroup
	joining.Go(func() { added, joined, refused = joinThrough(attacking, v.addr, &a.nodes) })
	_, known, undetected := peer.Known(c.Kill(attacking, doomed))
	joining.Wait() // the end of the attack would cancel a slow join
	rest(attacking, p.length-time.Since(begin))

	during, open := c.Usage(), nodes[0].Stats().StreamsIn
	busy, lasted, did := runtime.NumGoroutine()-int(v.own.Load()), time.Since(begin), v.did.Load()
	rarely, most := canary.Stop()
	growth := grown.growth()
	stop()
	for _, n := range added {
		_ = n.Close()
	}
	waging.Wait()
	rest(ctx, calm)

	spent := during.Since(&before)
	add := p.adder(r, a.name)
	add("attack", lasted.Seconds(), "s")
	add("packets sent or streams opened", float64(did), "")
	add("and a second", float64(did)/lasted.Seconds(), "/s")
	add("packets that the victim read", float64(nodes[0].Stats().PacketsIn-read), "")
	add("suspicions of nodes that run", float64(c.Suspicions()), "")
	add("failures of nodes that run", float64(c.Failures()), "")
	if undetected == nil {
		add("kill, known to all", known.Seconds(), "s")
	}
	if refused == nil {
		add("slowest of 5 joins through the victim", joined.Seconds(), "s")
	} else {
		add("joins through the victim that failed", 1, "")
	}
	add("CPU of all processors, the attack's included", spent.Share(), "%")
	add("timers late, 99 %", float64(rarely)/1e6, "ms")
	add("timers late, longest", float64(most)/1e6, "ms")
	add("stalls noticed", float64(spent.Stalls), "")
	add("memory, largest growth, the attack's included", float64(growth)/(1<<20), "MiB")
	add("heap before", float64(heap)/1024, "KiB")
	add("heap after", float64(gauge.HeapBytes())/1024, "KiB")
	add("goroutines before", float64(goroutines), "")
	add("goroutines during, the attack's left out", float64(busy), "")
	add("goroutines after", float64(runtime.NumGoroutine()), "")
	add("streams open at the victim", float64(open), "")
	for _, s := range shed(survivors).since(shedBefore) {
		add(s.name, float64(s.count), "")
	}
	r.Flush()
	if refused != nil {
		r.Note("A join through the victim failed: %v.", refused)
	}
	if a.bounded && growth > maxGrowth {
		failed = errors.Join(failed, fmt.Errorf("%w: by %d MiB", errGrown, growth>>20))
	}
	return errors.Join(failed, undetected, refused, accused(c, a.invents))
}

// form starts a cluster and waits until all nodes see all.
func (p *plan) form(ctx context.Context, s *peer.Swim) (*peer.Cluster, error) {
	c, err := peer.Start(ctx, s, peer.Loopback(), p.nodes)
	if err != nil {
		return nil, err
	}
	if _, err := c.JoinAll(ctx, patience); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func accused(c *peer.Cluster, invented bool) error {
	if s, f := c.Suspicions(), c.Failures(); f > 0 || s > 0 && !invented {
		return fmt.Errorf("%w: %d suspicions, %d failures", errAccused, s, f)
	}
	return nil
}

// joinThrough lets nodes join through the victim, which has to work during an attack,
// and returns them and the longest time. The caller closes them after the
// attack, since their failures would be counted.
func joinThrough(ctx context.Context, through string, s *peer.Swim) (nodes []*swim.Node, slowest time.Duration, err error) {
	var elsewhere string
	if runtime.GOOS == "linux" { // where loopback has many hosts
		elsewhere = "127.0.2.1:0"
	}
	for i := range newcomers {
		node, err := s.StartNode(swim.Config{Name: fmt.Sprint("newcomer", i), Bind: elsewhere})
		if err != nil {
			return nodes, 0, err
		}
		nodes = append(nodes, node)
		begin := time.Now()
		joining, cancel := context.WithTimeout(ctx, patience)
		err = node.Join(joining, through)
		cancel()
		if err != nil {
			return nodes, 0, err
		}
		slowest = max(slowest, time.Since(begin))
	}
	return nodes, slowest, nil
}

// rest returns after d, or when ctx ends.
func rest(ctx context.Context, d time.Duration) { _ = peer.Wait(ctx, d) }

func (p *plan) adder(r *report.Report, name string) peer.Add {
	return r.Adder("attack", fmt.Sprintf("%s, n=%d", name, p.nodes))
}
