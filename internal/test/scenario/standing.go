package scenario

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// firstStandingSeed is the first seed whose plan has a rolling deployment, a
// rejected member or a second process with a member's name.
const firstStandingSeed = 30_000_000_000

// standing returns such a plan.
func (g *generator) standing() plan {
	g.nodes = 2 + g.IntN(8)
	if g.IntN(12) == 0 {
		g.nodes = 11 + g.IntN(maxNodes-11)
	}
	g.places, g.discover, g.sealed = g.nodes, g.IntN(2) == 0, g.IntN(3) == 0
	if g.IntN(4) == 0 {
		g.deployment()
		return g.loadedLayers(g.nodes <= 10)
	}
	for range pick(g, 0, 0, 1, 2, 4) {
		g.fault()
	}
	g.calls()
	g.exclusion()
	g.drawLayers()
	if g.IntN(5) == 0 {
		g.settings = []string{"Timing.OutageGrace=5s"}
	}
	return g.sorted()
}

// deployment replaces one process after another, under load and while all change
// their metadata. Each new process waits until it is ready.
func (g *generator) deployment() {
	gap, how := g.between(100*time.Millisecond, 2*time.Second), pick(g, start, startMoved, startNew)
	var at time.Duration
	places := g.Perm(g.places)[:min(g.places, 10)]
	if g.places > 3 && g.IntN(3) == 0 { // one stays, and the new processes reject it
		g.add(step{kind: reject, a: places[:1], lasts: time.Minute})
		places = places[1:]
	}
	for _, place := range places {
		at += gap
		g.add(step{at: at, kind: leave, a: []int{place}})
		at += gap
		g.add(step{at: at, kind: how, a: []int{place}})
		g.add(step{at: at, kind: ready, a: []int{place}})
	}
	for place := range g.places {
		g.add(step{at: g.upTo(time.Second), kind: setMeta, a: []int{place}, lasts: at, every: time.Second, n: 10})
	}
	g.load(false)
}

// exclusion lets the members reject a process that then fails, or follow another
// process with its name.
func (g *generator) exclusion() {
	at, lasts, victim := g.moment(), g.between(5*time.Second, longestFault), []int{g.IntN(g.places)}
	if g.IntN(2) == 0 {
		g.add(step{at: at, kind: namesake, a: []int{g.places}, b: victim, lasts: lasts})
		g.places++
		return
	}
	g.add(step{at: at, kind: reject, a: victim, lasts: lasts})
	outage := step{at: at + g.upTo(lasts/4), kind: pause, a: victim, lasts: 6*time.Second + g.upTo(10*time.Second)}
	if g.IntN(2) == 0 {
		outage.kind, outage.b = cut, slices.Delete(sequence(g.places), victim[0], victim[0]+1)
	}
	g.add(outage)
}

var errRejected = errors.New("rejected by the plan")

// admit returns the Config.Admit of a process, or nil if the plan rejects none.
func (r *run) admit(p *process) func(swim.Member, string) error {
	if !slices.ContainsFunc(r.plan.steps, func(s step) bool { return s.kind == reject }) {
		return nil
	}
	return func(m swim.Member, _ string) error {
		if m.Name != p.name && r.isRejected(m.Name) {
			return errRejected
		}
		return nil
	}
}

func (r *run) isRejected(name string) bool {
	_, rejected := r.rejected.Load(name)
	return rejected
}

// reject lets all others reject the name of p, until undo is called. It changes
// the metadata of p, since members only judge changes.
func (r *run) reject(p *process) (undo func()) {
	r.rejected.Store(p.name, true)
	p.rejected = true
	r.noteAbsent(p)
	r.call(p, &step{kind: setMeta})
	return func() { r.rejected.Delete(p.name) }
}

// startNamesake starts a process with the name of another place, which undo kills.
func (r *run) startNamesake(at int, s *step) (undo func()) {
	if len(s.b) == 0 || r.processAt(at) != nil {
		return func() {}
	}
	r.places[at].name = r.places[s.b[0]].name
	p := r.start(at, &step{kind: start})
	if earlier := r.processAt(s.b[0]); earlier != nil {
		r.noteAbsent(earlier)
	}
	return func() {
		if p.survived() {
			r.crash(p, kill)
		}
	}
}

// nameShared returns the time in which a second place had the name of p, until the
// aftermath of its return. If none had, it ends before all times, and begins after.
func (h *history) nameShared(p *record) span {
	shared := span{never, -never}
	for _, q := range h.processes {
		if q.name != p.name || q.place == p.place {
			continue
		}
		end := min(p.life.to, q.life.to)
		if len(p.delayed) > 0 {
			end = max(end, p.delayed[len(p.delayed)-1].to)
		}
		shared = span{min(shared.from, max(p.life.from, q.life.from)), max(shared.to, end+h.aftermath)}
	}
	return shared
}

func faultless(ph *phase) bool { return ph.quality == good && !ph.paused }

// meetings returns the moments at which p began to list q, either for the first
// time, or shortly before q listed p.
func (h *history) meetings(p, q *record) (moments []span) {
	for i, listed := range p.listings(q) {
		if i == 0 || overlaps(q.listings(p), listed.from, listed.from+h.majorityLimit) {
			moments = append(moments, span{listed.from, listed.from})
		}
	}
	return moments
}

// majorityNeedsStanding counts the processes that have listed a node at any
// moment of the last majorityLimit, or that it has met in that time.
func majorityNeedsStanding(h *history) string {
	for _, p := range h.processes {
		listings := make([][]span, len(h.processes))
		for i, q := range h.processes {
			listings[i] = append(q.listings(p), h.meetings(p, q)...)
		}
		for _, t := range p.majority {
			from, listers := t-h.majorityLimit, 0
			for i, q := range h.processes {
				if q == p || q.life.to >= from && overlaps(listings[i], from, t) {
					listers++
				}
			}
			if listers <= h.size/2 && p.runs(from, t) && h.always(from, t, faultless) {
				return fmt.Sprintf("at %v, Majority(%d) is true on %v, which only %d have listed in %v", round(t), h.size, p, listers, h.majorityLimit)
			}
		}
	}
	return ""
}

// readyIsPrompt covers a node that lists a running member, or has one as a seed.
func readyIsPrompt(h *history) string {
	for _, c := range h.callsOf("Ready") {
		p, by := c.by, c.from+h.readyLimit
		from := c.from - h.aftermath
		delays := func(q *record) bool { return (q == p || !q.rejected) && overlaps(q.delayed, from, by) }
		if !p.runs(c.from, by) || !h.always(from, by, faultless) || slices.ContainsFunc(h.processes, delays) || h.someEnded(from, by, "Leave") {
			continue
		}
		leadsIn := func(q *record) bool {
			return q != p && !q.rejected && q.runs(c.from, by) && (slices.Contains(p.known, q) || together(p, q, c.from, by))
		}
		if slices.ContainsFunc(h.processes, leadsIn) && (c.err != nil || c.span.to > by) {
			return fmt.Sprintf("the %v returns %v after %v", c, c.err, round(c.span.to-c.from))
		}
	}
	return ""
}
