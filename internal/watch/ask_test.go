package watch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/watch"
	"github.com/swim-go/swim/wire"
)

// ask lets a member ask for a look, and returns the findings that it gets
// within a second.
func (b *bench) ask(from, target string, epoch uint64) (findings []uint32) {
	b.t.Helper()
	asker, _ := b.members.Peer(from)
	msg := wire.Message{Kind: protocol.Look, Seq: 7, Target: target, Sender: wire.Sender{Name: from, Epoch: 1}}
	*protocol.TargetEpoch(&msg) = epoch
	b.heard = func(to string, m *wire.Message) {
		if to == asker.Addr && m.Kind == protocol.Looked && m.Seq == 7 && m.Target == target {
			findings = append(findings, *protocol.Finding(m))
		}
	}
	b.receive(asker.Addr, &msg)
	b.pass(time.Second)
	return findings
}

func TestLookForAnother(t *testing.T) {
	for name, c := range map[string]struct {
		dial  watch.Result
		busy  time.Duration
		epoch uint64
		state wire.State
		want  string
	}{
		"lives":                   {dial: watch.Greeted, epoch: 1, want: "[2]"},
		"lives, port closed":      {dial: watch.Refused, epoch: 1, want: "[2]"},
		"has ended":               {dial: watch.Refused, busy: dead, epoch: 1, want: "[1]"},
		"hangs":                   {dial: watch.Hung, busy: dead, epoch: 1, want: "[]"},
		"known to have failed":    {dial: watch.Greeted, epoch: 1, state: wire.Failed, want: "[1]"},
		"the asker knows a later": {dial: watch.Refused, busy: dead, epoch: 2, want: "[]"},
		"the asker knows an old":  {dial: watch.Refused, busy: dead, epoch: 0, want: "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 5)
			b.dial = func(string) (watch.Result, uint64) { return c.dial, 1 }
			b.busy = func(string) time.Duration { return c.busy }
			if c.state != 0 {
				gone, _ := b.members.Peer("m2")
				gone.State = c.state
				b.change(gone)
			}
			if got := fmt.Sprint(b.ask("m1", "m2", c.epoch)); got != c.want {
				t.Errorf("findings %v, want %v", got, c.want)
			}
			if len(b.log) > 0 && b.log[0].Kind != watch.Probe {
				t.Errorf("a look for another member led to %+v", b.log)
			}
		})
	}
}

// A process may end right after another member had it looked at.
func TestFindingsAreFresh(t *testing.T) {
	b := newBench(t, 5)
	if got := fmt.Sprint(b.ask("m1", "m2", 1)); got != "[2]" {
		t.Fatalf("findings %v", got)
	}
	b.dial = func(string) (watch.Result, uint64) { return watch.Refused, 0 }
	b.busy = func(string) time.Duration { return dead }
	if got := fmt.Sprint(b.ask("m1", "m2", 1)); got != "[1]" {
		t.Errorf("findings %v after the process has ended", got)
	}
}

// A member that asks all the time causes few connections.
func TestLooksForOthersAreLimited(t *testing.T) {
	b := newBench(t, 5)
	before := b.dials
	for range 1000 {
		msg := wire.Message{Kind: protocol.Look, Seq: 7, Target: "m2", Sender: wire.Sender{Name: "m1", Epoch: 1}}
		*protocol.TargetEpoch(&msg) = 1
		b.receive("10.0.0.2:7946", &msg)
		b.pass(time.Millisecond)
	}
	if got := b.dials - before; got > 25 {
		t.Errorf("%d connections in a second", got)
	}
}

// Members of one host may all be misled by its firewall.
func TestConfirmationFromAnotherHost(t *testing.T) {
	for name, c := range map[string]struct {
		local string // the address of the others
		want  watch.ActionKind
	}{
		"another host":         {"", watch.Crashed},
		"the same, of several": {"10.0.0.1:%d", watch.Suspect},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 5)
			victim := b.victim()
			far := 0
			for i, o := range b.members.all[1:] {
				if o.Name != victim && c.local != "" && far > 0 {
					b.members.all[1+i].Addr = fmt.Sprintf(c.local, i)
				} else if o.Name != victim {
					far = 1 + i // one member of another host, which does not answer
				}
			}
			b.dial = func(string) (watch.Result, uint64) { return watch.Refused, 0 }
			b.busy = func(string) time.Duration { return dead }
			b.finding = func(asked string) uint32 {
				if asked == b.members.all[far].Name && c.local != "" {
					return 0
				}
				return protocol.Gone
			}
			b.end(victim, watch.FIN)
			b.pass(1500 * time.Millisecond)
			if len(b.log) == 0 || b.log[0].Kind != c.want {
				t.Errorf("%+v, want kind %d", b.log, c.want)
			}
		})
	}
}

// Looks for others do not keep this node from its own.
func TestOwnLookReplacesThoseForOthers(t *testing.T) {
	b := newBench(t, 400)
	victim := b.victim()
	b.dial = func(string) (watch.Result, uint64) { return watch.Hung, 0 }
	b.busy = func(string) time.Duration { return dead }
	for i := range 400 {
		msg := wire.Message{Kind: protocol.Look, Seq: 7, Target: fmt.Sprint("m", i+1), Sender: wire.Sender{Name: "m1", Epoch: 1}}
		*protocol.TargetEpoch(&msg) = 1
		if msg.Target != victim {
			b.receive("10.0.0.2:7946", &msg)
		}
	}
	if b.m.Stats().LooksDropped == 0 {
		t.Fatal("no limit was reached")
	}
	b.dial = func(string) (watch.Result, uint64) { return watch.Refused, 0 }
	b.finding = func(string) uint32 { return protocol.Gone }
	b.end(victim, watch.FIN)
	b.pass(100 * time.Millisecond)
	if len(b.log) == 0 || b.log[0].Kind != watch.Crashed || b.log[0].Name != victim {
		t.Errorf("%+v, want the end of %s", b.log, victim)
	}
}

// A member that refutes its failure was not gone, so earlier findings must not
// confirm the next one.
func TestRefutedFailureConfirmsNothing(t *testing.T) {
	b := newBench(t, 5)
	b.dial = func(string) (watch.Result, uint64) { return watch.Refused, 0 }
	b.busy = func(string) time.Duration { return dead }
	if got := fmt.Sprint(b.ask("m1", "m2", 1)); got != "[1]" {
		t.Fatalf("findings %v", got)
	}
	for _, state := range []wire.State{wire.Failed, wire.Alive} {
		m2, _ := b.members.Peer("m2")
		m2.State = state
		m2.Incarnation++
		b.change(m2)
	}
	b.dial = func(string) (watch.Result, uint64) { return watch.Greeted, 1 }
	b.busy = func(string) time.Duration { return 0 }
	if got := fmt.Sprint(b.ask("m1", "m2", 1)); got != "[2]" {
		t.Errorf("findings %v of a process that lives", got)
	}
}
