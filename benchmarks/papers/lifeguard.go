package main

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// anomalies is one run of Lifeguard's evaluation (section V): some members of a cluster
// stall at the same times, once or repeatedly.
type anomalies struct {
	rules   rules
	members int
	stalled int           // the paper's C
	stall   time.Duration // D
	normal  time.Duration // I; 0 is a Threshold run, with one stall
	variant
	seed uint64
}

// The times of the paper: 15 s to settle, and then at least 120 s.
const (
	settleTime = 15 * time.Second
	runTime    = 120 * time.Second
)

// outcome is the result of one run.
type outcome struct {
	falsePositives        int // failures of members that did not stall
	falsePositivesHealthy int // the part of them declared by members that did not stall
	first, full           []time.Duration
	packets, bytes        uint64
	nodeSeconds           float64
}

// newCluster starts members that know each other. The setups may change the simulation
// before that.
func newCluster(p rules, members int, seed uint64, setups ...func(*sim.Sim)) *sim.Sim {
	s := newNetwork(p, seed)
	for _, setup := range setups {
		setup(s)
	}
	for i := range members {
		s.Start(memberName(i))
	}
	s.Introduce(s.Nodes())
	return s
}

// newNetwork returns a simulation of a local network, without members.
func newNetwork(p rules, seed uint64) *sim.Sim {
	s := sim.New(seed)
	p(s)
	s.Net.StreamTime = sim.StreamTime
	s.Net.Delay = func(rng *rand.Rand) time.Duration { return time.Duration(50_000 + rng.IntN(50_000)) }
	return s
}

func memberName(i int) string { return fmt.Sprintf("m%03d", i) }

// complete reports whether all nodes know that number of members.
func complete(s *sim.Sim, members int) bool {
	for _, n := range s.Nodes() {
		if n.Machine.Len() != members {
			return false
		}
	}
	return true
}

func (a *anomalies) run() outcome {
	s := newCluster(a.rules, a.members, a.seed)
	order := s.Rand().Perm(a.members)
	s.Run(s.Now() + settleTime)

	w := &watch{anomalies: a, s: s, begin: s.Now(), until: make(map[string]time.Duration), seenBy: make(map[string]int)}
	s.OnEvent = w.event
	s.ReceiveTime = a.receive
	before := total(s)
	for round := 0; ; round++ {
		var victims []*sim.Node
		for i := range a.stalled {
			if a.rotate {
				i += round * a.stalled
			}
			victims = append(victims, s.Nodes()[order[i%a.members]])
		}
		for _, n := range victims {
			s.Block(n)
			w.until[n.Name] = s.Now() + a.stall
		}
		s.Run(s.Now() + a.stall)
		for _, n := range victims {
			s.Release(n)
		}
		if s.Now()-w.begin >= runTime || a.normal == 0 {
			break
		}
		s.Run(s.Now() + a.normal)
	}
	if a.normal == 0 {
		a.awaitRecovery(s, w.begin+runTime)
	}
	after, o := total(s), &w.outcome
	o.packets, o.bytes = after.Packets-before.Packets+after.Streams-before.Streams, after.PacketBytes-before.PacketBytes+after.StreamBytes-before.StreamBytes
	o.nodeSeconds = (s.Now() - w.begin).Seconds() * float64(a.members)
	return *o
}

// watch classifies the failures of a run.
type watch struct {
	*anomalies
	s       *sim.Sim
	begin   time.Duration
	until   map[string]time.Duration // when the last stall of each ends
	seenBy  map[string]int           // healthy members that declared one failed
	outcome outcome
}

// aftermath is the time after a stall in which a failure still counts as its result, if
// other members stall each time.
const aftermath = 30 * time.Second

// stalls reports whether a failure of a member now is the result of a stall.
func (w *watch) stalls(name string) bool {
	until, ever := w.until[name]
	return ever && (!w.rotate || w.s.Now() <= until+aftermath)
}

func (w *watch) event(n *sim.Node, e *step.Event) {
	if e.Kind != step.Changed || e.After.State != wire.Failed || !protocol.Live(e.Before.State) {
		return
	}
	o, name := &w.outcome, e.After.Name
	switch byHealthy := !w.stalls(n.Name); {
	case !w.stalls(name):
		o.falsePositives++
		if byHealthy {
			o.falsePositivesHealthy++
		}
	case byHealthy:
		w.seenBy[name]++
		if w.seenBy[name] == 1 {
			o.first = append(o.first, w.s.Now()-w.begin)
		}
		if w.seenBy[name] == w.members-w.stalled {
			o.full = append(o.full, w.s.Now()-w.begin)
		}
	}
}

// awaitRecovery continues a Threshold run until all tables agree again.
func (a *anomalies) awaitRecovery(s *sim.Sim, until time.Duration) {
	for s.Now() < until && sim.Disagreement(s) != "" {
		s.Run(s.Now() + time.Second)
	}
}

func total(s *sim.Sim) (t sim.Traffic) {
	for _, n := range s.Nodes() {
		for k, count := range n.Sent.ByKind {
			t.ByKind[k] += count
			t.BytesByKind[k] += n.Sent.BytesByKind[k]
		}
		t.Packets += n.Sent.Packets
		t.PacketBytes += n.Sent.PacketBytes
		t.Streams += n.Sent.Streams
		t.StreamBytes += n.Sent.StreamBytes
	}
	return t
}
