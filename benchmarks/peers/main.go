// Command peers compares swim with github.com/hashicorp/memberlist, and with
// memberlist's interface over swim, which is named overswim. All do the same work
// in turn, in one process and through the same harness.
//
//	go run ./peers                    everything, in about 50 minutes
//	go run ./peers -quick             small clusters, in about two minutes
//	go run ./peers -run idle,kill     some experiments
//	go run ./peers -repeat 3          each three times, with the least and the most of each figure
//	go run ./peers -run storm -own -nodes 1024  swim alone, at another size
//	go run ./peers -run largest -profile DIR    with CPU profiles in DIR
//
// Both use their defaults for a LAN: both probe each second and gossip each 200
// ms. All runs in real time, beside other processes of the machine, so compare
// only figures of the same run.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/micro"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// experiment is a part of the command that -run may name.
type experiment struct {
	name        string
	clusters    bool          // whether it runs clusters, as often as -repeat says
	quick, full time.Duration // the time that it usually takes once
	run         func(ctx context.Context, b *bench) error
}

// experiments are run in this order.
var experiments = []experiment{
	{"packet", false, 20 * time.Second, 4 * time.Minute, single},
	{"message", false, 2 * time.Second, 20 * time.Second, single},
	{"fill", false, 2 * time.Second, 30 * time.Second, single},
	{"sync", false, 2 * time.Second, 30 * time.Second, single},
	{"relay", false, 8 * time.Second, 2 * time.Minute, single},
	{"members", false, 2 * time.Second, time.Minute, single},
	{"look", false, 2 * time.Second, 30 * time.Second, single},
	{"idle", true, 8 * time.Second, 8 * time.Minute, idle},
	{"variants", true, 8 * time.Second, 5 * time.Minute, variants},
	{"storm", true, 8 * time.Second, 5 * time.Minute, storm},
	{"kill", true, 20 * time.Second, 11 * time.Minute, kill},
	{"news", true, 10 * time.Second, 5 * time.Minute, news},
	{"largest", true, 8 * time.Second, 15 * time.Minute, largest},
}

// single measures one step of single nodes.
func single(ctx context.Context, b *bench) error {
	return micro.Run(ctx, b.figures.experiment, b.Quick, b.Report)
}

// bench is the state that all experiments share.
type bench struct {
	*report.Options
	*report.Report
	rng     *rand.Rand
	repeat  int
	nodes   []int  // the sizes of idle and storm, or nil for the default
	own     bool   // whether clusters are of swim alone
	least   int    // the smallest size of largest
	most    int    // the largest size of largest, 0 for the default
	profile string // the folder for CPU profiles, or empty
	figures figures
}

// libraries returns the libraries with their defaults. The last one is
// memberlist's interface over swim, as programs get it by a replace line.
func libraries() []peer.Library {
	return []peer.Library{new(peer.Swim), new(peer.Memberlist), new(peer.OverSwim)}
}

func main() {
	b := new(bench)
	flag.IntVar(&b.repeat, "repeat", 1, "run each experiment with clusters `N` times, 1 to 100, and print medians")
	flag.IntVar(&b.least, "least", 32, "the `number` of nodes that largest tries first, at least 2")
	flag.IntVar(&b.most, "most", 0, "the maximum `number` of nodes that largest tries; 0 for 1024, or 32 with -quick")
	flag.StringVar(&b.profile, "profile", "", "write CPU profiles of largest to this `folder`")
	flag.BoolVar(&b.own, "own", false, "run clusters of swim alone")
	flag.Func("nodes", "the `sizes` of the clusters of idle and storm, such as 8,64", b.setNodes)
	var names []string
	for _, e := range experiments {
		names = append(names, e.name)
	}
	b.Options = report.Parse(names...)
	if b.repeat < 1 || b.repeat > 100 {
		report.Exit(fmt.Errorf("-repeat: %d is not from 1 to 100", b.repeat))
	}
	if b.least < 2 || b.most < 0 {
		report.Exit(fmt.Errorf("-least and -most: from %d to %d nodes make no cluster", b.least, b.most))
	}
	b.Report = report.New(b.Options)
	b.rng = rand.New(rand.NewPCG(b.Seed, 1))
	if err := b.run(report.Context()); err != nil {
		report.Exit(err)
	}
}

func (b *bench) setNodes(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 2 {
			return fmt.Errorf("%q is not a number of at least 2", text)
		}
		b.nodes = append(b.nodes, n)
	}
	return nil
}

// run continues after an experiment has failed, since the results of the others help
// to find the cause.
func (b *bench) run(ctx context.Context) error {
	defer b.Progress.Stop()
	libs := libraries()
	b.Note("%s, %s/%s, %d processors; %s beside %s", runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), libs[0].Name(), libs[1].Name())
	machine := fmt.Sprintf("%s %s/%s", runtime.Version(), runtime.GOOS, runtime.GOARCH)
	b.Add(report.Row{Experiment: "machine", Setting: machine, Metric: "processors", Value: float64(runtime.NumCPU())})
	peer.Rest(ctx)
	var errs []error
	for e := range progress.Parts(b.Progress, experiments, b.takes) {
		if !b.Wants(e.name) || ctx.Err() != nil {
			continue
		}
		b.figures = figures{experiment: e.name}
		err := e.run(ctx, b)
		b.figures.report(b.Report)
		b.Flush()
		if err != nil && ctx.Err() == nil {
			errs = append(errs, fmt.Errorf("%s: %w", e.name, err))
		}
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// takes returns the usual time of an experiment, 0 if -run does not ask for it.
func (b *bench) takes(e experiment) time.Duration {
	if !b.Wants(e.name) {
		return 0
	}
	once := pick(b, e.quick, e.full)
	if e.clusters {
		return once * time.Duration(b.repeat)
	}
	return once
}

// pick returns small with -quick and full without.
func pick[T any](b *bench, small, full T) T {
	if b.Quick {
		return small
	}
	return full
}

// inTurn calls do for each library, as often as -repeat says. The order changes
// each time, so that garbage which one library leaves in the process does not
// always burden the other.
func (b *bench) inTurn(ctx context.Context, libs []peer.Library, do func(l peer.Library) error) error {
	libs = slices.DeleteFunc(slices.Clone(libs), func(l peer.Library) bool {
		_, ours := l.(*peer.Swim)
		return b.own && !ours
	})
	ended := b.Progress.Steps(b.repeat * len(libs))
	var errs []error
	for range b.repeat {
		for _, l := range libs {
			if ctx.Err() != nil {
				return errors.Join(append(errs, ctx.Err())...)
			}
			if err := do(l); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", l.Name(), err))
			}
			ended()
		}
		slices.Reverse(libs)
	}
	return errors.Join(errs...)
}

// begin names the next cluster in the progress line, and waits until the last
// one has ended.
func (b *bench) begin(ctx context.Context, l peer.Library, network *peer.Network, n int) {
	b.Progress.Now("%s, %s", b.figures.experiment, peer.Setting(l, network, n))
	peer.Rest(ctx)
}

// gather forms a cluster for experiments that do not measure the forming.
func (b *bench) gather(ctx context.Context, l peer.Library, network *peer.Network, n int) (*peer.Cluster, error) {
	c, err := peer.Start(ctx, l, network, n)
	if err != nil {
		return nil, err
	}
	if _, err := c.Gather(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}
