package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/swimtest"
)

const (
	// formTime is the time from the start of the first node to the first step.
	formTime = 5 * time.Second
	// samplePeriod is the time between two calls of Majority and Stats. It is
	// no divisor of the nodes' intervals.
	samplePeriod = 230 * time.Millisecond
)

// options change how a plan is executed.
type options struct {
	log       func(format string, args ...any) // receives steps, events and warnings
	configure func(place int, cfg *swim.Config)
}

// run is a plan under way. One goroutine takes the steps.
type run struct {
	options
	t          *testing.T
	plan       plan
	dir        string // for snapshots
	zero       time.Time
	net        *network
	key        security.Key // the latest one
	clusters   []*swimtest.Cluster
	agenda     []task
	faults     []*step // of links, that are on
	samples    int
	lag        time.Duration // the time for which the clock of the plan has stood still
	background sync.WaitGroup
	rejected   sync.Map // of names; the loops of the nodes read it

	mu sync.Mutex // guards all below
	history
	links  links
	places []place
	all    []*process
}

type task struct {
	at time.Duration
	do func()
}

// execute runs a plan in a bubble of its own. Only one can run at a time: see
// testenv.Virtual.
func execute(t *testing.T, p plan, o options) (h *history) {
	r := &run{options: o, plan: p, history: history{bounds: p.bounds(), size: p.places}, places: make([]place, p.places)}
	h, r.waited = &r.history, make(map[*step]time.Duration)
	defer func() {
		// A bubble panics if goroutines remain, which the history has already.
		if len(h.leftOver) > 0 {
			_ = recover()
		}
		h.prepare()
	}()
	testenv.VirtualWith(t, fmt.Sprint(p.seed), func(t *testing.T) {
		if r.t = t; p.snapshots {
			r.dir = t.TempDir()
		}
		before := countGoroutines()
		r.form()
		for i := range p.steps {
			r.scheduleStep(&p.steps[i])
		}
		slices.SortStableFunc(r.agenda, func(a, b task) int { return cmp.Compare(a.at, b.at) })
		for _, task := range r.agenda {
			r.observeUntil(task.at + r.lag)
			task.do()
		}
		r.settle()
		r.shutDown(before)
	})
	return h
}

func (r *run) now() time.Duration { return time.Since(r.zero) }

func (r *run) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *run) logf(format string, args ...any) {
	if r.log != nil {
		r.log("%9v %s", round(r.now()), fmt.Sprintf(format, args...))
	}
}

func round(d time.Duration) time.Duration { return d.Round(time.Millisecond) }

// form starts the first processes on a network without faults.
func (r *run) form() {
	processes := r.plan.nodes
	for _, s := range r.plan.steps {
		if slices.Contains(startKinds, s.kind) || s.kind == namesake {
			processes += len(s.a) * int(1+s.lasts/cmp.Or(s.every, never))
		}
	}
	for range processes { // beforehand, since each takes some time
		r.clusters = append(r.clusters, swimtest.NewCluster(r.t, 0, nil))
	}
	const tripsOfJoin = 20 // one way, with the handshakes of TCP and TLS
	r.zero = time.Now().Add(formTime + tripsOfJoin*r.latency*time.Duration(r.plan.nodes))
	r.net, r.key = newNetwork(r.plan.seed, r.plan.places, r.latency), security.GenerateKey()
	r.links = newLinks(r.plan.places, nil)
	for i := range r.places {
		r.places[i].keys = security.NewKeyring(r.key)
	}
	for i := range r.plan.nodes {
		if p := r.start(i, &step{kind: startBare}); i > 0 {
			if err := p.node.Join(context.Background(), r.all[0].socket.Addr()); err != nil {
				r.t.Fatalf("%v joins, in the plan %v: %v", p, r.plan, err)
			}
		}
	}
	r.observeUntil(0)
}

func (r *run) schedule(at time.Duration, do func()) { r.agenda = append(r.agenda, task{at, do}) }

func (r *run) scheduleStep(s *step) {
	r.schedule(s.at, func() { r.logf("STEP %v", s) })
	end := s.at + s.lasts
	switch {
	case s.kind == rotate:
		r.scheduleRotation(s.at)
	case s.kind == expect || s.kind == await:
		r.scheduleCheck(s)
	case slices.Contains(linkKinds, s.kind):
		on := cmp.Or(s.every, s.lasts)
		for at := s.at; at < end; at += 2 * on {
			r.schedule(at, func() { r.setFaults(append(r.faults, s)) })
			r.schedule(min(at+on, end), func() {
				r.logf("END  %v", s)
				r.setFaults(slices.DeleteFunc(r.faults, func(other *step) bool { return other == s }))
			})
		}
	default:
		for at := s.at; at <= end; at += cmp.Or(s.every, never) {
			for _, place := range s.a {
				r.scheduleAtProcess(at, place, s)
			}
		}
	}
}

// scheduleAtProcess schedules a step for the process that a place has by then.
func (r *run) scheduleAtProcess(at time.Duration, place int, s *step) {
	undo := func() {}
	r.schedule(at, func() {
		switch p := r.processAt(place); {
		case slices.Contains(startKinds, s.kind):
			r.start(place, s)
		case s.kind == namesake:
			undo = r.startNamesake(place, s)
		case s.kind == clock:
			r.stepClock(place, time.Duration(s.n)*time.Second)
		case s.kind == wipe:
			r.locked(func() { r.places[place].disk = nil })
		case p == nil || !p.survived():
		case s.kind == kill || s.kind == vanish || s.kind == unplug:
			r.crash(p, s.kind)
		case s.kind == pause && p.socket.chosen != "": // swimtest pauses by the address
		case s.kind == pause:
			r.pause(p)
			undo = func() { r.logf("END  %v", s); r.resume(p) }
		case s.kind == slow:
			takes := time.Duration(s.n) * time.Millisecond
			i := len(p.slow)
			r.locked(func() { p.callback, p.slow = p.callback+takes, append(p.slow, span{r.now(), never}) })
			undo = func() { r.locked(func() { p.callback, p.slow[i].to = p.callback-takes, r.now()+takes }) }
		case p.pausedBy > 0: // it cannot call
		case s.kind == reject:
			undo = r.reject(p)
		case s.kind == leave:
			r.leave(p)
		default:
			r.call(p, s)
		}
	})
	if slices.Contains([]kind{pause, slow, startEarly, reject, namesake}, s.kind) {
		r.schedule(at+s.lasts, func() { undo() })
	}
}

func (r *run) setFaults(faults []*step) {
	r.faults = faults
	now := r.plan.layers.felt(newLinks(r.plan.places, faults))
	r.locked(func() { r.links = now })
	r.net.setLinks(now)
	r.notePhase()
}

// notePhase records a change of the links or the processes.
func (r *run) notePhase() {
	r.mu.Lock()
	defer r.mu.Unlock()
	ph := &phase{at: r.now(), links: r.links}
	for _, pl := range r.places {
		switch p := pl.process; {
		case p == nil:
		case p.pausedBy > 0:
			ph.paused = true
		default:
			ph.up = append(ph.up, p.record)
		}
	}
	if last := len(r.phases) - 1; last >= 0 && r.phases[last].at == ph.at {
		r.phases = r.phases[:last]
	}
	r.phases = append(r.phases, ph)
}

// observeUntil lets time pass, and samples the nodes meanwhile.
func (r *run) observeUntil(end time.Duration) {
	for {
		next := time.Duration(r.samples) * samplePeriod
		if wait := min(next, end) - r.now(); wait > 0 {
			time.Sleep(wait)
		}
		if next > end {
			return
		}
		r.sample()
	}
}

// statsEvery is the number of samples for one call of Stats, which costs more
// than a probe.
const statsEvery = 4

// tablesEvery is the number of samples for one reading of the registries among
// hugeNodes, where each reading covers 10,000 tables.
const tablesEvery = 16

func (r *run) sample() {
	r.samples++
	now := r.now()
	for _, p := range r.living() {
		if p.pausedBy > 0 {
			continue
		}
		if r.size < hugeNodes || r.samples%tablesEvery == 0 {
			r.readTables(p)
		}
		if p.node.Majority(r.size) {
			p.majority = append(p.majority, now)
		}
		if r.isUnfit(p) || r.samples%statsEvery == 0 && r.wasDeclaredFailed(p) && p.node.Stats().Delayed {
			r.noteAbsent(p)
		}
	}
}

// noteAbsent records that p runs, but cannot be a member at about this time.
func (r *run) noteAbsent(p *process) {
	now := r.now()
	const gap = statsEvery * samplePeriod
	if last := len(p.delayed) - 1; last >= 0 && p.delayed[last].to >= now-gap {
		p.delayed[last].to = now + gap
	} else {
		r.logf("%v delays its return", p)
		p.delayed = append(p.delayed, span{now - gap, now + gap})
	}
}

func (r *run) wasDeclaredFailed(p *process) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return p.declared
}
