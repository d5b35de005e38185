package main

import (
	"time"

	"github.com/swim-go/swim/benchmarks/internal/reference"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/sim"
)

// rules set the protocol of the members that start in a simulation.
type rules func(*sim.Sim)

// ours returns the protocol of swim.
func ours(p params.Params) rules {
	return func(s *sim.Sim) { s.Params = p }
}

// published returns the protocol of the papers.
func published(p reference.Params) rules {
	return func(s *sim.Sim) {
		s.NewMachine = func(cfg core.Config, now time.Duration) sim.Machine { return reference.New(p, cfg, now) }
		// A released member runs its timers before it receives: in memberlist the two
		// race, and refutations that wait in the socket can come too late.
		s.TimersFirst = true
	}
}

// plainSWIM returns the baseline of Lifeguard's evaluation.
func plainSWIM() rules { return lifeguard(5, reference.Lifeguard{}) }

// lifeguard returns the protocol of Lifeguard's evaluation with some of its parts.
func lifeguard(alpha int, parts reference.Lifeguard) rules {
	p := reference.Evaluation(alpha)
	p.Lifeguard = parts
	return published(p)
}

// contenders returns Lifeguard with all its parts, and swim's defaults.
func contenders() []configuration {
	return []configuration{
		{name: "Lifeguard", rules: lifeguard(5, reference.AllParts())},
		{name: "ours", rules: ours(params.LAN())},
	}
}
