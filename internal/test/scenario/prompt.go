package scenario

import (
	"fmt"
	"slices"
	"time"
)

// This file has the promises that count round trips.

// unhindered reports whether the caller, p and their link had no fault until a
// time. The faults of other members and links excuse nothing.
func (h *history) unhindered(c *call, p *record, by time.Duration) bool {
	from := c.from - h.aftermath
	for _, q := range []*record{c.by, p} {
		if overlaps(slices.Concat(q.pauses, q.delayed), from, by) || !q.listens(c, by) {
			return false
		}
	}
	return by <= h.end && h.always(from, by, func(ph *phase) bool { return h.quality(ph, c.by.place, p.place) == good })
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
