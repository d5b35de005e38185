package scenario

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
)

// idleTime is the last part of the agreement, in which the traffic is measured.
// If it is too high, the measurement goes on for idleCycle in all: the default
// SyncInterval. Over TLS, one periodic comparison can double the sends of a pair
// within idleTime.
const idleTime, idleCycle = 10 * time.Second, 30 * time.Second

// settle follows the nodes from the last step to the end.
func (r *run) settle() {
	r.observeUntil(r.now() + time.Millisecond)
	r.healed, r.split = r.now(), r.isSplit(false)
	r.logf("HEALED")
	r.awaitAgreement()
	if living := r.living(); len(living) > 0 && r.settled() {
		// Whatever the faults were, the cluster has to work again.
		p := living[r.plan.seed%uint64(len(living))]
		for _, kind := range []kind{setMeta, broadcast, send, ask} {
			r.call(p, &step{kind: kind, b: []int{living[0].place}, n: 20})
		}
		r.observeUntil(r.now() + r.deliveryLimit)
	}
	synctest.Wait()
	for _, p := range r.living() {
		r.readLastTables(p)
		p.members, p.missing, p.hasMajority = p.node.Members(), missingAt(p.node), p.node.Majority(r.size)
	}
	r.end = r.now()
	r.locked(func() {
		for _, p := range r.all {
			p.closed = true // its further events are of no interest
		}
	})
}

// fewSeekers is the number of members that look at their seeds in each
// SeedInterval. In a larger cluster, a seed that only one has waits longer.
const fewSeekers = 4

// isSplit reports whether some processes have no way to find the others. With cold,
// only their snapshots and seeds count.
func (r *run) isSplit(cold bool) bool {
	living := r.living()
	known := sides(sequence(len(r.processes)))
	for _, p := range living {
		missing, sought := missingAt(p.node), r.sought(p)
		for _, q := range living {
			m, ok := p.node.Member(q.name)
			seeks := slices.Contains(p.seeds, q.socket.host.addr) && len(p.node.Members()) <= fewSeekers || slices.Contains(sought, q)
			wanted := m.State != swim.Left || slices.ContainsFunc(missing, func(other swim.Peer) bool { return other.Name == q.name })
			if r.plan.discover || seeks || !cold && ok && m.Addr == q.socket.host.addr && wanted && !r.hasLeft(m) {
				known.join(p.record, q.record)
			}
		}
	}
	return slices.ContainsFunc(living, func(p *process) bool { return !known.same(p.record, living[0].record) })
}

// hasLeft reports whether the process of m has called Leave. Members do not
// look for it once they learn of that.
func (r *run) hasLeft(m swim.Member) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.find(m)
	return slices.ContainsFunc(r.calls, func(c *call) bool { return c.by == p && c.method == "Leave" })
}

// awaitAgreement waits until the views have been right for the aftermath, and
// measures the traffic.
func (r *run) awaitAgreement() {
	if r.split {
		r.observeUntil(r.now() + r.goneLimitBlocked + time.Second)
		return
	}
	connected := !r.isSplit(true)
	var sent []int // at each second of agreement
	for time.Duration(len(sent)-1)*time.Second < r.aftermath {
		r.observeUntil(r.now() + time.Second)
		problem := r.difference(r.living(), r.living()...)
		if problem == "" {
			n, _ := r.net.counts()
			sent = append(sent, n)
			continue
		}
		sent = sent[:0]
		since := r.healed
		for _, p := range r.processes {
			if len(p.delayed) > 0 {
				since = max(since, min(p.delayed[len(p.delayed)-1].to, r.healed+r.returnLimit))
			}
		}
		if r.now() > since+r.agreeLimit {
			r.disagreement = fmt.Sprintf("%v after the last step, %s", round(r.now()-r.healed), problem)
			if living := r.living(); connected && slices.ContainsFunc(living, func(p *process) bool { return len(p.node.Members()) < len(living) }) {
				r.apart = problem
			}
			return
		}
	}
	if n := len(r.living()); n > 1 { // a single one is isolated, and keeps searching
		last, seconds := len(sent)-1, int(idleTime/time.Second)
		r.idleRate = float64(sent[last]-sent[last-seconds]) / float64(seconds*n)
		if r.idleRate > r.idleLimit {
			r.observeUntil(r.now() + idleCycle - idleTime)
			all, _ := r.net.counts()
			r.idleRate = float64(all-sent[last-seconds]) / idleCycle.Seconds() / float64(n)
		}
	}
}

// difference returns one difference between the view of an observer and the
// processes that it should list, or "".
func (r *run) difference(living []*process, observers ...*process) string {
	truth := make(map[string]swim.Member, len(living))
	for _, p := range living {
		truth[p.name] = swim.Member{Name: p.name, Addr: p.socket.host.addr, State: swim.Alive, Epoch: p.node.Local().Epoch, Meta: r.lastMeta(p)}
		if len(living) == 1 && p.socket.chosen != "" { // no member tells it of its mistake
			return ""
		}
	}
	for _, p := range observers {
		listed := 0
		for m := range p.node.All() {
			if want, ok := truth[m.Name]; !ok {
				return fmt.Sprintf("%v lists %s, which is gone, as %v", p, m.Name, m.State)
			} else if m != want {
				return fmt.Sprintf("%v lists %.20v, want %.20v", p, m, want)
			}
			listed++
		}
		if listed < len(living) {
			return fmt.Sprintf("%v lists %d of %d members", p, listed, len(living))
		}
	}
	return ""
}

func (r *run) lastMeta(p *process) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range slices.Backward(r.calls) {
		if c.by == p.record && c.method == "SetMeta" && c.err == nil {
			return c.meta()
		}
	}
	return ""
}

// closeTime is the time after Close in which goroutines may end. That of
// Node.Events may wait for 10 s.
const closeTime = 11 * time.Second

// shutDown closes all nodes, and records the goroutines and streams that
// remain.
func (r *run) shutDown(goroutinesBefore int) {
	for _, p := range r.living() {
		r.background.Go(func() { r.close(p) })
	}
	time.Sleep(closeTime)
	synctest.Wait()
	if _, open := r.net.counts(); open > 0 {
		r.leftOver = append(r.leftOver, fmt.Sprint(open, " open streams"))
	}
	if countGoroutines() != goroutinesBefore {
		r.leftOver = append(r.leftOver, bubbleGoroutines()...)
	}
}

// countGoroutines is much cheaper than bubbleGoroutines, but also counts those
// outside of the bubble.
func countGoroutines() int {
	runtime.Gosched() // those of the last run may be about to end
	return runtime.NumGoroutine()
}

var bubbleName = regexp.MustCompile(`synctest bubble \d+\b`)

// bubbleGoroutines returns the stacks of the goroutines that this run started.
func bubbleGoroutines() (stacks []string) {
	buf := make([]byte, 1<<20)
	all := strings.Split(string(buf[:runtime.Stack(buf, true)]), "\n\n")
	bubble := bubbleName.FindString(all[0])
	for _, stack := range all[1:] {
		if bubbleName.FindString(stack) == bubble && !strings.Contains(stack, "synctest.Run(") && !strings.Contains(stack, "testingSynctestTest(") {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}
