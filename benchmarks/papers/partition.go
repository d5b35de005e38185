package main

import (
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/reference"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

const (
	// healAim is the time in which all should agree after a partition.
	healAim = time.Minute
	// joinPatience is the maximum time until all agree after a Join.
	joinPatience = 10 * time.Minute
	// aDay is longer than ForgetAfter.
	aDay = 24 * time.Hour
	// seedsOfAll is the number of seeds, the same for all members.
	seedsOfAll = 3
)

// partition splits a cluster into halves for a time, and measures how it recovers.
func partition(b *bench) {
	n := pick(b, 32, 128)
	b.Title("E17: the network is cut into halves, and heals")
	b.Note("%d members, 50-100 µs one way, no loss. In ours a member tries to reach failed members now and then until it forgets them after", n)
	b.Note("%v, so that the halves merge again. After a day they find each other at their seeds, %d random members in each run; (ours, no seeds)", params.LAN().ForgetAfter, seedsOfAll)
	b.Note("has none. If not all agree within a minute, one member of one half joins through one of the other. Views across are the pairs of members of")
	b.Note("different halves of which one believes the other alive or suspect. All agree when all tables are equal and true, checked every 100 ms. A verdict")
	b.Note("is wrong if its subject can be reached: a member of the same half, or any member after the partition. Bytes are all that is sent, in packets and")
	b.Note("streams, from the end of the partition until all agree.")
	lengths := []time.Duration{time.Minute, 10 * time.Minute, aDay}
	for length := range progress.Parts(b.Progress, lengths, func(length time.Duration) time.Duration { return length }) {
		trials := 10
		if length == aDay { // takes as long as 144 runs of ten minutes
			trials = pick(b, 1, 4)
		}
		for c := range progress.Parts(b.Progress, []halving{
			{name: "Lifeguard", rules: lifeguard(5, reference.AllParts())},
			{name: "ours, no seeds", rules: ours(params.LAN())},
			{name: "ours", rules: ours(params.LAN()), seeds: seedsOfAll},
		}, nil) {
			c.members, c.length = n, length
			mergers := make([]merger, trials)
			progress.Parallel(b.Progress, trials, func(i int) { mergers[i] = cutAndHeal(&c, b.SeedOf(17, i)) })
			printMergers(b, &c, mergers)
			b.Flush()
		}
	}
}

func printMergers(b *bench, c *halving, mergers []merger) {
	var healed, alone, bytes []float64
	var unaided, aided []time.Duration
	agreed, wrong := 0, 0
	for _, m := range mergers {
		healed, alone, bytes = append(healed, m.healed), append(alone, m.alone), append(bytes, m.bytes/float64(c.members))
		wrong += m.wrong
		if m.agreed {
			agreed++
		}
		if m.joined {
			aided = append(aided, m.took)
		} else {
			unaided = append(unaided, m.took)
		}
	}
	setting := fmt.Sprintf("%s, %v, %d runs", c.name, c.length, len(mergers))
	add := func(metric string, value float64, unit, reference, source string) {
		b.Add(row("E17", setting, metric, value, unit, reference, source))
	}
	limit := fmt.Sprintf("<= %.0f", healAim.Seconds())
	add("views across, when the network heals", report.Mean(healed), "%", "", "")
	add("views across, a minute later", report.Mean(alone), "%", "memberlist 0", "TestHalvesMergeByThemselves")
	add("runs in which all agree by themselves within a minute", percent(len(unaided), len(mergers)), "%", "100", "aim")
	if len(unaided) > 0 {
		add("until all agree, by themselves, mean", report.Mean(unaided)/1e9, "s", "", "")
		add("until all agree, by themselves, max", report.Quantile(unaided, 1).Seconds(), "s", limit, "aim")
	}
	if len(aided) > 0 {
		add("until all agree, from that Join, mean", report.Mean(aided)/1e9, "s", "", "")
		add("until all agree, from that Join, max", report.Quantile(aided, 1).Seconds(), "s", limit, "aim")
	}
	add("runs in which all agree in the end", percent(agreed, len(mergers)), "%", "100", "aim")
	add("wrong verdicts about reachable members, all runs", float64(wrong), "", "0", "aim")
	add("bytes per member until all agree, mean", report.Mean(bytes), "B", "", "")
}

// halving has the parameters of a partition.
type halving struct {
	name    string
	rules   rules
	members int
	seeds   int // the number of seeds, the same for all members
	length  time.Duration
	setup   func(*sim.Sim) // nil for none
}

// merger is the result of a partition.
type merger struct {
	healed, alone float64       // views across, in percent
	joined        bool          // they did not agree by themselves in time
	agreed        bool          // in the end
	took          time.Duration // from the end of the partition, or from the Join
	wrong         int           // verdicts about members that could be reached
	asked         int           // requests to seeds
	bytes         float64
}

func cutAndHeal(c *halving, seed uint64) (m merger) {
	s := newNetwork(c.rules, seed)
	if c.setup != nil {
		c.setup(s)
	}
	for i := range c.members {
		s.Start(memberName(i))
	}
	s.Introduce(s.Nodes())
	half := make(map[string]bool)
	var names []string
	for _, node := range s.Nodes()[:c.members/2] {
		half[node.Name] = true
		names = append(names, node.Name)
	}
	whole := true
	s.OnEvent = func(at *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed && protocol.Live(e.Before.State) && (whole || half[at.Name] == half[e.After.Name]) {
			m.wrong++
		}
	}
	seekers := seek(s, c.seeds)
	s.Run(s.Now() + settleTime)
	whole = false
	s.Net.Partition(names)
	s.Run(s.Now() + c.length)
	s.Net.Heal()
	whole = true
	m.healed = across(s, half)
	healed, before := s.Now(), sent(s)
	m.agreed = agree(s, healAim)
	m.took, m.bytes = s.Now()-healed, sent(s)-before
	s.Run(healed + healAim)
	m.alone = across(s, half)
	if !m.agreed {
		m.joined = true
		joined := s.Now()
		s.Join(s.Nodes()[0], s.Nodes()[c.members-1].Name)
		m.agreed = agree(s, joinPatience)
		m.took, m.bytes = s.Now()-joined, sent(s)-before
	}
	m.asked = seekers.Asked
	return m
}

// seek gives all nodes the same seeds, which are random nodes.
func seek(s *sim.Sim, seeds int) *sim.Seekers {
	if seeds == 0 {
		return sim.Seek(s)
	}
	var names []string
	for _, i := range s.Rand().Perm(len(s.Nodes()))[:seeds] {
		names = append(names, s.Nodes()[i].Name)
	}
	seekers := sim.Seek(s, names...)
	for _, n := range s.Nodes() {
		seekers.Start(n)
	}
	return seekers
}

// agree waits until all tables agree, and reports whether they did in time.
func agree(s *sim.Sim, patience time.Duration) bool {
	for begin := s.Now(); s.Now()-begin < patience; {
		s.Run(s.Now() + 100*ms)
		if complete(s, len(s.Nodes())) && sim.Disagreement(s) == "" {
			return true
		}
	}
	return false
}

// sent returns the number of bytes that all nodes have sent.
func sent(s *sim.Sim) float64 {
	t := total(s)
	return float64(t.PacketBytes + t.StreamBytes)
}

// across returns the mean share of the other half that a member believes live, in
// percent.
func across(s *sim.Sim, half map[string]bool) float64 {
	live := 0
	for _, node := range s.Nodes() {
		for member := range node.Machine.Members() {
			if protocol.Live(member.State) && half[member.Name] != half[node.Name] {
				live++
			}
		}
	}
	return percent(live, 2*len(half)*(len(s.Nodes())-len(half)))
}
