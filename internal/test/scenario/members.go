package scenario

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// majorityEnds judges each side by itself: a node cannot know whether the
// members that it does not reach have a majority. Names count, not places,
// since a process under a new name is one more member. So the size has to
// include the members that were replaced within majorityLimit.
func majorityEnds(h *history) string {
	names := make(map[time.Duration][]int) // the number on the side of each process
	for _, p := range h.processes {
		for _, t := range p.majority {
			if names[t] == nil {
				names[t] = h.namesInContact(t-h.majorityLimit, t)
			}
			if n := names[t][p.id]; n <= h.size/2 && n+h.resumed(p, t)+h.queued(p, t)+h.stalled(p, t) <= h.size/2 {
				return fmt.Sprintf("at %v, Majority(%d) is true on %v, whose side has had %d members for %v", round(t), h.size, p, n, h.majorityLimit)
			}
		}
	}
	return ""
}

// resumed returns the number of other processes whose pause has ended in the
// last majorityLimit. They answer requests that reached their hosts before a
// cut.
func (h *history) resumed(p *record, t time.Duration) (n int) {
	for _, q := range h.processes {
		if q != p && slices.ContainsFunc(q.pauses, func(s span) bool { return s.to <= t && t-s.to < h.majorityLimit && h.reached(p, q, s.to) }) {
			n++
		}
	}
	return n
}

// queued returns the number of processes that were in contact only with the host
// of p in the last majorityLimit: it accepted their streams while p was paused.
func (h *history) queued(p *record, t time.Duration) (n int) {
	from := t - h.majorityLimit
	sides := h.sidesDuring(from, t)
	for _, q := range h.processes {
		cut := func(ph *phase) bool { return !slices.Contains(ph.up, q) || h.quality(ph, p.place, q.place) == apart }
		during := func(s span) bool { return s.to > from && s.to <= t && !h.always(max(s.from, from), s.to, cut) }
		if !sides.same(p, q) && slices.ContainsFunc(p.pauses, during) {
			n++
		}
	}
	return n
}

// stalled returns the number of processes on other sides whose streams to p have
// passed again in the last majorityLimit. They bring the answers to requests
// that passed while only the way back was cut, also if their writer is paused now.
func (h *history) stalled(p *record, t time.Duration) (n int) {
	from := t - h.majorityLimit
	sides, phases := h.sidesDuring(from, t), h.during(from, t)
	for _, q := range h.processes {
		shut := func(ph *phase) bool { l := ph.links[p.place][q.place]; return l.noPackets && l.noStreams }
		for i, ph := range phases[1:] {
			reopens := phases[i].links[q.place][p.place].noStreams && !ph.links[q.place][p.place].noStreams
			if reopens && !sides.same(p, q) && q.life.has(ph.at) && !h.always(ph.at-answerPeriods*h.period, ph.at, shut) {
				n++
				break
			}
		}
	}
	return n
}

// answerPeriods is the age of a request up to which its response is an answer.
const answerPeriods = 5

// reached reports whether the link between two processes was not cut all the
// time shortly before t.
func (h *history) reached(p, q *record, t time.Duration) bool {
	return !h.always(t-max(pauseGrace, answerPeriods*h.period), t, func(ph *phase) bool { return h.quality(ph, p.place, q.place) == apart })
}

// namesInContact returns, by id, the number of names on the side of each
// process.
func (h *history) namesInContact(from, to time.Duration) []int {
	sides, counts := h.sidesDuring(from, to), make([]int, len(h.processes))
	for i, p := range h.processes {
		if !slices.ContainsFunc(h.processes[:i], func(q *record) bool { return q.place == p.place && q.name == p.name && sides.same(p, q) }) {
			counts[sides.of(p)]++
		}
	}
	for _, p := range h.processes {
		counts[p.id] = counts[sides.of(p)]
	}
	return counts
}

func majorityReturns(h *history) string {
	for _, p := range h.processes {
		if h.settled() && p.survived() && len(p.members) > h.size/2 && !p.hasMajority {
			return fmt.Sprintf("in the end, Majority(%d) is false on %v, which lists %d members", h.size, p, len(p.members))
		}
	}
	return ""
}

// failuresOfLiving yields each event that reports a process that lived as failed
// or dismissed, with the process that received it.
func (h *history) failuresOfLiving() iter.Seq2[*record, *event] {
	return func(yield func(*record, *event) bool) {
		for _, p := range h.processes {
			for i := range p.events {
				if e := &p.events[i]; p.failsLiving(e) && !yield(p, e) {
					return
				}
			}
		}
	}
}

func (p *record) failsLiving(e *event) bool {
	return (e.Kind == swim.EventFailed || isDismissal(e.Reason)) && e.about != nil && e.about.life.has(e.at) && p.life.has(e.at)
}

func describeFailure(p *record, e *event) string {
	return fmt.Sprintf("at %v, %v reports %v as failed (%q, by %q)", round(e.at), p, e.about, e.Reason, e.By)
}

// noFalseFailure holds over a good link whatever other members say.
func noFalseFailure(h *history) string {
	for p, e := range h.failuresOfLiving() {
		q, from := e.about, e.at-h.aftermath
		if overlaps(q.pauses, from, e.at) || overlaps(q.delayed, from, e.at) || e.Restarted && e.at >= h.nameShared(q).from {
			continue
		}
		if p.wrong.has(e.at) && p.isolated(e.at) && e.Member.Addr == wrongAddr(q.place) {
			continue
		}
		if h.always(from, e.at, func(ph *phase) bool { return h.quality(ph, p.place, q.place) == good }) {
			return describeFailure(p, e) + " over a good link"
		}
		if h.calm(e.at, e.at, usable) {
			return describeFailure(p, e) + " although all links are usable"
		}
	}
	return ""
}

// pauseIsNoFailure counts pauses that are less than a period apart as one.
func pauseIsNoFailure(h *history) string {
	for p, e := range h.failuresOfLiving() {
		q, from := e.about, e.at-h.aftermath
		longest := h.longestPause(q.pauses, from, e.at)
		if longest == 0 || longest > h.pauseLimit || overlaps(q.delayed, from, e.at) {
			continue
		}
		if h.always(from, e.at, func(ph *phase) bool {
			return h.quality(ph, p.place, q.place) == good &&
				!slices.ContainsFunc(ph.up, func(other *record) bool { return h.quality(ph, other.place, q.place) < good })
		}) {
			return fmt.Sprintf("%s because of a pause of %v", describeFailure(p, e), round(longest))
		}
	}
	return ""
}

// longestPause returns the longest pause that overlaps a time. Pauses with less
// than a period between them count as one.
func (h *history) longestPause(pauses []span, from, to time.Duration) (longest time.Duration) {
	var joined span
	for i, s := range pauses {
		if i == 0 || s.from-joined.to >= h.period {
			joined.from = s.from
		}
		if joined.to = s.to; s.from <= to && from <= s.to {
			longest = max(longest, joined.to-joined.from)
		}
	}
	return longest
}

// goneIsDropped holds whether or not the member calls SetMeta. The time starts
// again when the node first learns of the member, resumes from a pause, gets the
// member's late answers, or its side gains a process.
func goneIsDropped(h *history) string {
	listings := make(map[[2]int][]span)
	for t := time.Duration(0); t < h.end; t += h.period {
		for _, limit := range []time.Duration{h.goneLimit, h.goneLimitBlocked} {
			from := t - limit
			if limit == h.goneLimit && !h.always(from, t, func(ph *phase) bool { return ph.quality == good && len(ph.up) > 1 }) {
				continue
			}
			sides := h.sidesDuring(from, t)
			for _, p := range h.processes {
				if !p.runs(from, t) || overlaps(p.pauses, from, t) || p.rejected && overlaps(p.delayed, from, t) {
					continue
				}
				relays := func(q *record) bool {
					excluded := (q.rejected || t >= h.nameShared(q).from) && overlaps(q.delayed, from, t)
					return q != p && sides.same(p, q) && p.knew(q, from) && !q.wrong.has(from) && !excluded
				}
				lost := p.wrong.has(t) && p.isolated(t)
				if limit == h.goneLimit && (lost || !slices.ContainsFunc(h.processes, relays)) {
					continue
				}
				for _, q := range h.processes {
					if sides.same(p, q) {
						continue
					}
					pair := [2]int{p.id, q.id}
					spans, ok := listings[pair]
					if !ok {
						spans = p.listings(q)
						listings[pair] = spans
					}
					if slices.ContainsFunc(spans, func(s span) bool { return s.has(t) }) && spans[0].from <= from &&
						!h.sideGrew(p, from, t) && !h.answersLate(p, q, from, t) {
						return fmt.Sprintf("at %v, %v lists %v, with which its side has had no contact for %v", t, p, q, limit)
					}
				}
			}
		}
	}
	return ""
}

// aloneIsKnown checks the bounds for a node without contact to any other one.
// In a pair, the time begins with the last message that can have arrived.
func aloneIsKnown(h *history) string {
	for _, ph := range h.phases {
		pairLimit := h.pairLimitSlow
		if h.calm(ph.at-1, ph.at-1, good) {
			pairLimit = h.pairLimit
		}
		for _, p := range ph.up {
			alone := func(ph *phase) bool {
				return !slices.ContainsFunc(ph.up, func(q *record) bool { return q != p && ph.sides.same(p, q) })
			}
			unheard := func(ph *phase) bool {
				return !slices.ContainsFunc(ph.up, func(q *record) bool {
					l := ph.links[q.place][p.place]
					return q != p && (!l.noPackets || !l.noStreams)
				})
			}
			if q := h.keeps(p, ph.at, h.aloneLimit, alone); q != nil {
				return fmt.Sprintf("at %v, %v lists %v, and has been alone for %v", round(ph.at+h.aloneLimit), p, q, h.aloneLimit)
			}
			if q := h.keeps(p, ph.at, pairLimit, unheard); q != nil && h.isPair(p, q, ph.at+pairLimit) {
				return fmt.Sprintf("at %v, %v lists its only peer %v, which has been silent for %v", round(ph.at+pairLimit), p, q, pairLimit)
			}
		}
	}
	return ""
}

// keeps returns a process that p has listed throughout a time in which p was up
// and all phases met a condition, or nil.
func (h *history) keeps(p *record, from, limit time.Duration, condition func(*phase) bool) *record {
	to := from + limit
	if to > h.end || !p.runs(from, to) || overlaps(p.pauses, from, to) || !h.always(from, to, condition) ||
		h.reopens(p, from, to) || slices.ContainsFunc(h.processes, func(q *record) bool { return h.answersLate(p, q, from, to) }) {
		return nil
	}
	for _, q := range h.processes {
		if q != p && slices.ContainsFunc(p.listings(q), func(s span) bool { return s.has(from) && s.has(to) }) {
			return q
		}
	}
	return nil
}

// reopens reports whether streams to p pass again during a time. They then bring
// data that has waited, also of a process that has paused or ended since.
func (h *history) reopens(p *record, from, to time.Duration) bool {
	phases := h.during(from, to)
	for i, ph := range phases[1:] {
		for place := range ph.links {
			if phases[i].links[place][p.place].noStreams && !ph.links[place][p.place].noStreams {
				return true
			}
		}
	}
	return false
}

// answersLate reports whether q resumes during a time, and can then answer what p
// sent to it in the pause.
func (h *history) answersLate(p, q *record, from, to time.Duration) bool {
	shut := func(a, b *record) func(*phase) bool {
		return func(ph *phase) bool { l := ph.links[a.place][b.place]; return l.noPackets && l.noStreams }
	}
	return slices.ContainsFunc(q.pauses, func(s span) bool {
		return s.to > from && s.to <= to && !h.always(s.from, s.to, shut(p, q)) && !h.always(s.to, s.to, shut(q, p))
	})
}

// isPair reports whether no process with a third name has started by a time.
func (h *history) isPair(p, q *record, t time.Duration) bool {
	return !slices.ContainsFunc(h.processes, func(third *record) bool {
		return third.life.from <= t && third.name != p.name && third.name != q.name
	})
}

// sideGrew reports whether p came into contact with a process during a time.
// That one can bring old news, and ends an isolation in which p could not
// judge.
func (h *history) sideGrew(p *record, from, to time.Duration) bool {
	phases := h.during(from, to)
	for i, ph := range phases[1:] {
		if slices.ContainsFunc(ph.up, func(q *record) bool { return ph.sides.same(p, q) && !phases[i].sides.same(p, q) }) {
			return true
		}
	}
	return false
}

// leaveIsNoFailure covers the members that the leaving node knew.
func leaveIsNoFailure(h *history) string {
	for _, c := range h.callsOf("Leave") {
		for _, p := range h.processes {
			for i := range p.events {
				e := &p.events[i]
				if e.Kind != swim.EventFailed || e.about != c.by || e.at < c.from || e.Restarted || c.err != nil {
					continue
				}
				if p.life.has(e.at) && c.by.knew(p, c.from) && h.calm(c.from, e.at, good) && !h.someEnded(c.from-h.aftermath, e.at, "Leave") {
					return fmt.Sprintf("%s, although the %v returned nil", describeFailure(p, e), c)
				}
			}
		}
	}
	return ""
}

// someEnded reports whether a process ended during a time, other than by a call
// of the given method.
func (h *history) someEnded(from, to time.Duration, except string) bool {
	return slices.ContainsFunc(h.processes, func(p *record) bool {
		return from <= p.life.to && p.life.to <= to &&
			!slices.ContainsFunc(h.calls, func(c *call) bool { return c.by == p && c.method == except && c.err == nil })
	})
}

// failureIsTold requires that both processes run to the end. One event stands
// for the reports of the next aftermath, or of a delayed return.
func failureIsTold(h *history) string {
	for p, e := range h.failuresOfLiving() {
		q := e.about
		if !h.settled() || !p.survived() || !q.survived() || p.isolated(e.at) || overlaps(q.delayed, e.at-h.aftermath, e.at) ||
			h.healed-e.at > forgetAfter || e.at < h.nameShared(p).to || e.at < h.nameShared(q).to || e.Restarted && e.at >= h.nameShared(q).from {
			continue
		}
		// Another member may have told it of the same verdict before p learned of that.
		if !slices.ContainsFunc(q.events, func(told event) bool {
			return told.Kind == swim.EventDeclaredFailed && told.at >= e.at-h.aftermath
		}) {
			return fmt.Sprintf("%s, and %v receives no EventDeclaredFailed", describeFailure(p, e), q)
		}
	}
	return ""
}

// isolated reports whether p was isolated at a time, by its own events.
func (p *record) isolated(t time.Duration) (is bool) {
	for i := range p.events {
		if e := &p.events[i]; e.Kind == swim.EventIsolated && e.at <= t || e.Kind == swim.EventReconnected && e.at < t {
			is = e.Kind == swim.EventIsolated
		}
	}
	return is
}

// metadataSpreads holds with the default MemberSelector, which also sends news
// round the ring.
func metadataSpreads(h *history) string {
	for _, c := range h.callsOf("SetMeta") {
		by, meta := c.from+h.metaLimit, c.meta()
		if c.err != nil || !h.calm(c.from, by, good) || h.someEnded(c.from-h.aftermath, by, "") {
			continue
		}
		for _, p := range h.processes {
			if together(p, c.by, c.from, by) &&
				!slices.ContainsFunc(p.events, func(e event) bool { return e.about == c.by && e.at <= by && e.Member.Meta >= meta }) {
				return fmt.Sprintf("%v does not see the %v within %v", p, c, h.metaLimit)
			}
		}
	}
	return ""
}

func eventsAddUp(h *history) string {
	for _, p := range h.processes {
		for reader, events := range [][]event{p.events, p.callbacks} {
			if problem := p.addUp(events, h.end); problem != "" {
				return fmt.Sprintf("%s of %v: %s", []string{"Events", "the Delegate"}[reader], p, problem)
			}
		}
	}
	return ""
}

func (p *record) addUp(events []event, end time.Duration) string {
	view := make(map[string]swim.Member)
	for _, e := range events {
		if e.Kind >= swim.EventIsolated || e.at > end {
			continue
		}
		if _, listed := view[e.Member.Name]; listed == (e.Kind == swim.EventJoined) {
			return fmt.Sprintf("at %v, %q for %s, which is listed: %v", round(e.at), e.Kind, e.Member.Name, listed)
		}
		if view[e.Member.Name] = e.Member; e.Kind == swim.EventFailed || e.Kind == swim.EventLeft {
			delete(view, e.Member.Name)
		}
	}
	if !p.survived() {
		return ""
	}
	for _, m := range p.members {
		if own, listed := view[m.Name]; listed && m.Name == p.name {
			m.Epoch = own.Epoch // a node has no event for its own next epoch
		}
		if view[m.Name] != m {
			return fmt.Sprintf("they add up to %.20v, and Members has %.20v", view[m.Name], m)
		}
	}
	if len(view) != len(p.members) {
		return fmt.Sprintf("they add up to %d members, and Members has %d", len(view), len(p.members))
	}
	return ""
}
