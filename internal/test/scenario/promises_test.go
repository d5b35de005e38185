package scenario

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

func TestPageHasEachPromise(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guarantees.md")
	if err != nil {
		t.Fatal(err)
	}
	var stated, names []string
	for _, name := range regexp.MustCompile("\\*\\*\\s\\(`([a-z-]+)`\\)").FindAllSubmatch(page, -1) {
		stated = append(stated, string(name[1]))
	}
	for _, p := range promises {
		names = append(names, p.name)
		if !slices.ContainsFunc(bugs, func(b bug) bool { return b.promise == p.name }) {
			t.Errorf("no planted bug breaks %s", p.name)
		}
	}
	slices.Sort(stated)
	slices.Sort(names)
	if !slices.Equal(stated, names) {
		t.Errorf("the page has\n%v, and the checkers are\n%v", stated, names)
	}
}

// bug is planted in a plan that keeps its promise otherwise. It is in a layer
// or a setting of the nodes, or else in the history.
type bug struct {
	promise, plan string
	configure     func(place int, cfg *swim.Config)
	falsify       func(*history)
}

const (
	cutOff = "nodes=3; 1s cut a=0 b=1-2 for=20s"
	// Two pairs form while the network is cut.
	coldBoot = "nodes=4 snapshots; 1s leave a=0-3; 10s cut a=0-1 b=2-3 for=40s; 10s start a=0-3"
	talking  = "nodes=3; 1s broadcast a=0 for=2s every=1s; 1s send a=0 b=1; 1s meta a=0"
	// The third process has too little memory for the table of the first.
	publishing = "nodes=3; 1s publish a=0 n=40000 for=8s every=500ms; 10s cut a=0 b=1-2 for=30s; 12s publish a=0 n=9; 100s ready a=1"
)

// lastOf returns what the second process of that plan last read from the first.
func lastOf(h *history) *reading {
	all := h.processes[1].readings["n0"]
	return &all[len(all)-1]
}

var bugs = []bug{
	{promise: "majority-ends", plan: cutOff, configure: slowProbes},
	{promise: "majority-needs-standing", plan: "nodes=3; 1s reject a=0 for=40s; 2s pause a=0 for=10s", falsify: func(h *history) {
		h.processes[0].majority = append(h.processes[0].majority, 23*time.Second)
	}},
	{promise: "ready-is-prompt", plan: "nodes=2 places=3; 1s start a=2; 1s ready a=2", configure: func(_ int, cfg *swim.Config) { cfg.MinMembers = 4 }},
	{promise: "majority-returns", plan: cutOff, falsify: func(h *history) { h.processes[0].hasMajority = false }},
	{promise: "no-false-failure", plan: "nodes=3; 20s meta a=0", configure: silent(0, 10*time.Second)},
	{promise: "pause-is-no-failure", plan: "nodes=3; 1s pause a=0 for=500ms", configure: silent(0, 10*time.Second)},
	{promise: "gone-is-dropped", plan: "nodes=3; 1s vanish a=0", configure: func(_ int, cfg *swim.Config) { cfg.Timing.SuspicionMult = 30 }},
	{promise: "alone-is-known", plan: "nodes=2; 1s vanish a=0", configure: func(_ int, cfg *swim.Config) { cfg.Timing.ProbeInterval = 2 * time.Second }},
	{promise: "alone-is-known", plan: "nodes=3; 1s vanish a=0-1", configure: func(_ int, cfg *swim.Config) { cfg.Timing.ProbeInterval = 1300 * time.Millisecond }},
	{promise: "leave-is-no-failure", plan: "nodes=3; 1s leave a=0", falsify: func(h *history) {
		events := h.processes[1].events
		events[slices.IndexFunc(events, func(e event) bool { return e.Kind == swim.EventLeft })].Kind = swim.EventFailed
	}},
	{promise: "failure-is-told", plan: cutOff, falsify: func(h *history) {
		p := h.processes[0]
		p.events = slices.DeleteFunc(p.events, func(e event) bool { return e.Kind == swim.EventDeclaredFailed })
	}},
	{promise: "views-agree", plan: talking, configure: silent(0, time.Hour)},
	{promise: "cold-start-unites", plan: coldBoot, configure: func(_ int, cfg *swim.Config) { cfg.Timing.SeedInterval = -1 }},
	{promise: "start-joins", plan: "nodes=2; 1s leave a=1; 40s start a=1", configure: func(_ int, cfg *swim.Config) { cfg.Seeds = nil }},
	{promise: "no-false-conflict", plan: talking, falsify: func(h *history) { h.processes[0].events[0].Kind = swim.EventConflict }},
	{promise: "dismissal-spreads", plan: "nodes=3; 1s kill a=2; 5s dismiss a=0", falsify: func(h *history) { h.processes[1].missing[0].State = swim.Failed }},
	{promise: "metadata-spreads", plan: talking, configure: silent(0, 3*time.Second)},
	{promise: "events-add-up", plan: cutOff, configure: delegated(func(d *faulty) { d.lostEvent = swim.EventFailed })},
	{promise: "events-add-up", plan: talking, configure: delegated(func(d *faulty) { d.lostEvent = swim.EventUpdated })},
	{promise: "broadcast-once-in-order", plan: talking, configure: delegated(func(d *faulty) { d.broadcasts = 2 })},
	{promise: "broadcast-once-in-order", plan: talking, falsify: func(h *history) { slices.Reverse(h.processes[1].heard) }},
	{promise: "broadcast-or-gap", plan: cutOff + "; 2s broadcast a=1", configure: delegated(func(d *faulty) { d.gaps = 0 })},
	{promise: "broadcast-or-gap", plan: cutOff + "; 2s broadcast a=1", configure: delegated(func(d *faulty) { d.gaps = 2 })},
	{promise: "broadcast-arrives", plan: talking, configure: delegated(func(d *faulty) { d.broadcasts = 0 })},
	{promise: "send-once-in-order", plan: talking, configure: delegated(func(d *faulty) { d.messages = 2 })},
	{promise: "send-once-in-order", plan: talking, falsify: func(h *history) { slices.Reverse(h.processes[1].messages) }},
	{promise: "send-nil-is-delivered", plan: talking, configure: delegated(func(d *faulty) { d.messages = 0 })},
	{promise: "send-succeeds", plan: talking, falsify: unconfirmed},
	{promise: "send-succeeds", plan: "nodes=2; 4s clock a=1 n=7200; 4s send a=1 b=0", falsify: unconfirmed},
	{promise: "send-succeeds", plan: "nodes=2; 4s send a=1 b=0; 4s clock a=1 n=1700", falsify: unconfirmed},
	{promise: "send-succeeds", plan: "nodes=2; 4s send a=1 b=0; 4s clock a=0 n=7200", falsify: unconfirmed},
	{promise: "send-is-prompt", plan: talking, falsify: lateSends(10 * time.Millisecond)},
	{promise: "send-is-prompt", plan: "nodes=3; 1s vanish a=2; 1s send a=0 b=1", falsify: lateSends(10 * time.Millisecond)},
	{promise: "send-is-prompt", plan: "nodes=12; 1s send a=0 b=1- n=4000", configure: func(_ int, cfg *swim.Config) { cfg.Limits.Streams = 4 }},
	{promise: "send-is-prompt", plan: "nodes=3 Limits.Streams=4; 1s send a=0 b=1-", falsify: lateSends(50 * time.Millisecond)},
	{promise: "send-keeps-connection", plan: "nodes=2; 1s send a=0 b=1 for=3s every=3s", falsify: lateSends(2 * time.Millisecond)},
	{promise: "answer-is-prompt", plan: talking, falsify: func(h *history) { h.callsOf("Ask")[0].answers[2].at += 10 * time.Millisecond }},
	{promise: "query-is-answered", plan: talking, configure: delegated(func(d *faulty) { d.messages = 0 })},
	{promise: "registry-one-writer", plan: publishing, falsify: func(h *history) { lastOf(h).table = h.processes[1].states[0] }},
	{promise: "registry-is-local", plan: publishing, falsify: func(h *history) { h.processes[0].writes[1].read = h.processes[0].states[0] }},
	{promise: "registry-in-order", plan: publishing, falsify: func(h *history) { lastOf(h).table = h.processes[0].states[1] }},
	{promise: "registry-in-order", plan: publishing, falsify: func(h *history) { h.processes[1].readings["n0"][2].table = nil }},
	{promise: "registry-lifetime", plan: publishing, falsify: func(h *history) { h.processes[1].readings["n0"][1].unlisted = true }},
	{promise: "registry-returns", plan: publishing, configure: delegated(func(d *faulty) { d.messages = 0 })},
	{promise: "registry-converges", plan: "nodes=3; 1s publish a=0 n=9 for=5s every=1s", configure: delegated(func(d *faulty) { d.broadcasts = 0 })},
	{promise: "registry-changes", plan: publishing, falsify: func(h *history) { p := h.processes[1]; p.changes = p.changes[1:] }},
	{promise: "registry-changes", plan: publishing, falsify: func(h *history) { p := h.processes[1]; p.changes = append(p.changes, p.changes[len(p.changes)-1]) }},
	{promise: "registry-ready", plan: publishing, falsify: func(h *history) { clear(h.processes[1].readies[1].owners) }},
	{promise: "registry-is-bounded", plan: publishing, falsify: func(h *history) { h.processes[2].mostBytes = scarceBytes + 1 }},
	{promise: "registry-is-bounded", plan: publishing, falsify: func(h *history) { h.processes[2].stats.Behind++ }},
	{promise: "registry-is-bounded", plan: publishing, falsify: func(h *history) { h.callsOf("Publish")[0].err = &swim.SizeError{} }},
	{promise: "calls-return", plan: talking, configure: wrapped(func(w *wrapper) { w.closeTime = 2 * time.Second })},
	{promise: "traffic-idles", plan: talking, configure: wrapped(func(w *wrapper) { w.copies = 3 })},
	{promise: "nothing-is-left", plan: talking, configure: wrapped(func(w *wrapper) { w.keepsStreams = true })},
	{promise: "nothing-is-left", plan: talking, configure: func(int, *swim.Config) { go func() { <-make(chan int) }() }},
}

func TestPlantedBugsAreFound(t *testing.T) {
	testenv.Slow(t)
	for _, b := range bugs {
		t.Run(b.promise, func(t *testing.T) {
			p, err := parse(b.plan)
			if err != nil {
				t.Fatal(err)
			}
			check := promises[slices.IndexFunc(promises, func(p promise) bool { return p.name == b.promise })].check
			h := execute(t, p, options{})
			if how := check(h); how != "" {
				t.Fatalf("without the bug: %s", how)
			}
			if b.falsify != nil {
				b.falsify(h)
			} else {
				h = execute(t, p, options{configure: b.configure})
			}
			if check(h) == "" {
				t.Error("the bug is not found")
			}
		})
	}
}

func unconfirmed(h *history) { h.callsOf("Send")[0].err = swim.ErrUnconfirmed }

func lateSends(by time.Duration) func(*history) {
	return func(h *history) {
		for _, c := range h.callsOf("Send") {
			c.span.to += by
		}
	}
}

func slowProbes(_ int, cfg *swim.Config) { cfg.Timing.ProbeInterval = 15 * time.Second }

// faulty passes on each callback the given number of times.
type faulty struct {
	swim.Delegate
	broadcasts, messages, gaps int
	lostEvent                  swim.EventKind
}

func delegated(plant func(*faulty)) func(int, *swim.Config) {
	return func(_ int, cfg *swim.Config) {
		d := &faulty{Delegate: cfg.Delegate, broadcasts: 1, messages: 1, gaps: 1}
		plant(d)
		cfg.Delegate = d
	}
}

func (d *faulty) NotifyEvent(e swim.Event) {
	if e.Kind != d.lostEvent {
		d.Delegate.NotifyEvent(e)
	}
}

func (d *faulty) NotifyBroadcast(from swim.Member, channel string, payload []byte) {
	for range d.broadcasts {
		d.Delegate.NotifyBroadcast(from, channel, bytes.Clone(payload))
	}
}

func (d *faulty) NotifyMessage(from swim.Member, payload []byte) {
	for range d.messages {
		d.Delegate.NotifyMessage(from, bytes.Clone(payload))
	}
}

func (d *faulty) NotifyMissed(from swim.Member, count int) {
	for range d.gaps {
		d.Delegate.NotifyMissed(from, count)
	}
}

// wrapper is a transport with faults that the plan does not have.
type wrapper struct {
	swim.StreamTransport
	copies       int // of each packet
	from, until  time.Time
	closeTime    time.Duration
	keepsStreams bool
}

func wrapped(plant func(*wrapper)) func(int, *swim.Config) {
	return func(_ int, cfg *swim.Config) {
		w := &wrapper{StreamTransport: cfg.Transport.(swim.StreamTransport), copies: 1}
		plant(w)
		cfg.Transport = w
	}
}

// silent lets a place send nothing for a time, from just before the first step.
func silent(place int, lasts time.Duration) func(int, *swim.Config) {
	return func(at int, cfg *swim.Config) {
		if from := time.Now().Add(formTime); at == place {
			wrapped(func(w *wrapper) { w.from, w.until = from, from.Add(lasts) })(at, cfg)
		}
	}
}

func (w *wrapper) isSilent() bool { return time.Now().After(w.from) && time.Now().Before(w.until) }

func (w *wrapper) WritePacket(p []byte, to string) (err error) {
	for i := 0; i < w.copies && !w.isSilent(); i++ {
		err = w.StreamTransport.WritePacket(p, to)
	}
	return err
}

func (w *wrapper) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if w.isSilent() {
		return nil, errors.New("silent")
	}
	return w.StreamTransport.DialStream(ctx, to)
}

func (w *wrapper) AcceptStream() (net.Conn, error) {
	c, err := w.StreamTransport.AcceptStream()
	switch {
	case err == nil && w.isSilent():
		return nil, errors.Join(errors.New("silent"), c.Close())
	case err == nil && w.keepsStreams:
		return unclosable{c}, nil
	}
	return c, err
}

func (w *wrapper) Close() error {
	if takes := w.closeTime; takes > 0 {
		w.closeTime = 0 // it is closed again when the test ends
		time.Sleep(takes)
	}
	return w.StreamTransport.Close()
}

type unclosable struct{ net.Conn }

func (c unclosable) Close() error { return c.SetDeadline(time.Unix(1, 0)) }

func TestPlansAreAsDescribed(t *testing.T) {
	const seeds = 1000
	seen, large := make(map[kind]bool), 0
	for i := range uint64(seeds) {
		seed := i + [...]uint64{0, firstDismissingSeed, firstLayeredSeed, firstColdSeed, firstPublishingSeed, firstLoadSeed, firstStandingSeed}[i%7]
		p := generate(seed)
		if back, err := parse(p.String()); err != nil || !reflect.DeepEqual(back, generate(seed)) {
			t.Fatalf("%v\nis read as\n%v: %v", p, back, err)
		}
		if p.nodes < 2 || p.places > 40 && (seed < firstLoadSeed || p.places != 100) {
			t.Errorf("seed %d has %d nodes and %d places", seed, p.nodes, p.places)
		}
		if p.nodes > 10 {
			large++
		}
		for _, s := range p.steps {
			seen[s.kind] = true
		}
	}
	for _, k := range []kind{unplug, noRoute, join, expect, await} { // only in stored plans
		seen[k] = true
	}
	if len(seen) != len(kinds) || large < seeds/20 || large > seeds/5 {
		t.Errorf("the plans have %d of %d kinds of steps, and %d of %d are large", len(seen), len(kinds), large, seeds)
	}
}

func TestInvalidPlansAreRejected(t *testing.T) {
	for _, text := range []string{
		"", "nodes=x", "nodes=2 other", "nodes=2 timing=other", "nodes=2; 1s", "nodes=2; 1s melt", "nodes=2; 1s kill a=2", "nodes=2; 1s cut for=1",
		"nodes=2 Limits.Other=1", "nodes=2 Limits.Streams=x", "nodes=2; 1s kill a=1 agreed", "nodes=2; 1s expect a=1", "nodes=2; 1s await agreed", "nodes=2; 1s expect a=1 alive<2",
	} {
		if p, err := parse(text); err == nil {
			t.Errorf("%q is read as %v", text, p)
		}
	}
}

func TestShrinkKeepsOnlyTheCause(t *testing.T) {
	p, _ := parse("nodes=6 sealed codec=gomsgpack timing=wan; 1s kill a=1; 2.3s cut a=2-3 b=4-5 for=1m every=2s; 3s meta a=0; 4s loss a=0 b=1 n=5")
	p = shrink(p, 1000, func(p plan) bool {
		return p.layers["timing"] == "wan" && slices.ContainsFunc(p.steps, func(s step) bool { return s.kind == cut && len(s.a)*len(s.b) > 0 && s.lasts > 10*time.Second })
	})
	if want := "seed=0 nodes=2 places=2 timing=wan; 2s cut a=0 b=1 for=15s"; p.String() != want {
		t.Errorf("got %v, want %s", p, want)
	}
}
