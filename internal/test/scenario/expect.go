package scenario

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim"
)

// condition is a part of an expect or await step: see the package comment.
type condition struct {
	text        string
	growth      bool
	sum         []string // of quantities
	least, most int
}

var conditionForm = regexp.MustCompile(`^(\+?)([^<=>]+)(?:([<>]?)=(\d+))?$`)

func parseCondition(text string) (condition, error) {
	m := conditionForm.FindStringSubmatch(text)
	if m == nil {
		return condition{}, fmt.Errorf("invalid condition %q; use a form such as alive=2 or heard+missed>=1", text)
	}
	n, err := strconv.Atoi(cmp.Or(m[4], "1"))
	c := condition{text, m[1] != "", strings.Split(m[2], "+"), n, n}
	if m[3] == "<" {
		c.least = 0
	} else if m[3] == ">" || m[4] == "" {
		c.most = 1<<31 - 1
	}
	return c, err
}

// scheduleCheck schedules an expect or await step.
func (r *run) scheduleCheck(s *step) {
	every, base := cmp.Or(s.every, 100*time.Millisecond), make(map[string]int)
	note := func(problem string) {
		if problem != "" && r.unmet == "" { // later problems mostly follow from the first
			r.unmet = fmt.Sprintf("at %v, %s, in the step %q", round(r.now()), problem, s)
			r.logf("UNMET %s", r.unmet)
		}
	}
	if s.kind == expect {
		for at := s.at; at < s.at+s.lasts; at += every {
			r.schedule(at, func() { note(r.judge(s, base, false)) })
		}
		r.schedule(s.at+s.lasts, func() { note(r.judge(s, base, true)) })
		return
	}
	r.schedule(s.at, func() {
		began, problem := r.now(), r.judge(s, base, true)
		for ; problem != "" && r.now() < began+s.lasts; problem = r.judge(s, base, true) {
			r.observeUntil(r.now() + every)
		}
		note(problem)
		r.waited[s] = r.now() - began
		r.lag += r.waited[s]
	})
}

// judge returns the first condition of a step that does not hold, or "". base
// keeps the first values of the conditions on growth, which only count if final
// is set.
func (r *run) judge(s *step, base map[string]int, final bool) string {
	for _, place := range s.a {
		last := r.lastAt(place)
		if last == nil {
			return fmt.Sprint("no process has run at the place ", place)
		}
		for _, c := range s.conditions {
			key, value := fmt.Sprint(place, c.text), 0
			_, begun := base[key]
			if begun && !final {
				continue
			}
			for _, quantity := range c.sum {
				value += r.measure(r.all[last.id], s, quantity)
			}
			if c.growth && !begun {
				base[key] = value
			}
			if value -= base[key]; (final || !c.growth) && (value < c.least || value > c.most) {
				return fmt.Sprintf("%v has %d for %s; it lists%s", last, value, c.text, listed(r.all[last.id]))
			}
		}
	}
	return ""
}

// listed describes the other members of a process, in any state.
func listed(of *process) (text string) {
	if of.pausedBy > 0 { // the call would wait for the end of the pause
		return " nothing, since it is paused"
	}
	for _, p := range of.node.Peers() {
		text += fmt.Sprintf(" %s as %v (%s)", p.Name, p.State, p.Reason)
	}
	return text
}

// measure returns the value of a quantity at a process.
func (r *run) measure(p *process, s *step, quantity string) int {
	name, reason, _ := strings.Cut(quantity, "/")
	reason = strings.ReplaceAll(reason, "_", " ")
	counts := func(q *record) bool { return s.b == nil || q != nil && slices.Contains(s.b, q.place) }
	switch first, path, _ := strings.Cut(name, "."); first {
	case "majority":
		return number(p.node.Majority(r.size))
	case "ready":
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		return number(p.node.Ready(ended) == nil)
	case "sent":
		sent, _ := r.net.counts()
		return sent / max(len(r.living()), 1)
	case "agreed":
		group := slices.DeleteFunc(r.living(), func(q *process) bool { return q.pausedBy > 0 || !slices.Contains(s.a, q.place) })
		return number(!slices.Contains(group, p) || r.difference(group, p) == "")
	case "Stats":
		v := reflect.ValueOf(p.node.Stats())
		for field := range strings.SplitSeq(path, ".") {
			if v = v.FieldByName(field); !v.IsValid() {
				r.t.Fatalf("step %q: Stats has no field %s", s, path)
			}
		}
		if v.Kind() == reflect.Bool {
			return number(v.Bool())
		}
		return int(v.Convert(reflect.TypeFor[int]()).Int())
	case "alive", "suspect", "failed", "left", "known":
		peers := p.node.Peers()
		r.mu.Lock()
		defer r.mu.Unlock()
		return count(peers, func(m swim.Peer) bool {
			return (name == "known" || name == m.State.String()) && strings.Contains(m.Reason, reason) && counts(r.find(m.Member))
		})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	calls := func(is func(*call) bool) int {
		return count(r.calls, func(c *call) bool { return c.by == p.record && is(c) })
	}
	events := func(is func(event) bool) int {
		return count(p.events, func(e event) bool { return e.at >= 0 && strings.Contains(e.Reason, reason) && counts(e.about) && is(e) })
	}
	switch name {
	case "open":
		return calls(func(c *call) bool { return c.span.to == never })
	case "errors":
		return calls(func(c *call) bool { return c.err != nil && !errors.Is(c.err, swim.ErrUnconfirmed) })
	case "unconfirmed":
		return calls(func(c *call) bool { return errors.Is(c.err, swim.ErrUnconfirmed) })
	case "heard":
		return count(p.heard, func(got receipt) bool { return counts(got.by) })
	case "missed":
		sum := 0
		for from, n := range p.missed {
			sum += n * number(counts(from))
		}
		return sum
	case "events":
		return events(func(event) bool { return true })
	case "false-failures":
		return events(func(e event) bool { return p.failsLiving(&e) })
	case "missed-leaves":
		return count(r.callsOf("Leave"), func(c *call) bool {
			m, ok := p.node.Member(c.by.name)
			return c.span.to != never && c.err == nil && ok && m.Epoch == c.by.epoch && m.State != swim.Left
		})
	}
	var kind swim.EventKind
	if text, ok := strings.CutPrefix(name, "on-"); !ok || kind.UnmarshalText([]byte(text)) != nil {
		r.t.Fatalf("step %q: unknown quantity %q; the package comment lists them", s, name)
	}
	return events(func(e event) bool { return e.Kind == kind })
}

func count[T any](all []T, is func(T) bool) (n int) {
	for _, each := range all {
		n += number(is(each))
	}
	return n
}

func number(is bool) int {
	if is {
		return 1
	}
	return 0
}
