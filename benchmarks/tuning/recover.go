package main

import (
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
)

const recoverMembers = 64

// healing measures ReconnectInterval.
func healing(b *bench) {
	b.Title("ReconnectInterval after a partition")
	length := pick(b, 30*time.Second, 2*time.Minute)
	b.Note("A network of %d is cut into halves for %v, in which each holds the other for failed, and connected again. How long until all agree that all", recoverMembers, length)
	b.Note("are alive, and what asking after the failed costs each member while the network is cut. All other fields at their defaults.")
	for every := range progress.Parts(b.Progress, []time.Duration{2 * time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute}, nil) {
		c := setting{params: params.LAN(), n: recoverMembers}
		c.params.ReconnectInterval = every
		var took []time.Duration
		var retries float64
		var seeds []uint64
		for i := range pick(b, 2, 10) {
			seeds = append(seeds, b.SeedOf(17, i))
		}
		for _, m := range progress.Each(nil, seeds, func(seed uint64) merger { return c.measureMerger(seed, length) }) {
			took = append(took, m.took)
			retries += m.retries / float64(len(seeds))
		}
		add := b.Adder("heal", fmt.Sprintf("ReconnectInterval=%v, n=%d", every, c.n))
		add("all agree after, mean", report.Mean(took)/1e9, "s")
		add("all agree after, worst", seconds(took, 1), "s")
		add("pings to failed members, of a member", retries, "/s")
	}
}

// merger is the result of one partition that heals.
type merger struct {
	took    time.Duration // until all agreed, at most 5 minutes
	retries float64       // pings of a member to failed ones in a second, during the partition
}

func (c *setting) measureMerger(seed uint64, length time.Duration) (m merger) {
	s := c.start(seed)
	var half []string
	for _, n := range s.Nodes()[:c.n/2] {
		half = append(half, n.Name)
	}
	s.Net.Partition(half)
	s.Run(s.Now() + length)
	for _, n := range s.Nodes() {
		m.retries += float64(n.M.Stats().Retries) / float64(c.n) / length.Seconds()
	}
	s.Net.Heal()
	begin := s.Now()
	for s.Now()-begin < 5*time.Minute && sim.Disagreement(s.Sim) != "" {
		s.Run(s.Now() + 100*ms)
	}
	m.took = s.Now() - begin
	return m
}

// returning measures ReturnDelay.
func returning(b *bench) {
	b.Title("ReturnDelay of a member with a bad link")
	length := pick(b, 5*time.Minute, 30*time.Minute)
	b.Note("One of %d receives nothing for 20 s of every 40 s, for %v; then its link is well. How often a peer sees it fail, for how much of the", recoverMembers, length)
	b.Note("time with the bad link it is out, and for how long after. Without a delay it comes and goes for ever. All other fields at their defaults.")
	for delay := range progress.Parts(b.Progress, []time.Duration{0, 5 * time.Second, 15 * time.Second, time.Minute}, nil) {
		c := setting{params: params.LAN(), n: recoverMembers}
		c.params.ReturnDelay = delay
		name := delay.String()
		if delay == 0 {
			name = "off"
		}
		f := c.measureFlapping(b.SeedOf(18), length)
		add := b.Adder("return", fmt.Sprintf("ReturnDelay=%s, n=%d", name, c.n))
		add("seen to fail", float64(f.failures), "")
		add("out while the link is bad", 100*f.out.Seconds()/length.Seconds(), "%")
		add("out after it is well", f.after.Seconds(), "s")
	}
}

// flapping is the state of a member with a bad link, as one peer sees it.
type flapping struct {
	failures   int
	out, after time.Duration // the time out while the link was bad, and afterwards
}

func (c *setting) measureFlapping(seed uint64, length time.Duration) (f flapping) {
	s := c.start(seed)
	peer, ill := s.Nodes()[0], s.Nodes()[c.n-1]
	s.OnEvent = func(at *sim.Node, e *step.Event) {
		if at == peer && failed(e) && e.After.Name == ill.Name {
			f.failures++
		}
	}
	const step = 100 * ms
	for begin := s.Now(); s.Now()-begin < length; {
		s.Net.LossIn = nil
		if (s.Now()-begin)%(40*time.Second) < 20*time.Second {
			s.Net.LossIn = map[string]float64{ill.Name: 1}
		}
		s.Run(s.Now() + step)
		if m, _ := peer.M.Member(ill.Name); !protocol.Live(m.State) {
			f.out += step
		}
	}
	s.Net.LossIn = nil
	for f.after < time.Hour {
		if m, _ := peer.M.Member(ill.Name); protocol.Live(m.State) {
			break
		}
		s.Run(s.Now() + step)
		f.after += step
	}
	return f
}
