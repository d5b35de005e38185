// Command attack attacks a live cluster over real sockets on the loopback
// interface, with floods of packets, streams that send nothing, and requests
// whose answers are larger than they are. Meanwhile one node is killed, which
// the others have to detect, and others join. The command fails if a running
// node is suspected, a join fails, or silent or large streams take more than 64
// MiB of memory.
//
// The attacker is no member, but can send packets to the cluster. It makes no
// false claims about running members: only a Sealer protects against those. The
// attack "joins" invents a thousand members, which a Sealer would prevent too.
// They put the running nodes in a minority, so there only failures count.
//
//	go run ./attack                       all attacks on one of 16 nodes, in about four minutes
//	go run ./attack -quick                shorter attacks, in about 90 seconds
//	go run ./attack -run pings,silent     some attacks
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// plan is the size of the cluster and of the attacks. Each attack gets a new
// cluster.
type plan struct {
	nodes, rate, streams int
	length               time.Duration
	seed                 uint64
}

func main() {
	var p plan
	flag.IntVar(&p.nodes, "nodes", 16, "`number` of nodes, 5 to 256")
	flag.IntVar(&p.rate, "rate", 100_000, "packets a `second` in a flood, at most 1000000")
	flag.IntVar(&p.streams, "streams", 2000, "`number` of streams that are open at the same time, at most 10000")
	names := []string{amplification}
	for _, a := range attacks {
		names = append(names, a.name)
	}
	o := report.Parse(names...)
	p.seed, p.length = o.Seed, 10*time.Second
	if o.Quick {
		p.length = 3 * time.Second
	}
	if err := p.check(); err != nil {
		report.Exit(err)
	}
	if err := p.run(report.Context(), o, report.New(o)); err != nil {
		report.Exit(err)
	}
}

// minNodes is enough for a victim, a node to kill, and some others.
const minNodes = 5

func (p *plan) check() error {
	switch {
	case p.nodes < minNodes || p.nodes > 256:
		return fmt.Errorf("-nodes: %d, want %d to 256", p.nodes, minNodes)
	case p.rate < 1 || p.rate > 1_000_000:
		return fmt.Errorf("-rate: %d, want 1 to 1000000", p.rate)
	case p.streams < 1 || p.streams > 10_000:
		return fmt.Errorf("-streams: %d, want 1 to 10000", p.streams)
	}
	return nil
}

// experiment is an attack, or the amplification.
type experiment struct {
	name  string
	takes time.Duration
	run   func() error
}

// run runs all experiments that o asks for, also after one has failed.
func (p *plan) run(ctx context.Context, o *report.Options, r *report.Report) error {
	defer r.Progress.Stop()
	var wanted []experiment
	for _, a := range attacks {
		if o.Wants(a.name) {
			wanted = append(wanted, experiment{a.name, p.length + 4*time.Second, func() error { return p.trial(ctx, r, &a) }})
		}
	}
	if o.Wants(amplification) {
		wanted = append(wanted, experiment{amplification, 10 * p.length, func() error { return p.amplify(ctx, r, o.Quick) }})
	}
	var failures []error
	for e := range progress.Parts(r.Progress, wanted, func(e experiment) time.Duration { return e.takes }) {
		if ctx.Err() != nil {
			break
		}
		r.Progress.Now("%s", e.name)
		err := e.run()
		r.Flush()
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", e.name, err))
		}
	}
	return errors.Join(append(failures, ctx.Err())...)
}
