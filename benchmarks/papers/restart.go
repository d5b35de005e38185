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
	"github.com/swim-go/swim/wire"
)

const (
	// restartAim is the time after which no table may have a past life or a crashed
	// member as live.
	restartAim = 30 * time.Second
	// restartPatience is the maximum time until all agree.
	restartPatience = 3 * time.Minute
	restartSeeds    = 3
)

// massCrash is the crash of many members at the same time.
type massCrash struct {
	crashed int
	again   bool // they start anew within a second
}

// restart crashes half of a cluster at once, or all of it but the seeds.
func restart(b *bench) {
	n, trials := pick(b, 128, 1000), pick(b, 3, 5)
	b.Title("restart: many members crash at once, and start anew within a second or never")
	b.Note("%d members, %v before the crash, 50-100 µs one way, no loss, no cost of CPU. A restarted member has an empty table and joins through one of %d", n, settleTime, restartSeeds)
	b.Note("that did not crash. A zombie is a crashed member that a table has as live, and a ghost a past life; each table counts. All agree when all")
	b.Note("tables are equal and true, checked every 100 ms for at most %v. Times are from the crash, and the worst of %d seeds.", restartPatience, trials)
	for c := range progress.Parts(b.Progress, []massCrash{{n / 2, true}, {n - restartSeeds, true}, {n / 2, false}}, nil) {
		ends := make([]remains, trials)
		progress.Parallel(b.Progress, trials, func(i int) { ends[i] = c.run(params.LAN(), n, b.SeedOf(170, i)) })
		printRemains(b, c, n, ends)
	}
}

func (c massCrash) setting(n int) string {
	switch {
	case !c.again:
		return fmt.Sprintf("half stay dead, N=%d", n)
	case c.crashed == n/2:
		return fmt.Sprintf("half start anew, N=%d", n)
	}
	return fmt.Sprintf("all but %d start anew, N=%d", n-c.crashed, n)
}

func printRemains(b *bench, c massCrash, n int, ends []remains) {
	var took []time.Duration
	var bytes []float64
	var worst remains
	agreed, running := 0, n
	if !c.again {
		running = n - c.crashed
	}
	for i := range ends {
		e := &ends[i]
		if took = append(took, e.took); e.agreed {
			agreed++
		}
		bytes = append(bytes, e.bytes/float64(running))
		worst.zombies, worst.ghosts = max(worst.zombies, e.zombies), max(worst.ghosts, e.ghosts)
		worst.absent, worst.wrong = max(worst.absent, e.absent), max(worst.wrong, e.wrong)
	}
	add := func(metric string, value float64, unit, reference string) {
		b.Add(row("restart", c.setting(n), metric, value, unit, reference, "aim"))
	}
	add("runs in which all agree", percent(agreed, len(ends)), "%", "100")
	add("until all agree, mean", report.Mean(took)/1e9, "s", "")
	add("until all agree, worst", report.Quantile(took, 1).Seconds(), "s", fmt.Sprintf("<= %.0f", restartAim.Seconds()))
	add("zombies, 30 s after", float64(worst.zombies), "", "0")
	add("ghosts, 30 s after", float64(worst.ghosts), "", "0")
	add("live members not held for live, 30 s after", float64(worst.absent), "", "0")
	add("verdicts about lives that ran", float64(worst.wrong), "", "0")
	add("bytes per running member until then, mean", report.Mean(bytes), "B", "")
}

// remains is the result of a massCrash.
type remains struct {
	agreed                  bool // in time
	took                    time.Duration
	zombies, ghosts, absent int // after restartAim
	wrong                   int // failures declared of lives that ran
	bytes                   float64
}

func (c massCrash) run(params params.Params, n int, seed uint64) (a remains) {
	s := newCluster(ours(params), n, seed)
	s.Run(s.Now() + settleTime)
	order := s.Rand().Perm(n)
	crashed, survivors := order[:c.crashed], order[c.crashed:]
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		if e.Kind != step.Changed || e.After.State != wire.Failed || !protocol.Live(e.Before.State) {
			return
		}
		if subject := s.Node(e.After.Name); subject.Up() && subject.M.Local().Epoch == e.After.Epoch {
			a.wrong++
		}
	}
	begin, before, pending := s.Now(), total(s), 0
	for _, i := range crashed {
		node := s.Nodes()[i]
		if s.Crash(node); !c.again {
			continue
		}
		pending++
		seed := s.Nodes()[survivors[s.Rand().IntN(restartSeeds)]].Name
		s.At(begin+time.Duration(s.Rand().Int64N(int64(time.Second))), func() {
			pending--
			s.Join(s.Start(node.Name), seed)
		})
	}
	for !a.agreed && s.Now()-begin < restartPatience {
		if s.Now()-begin == restartAim {
			a.zombies, a.ghosts, a.absent = undead(s)
		}
		s.Run(s.Now() + 100*ms)
		a.agreed = pending == 0 && sim.Disagreement(s) == ""
	}
	after := total(s)
	a.took = s.Now() - begin
	a.bytes = float64(after.PacketBytes + after.StreamBytes - before.PacketBytes - before.StreamBytes)
	if a.took < restartAim { // and no member comes back later
		s.Run(begin + restartAim)
		a.zombies, a.ghosts, a.absent = undead(s)
	}
	return a
}

// undead compares the tables of all running members with the truth. It counts members
// that are believed live and are gone, or the other way round.
func undead(s *sim.Sim) (zombies, ghosts, absent int) {
	running := 0
	for _, node := range s.Nodes() {
		if node.Up() {
			running++
		}
	}
	for _, node := range s.Nodes() {
		if !node.Up() {
			continue
		}
		right := 0
		for m := range node.M.Members() {
			if !protocol.Live(m.State) {
				continue
			}
			switch subject := s.Node(m.Name); {
			case !subject.Up():
				zombies++
			case subject.M.Local().Epoch != m.Epoch:
				ghosts++
			default:
				right++
			}
		}
		absent += running - right
	}
	return zombies, ghosts, absent
}
