package main

import (
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
)

// quietTime is the time in which the load of an idle cluster is measured.
const quietTime = time.Minute

// measureLoad returns the traffic that each member sends in a second.
func (c *setting) measureLoad(seed uint64) traffic {
	s := c.start(seed)
	before := sent(s)
	s.Run(s.Now() + quietTime)
	return sent(s).minus(before).per(quietTime.Seconds() * float64(c.n))
}

// detection is the times until the first member declared a crash, and until all
// knew it.
type detection struct {
	first, full []time.Duration
	unknown     int // crashes that were not known to all within crashPatience
	wrong       int // false verdicts
}

const crashPatience = 2 * time.Minute

// measureCrashes lets an eighth of the members crash one by one, but at most
// the given number.
func (c *setting) measureCrashes(seed uint64, most int) (d detection) {
	s := c.start(seed)
	order := s.Rand().Perm(c.n)[:min(max(c.n/8, 1), most)]
	for i, at := range order {
		s.Run(s.Now() + time.Duration(s.Rand().Int64N(int64(c.params.ProbeInterval))))
		victim, begin, seen := s.Nodes()[at], s.Now(), 0
		s.OnEvent = func(_ *sim.Node, e *step.Event) {
			if !failed(e) {
				return
			}
			if e.After.Name != victim.Name {
				d.wrong++
				return
			}
			if seen++; seen == 1 {
				d.first = append(d.first, s.Now()-begin)
			}
		}
		s.Crash(victim)
		if s.RunUntil(begin+crashPatience, func() bool { return seen == c.n-1-i }) {
			d.full = append(d.full, s.Now()-begin)
		} else {
			d.unknown++
		}
		s.Run(s.Now() + 10*c.params.ProbeInterval)
	}
	return d
}

// news is the times until changes of metadata were known to all.
type news struct {
	took    []time.Duration
	missed  int     // changes that did not reach all
	members int     // the sum of members that they did not reach
	sent    traffic // by a member for each change, including probes
}

// newsPatience is the maximum time of a change.
const newsPatience = 2 * time.Minute

// measureNews lets members change their metadata, one at a time and at random
// moments of a period.
func (c *setting) measureNews(seed uint64, changes int) (r news) {
	s := c.start(seed)
	before := sent(s)
	for i := range changes {
		s.Run(s.Now() + time.Duration(s.Rand().Int64N(int64(c.params.ProbeInterval))))
		meta, begin, known := fmt.Sprint(i), s.Now(), 0
		s.OnEvent = func(_ *sim.Node, e *step.Event) {
			if e.Kind == step.Changed && e.After.Meta == meta && e.Before.Meta != meta {
				known++
			}
		}
		s.SetMeta(s.Nodes()[s.Rand().IntN(c.n)], meta)
		all := func() bool { return known == c.n-1 }
		if !s.RunUntil(begin+newsPatience, all) {
			r.missed++
			r.members += c.n - 1 - known
		}
		r.took = append(r.took, s.Now()-begin)
		s.awaitSilence()
	}
	r.sent = sent(s).minus(before).per(float64(c.n * changes))
	return r
}

// measureGossip is measureNews without comparisons of tables. A member that
// gossip misses never learns of the change.
func (c *setting) measureGossip(seed uint64, changes int) (r news) {
	alone := *c
	alone.params.SyncInterval = 0
	s := alone.start(seed)
	for i := range changes {
		s.Run(s.Now() + time.Duration(s.Rand().Int64N(int64(c.params.ProbeInterval))))
		meta, begin, known, last := fmt.Sprint(i), s.Now(), 0, time.Duration(0)
		s.OnEvent = func(_ *sim.Node, e *step.Event) {
			if e.Kind == step.Changed && e.After.Meta == meta && e.Before.Meta != meta {
				known++
				last = s.Now() - begin
			}
		}
		s.SetMeta(s.Nodes()[s.Rand().IntN(c.n)], meta)
		s.awaitSilence()
		if known < c.n-1 {
			r.missed++
			r.members += c.n - 1 - known
		} else {
			r.took = append(r.took, last)
		}
	}
	return r
}

// measureLoss counts false verdicts in a network with at least the given loss.
func (c *setting) measureLoss(seed uint64, loss float64, length time.Duration) (v verdicts) {
	s := c.start(seed)
	v.watch(s)
	s.Net.Loss = max(s.Net.Loss, loss)
	s.Run(s.Now() + length)
	return v
}

func seconds(times []time.Duration, q float64) float64 { return report.Quantile(times, q).Seconds() }
