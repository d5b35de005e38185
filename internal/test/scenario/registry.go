package scenario

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/registry"
)

// eachReading returns the first problem with a copy of a table.
func (h *history) eachReading(problem func(owner string, r reading) string) string {
	for _, p := range h.processes {
		for owner, readings := range p.readings {
			for _, r := range readings {
				if text := problem(owner, r); text != "" {
					return fmt.Sprintf("at %v, the copy that %v has of %s %s", round(r.at), p, owner, text)
				}
			}
		}
	}
	return ""
}

func registryOneWriter(h *history) string {
	return h.eachReading(func(owner string, r reading) string {
		for key, c := range r.table {
			if c.method != "Publish" || c.by.name != owner {
				return fmt.Sprintf("has %s from the %v", key, c)
			}
		}
		return ""
	})
}

func registryLifetime(h *history) string {
	return h.eachReading(func(_ string, r reading) string {
		if r.unlisted {
			return "is from a process that it does not list"
		}
		return ""
	})
}

func registryIsLocal(h *history) string {
	for _, p := range h.processes {
		for _, w := range p.writes {
			if w.span.to != w.from || !maps.Equal(w.read, w.model) {
				return fmt.Sprintf("the %v takes %v, and its node reads %d entries, which differ", w.call, w.span.to-w.from, len(w.read))
			}
		}
	}
	return ""
}

// stateOf returns the process whose table t is, and the first of its states from
// a number on that equals t, or -1.
func stateOf(t table, from map[*record]int) (*record, int) {
	if t[firstKey] == nil {
		return nil, -1
	}
	q := t[firstKey].by
	i := slices.IndexFunc(q.states[min(from[q], len(q.states)):], func(state table) bool { return maps.Equal(state, t) })
	if i < 0 {
		return q, -1
	}
	return q, from[q] + i
}

func registryInOrder(h *history) string {
	for _, p := range h.processes {
		for owner, readings := range p.readings {
			reached := make(map[*record]int)
			var last *record
			for i, r := range readings {
				if len(r.table) == 0 {
					if p.limit == defaultBytes && p.lists(last, readings[i-1].at, r.at) {
						return fmt.Sprintf("%v drops its copy of %s at %v, and lists that member", p, owner, round(r.at))
					}
					continue
				}
				q, state := stateOf(r.table, reached)
				if state < 0 || last != nil && q.id < last.id {
					return fmt.Sprintf("at %v, the copy that %v has of %s is no state of that table, or an earlier one", round(r.at), p, owner)
				}
				reached[q], last = state, q
			}
		}
	}
	return ""
}

// lists reports whether p listed q throughout a time.
func (p *record) lists(q *record, from, to time.Duration) bool {
	return slices.ContainsFunc(p.listings(q), func(s span) bool { return s.from <= from && to < s.to })
}

func registryReturns(h *history) string {
	limit := 2 * h.deliveryLimit
	for _, p := range h.processes {
		for _, q := range h.processes {
			if p == q || p.limit != defaultBytes {
				continue
			}
			for _, s := range p.listings(q) {
				from := max(s.from, 0)
				by := from + limit
				if by > h.end || !together(p, q, from+limit/10, by) || overlaps(slices.Concat(p.slow, q.slow, p.delayed, q.delayed), from, by) ||
					!h.always(from, by, func(ph *phase) bool { return ph.quality == good && !ph.paused }) {
					continue
				}
				if t := p.copyAt(q.name, by); t[firstKey] == nil || t[firstKey].by != q {
					return fmt.Sprintf("%v lists %v from %v on, and lacks its table %v later", p, q, round(s.from), limit)
				}
			}
		}
	}
	return ""
}

// copyAt returns the copy of a table that p had at a time.
func (p *record) copyAt(owner string, at time.Duration) (t table) {
	for _, r := range p.readings[owner] {
		if r.at <= at {
			t = r.table
		}
	}
	return t
}

// lastCopies returns the first problem of a process that ran to the end, given
// the running owners of which it had no copy.
func (h *history) lastCopies(problem func(p *record, missing []*record) string) string {
	for _, p := range h.processes {
		if !h.settled() || !p.survived() || p.limit == 0 {
			continue
		}
		missing := slices.DeleteFunc(slices.Clone(h.processes), func(q *record) bool { return !q.survived() || len(p.copyAt(q.name, h.end)) > 0 })
		if text := problem(p, missing); text != "" {
			return text
		}
	}
	return ""
}

func registryConverges(h *history) string {
	return h.lastCopies(func(p *record, missing []*record) string {
		for _, q := range h.processes {
			want := q.states[len(q.states)-1]
			if !q.survived() || slices.Contains(missing, q) && p.stats.Bytes+want.bytes() > p.limit {
				continue
			}
			if got := p.copyAt(q.name, h.end); !maps.Equal(got, want) {
				return fmt.Sprintf("in the end, the copy that %v has of %v differs: %d entries, want %d; %+v", p, q, len(got), len(want), p.stats)
			}
		}
		return ""
	})
}

func registryChanges(h *history) string {
	for _, p := range h.processes {
		told := make(map[registry.Entry]string)
		for _, c := range p.changes {
			id := registry.Entry{Owner: c.Owner, Key: c.Key}
			if value, known := told[id]; c.Removed != (known && value == c.Value) {
				return fmt.Sprintf("%v is told of a change of %s at %q that does not follow from the earlier ones", p, c.Key, c.Owner)
			}
			if told[id] = c.Value; c.Removed {
				delete(told, id)
			}
		}
		if p.survived() && h.settled() && (len(told) != len(p.entries) || slices.ContainsFunc(p.entries, func(e registry.Entry) bool {
			return told[registry.Entry{Owner: e.Owner, Key: e.Key}] != e.Value
		})) {
			return fmt.Sprintf("the changes at %v add up to %d entries, which differ from its %d", p, len(told), len(p.entries))
		}
	}
	return ""
}

func registryReady(h *history) string {
	for _, p := range h.processes {
		for _, c := range p.readies {
			for _, q := range h.processes {
				if c.err == nil && c.span.to <= h.end && p.limit == defaultBytes && p.lists(q, c.from-1, c.span.to) && len(c.owners[q.name]) == 0 {
					return fmt.Sprintf("the %v returns nil without the table of %v", c.call, q)
				}
			}
		}
	}
	return ""
}

func registryIsBounded(h *history) string {
	for _, p := range h.processes {
		if p.mostBytes > p.limit {
			return fmt.Sprintf("the tables at %v take %d bytes, want at most %d", p, p.mostBytes, p.limit)
		}
		for _, w := range p.writes {
			if _, tooLarge := errors.AsType[*swim.SizeError](w.err); w.fits && w.err != nil || !w.fits && !tooLarge {
				return fmt.Sprintf("the %v returns %v; it fits: %v", w.call, w.err, w.fits)
			}
		}
	}
	return h.lastCopies(func(p *record, missing []*record) string {
		if p.stats.Behind != len(missing) || p.stats.Dropped > 0 {
			return fmt.Sprintf("in the end, %v lacks the tables of %v, and has %+v", p, missing, p.stats)
		}
		return ""
	})
}
