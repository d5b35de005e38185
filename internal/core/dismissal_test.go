package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func dismissal(name string, incarnation uint32, by string) wire.Update {
	u := claim(name, incarnation, wire.Failed, by)
	u.Cause = wire.Dismissed
	return u
}

// dismisser returns the member whose dismissal the last input has reported, or "".
func (b *bench) dismisser() string {
	if i := slices.IndexFunc(b.events, func(e step.Event) bool { return e.Kind == step.Dismissed }); i >= 0 {
		return b.events[i].By
	}
	return ""
}

func TestDismissalOfALiveMemberOnlyBeginsASuspicion(t *testing.T) {
	for name, next := range map[string]struct {
		updates []wire.Update
		by      string
	}{
		"it fails":                {[]wire.Update{proved(claim("x", 0, wire.Failed, "b"))}, "a"},
		"it refutes, then fails":  {[]wire.Update{claim("x", 1, wire.Alive, ""), proved(claim("x", 1, wire.Failed, "b"))}, ""},
		"it has refuted and died": {[]wire.Update{proved(claim("x", 1, wire.Failed, "b"))}, ""},
	} {
		b := newBench(t)
		b.meet("a", "b", "x")
		b.gossip("a", dismissal("x", 0, "a"))
		if b.want("x", wire.Suspect, 0); b.dismisser() != "" {
			t.Errorf("%s: a suspect is dismissed", name)
		}
		if b.gossip("b", next.updates...); b.state("x") != wire.Failed || b.dismisser() != next.by {
			t.Errorf("%s: %v, dismissed by %q, want %q", name, b.state("x"), b.dismisser(), next.by)
		}
		if told := about("x", plain(b.until(time.Second))); slices.Contains(told, dismissal("x", 0, "a")) != (next.by != "") {
			t.Errorf("%s: it gossips %+v", name, told)
		}
	}
}

// The others list the member as failed, so no second accuser will come.
func TestDismissalEndsAnOldSuspicion(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b", "x")
	for range 2 {
		b.gossip("a", dismissal("x", 0, "a"))
		b.among("a", b.now+600*time.Millisecond)
	}
	b.among("a", 3*time.Second)
	b.want("x", wire.Suspect, 0)
	b.gossip("a", dismissal("x", 0, "a"))
	b.among("a", 4*time.Second)
	b.want("x", wire.Failed, 0)
}

// A node that is alone gives up members that never learn of it, and return in
// the same incarnation.
func TestAnswerEndsADismissalInSolitude(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b", "c", "d", "e", "f", "g", "x")
	b.until(time.Minute)
	b.m.Dismiss(b.now, "x")
	if b.collect(); b.dismisser() != "self" {
		t.Fatalf("x is not dismissed: %+v", b.events)
	}
	for _, u := range about("x", plain(b.until(2*time.Minute))) {
		if u.State == wire.Failed {
			t.Fatalf("others are told %+v", u)
		}
	}
	b.answer("x")
	b.want("x", wire.Alive, 0)
	b.m.Ended(b.now, "x", 1)
	if b.collect(); b.state("x") != wire.Failed || b.dismisser() != "" {
		t.Errorf("after its end x is %v, dismissed by %q", b.state("x"), b.dismisser())
	}
}

func TestStaleDismissalChangesNothing(t *testing.T) {
	b := newBench(t)
	b.meet("a", "x")
	b.gossip("a", proved(claim("x", 1, wire.Failed, "a")))
	earlier := dismissal("x", 1, "a")
	earlier.Epoch = 0
	for _, u := range []wire.Update{dismissal("x", 0, "a"), earlier, dismissal("x", 1, "a\n")} {
		if b.gossip("a", u); len(b.events) > 0 {
			t.Errorf("%+v causes %+v", u, b.events)
		}
	}
}

func TestDismissedNodeRefutes(t *testing.T) {
	b := newBench(t)
	b.meet("a")
	b.gossip("a", dismissal("self", 0, "a"))
	if got := about("self", b.packets); len(got) == 0 || got[0].Member != claim("self", 1, wire.Alive, "").Member {
		t.Errorf("it responds with %+v", got)
	}
}

// The Disseminator takes an update from the same member for a duplicate.
func TestDismissalReplacesTheQueuedVerdict(t *testing.T) {
	b := newBench(t)
	b.meet("a", "x")
	b.m.Ended(0, "x", 1)
	b.m.Dismiss(0, "x")
	if got := about("x", plain(b.until(100*time.Millisecond))); len(got) == 0 || got[0] != dismissal("x", 0, "self") {
		t.Errorf("it gossips %+v", got)
	}
}

func TestDismissalIsForgottenWithItsMember(t *testing.T) {
	b := newBench(t, func(cfg *core.Config) { cfg.ForgetAfter = 2 * time.Second })
	b.meet("a")
	b.gossip("a", dismissal("x", 0, "a"))
	b.among("a", 4*time.Second)
	if b.gossip("a", claim("y", 0, wire.Failed, "a")); b.state("x") != 0 || b.dismisser() != "" {
		t.Errorf("x is %v, and the next member in its row is dismissed by %q", b.state("x"), b.dismisser())
	}
}

// Earlier versions have the same rows, and neither send nor read the digest of
// the dismissals.
func TestComparisonOfDismissals(t *testing.T) {
	for _, c := range []struct {
		name                            string
		asker, responder, earlier, sync bool
	}{
		{name: "both have it", asker: true, responder: true},
		{name: "the asker has it", asker: true, sync: true},
		{name: "the responder has it", responder: true, sync: true},
		{name: "an earlier version responds", asker: true, earlier: true},
		{name: "an earlier version asks", responder: true, earlier: true},
	} {
		start := func(name, other string, dismissed bool) *bench {
			b := newBench(t, func(cfg *core.Config) { cfg.Name, cfg.Addr, cfg.SyncInterval = name, addr(name), time.Millisecond })
			b.meet(other)
			if b.gossip(other, claim("x", 0, wire.Failed, "")); dismissed {
				b.m.Dismiss(0, "x")
			}
			return b
		}
		pass := func(to *bench, p step.Packet) {
			if c.earlier {
				*protocol.Dismissals(p.Msg) = 0
			}
			to.receiveFrom(step.Path{Addr: "stream", Stream: true}, "", *p.Msg)
		}
		asker, responder := start("a", "b", c.asker), start("b", "a", c.responder)
		pass(responder, asker.next(protocol.Compare).Packet)
		pass(asker, responder.only(protocol.Comparison))
		if got := len(of(protocol.Sync, asker.packets)) > 0; got != c.sync {
			t.Errorf("%s: rows are exchanged: %v", c.name, got)
		}
	}
}
