// Command scale runs many nodes in one process with the defaults of LAN. It
// measures the times until all see all after they join at the same time, and
// until all know of a change, a departure and a crash. Meanwhile it counts
// false suspicions. Its idle time directly follows the joins, so it includes
// their last gossip; the command peers measures a settled cluster.
//
//	go run ./scale            128 nodes, in about two minutes
//	go run ./scale -quick     32 nodes, in about ten seconds
//	go run ./scale -largest   the largest cluster without a false suspicion, in up to ten minutes
//
// With -run it prints the tables "Large clusters" of docs/performance.md, which
// gives the method. Those clusters run in virtual time:
//
//	go run ./scale -run memberlist,swim,simulated,storm
//	                          all columns, in about an hour; needs 12 GB of memory
//	go run ./scale -run memberlist,swim -nodes 100
//	                          only clusters of up to 100 nodes, in about three minutes
//	go run ./scale -simulator the same as -run simulated -nodes 2000
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/transport"
)

func main() {
	var f flags
	flag.IntVar(&f.nodes, "nodes", 0, "`number` of nodes, the maximum with -largest, -simulator and -run; by default 128, 2048, 2000 and 5000, or with -quick 32, 64, 100 and 100")
	flag.DurationVar(&f.idle, "idle", 0, "time for which nodes are idle; by default 2m, 20s with -largest, 1m with -simulator and -run, and less with -quick")
	flag.StringVar(&f.transport, "transport", "", "`network`, udp or memory; by default udp, and both with -largest")
	flag.BoolVar(&f.largest, "largest", false, "search for the largest cluster without a false suspicion")
	flag.BoolVar(&f.simulator, "simulator", false, "measure the cost of a node in the simulator")
	flag.DurationVar(&f.limit, "limit", 0, "maximum time of -largest for each network; by default 5m, or 30s with -quick")
	o := report.Parse(experiments...)
	f.table = flag.Lookup("run").Value.String() != ""
	if err := f.run(report.Context(), o); err != nil {
		report.Exit(err)
	}
}

type flags struct {
	nodes                     int
	idle, limit               time.Duration
	transport                 string
	largest, simulator, table bool
}

// run runs the mode that the flags choose.
func (f *flags) run(ctx context.Context, o *report.Options) error {
	names := []string{f.transport}
	switch {
	case f.transport == "":
		names = pick(f.largest, []string{"udp", "memory"}, []string{"udp"})
	case f.transport != "udp" && f.transport != "memory":
		return fmt.Errorf("-transport: unknown transport %q; use udp or memory", f.transport)
	}
	if f.largest && (f.simulator || f.table) {
		return errors.New("-largest and -simulator or -run exclude each other; run the command twice")
	}
	r := report.New(o)
	defer r.Progress.Stop()
	switch {
	case f.simulator || f.table:
		most := cmp.Or(f.nodes, pick(o.Quick, fewNodes, pick(f.table, mostNodes, 2000)))
		if most < leastNodes {
			return fmt.Errorf("-nodes %d: too few to lose a tenth; use at least %d", most, leastNodes)
		}
		wants := func(experiment string) bool {
			return f.table && o.Wants(experiment) || f.simulator && experiment == ofSimulator
		}
		printTable(r, o, columns(wants, most), cmp.Or(f.idle, pick(o.Quick, 20*time.Second, time.Minute)))
		return nil
	case f.largest:
		limit := cmp.Or(f.limit, pick(o.Quick, 30*time.Second, 5*time.Minute))
		for name := range progress.Parts(r.Progress, names, func(string) time.Duration { return limit }) {
			l := ladder{
				transport: name, network: func() peer.Listen { return network(name, o.Seed) }, least: 32, most: cmp.Or(f.nodes, pick(o.Quick, 64, 2048)),
				idle: cmp.Or(f.idle, pick(o.Quick, 5*time.Second, 20*time.Second)), limit: limit,
			}
			if err := l.climb(ctx, r); err != nil {
				return err
			}
		}
		return nil
	}
	return measure(ctx, r, names[0], network(names[0], o.Seed), cmp.Or(f.nodes, pick(o.Quick, 32, 128)), cmp.Or(f.idle, pick(o.Quick, 10*time.Second, 2*time.Minute)))
}

// printTable measures columns, prints them, and ends the command. Virtual time
// needs a testing.T, which testing.Main provides.
func printTable(r *report.Report, o *report.Options, all []column, idle time.Duration) {
	signal.Reset(syscall.SIGINT, syscall.SIGTERM) // there is nothing to clean up
	debug.SetMemoryLimit(memoryLimit)
	measure := func(t *testing.T) {
		var rows []report.Row
		for c := range progress.Parts(r.Progress, all, column.takes) {
			r.Title("%s, %d nodes", c.experiment, c.nodes)
			measured := c.measure(t, o, idle, func(event string) { r.Progress.Now("%s, %d nodes, after: %s", c.experiment, c.nodes, event) })
			for _, row := range measured {
				r.Add(row)
			}
			rows = append(rows, measured...)
		}
		r.Title("summary\n\n%s", markdown(rows))
		r.Progress.Stop()
		os.Exit(0) // before the word PASS
	}
	testing.Main(func(string, string) (bool, error) { return true, nil }, []testing.InternalTest{{Name: "table", F: measure}}, nil, nil)
}

// memoryLimit makes the garbage collector run more often near that size.
const memoryLimit = 12 << 30

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// network returns the Listen of a new network.
func network(transportName string, seed uint64) peer.Listen {
	if transportName == "udp" {
		return nil
	}
	n := transport.NewMemoryNetwork(seed)
	return func(name string) (swim.Transport, error) { return n.Listen(name) }
}

// patience is the limit of each wait, after which the run fails.
const patience = time.Minute

// measure is the run without -largest, -simulator and -run: one cluster, and all
// kinds of changes.
func measure(ctx context.Context, r *report.Report, transportName string, listen peer.Listen, nodes int, quiet time.Duration) error {
	r.Title("%d nodes in one process, %s, defaults of LAN", nodes, transportName)
	setting := pick(transportName == "udp", fmt.Sprintf("n=%d", nodes), fmt.Sprintf("%s, n=%d", transportName, nodes))
	add := r.Adder("scale", setting)
	r.Progress.Expect(quiet + 15*time.Second)
	r.Progress.Now("%d nodes join", nodes)
	c, err := peer.Start(ctx, &peer.Swim{Listen: listen}, peer.Loopback(), nodes)
	if err != nil {
		return err
	}
	defer c.Close()

	formed, err := c.JoinAll(ctx, patience)
	if err != nil {
		return err
	}
	add("joins at full speed", formed.Joined.Seconds(), "s")
	add("all see all after the last join", (formed.Settled - formed.Joined).Seconds(), "s")
	suspectedBefore := c.Suspicions()
	before := c.Usage()
	r.Progress.Now("%d nodes are idle for %v", nodes, quiet)
	_ = peer.Wait(ctx, quiet) // after an interrupt, the first change fails
	after := c.Usage()
	spent := after.Since(&before)
	perNode := quiet.Seconds() * float64(nodes)
	suspicions := c.Suspicions() - suspectedBefore
	add("idle", quiet.Seconds(), "s")
	add("suspicions while idle", float64(suspicions), "")
	add("idle CPU per node", spent.CPU.Seconds()*1000/perNode, "ms/s")
	add("idle garbage per node", float64(spent.Garbage)/perNode/1024, "KiB/s")
	add("idle packets per node", float64(spent.Packets)/perNode, "/s")
	add("idle bytes per node", float64(spent.Bytes)/perNode, "B/s")

	for _, change := range []struct {
		name string
		do   func(context.Context) (peer.Answer, error)
	}{
		{"metadata update", func(ctx context.Context) (peer.Answer, error) { return c.Update(ctx, nodes/2, "changed") }},
		{"leave", func(ctx context.Context) (peer.Answer, error) { return c.Leave(ctx, nodes/3) }},
		{"kill", func(ctx context.Context) (peer.Answer, error) { return c.Kill(ctx, nodes/4) }},
	} {
		if change.name == "leave" && nodes == 2 { // no node would be left to notice the kill
			continue
		}
		r.Progress.Now("%s", change.name)
		waiting, cancel := context.WithTimeout(ctx, patience)
		first, last, err := peer.Known(change.do(waiting))
		cancel()
		if err != nil {
			return fmt.Errorf("%s: %w", change.name, cmp.Or(ctx.Err(), err))
		}
		add(change.name+", known to the first", first.Seconds(), "s")
		add(change.name+", known to all", last.Seconds(), "s")
	}
	add("suspicions of live nodes in all", float64(c.Suspicions()-suspectedBefore), "")
	add("failures of live nodes in all", float64(c.Failures()), "")
	r.Flush()
	if suspicions > 0 || c.Failures() > 0 {
		return errors.New("a live node was accused")
	}
	return nil
}
