package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// firstColdSeed is the first seed whose plan stops and starts the whole cluster.
const firstColdSeed = 2_000_000_000

// coldStart returns such a plan.
func (g *generator) coldStart() plan {
	if g.nodes = 2 + g.IntN(9); g.IntN(25) == 0 {
		g.nodes = 11 + g.IntN(maxNodes-10)
	}
	g.places, g.sealed, g.snapshots, g.discover = g.nodes, g.IntN(3) == 0, g.IntN(5) > 0, g.IntN(8) == 0
	if !g.discover && (!g.snapshots || g.IntN(4) == 0) {
		g.seeds = g.few()
		g.seeds = g.seeds[:min(len(g.seeds), maxSeeds)]
	}
	var at time.Duration
	for range 1 + g.IntN(4)/3 {
		at = g.stopAll(at)
		// The first may start while the last still run.
		at = g.startAll(max(at+pick(g, 1, 1, 1, time.Duration(-1))*g.between(10*time.Millisecond, 20*time.Second), 0))
		at += g.between(time.Second, 20*time.Second)
	}
	together := g.stepClocks(at)
	for range g.IntN(3) {
		g.fault()
	}
	g.calls()
	if g.drawLayers(); g.sealed && together && g.layers["timing"] == "fast" { // a sealer takes a second to follow
		g.layers = g.layers.with("timing", "")
	}
	return g.sorted()
}

// stopAll ends all processes in any order, and returns the time of the last end.
func (g *generator) stopAll(at time.Duration) time.Duration {
	ends, gap := pick(g, []kind{leave}, []kind{leave}, []kind{kill}, []kind{vanish}, []kind{leave, kill, vanish}), g.gap()
	for _, place := range g.Perm(g.places) {
		at += g.upTo(gap)
		g.add(step{at: at, kind: pick(g, ends...), a: []int{place}})
	}
	return at
}

// startAll starts nearly all again in any order, and returns the time of the last start.
func (g *generator) startAll(at time.Duration) time.Duration {
	gap := g.gap()
	for _, place := range g.Perm(g.places) {
		at += g.upTo(gap)
		s := step{at: at, kind: start, a: []int{place}}
		switch g.IntN(16) {
		case 0:
			continue
		case 1:
			g.add(step{at: at, kind: wipe, a: s.a})
		case 2:
			s.kind = startMoved
		case 3: // it has no network at first
			g.add(step{at: at, kind: noRoute, a: s.a, b: sequence(g.places), lasts: g.between(time.Second, 30*time.Second)})
		case 4, 5:
			s.kind, s.lasts = startEarly, g.between(100*time.Millisecond, 30*time.Second)
		}
		g.add(s)
	}
	return at
}

// gap returns the longest time between two stops or starts.
func (g *generator) gap() time.Duration {
	return g.between(5*time.Millisecond, 2*time.Minute/time.Duration(g.places))
}

// stepClocks lets clocks step before a time. Sealed nodes need clocks that agree, so
// there they step by little, or all together, which it reports.
func (g *generator) stepClocks(end time.Duration) (together bool) {
	const hours = 2 * 3600
	switch choice := g.IntN(4); {
	case choice == 0:
	case choice == 1 && (!g.sealed || g.discover || g.snapshots):
		if g.sealed { // without streams, a node that keeps the old time does not reach a new one
			g.steps = slices.DeleteFunc(g.steps, func(s step) bool { return s.kind == wipe })
		}
		wrong := g.upTo(end)
		g.add(step{at: wrong, kind: clock, a: sequence(g.places), n: pick(g, hours, hours, -hours)})
		g.add(step{at: wrong + g.upTo(end), kind: clock, a: sequence(g.places)})
		return true
	default:
		for range 1 + g.IntN(3) {
			s := step{at: g.upTo(end), kind: clock, a: g.few(), n: pick(g, -50, -50, -5, 50)}
			if !g.sealed && g.IntN(2) == 0 {
				s.n = pick(g, -hours, hours)
			}
			g.add(s)
		}
	}
	return false
}

// coldStartUnites is the first part of views-agree, for processes that have only
// their snapshots and seeds to find each other.
func coldStartUnites(h *history) string {
	if h.apart != "" {
		return fmt.Sprintf("snapshots and seeds connect all processes, but %v after the last step, %s", h.agreeLimit, h.apart)
	}
	return ""
}

// seeksFormer reports whether p has to look for a member that has left until the
// views have to agree. That ends ForgetAfter from its departure or from the start
// of p.
func (r *run) seeksFormer(p *process, name string) bool {
	cfg := swim.Config{Timing: swim.Timing{ForgetAfter: forgetAfter}}
	for _, setting := range r.plan.settings {
		set(&cfg, setting)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	since := p.life.from
	for _, e := range p.events {
		if e.Member.Name == name {
			since = e.at
		}
	}
	return r.now()+r.agreeLimit <= since+cfg.Timing.ForgetAfter
}

// startJoins covers the last process of a sound cluster. It need not wait for any
// other one to look for it.
func startJoins(h *history) string {
	for _, p := range h.processes {
		from, by := p.life.from, p.life.from+h.deliveryLimit
		if from < 0 || !p.runs(from, by) || !h.calm(from, by, good) || h.someEnded(from, by, "") {
			continue
		}
		for _, q := range p.known {
			if q.runs(from, by) && !slices.ContainsFunc(p.events, func(e event) bool {
				return e.Kind == swim.EventJoined && e.about != nil && e.about != p && e.at <= by
			}) {
				return fmt.Sprintf("%v starts at %v with the address of %v, and is alone %v later", p, round(from), q, h.deliveryLimit)
			}
		}
	}
	return ""
}

// noFalseConflict covers the names that only one process has at a time.
func noFalseConflict(h *history) string {
	for _, p := range h.processes {
		for _, e := range p.events {
			if e.Kind == swim.EventConflict && e.at < h.nameShared(p).from && h.always(p.life.from-h.aftermath, e.at, func(ph *phase) bool { return ph.quality == good && !ph.paused }) {
				return fmt.Sprintf("at %v, %v reports a conflict with the process at %s", round(e.at), p, e.Member.Addr)
			}
		}
	}
	return ""
}
