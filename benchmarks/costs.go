package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/micro"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// job is a measurement of costs. It has a process of its own, since memberlist
// counts its packets for the whole process.
type job struct {
	experiment string
	library    peer.Library // nil if it measures both
	run        func(j job, ctx context.Context, o *report.Options, r *report.Report) error
}

// The jobs of one list run at the same time.
var (
	newsJobs = []job{{"news", new(peer.Swim), job.news}, {"news", new(peer.Memberlist), job.news}}
	stepJobs = []job{{"headline", nil, job.steps}}
)

// jobRole begins the role of the process of a job. The rest is its name.
const jobRole = "job "

// name identifies the job.
func (j job) name() string {
	if j.library == nil {
		return j.experiment
	}
	return j.experiment + ", " + j.library.Name()
}

// nodes is the size of a cluster. With 128 in one process, memberlist does not
// form one on a busy machine.
const nodes = 32

// jobTime is the maximum time of a job, on a very busy machine.
const jobTime = 5 * time.Minute

// inWorkers returns the function of a part that runs jobs.
func inWorkers(jobs []job) func(context.Context, *report.Options) ([]report.Row, error) {
	return func(ctx context.Context, o *report.Options) ([]report.Row, error) {
		each, err := progress.Together(jobs, func(_ int, j job) ([]report.Row, error) { return j.inWorker(ctx, o) })
		return slices.Concat(each...), err
	}
}

func (j job) inWorker(ctx context.Context, o *report.Options) (rows []report.Row, err error) {
	var g harness.Group
	defer g.Kill()
	done := false
	_, err = g.Start(harness.Spec{
		Name: j.name(), Role: jobRole + j.name(), Args: []string{"-json", fmt.Sprint("-quick=", o.Quick), fmt.Sprint("-seed=", o.Seed)},
		Line: harness.JSON(func(row *report.Row) {
			if done = row == nil; !done {
				rows = append(rows, *row)
			}
		}),
	})
	if err == nil {
		err = g.Until(ctx, jobTime, "the job is done", func() bool { return done })
	}
	return rows, err
}

// serveJob runs a job in its process. It prints the rows, and then null.
func serveJob(name string, o *report.Options) error {
	go func() {
		for range harness.Commands() {
		}
		os.Exit(1) // the parent has ended
	}()
	for _, j := range slices.Concat(newsJobs, stepJobs) {
		if j.name() == name {
			err := j.run(j, context.Background(), o, report.To(os.Stdout, o))
			if err == nil {
				harness.Print[*report.Row](nil)
			}
			return err
		}
	}
	return fmt.Errorf("unknown job %q", name)
}

// adder returns a function that adds the rows of a cluster of n nodes.
func (j job) adder(r *report.Report, experiment string, n int) peer.Add {
	return r.Adder(experiment, peer.Setting(j.library, peer.Loopback(), n))
}

// gather returns a cluster in which all see all, and the time that this took.
func (j job) gather(ctx context.Context, n int) (*peer.Cluster, time.Duration, error) {
	c, err := peer.Start(ctx, j.library, peer.Loopback(), n)
	if err != nil {
		return nil, 0, err
	}
	took, err := c.Gather(ctx)
	return c, took, err
}

// news measures the forming of some clusters, and news in the last one.
func (j job) news(ctx context.Context, o *report.Options, r *report.Report) (err error) {
	n, times := pick(o, 8, nodes), pick(o, 1, 4)
	var c *peer.Cluster
	took := make([]time.Duration, pick(o, 1, 3))
	for i := range took {
		if c != nil {
			c.Close()
		}
		if c, took[i], err = j.gather(ctx, n); err != nil {
			return err
		}
	}
	// The command peers has this figure in its experiment largest.
	j.adder(r, "largest", n)("all see all", report.Quantile(took, 0.5).Seconds(), "s")
	rng, add := rand.New(rand.NewPCG(o.Seed, 1)), j.adder(r, j.experiment, n)
	return errors.Join(
		c.Quieten(ctx),
		c.Spread(ctx, peer.Metadata, times, rng, add),
		c.Spread(ctx, peer.Broadcast, times, rng, add),
	)
}

// steps measures single steps of single nodes.
func (j job) steps(ctx context.Context, o *report.Options, r *report.Report) error {
	return micro.Run(ctx, j.experiment, o.Quick, r)
}
