package scenario

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/query"
)

// never is the end of a span that has not ended.
const never = time.Duration(math.MaxInt64 / 2)

// span is a time in a run. All times count from the first step; the cluster
// forms at negative ones.
type span struct{ from, to time.Duration }

func (s span) has(t time.Duration) bool { return s.from <= t && t < s.to }

func overlaps(spans []span, from, to time.Duration) bool {
	return slices.ContainsFunc(spans, func(s span) bool { return s.from <= to && from <= s.to })
}

// history is the record of a run.
type history struct {
	bounds
	size      int // for Node.Majority
	phases    []*phase
	processes []*record
	calls     []*call

	unmet  string                  // the first expect or await step that failed
	waited map[*step]time.Duration // in each await step

	stepped      time.Duration // the last time that the clock of a process stepped forward
	healed       time.Duration // the end of the last step
	split        bool          // some processes had no address of the others then
	apart        string        // a process lacked another one for too long, although snapshots or seeds connected all
	disagreement string        // a difference between the views that outlasted its bound
	idleRate     float64       // packets, dials and writes per second and process
	end          time.Duration // of the observations
	leftOver     []string      // goroutines and streams after all nodes were closed
}

// record has the life of one process, and all that its user saw.
type record struct {
	seeds    []string
	id       int // its index in history.processes
	place    int
	name     string
	epoch    uint64    // the last one
	epochs   []uint64  // it takes another one if its clock is behind that of a predecessor
	known    []*record // those that ran at its start, and were in its seeds or snapshot
	life     span      // until it crashed or began to leave
	pauses   []span
	slow     []span
	wrong    span   // in which it announced a wrong address
	delayed  []span // in which Stats.Delayed may have been true, or it was unfit
	rejected bool   // by a step of the plan, at some time

	events    []event // from Node.Events, without delay
	callbacks []event // from the Delegate
	majority  []time.Duration
	heard     []receipt // broadcasts
	missed    map[*record]int
	messages  []receipt
	questions []receipt // without from
	published

	// At the end, if it still ran:
	members     []swim.Member
	missing     []swim.Peer // failed or dismissed
	hasMajority bool
}

type event struct {
	swim.Event
	at    time.Duration
	about *record // nil if no process has the member's name and epoch
}

// receipt is the delivery of the payload of a call.
type receipt struct {
	*call
	at   time.Duration
	from *record
}

// call is a call of a method of a node.
type call struct {
	span
	id      int // its index in history.calls
	method  string
	by      *record
	to      *record // of Send
	after   *call   // the Send that returned before this one began
	bytes   int
	err     error
	answers []answer
	leap    time.Duration // by which the caller's clock stepped forward meanwhile
}

// answer is a result of Ask, with the time of its arrival.
type answer struct {
	query.Answer
	at time.Duration
}

// phase is a time without a change of the links or the processes.
type phase struct {
	at     time.Duration
	links  links
	up     []*record // neither paused nor closed
	paused bool      // some process is

	// Set by prepare:
	sides   sides
	quality quality // of the worst link between the processes that are up
}

// quality rates both directions between two places.
type quality int

const (
	// apart places cannot answer each other.
	apart quality = iota
	// poor links carry some requests and their responses.
	poor
	// usable links lose nothing over streams or nothing in packets, and are fast.
	usable
	// good links have no fault.
	good
)

func (h *history) quality(ph *phase, a, b int) quality {
	there, back := ph.links[a][b], ph.links[b][a]
	streams, packets := !there.noStreams && !back.noStreams, !there.noPackets && !back.noPackets
	switch {
	case there == link{} && back == link{}:
		return good
	case !streams && !packets:
		return apart
	case there.delay <= h.usableDelay && (streams || there.loss == 0 && there.mtu == 0):
		return usable
	}
	return poor
}

// sides divides processes, by id, into groups without contact between them.
type sides []int

func (s sides) of(p *record) int {
	i := p.id
	for s[i] != i {
		i = s[i]
	}
	s[p.id] = i
	return i
}

func (s sides) join(p, q *record) { s[s.of(p)] = s.of(q) }

func (s sides) same(p, q *record) bool { return s.of(p) == s.of(q) }

// prepare derives the sides and the quality of each phase.
func (h *history) prepare() {
	for _, ph := range h.phases {
		ph.sides, ph.quality = sequence(len(h.processes)), good
		for i, p := range ph.up {
			for _, q := range ph.up[:i] {
				link := h.quality(ph, p.place, q.place)
				if ph.quality = min(ph.quality, link); link > apart {
					ph.sides.join(p, q)
				}
			}
		}
	}
}

// during returns the phases that overlap a time.
func (h *history) during(from, to time.Duration) []*phase {
	after := func(t time.Duration) int {
		return sort.Search(len(h.phases), func(i int) bool { return h.phases[i].at > t })
	}
	return h.phases[max(after(from)-1, 0):after(to)]
}

// sidesDuring puts processes on one side if they were in contact at any moment
// of a time, also through others.
func (h *history) sidesDuring(from, to time.Duration) sides {
	all := sides(sequence(len(h.processes)))
	for _, ph := range h.during(from, to) {
		for _, p := range ph.up {
			all.join(p, h.processes[ph.sides.of(p)])
		}
	}
	return all
}

// always reports whether ok holds for all phases of a time.
func (h *history) always(from, to time.Duration, ok func(*phase) bool) bool {
	return !slices.ContainsFunc(h.during(from, to), func(ph *phase) bool { return !ok(ph) })
}

// calm reports whether, in a time and the aftermath before it, all links had
// the given quality, and no process was paused or delayed its return.
func (h *history) calm(from, to time.Duration, least quality) bool {
	from -= h.aftermath
	return to <= h.end && h.always(from, to, func(ph *phase) bool { return ph.quality >= least && !ph.paused }) &&
		!slices.ContainsFunc(h.processes, func(p *record) bool { return overlaps(p.delayed, from, to) })
}

// settled reports whether the processes that ran to the end have found each
// other.
func (h *history) settled() bool { return !h.split && h.disagreement == "" }

func (p *record) String() string { return p.name }

func (p *record) survived() bool { return p.life.to == never }

// runs reports whether p lived throughout a time.
func (p *record) runs(from, to time.Duration) bool { return p.life.from <= from && to < p.life.to }

// listings returns the times at which the events of p listed q.
func (p *record) listings(q *record) (spans []span) {
	for i := range p.events {
		switch e := &p.events[i]; {
		case e.Member.Name != q.name:
		case e.Kind == swim.EventJoined && e.about == q:
			spans = append(spans, span{e.at, never})
		case (e.Kind == swim.EventFailed || e.Kind == swim.EventLeft) && len(spans) > 0: // perhaps of its successor, if changes were merged
			spans[len(spans)-1].to = min(spans[len(spans)-1].to, e.at)
		}
	}
	return spans
}

// knew reports whether p had listed q before a time.
func (p *record) knew(q *record, t time.Duration) bool {
	spans := p.listings(q)
	return len(spans) > 0 && spans[0].from < t
}

// together reports whether two processes ran and listed each other throughout
// a time.
func together(p, q *record, from, to time.Duration) bool {
	covers := func(s span) bool { return s.from < from && to < s.to }
	return p.runs(from, to) && q.runs(from, to) &&
		slices.ContainsFunc(p.listings(q), covers) && slices.ContainsFunc(q.listings(p), covers)
}
