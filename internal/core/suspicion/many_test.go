package suspicion_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

func suspects(b *coretest.Bench, names []string) (n int) {
	for _, name := range names {
		if b.State(name) == wire.Suspect {
			n++
		}
	}
	return n
}

// The list from the other side of a cut accuses all members of this side. The
// node asks some of them, others each time, and suspects only the silent ones.
func TestListFromAcrossACutSuspectsNoMember(t *testing.T) {
	names, asked := coretest.Numbered(120), map[string]bool{}
	b := coretest.New(t, coretest.NoProbes)
	b.Meet(append(names, "far")...)
	b.Until(time.Minute) // the rush of joins ends
	var list []wire.Update
	for _, name := range names {
		list = append(list, coretest.Update(name, 0, wire.Failed, ""))
	}
	for range 2 {
		b.ReceiveFrom(step.Path{Addr: coretest.Addr("far"), Stream: true}, "far", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: list})
		pings := coretest.Of(protocol.Ping, b.Packets)
		if n := suspects(b, names); n > 0 || len(pings) > 2*64 {
			t.Fatalf("%d suspects and %d pings at once", n, len(pings))
		}
		if len(asked) == 0 && !slices.ContainsFunc(pings, func(p step.Packet) bool { return slices.Contains(names[66:], p.Msg.Target) }) {
			t.Error("it asks the first members of the list, as all other nodes would")
		}
		for _, p := range pings {
			name := p.Msg.Target
			if len(coretest.About(name, []step.Packet{p})) == 0 {
				t.Errorf("%s is not told what it has to refute", name)
			}
			asked[name] = true
			b.Receive(name, wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Updates: []wire.Update{coretest.Update(name, 1, wire.Alive, "")}})
		}
		b.Until(b.Now + 2*time.Second)
	}
	if n := suspects(b, names); n > 0 || len(asked) != len(names) {
		t.Errorf("%d suspects, and %d of %d members asked", n, len(asked), len(names))
	}
}

// Beyond 32 suspects, another one counts and spreads only if it stays silent.
func TestManySuspicionsAreChecked(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet(append(coretest.Numbered(32), "a", "runs", "gone")...)
	for _, name := range append(coretest.Numbered(32), "runs", "gone") {
		b.Gossip("a", coretest.Update(name, 0, wire.Suspect, "a"))
	}
	if n := suspects(b, coretest.Numbered(32)); n != 32 || suspects(b, []string{"runs", "gone"}) != 0 {
		t.Fatalf("%d of the first 32 are suspect, and the next are %v and %v", n, b.State("runs"), b.State("gone"))
	}
	b.Gossip("runs", coretest.Update("runs", 1, wire.Alive, ""))
	sent := coretest.Plain(b.Until(time.Second))
	b.Want("runs", wire.Alive, 1)
	b.Want("gone", wire.Suspect, 0)
	for _, u := range coretest.About("runs", sent) {
		if u.State == wire.Suspect {
			t.Fatal("the suspicion of a member that answered is passed on")
		}
	}
	if len(coretest.About("gone", sent)) == 0 {
		t.Error("the suspicion of a silent member is not passed on")
	}
}

// A large cluster gossips no confirmation. The first accuser needs it, since its
// timer began first.
func TestRelayConfirmsToTheFirstAccuser(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet(append(coretest.Numbered(70), "a", "x")...)
	b.Receive("a", wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "x"})
	b.Until(500 * time.Millisecond)
	b.Gossip("a", coretest.Update("x", 0, wire.Suspect, "a"))
	var told []string
	atOnce := b.Packets
	for _, p := range append(atOnce, coretest.Plain(b.Until(time.Second))...) {
		for _, u := range coretest.About("x", []step.Packet{p}) {
			if u.From == "self" {
				told = append(told, p.To)
			}
		}
	}
	if len(told) != 1 || told[0] != coretest.Addr("a") {
		t.Errorf("the confirmation goes to %q, want the first accuser alone", told)
	}
}

// Silent suspects get no gossip if they are many. Paused ones will read it.
func TestGossipLeavesOutManySuspects(t *testing.T) {
	for cause, want := range map[wire.Cause]bool{wire.Silent: false, wire.Paused: true} {
		b := coretest.New(t, coretest.NoProbes)
		b.Meet(coretest.Numbered(12)...)
		for _, name := range coretest.Numbered(4) {
			u := coretest.Update(name, 0, wire.Suspect, "m11")
			u.Cause = cause
			b.Gossip("m11", u)
		}
		sent := coretest.Of(protocol.Gossip, coretest.Plain(b.Until(time.Second)))
		if got := slices.ContainsFunc(sent, func(p step.Packet) bool { return p.To == coretest.Addr("m0") }); got != want {
			t.Errorf("cause %v: a suspect gets gossip: %v", cause, got)
		}
	}
}

// A missed call confirms the verdict of a node that was alone, so a suspect needs its ping.
func TestSuspectIsCalledAfterIsolation(t *testing.T) {
	b, names := coretest.New(t), coretest.Numbered(100)
	b.Meet(names...)
	b.Until(time.Minute)
	b.Answer("m0", coretest.Update("m70", 0, wire.Suspect, "m0"))
	for queue, end := b.Packets, b.Now+2500*time.Millisecond; b.Now < end; queue = coretest.Plain(b.Until(min(b.M.Deadline(), end))) {
		for ; len(queue) > 0; queue = queue[1:] {
			if p := queue[0].Msg; p.Kind == protocol.Ping {
				b.Receive(p.Target, wire.Message{Kind: protocol.Ack, Seq: p.Seq, Updates: []wire.Update{coretest.Update(p.Target, 1, wire.Alive, "")}})
				queue = append(queue, b.Packets...)
			}
		}
	}
	b.WantRow("m70", wire.Alive, 1)
}

// A node that has missed a verdict asks a relay long before its own timeout ends.
func TestFinalProbeIsEarlyInALargeCluster(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet(coretest.Numbered(100)...)
	b.Gossip("m1", coretest.Update("m0", 0, wire.Suspect, "m1"))
	const least = 2330 * time.Millisecond // 200 ms·(log2 101 + 5)
	asks := func(end time.Duration) bool {
		return slices.ContainsFunc(coretest.Of(protocol.PingReq, coretest.Plain(b.Until(end))), func(p step.Packet) bool { return p.Msg.Target == "m0" })
	}
	if early, soon := asks(least), asks(2*least); early || !soon {
		t.Errorf("it asks within the minimum timeout: %v; within twice that: %v", early, soon)
	}
}
