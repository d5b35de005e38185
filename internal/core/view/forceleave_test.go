package view_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

func dismissal(name string, incarnation uint32, by string) wire.Update {
	u := coretest.Update(name, incarnation, wire.Failed, by)
	u.Cause = wire.Dismissed
	return u
}

// dismisser returns the member whose dismissal the last input has reported, or "".
func dismisser(b *coretest.Bench) string {
	if i := slices.IndexFunc(b.Events, func(e step.Event) bool { return e.Kind == step.Dismissed }); i >= 0 {
		return b.Events[i].By
	}
	return ""
}

func TestDismissalOfALiveMemberOnlyBeginsASuspicion(t *testing.T) {
	for name, next := range map[string]struct {
		updates []wire.Update
		by      string
	}{
		"it fails":                {[]wire.Update{coretest.Proved(coretest.Update("x", 0, wire.Failed, "b"))}, "a"},
		"it refutes, then fails":  {[]wire.Update{coretest.Update("x", 1, wire.Alive, ""), coretest.Proved(coretest.Update("x", 1, wire.Failed, "b"))}, ""},
		"it has refuted and died": {[]wire.Update{coretest.Proved(coretest.Update("x", 1, wire.Failed, "b"))}, ""},
	} {
		b := coretest.New(t)
		b.Meet("a", "b", "x")
		b.Gossip("a", dismissal("x", 0, "a"))
		if b.Want("x", wire.Suspect, 0); dismisser(b) != "" {
			t.Errorf("%s: a suspect is dismissed", name)
		}
		if b.Gossip("b", next.updates...); b.State("x") != wire.Failed || dismisser(b) != next.by {
			t.Errorf("%s: %v, dismissed by %q, want %q", name, b.State("x"), dismisser(b), next.by)
		}
		if told := coretest.About("x", coretest.Plain(b.Until(time.Second))); slices.Contains(told, dismissal("x", 0, "a")) != (next.by != "") {
			t.Errorf("%s: it gossips %+v", name, told)
		}
	}
}

// The others list the member as failed, so no second accuser will come.
func TestDismissalEndsAnOldSuspicion(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "x")
	for range 2 {
		b.Gossip("a", dismissal("x", 0, "a"))
		b.Among("a", b.Now+600*time.Millisecond)
	}
	b.Among("a", 3*time.Second)
	b.Want("x", wire.Suspect, 0)
	b.Gossip("a", dismissal("x", 0, "a"))
	b.Among("a", 4*time.Second)
	b.Want("x", wire.Failed, 0)
}

// A node that is alone gives up members that never learn of it, and return in
// the same incarnation.
func TestAnswerEndsADismissalWhileAlone(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c", "d", "e", "f", "g", "x")
	b.Until(time.Minute)
	b.M.Dismiss(b.Now, "x")
	if b.Collect(); dismisser(b) != "self" {
		t.Fatalf("x is not dismissed: %+v", b.Events)
	}
	for _, u := range coretest.About("x", coretest.Plain(b.Until(2*time.Minute))) {
		if u.State == wire.Failed {
			t.Fatalf("others are told %+v", u)
		}
	}
	b.Answer("x")
	b.Want("x", wire.Alive, 0)
	b.M.Ended(b.Now, "x", 1)
	if b.Collect(); b.State("x") != wire.Failed || dismisser(b) != "" {
		t.Errorf("after its end x is %v, dismissed by %q", b.State("x"), dismisser(b))
	}
}

func TestStaleDismissalChangesNothing(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "x")
	b.Gossip("a", coretest.Proved(coretest.Update("x", 1, wire.Failed, "a")))
	earlier := dismissal("x", 1, "a")
	earlier.Epoch = 0
	for _, u := range []wire.Update{dismissal("x", 0, "a"), earlier, dismissal("x", 1, "a\n")} {
		if b.Gossip("a", u); len(b.Events) > 0 {
			t.Errorf("%+v causes %+v", u, b.Events)
		}
	}
}

func TestDismissedNodeRefutes(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a")
	b.Gossip("a", dismissal("self", 0, "a"))
	if got := coretest.About("self", b.Packets); len(got) == 0 || got[0].Member != coretest.Update("self", 1, wire.Alive, "").Member {
		t.Errorf("it responds with %+v", got)
	}
}

// The Disseminator takes an update from the same member for a duplicate.
func TestDismissalReplacesTheQueuedVerdict(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "x")
	b.M.Ended(0, "x", 1)
	b.M.Dismiss(0, "x")
	if got := coretest.About("x", coretest.Plain(b.Until(100*time.Millisecond))); len(got) == 0 || got[0] != dismissal("x", 0, "self") {
		t.Errorf("it gossips %+v", got)
	}
}

func TestDismissalIsForgottenWithItsMember(t *testing.T) {
	b := coretest.New(t, func(cfg *core.Config) { cfg.ForgetAfter = 2 * time.Second })
	b.Meet("a")
	b.Gossip("a", dismissal("x", 0, "a"))
	b.Among("a", 4*time.Second)
	if b.Gossip("a", coretest.Update("y", 0, wire.Failed, "a")); b.State("x") != 0 || dismisser(b) != "" {
		t.Errorf("x is %v, and the next member in its row is dismissed by %q", b.State("x"), dismisser(b))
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
		start := func(name, other string, dismissed bool) *coretest.Bench {
			b := coretest.New(t, func(cfg *core.Config) {
				cfg.Name, cfg.Addr, cfg.SyncInterval = name, coretest.Addr(name), time.Millisecond
			})
			b.Meet(other)
			if b.Gossip(other, coretest.Update("x", 0, wire.Failed, "")); dismissed {
				b.M.Dismiss(0, "x")
			}
			return b
		}
		pass := func(to *coretest.Bench, p step.Packet) {
			if c.earlier {
				*protocol.Dismissals(p.Msg) = 0
			}
			to.ReceiveFrom(step.Path{Addr: "stream", Stream: true}, "", *p.Msg)
		}
		asker, responder := start("a", "b", c.asker), start("b", "a", c.responder)
		pass(responder, asker.Next(protocol.Compare).Packet)
		pass(asker, responder.Only(protocol.Comparison))
		if got := len(coretest.Of(protocol.Sync, asker.Packets)) > 0; got != c.sync {
			t.Errorf("%s: rows are exchanged: %v", c.name, got)
		}
	}
}

// Only a user forces a member to leave, whatever cause its suspicion came with.
func TestSuspicionDoesNotEndInAForceLeave(t *testing.T) {
	for _, known := range []bool{true, false} {
		b := coretest.New(t)
		b.Meet("a", "b", "c", "d")
		if known {
			b.Meet("x")
		}
		u := coretest.Update("x", 0, wire.Suspect, "a")
		u.Cause = wire.Dismissed
		b.Answer("a", u)
		b.Gossip("b", coretest.Update("x", 0, wire.Suspect, "b"))
		sent := coretest.About("x", coretest.Plain(b.Among("a", 4*time.Second)))
		b.WantRow("x", wire.Failed, 0)
		if slices.ContainsFunc(sent, func(u wire.Update) bool { return u.Cause == wire.Dismissed }) {
			t.Errorf("known: %t; the cause is passed on", known)
		}
	}
}

func TestWriteOffSpreadsUnseen(t *testing.T) {
	for _, state := range []wire.State{wire.Failed, wire.Left} {
		b := coretest.New(t)
		b.Meet("a")
		b.Gossip("a", coretest.Update("x", 0, state, ""))
		u := coretest.Update("x", 0, state, protocol.WriteOff)
		b.Gossip("a", u)
		if len(b.Events) > 0 || !b.M.WrittenOff()["x"] {
			t.Errorf("%v: written off are %v, with the events %+v", state, b.M.WrittenOff(), b.Events)
		}
		sent := coretest.About("x", b.Packets)
		if sent = append(sent, coretest.About("x", coretest.Plain(b.Until(300*time.Millisecond)))...); !slices.Contains(sent, u) {
			t.Errorf("%v: it gossips %+v", state, sent)
		}
		b.M.Dismiss(b.Now, "x")
		if b.Collect(); (dismisser(b) == "self") != (state == wire.Failed) {
			t.Errorf("%v: a later dismissal causes %+v", state, b.Events)
		}
		b.Answer("x", coretest.Update("x", 1, wire.Alive, ""))
		b.M.WriteOff(b.Now, "x", 1)
		if b.M.WrittenOff()["x"] {
			t.Errorf("%v: it is written off after its return", state)
		}
	}
}

// Without the cause, a node that joins later would count the dead members as
// the other side of a partition.
func TestWriteOffKeepsTheCause(t *testing.T) {
	b := coretest.New(t, func(cfg *core.Config) { cfg.SyncInterval = time.Second })
	b.Meet("a", "x")
	b.M.Ended(0, "x", 1)
	b.M.WriteOff(0, "x", 1)
	told := coretest.About("x", coretest.Plain(b.Until(100*time.Millisecond)))[0]
	if *protocol.Dismissals(b.Next(protocol.Compare).Packet.Msg) == 0 {
		t.Error("a comparison would not find the write-off")
	}
	late := coretest.New(t)
	late.Meet("a")
	late.Gossip("a", told)
	if e := late.Events[0]; e.Reason != protocol.ProcessEnded || e.By != "" || !late.M.WrittenOff()["x"] {
		t.Errorf("%+v causes %+v", told, e)
	}
}
