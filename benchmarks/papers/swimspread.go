package main

import (
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// swimInfection repeats Figure 3b of the SWIM paper.
func swimInfection(b *bench) {
	b.Title("E3: how long news takes to infect the group, in periods (SWIM, Figure 3b)")
	swimConditions(b)
	b.Note("The published points are one failure each, read off a plot; ours are means over many changes of metadata, at random phases.")
	type point struct {
		n           int
		median, max string
	}
	points := []point{
		{6, "1.03", "2.55"},
		{13, "1.27", "2.50"},
		{20, "3.02", "4.98"},
		{28, "3.03", "5.53"},
		{35, "1.97", "3.47"},
		{43, "2.49", "5.49"},
		{52, "1.50", "4.26"},
		{56, "2.26", "3.55"},
	}
	trials := pick(b, 20, 200)
	type result struct {
		medians, ends []float64
		missed        int
	}
	for i, r := range progress.Each(nil, points, func(p point) (r result) {
		s := newCluster(swim2002(1, asPublished), p.n, b.SeedOf(3, p.n))
		for trial := range trials {
			s.Run(s.Now() + 20*period + time.Duration(s.Rand().Int64N(int64(period))))
			meta, begin := fmt.Sprint(trial), s.Now()
			var heard []float64
			s.OnEvent = func(_ *sim.Node, e *step.Event) {
				if e.Kind == step.Changed && e.After.Meta == meta && e.Before.Meta != meta {
					heard = append(heard, float64(s.Now()-begin)/float64(period))
				}
			}
			s.SetMeta(s.Nodes()[s.Rand().IntN(p.n)], meta)
			s.Run(s.Now() + 20*period)
			r.missed += p.n - 1 - len(heard)
			r.medians = append(r.medians, report.Quantile(heard, 0.5))
			r.ends = append(r.ends, report.Quantile(heard, 1))
		}
		return r
	}) {
		p, n, setting := points[i], float64(points[i].n), fmt.Sprintf("N=%d", points[i].n)
		b.Add(row("E3", setting, "median member, mean", report.Mean(r.medians), "periods", p.median, "Figure 3b"))
		b.Add(row("E3", setting, "last member, mean", report.Mean(r.ends), "periods", p.max, "Figure 3b"))
		b.Add(row("E3", setting, "logistic, half of the group", logistic(n, n/2), "periods", "", ""))
		b.Add(row("E3", setting, "logistic, all but one", logistic(n, n-1), "periods", "", ""))
		b.Add(row("E3", setting, "members never reached", float64(r.missed), "", "", ""))
	}
}

// swimLoss repeats Figure 4 of the SWIM paper.
func swimLoss(b *bench) {
	b.Title("E4: joins at 10 %% loss (SWIM, Figure 4)")
	swimConditions(b)
	b.Note("17 members join a coordinator, one every 5 s, and 10 %% of packets are lost. A member that any other declares failed is stopped at once, since")
	b.Note("SWIM's Confirm overrides everything. The coordinator is never stopped. The group size is the number of running members at 175 s. The paper")
	b.Note("shows one run. Its Basic protocol, by multicast, is not simulated.")
	b.Note("Without suspicion a member is lost with 6.5 %% in each period (E5). After the 45 periods since the last join one of twenty is left, so the")
	b.Note("paper's 4 is more than its analysis allows. With suspicion its group has 14 members at most. That is the result of joins that are not")
	b.Note("repeated: 81 %% of 17 succeed (0.9² for request and response). Here the first row of each repeats them.")
	runs := pick(b, 20, 200)
	type protocol struct {
		name      string
		suspicion suspectFor
		joins     float64
		reference string
	}
	for c := range progress.Parts(b.Progress, []protocol{
		{"infection", notAtAll, 1, "4"},
		{"infection, joins not repeated", notAtAll, 0.81, "4"},
		{"infection and suspicion", asPublished, 1, "12"},
		{"infection and suspicion, joins not repeated", asPublished, 0.81, "12"},
	}, nil) {
		sizes := make([]float64, runs)
		progress.Parallel(b.Progress, runs, func(i int) {
			sizes[i] = float64(lossyJoins(c.suspicion, b.SeedOf(4, i), c.joins))
		})
		mean, deviation := spread(sizes)
		b.Add(row("E4", c.name, "group size, mean", mean, "", c.reference, "Figure 4"))
		b.Add(row("E4", c.name, "group size, deviation", deviation, "", "", ""))
		b.Add(row("E4", c.name, "group size, 5 %", report.Quantile(sizes, 0.05), "", "", ""))
		b.Add(row("E4", c.name, "group size, 95 %", report.Quantile(sizes, 0.95), "", "", ""))
	}
}

const joiners = 17

// lossyJoins returns the size of the group in the end. Each join takes place with the
// given probability.
func lossyJoins(suspicion suspectFor, seed uint64, arrives float64) int {
	s := sim.New(seed)
	swim2002(1, suspicion)(s)
	s.Net.Loss = 0.10
	coordinator := s.Start("m000")
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed && e.After.Name != coordinator.Name {
			s.Crash(s.Node(e.After.Name))
		}
	}
	for i := range joiners {
		if s.Rand().Float64() < arrives {
			s.At(time.Duration(4+5*i)*time.Second, func() { joinUntilAnswered(s, s.Start(memberName(i+1)), coordinator) })
		}
	}
	s.Run(175 * time.Second)
	up := 0
	for _, n := range s.Nodes() {
		if n.Up() {
			up++
		}
	}
	return up
}

func joinUntilAnswered(s *sim.Sim, n, coordinator *sim.Node) {
	if n.Up() && n.Machine.Len() == 1 {
		s.Join(n, coordinator.Name)
		s.At(s.Now()+period/4, func() { joinUntilAnswered(s, n, coordinator) })
	}
}
