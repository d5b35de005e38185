package main

import (
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/sim"
)

// deployments measures how long the lists of members get when all processes are
// replaced again and again by others with new names, as those of containers.
func deployments(r *report.Report, o *report.Options) {
	const every = 10 * time.Minute
	nodes, period := pick(o.Quick, 20, 100), pick(o.Quick, 20*time.Minute, 70*time.Minute)
	r.Title("all nodes are replaced by others with new names every %v", every)
	r.Note("%d nodes, for %v. The list of a cluster of 10,000 grows by the same factor.", nodes, period)
	for _, forget := range []time.Duration{time.Hour, 10 * time.Minute} {
		setting := "deployments, ForgetAfter=" + pick(forget == time.Hour, "1h, the default", "10m")
		listed := float64(deploy(o.Seed, nodes, period, every, forget)) / float64(nodes)
		r.Add(report.Row{Experiment: "scale", Setting: setting, Metric: "listed members for each live one", Value: listed})
		r.Add(report.Row{Experiment: "scale", Setting: setting, Metric: "of 10,000 live ones", Value: 10_000 * listed})
	}
}

// deploy returns the number of members that a node lists at the end.
func deploy(seed uint64, n int, period, every, forget time.Duration) int {
	s := newSimulation(seed)
	s.Params.ForgetAfter = forget
	running := make([]*sim.Node, n)
	for i := range running {
		running[i] = s.Start(fmt.Sprintf("m%05d", i))
	}
	s.Introduce(running)
	for next := n; s.Now() < period; next++ {
		old := running[next%n]
		s.Leave(old)
		s.Run(s.Now() + every/time.Duration(n))
		s.Crash(old)
		running[next%n] = s.Start(fmt.Sprintf("m%05d", next))
		s.Join(running[next%n], running[(next+1)%n].Name)
	}
	listed := 0
	for range running[n/2].M.Members() {
		listed++
	}
	return listed
}
