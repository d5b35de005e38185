package main

import (
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
)

// stallMembers is the size of the cluster in the Lifeguard paper.
const stallMembers = 128

// points are a part of the Interval grid of the Lifeguard paper (section V):
// the number of members that stall, the length of each stall, and the time
// between two.
type points struct {
	stalled         []int
	stalls, normals []time.Duration
}

func (p points) String() string {
	return fmt.Sprintf("%v of %d members for %v, with %v between", p.stalled, stallMembers, p.stalls, p.normals)
}

func fullStalls() points {
	return points{
		stalled: []int{1, 4, 8, 12, 16, 20, 24, 28, 32},
		stalls:  []time.Duration{128 * ms, 512 * ms, 2048 * ms, 8192 * ms, 16384 * ms, 32768 * ms},
		normals: []time.Duration{1 * ms, 4 * ms, 16 * ms, 64 * ms, 256 * ms, 1024 * ms, 4096 * ms, 16384 * ms},
	}
}

func quickStalls(b *bench) points {
	return pick(b, points{[]int{4}, []time.Duration{8192 * ms}, []time.Duration{4 * ms}},
		points{[]int{4, 32}, []time.Duration{2048 * ms, 32768 * ms}, []time.Duration{4 * ms}})
}

func everyFourth(list []time.Duration) (some []time.Duration) {
	for i := 0; i < len(list); i += 4 {
		some = append(some, list[i])
	}
	return some
}

// stallRun is one point.
type stallRun struct {
	*setting
	stalled       int
	stall, normal time.Duration
	seed          uint64
}

func (p points) runs(b *bench, c *setting) (runs []*stallRun) {
	for _, count := range p.stalled {
		for _, stall := range p.stalls {
			for _, normal := range p.normals {
				runs = append(runs, &stallRun{c, count, stall, normal, b.SeedOf(7, count, int(stall), int(normal))})
			}
		}
	}
	return runs
}

// grid is the sum of the results of some points.
type grid struct {
	wrong  int           // verdicts about members that never stalled
	proper time.Duration // the sum of the time of all members
	load   traffic       // of a member in a second
}

func measureStalls(runs []*stallRun) (g grid) {
	var all traffic
	for _, o := range progress.Each(nil, runs, (*stallRun).run) {
		g.wrong += o.wrong
		g.proper += o.proper
		all.packets += o.load.packets
		all.bytes += o.load.bytes
	}
	g.load = all.per(g.proper.Seconds())
	return g
}

// stallTime is the minimum time of a run.
const stallTime = 2 * time.Minute

// run runs one point. The load in its result is the sum over all members.
func (r *stallRun) run() (g grid) {
	s := r.start(r.seed)
	victims := make(map[string]bool)
	order := s.Rand().Perm(r.n)[:min(r.stalled, r.n-1)]
	for _, at := range order {
		victims[s.Nodes()[at].Name] = true
	}
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		if failed(e) && !victims[e.After.Name] {
			g.wrong++
		}
	}
	begin, before := s.Now(), sent(s)
	for {
		for _, at := range order {
			s.Block(s.Nodes()[at])
		}
		s.Run(s.Now() + r.stall)
		for _, at := range order {
			s.Release(s.Nodes()[at])
		}
		if s.Now()-begin >= stallTime {
			break
		}
		s.Run(s.Now() + r.normal)
	}
	g.proper, g.load = (s.Now()-begin)*time.Duration(r.n), sent(s).minus(before)
	return g
}

// lifeguardGrid runs a quarter of the grid for each RetransmitMult, whose cost
// shows when there is news about many members.
func lifeguardGrid(b *bench) {
	p := pick(b, quickStalls(b), fullStalls())
	p.normals = everyFourth(p.normals)
	b.Title("RetransmitMult on Lifeguard's Interval grid")
	b.Note("%v.", p)
	b.Note("This is a quarter of the grid of go run ./papers -run E9.")
	for mult := range progress.Parts(b.Progress, pick(b, []int{3}, []int{3, 4, 5, 6}), nil) {
		c := setting{params: params.LAN(), n: stallMembers}
		c.params.RetransmitMult = mult
		g := measureStalls(p.runs(b, &c))
		add := b.Adder("grid", fmt.Sprintf("RetransmitMult=%d, n=%d", mult, c.n))
		add("messages of a member, stalls", g.load.packets, "/s")
		add("bytes of a member, stalls", g.load.bytes, "B/s")
		add("false verdicts, stalls", float64(g.wrong), "")
		b.Flush()
	}
}
