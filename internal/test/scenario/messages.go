package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// smallPayload is the maximum size of a payload that needs no stream.
const smallPayload = 200

// callLimits has the maximum duration of each call with a ctx that does not
// end.
var callLimits = map[string]time.Duration{
	"Send": 30 * time.Second, "Ask": 15 * time.Second, "Leave": 5 * time.Second, "Close": time.Second,
	"SetMeta": time.Second, "Broadcast": time.Second, "Dismiss": time.Second,
	"Join": time.Minute, "Ready": 10 * time.Second, "Registry.Ready": 10 * time.Second, // Ready has a ctx that ends then
}

// index returns the position of the first receipt of a call, or -1.
func index(receipts []receipt, c *call) int {
	return slices.IndexFunc(receipts, func(r receipt) bool { return r.call == c })
}

func broadcastOnceInOrder(h *history) string {
	for _, p := range h.processes {
		last := make(map[*record]*call)
		for _, r := range p.heard {
			if r.from != r.by || r.by == p {
				return fmt.Sprintf("%v receives the %v as one of %v", p, r.call, r.from)
			}
			if before := last[r.by]; before != nil && before.id >= r.id {
				return fmt.Sprintf("%v receives the %v after the %v", p, r.call, before)
			}
			last[r.by] = r.call
		}
	}
	return ""
}

// broadcastOrGap also checks that no count of NotifyMissed is too high, unless
// the sender was declared failed while it ran. If the sender has ended, a
// running member must have received that broadcast or a later one. The promise
// ends if more than Limits.Members + 1,024 processes broadcast within 10 s, and for
// an ended sender if a clock steps forward: its broadcasts then seem older.
func broadcastOrGap(h *history) string {
	if !h.settled() {
		return ""
	}
	broadcasts := h.callsOf("Broadcast")
	for _, p := range h.processes {
		for _, from := range h.processes {
			if most := h.unheard(p, from); p.missed[from] > most && !h.failedAlive(from) {
				return fmt.Sprintf("%v is told of %d missed broadcasts of %v, and lacks at most %d", p, p.missed[from], from, most)
			}
		}
		lost := make(map[*record]int)
		for _, c := range broadcasts {
			if !p.survived() || c.by == p || c.err != nil || index(p.heard, c) >= 0 || c.from < max(h.nameShared(p).to, h.nameShared(c.by).to) {
				continue
			}
			if !p.knew(c.by, c.from) || !c.by.knew(p, c.from) || !h.leftTrace(c) || !c.by.survived() && h.stepped > c.from {
				continue
			}
			if lost[c.by]++; lost[c.by] > p.missed[c.by] {
				return fmt.Sprintf("%v neither receives the %v nor is told: it is told of %d missed ones", p, c, p.missed[c.by])
			}
		}
	}
	return ""
}

// unheard returns the maximum number of broadcasts of a process that p lacks.
// Each question is one too, and so may each change of its table be.
func (h *history) unheard(p, from *record) (n int) {
	for _, c := range h.calls {
		if c.by == from && (c.method == "Ask" || c.method == "Publish" || c.method == "Broadcast" && index(p.heard, c) < 0) {
			n++
		}
	}
	return n
}

// leftTrace reports whether a process that ran to the end has to know of a
// broadcast.
func (h *history) leftTrace(c *call) bool {
	return c.by.survived() || slices.ContainsFunc(h.processes, func(p *record) bool {
		return p.survived() && slices.ContainsFunc(p.heard, func(r receipt) bool { return r.by == c.by && r.id >= c.id })
	})
}

// deliverable reports whether the cluster was calm enough for the payload of a
// call, until a time.
func (h *history) deliverable(c *call, by time.Duration) bool {
	if c.bytes > smallPayload {
		return h.calm(c.from, by, good)
	}
	return h.calm(c.from, by, usable)
}

// listens reports whether p was together with the caller until a time, and had
// no slow callbacks.
func (p *record) listens(c *call, by time.Duration) bool {
	return together(p, c.by, c.from, by) && !overlaps(p.slow, c.from, by)
}

func broadcastArrives(h *history) string {
	for _, c := range h.callsOf("Broadcast") {
		by := c.from + h.deliveryLimit
		if !h.deliverable(c, by) {
			continue
		}
		for _, p := range h.processes {
			if i := index(p.heard, c); p != c.by && (i < 0 || p.heard[i].at > by) && p.listens(c, by) {
				return fmt.Sprintf("%v does not receive the %v within %v", p, c, h.deliveryLimit)
			}
		}
	}
	return ""
}

func sendOnceInOrder(h *history) string {
	for _, p := range h.processes {
		for i, r := range p.messages {
			switch {
			case r.to.name != p.name || r.from != r.by:
				return fmt.Sprintf("%v receives the %v to %v, as one of %v", p, r.call, r.to, r.from)
			case index(p.messages, r.call) < i:
				return fmt.Sprintf("%v receives the %v twice", p, r.call)
			case r.after != nil && index(p.messages, r.after) > i:
				return fmt.Sprintf("%v receives the %v before the one that preceded it", p, r.call)
			}
		}
	}
	return ""
}

func sendNilIsDelivered(h *history) string {
	for _, c := range h.callsOf("Send") {
		if c.err != nil || c.span.to > h.end {
			continue
		}
		if !slices.ContainsFunc(h.processes, func(p *record) bool {
			// An accepted message waits for the Delegate, and ends with the process.
			end := p.life.to
			endedBusy := !p.survived() && end >= c.from &&
				(end <= c.span.to || overlaps(p.slow, c.from, end) || overlaps(p.pauses, c.from, end))
			return p.name == c.to.name && (index(p.messages, c) >= 0 || endedBusy)
		}) {
			return fmt.Sprintf("the %v returned nil, and %v does not receive it", c, c.to)
		}
	}
	return ""
}

func sendSucceeds(h *history) string {
	for _, c := range h.callsOf("Send") {
		by := c.from + h.deliveryLimit
		givenUp := errors.Is(c.err, swim.ErrUnconfirmed) && c.leap >= minLeap
		if (c.err != nil && !givenUp || c.span.to > by) && h.deliverable(c, by) && c.to.listens(c, by) {
			return fmt.Sprintf("the %v to %v returns %v after %v", c, c.to, c.err, round(c.span.to-c.from))
		}
	}
	return ""
}

func queryIsAnswered(h *history) string {
	for _, c := range h.callsOf("Ask") {
		answers := make(map[string]answer)
		for _, a := range c.answers {
			if _, twice := answers[a.From.Name]; twice || a.Err == nil && !bytes.Equal(a.Payload, c.payload()) {
				return fmt.Sprintf("the %v yields a second or a wrong answer of %s", c, a.From.Name)
			}
			answers[a.From.Name] = a
		}
		by := min(c.from+callLimits["Ask"], h.end)
		// A question may wait behind a broadcast that needs a stream.
		outlasted := h.deliveryLimit > callLimits["Ask"] && !h.calm(c.from, by, good)
		if outlasted || !h.deliverable(c, by) || !c.by.listens(c, by) {
			continue
		}
		for _, p := range h.processes {
			if a, ok := answers[p.name]; (!ok || a.Err != nil) && p.listens(c, by) {
				return fmt.Sprintf("the %v has no answer of %v: %v", c, p, a.Err)
			}
		}
	}
	return ""
}

// callsReturn does not apply to a process that is paused.
func callsReturn(h *history) string {
	for _, c := range h.calls {
		if limit := callLimits[c.method]; c.span.to-c.from > limit && !overlaps(c.by.pauses, c.from, c.from+limit) {
			return fmt.Sprintf("the %v takes %v, want at most %v", c, min(c.span.to, h.end+closeTime)-c.from, limit)
		}
	}
	return ""
}

// failedAlive reports whether a process was reported as failed while it ran. A
// member that meets it then cannot know which of its broadcasts were told
// before.
func (h *history) failedAlive(p *record) bool {
	for _, e := range h.failuresOfLiving() {
		if e.about == p {
			return true
		}
	}
	return false
}
