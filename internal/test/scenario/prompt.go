package scenario

import (
	"fmt"
	"slices"
	"time"
)

// This file has the promises that count round trips.

// unhindered reports whether the caller, p and their link had no fault until a
// time. The faults of other members and links count only if receivers take
// turns, since a silent member then holds a stream that others wait for.
func (h *history) unhindered(c *call, p *record, by time.Duration) bool {
	from := c.from - h.aftermath
	if h.takesTurns && (!h.calm(c.from, by, good) || h.someEnded(from, by, "") || h.someSlow(from, by)) {
		return false
	}
	for _, q := range []*record{c.by, p} {
		if overlaps(slices.Concat(q.pauses, q.delayed), from, by) || !q.listens(c, by) {
			return false
		}
	}
	return by <= h.end && h.always(from, by, func(ph *phase) bool { return h.quality(ph, c.by.place, p.place) == good })
}

// someSlow reports whether a process had slow callbacks during a time.
func (h *history) someSlow(from, to time.Duration) bool {
	return slices.ContainsFunc(h.processes, func(p *record) bool { return overlaps(p.slow, from, to) })
}

func sendIsPrompt(h *history) string {
	for _, c := range h.callsOf("Send") {
		by := c.from + h.promptLimit
		if c.span.to > by && h.unhindered(c, c.to, by) {
			return fmt.Sprintf("the %v to %v takes %v, want at most %v", c, c.to, c.span.to-c.from, h.promptLimit)
		}
	}
	return ""
}

// sendKeepsConnection takes a message of more than one round trip as the sign
// of a new connection.
func sendKeepsConnection(h *history) string {
	if h.takesTurns {
		return ""
	}
	opened := make(map[[2]*record]*call)
	for _, c := range h.callsOf("Send") {
		took := c.span.to - c.from
		if took <= h.roundTrip || !h.unhindered(c, c.to, c.span.to) || h.fillsWindows(c.by, c.span.to) {
			continue
		}
		pair := [2]*record{c.by, c.to}
		first := opened[pair]
		if first == nil || c.from > first.span.to+keepTime {
			opened[pair] = c
		} else if c.from >= first.span.to {
			return fmt.Sprintf("the %v to %v takes %v, want at most %v after the %v", c, c.to, took, h.roundTrip, first)
		}
	}
	return ""
}

// fillsWindows reports whether p has published so much by a time that the pages of
// its table can fill the window of a stream in memory, 64 KiB.
func (h *history) fillsWindows(p *record, t time.Duration) bool {
	return slices.ContainsFunc(h.calls, func(c *call) bool { return c.by == p && c.method == "Publish" && c.bytes > 32<<10 && c.from <= t })
}

// answerIsPrompt leaves out the way of the question, which is a broadcast.
func answerIsPrompt(h *history) string {
	for _, p := range h.processes {
		for _, question := range p.questions {
			c, by := question.call, question.at+h.promptLimit
			i := slices.IndexFunc(c.answers, func(a answer) bool { return a.From.Name == p.name })
			if i >= 0 && c.answers[i].at > by && h.unhindered(c, p, by) {
				return fmt.Sprintf("the answer of %v to the %v takes %v, want at most %v", p, c, c.answers[i].at-question.at, h.promptLimit)
			}
		}
	}
	return ""
}
