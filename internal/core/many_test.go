package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

func (b *bench) suspects(names []string) (n int) {
	for _, name := range names {
		if b.state(name) == wire.Suspect {
			n++
		}
	}
	return n
}

// The list from the other side of a cut accuses all members of this side. The
// node asks some of them, others each time, and suspects only the silent ones.
func TestListFromAcrossACutSuspectsNoMember(t *testing.T) {
	names, asked := numbered(120), map[string]bool{}
	b := newBench(t, noProbes)
	b.meet(append(names, "far")...)
	b.until(time.Minute) // the rush of joins ends
	var list []wire.Update
	for _, name := range names {
		list = append(list, claim(name, 0, wire.Failed, ""))
	}
	for range 2 {
		b.receiveFrom(step.Path{Addr: addr("far"), Stream: true}, "far", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: list})
		pings := of(protocol.Ping, b.packets)
		if n := b.suspects(names); n > 0 || len(pings) > 2*64 {
			t.Fatalf("%d suspects and %d pings at once", n, len(pings))
		}
		if len(asked) == 0 && !slices.ContainsFunc(pings, func(p step.Packet) bool { return slices.Contains(names[66:], p.Msg.Target) }) {
			t.Error("it asks the first members of the list, as all other nodes would")
		}
		for _, p := range pings {
			name := p.Msg.Target
			if len(about(name, []step.Packet{p})) == 0 {
				t.Errorf("%s is not told what it has to refute", name)
			}
			asked[name] = true
			b.receive(name, wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Updates: []wire.Update{claim(name, 1, wire.Alive, "")}})
		}
		b.until(b.now + 2*time.Second)
	}
	if n := b.suspects(names); n > 0 || len(asked) != len(names) {
		t.Errorf("%d suspects, and %d of %d members asked", n, len(asked), len(names))
	}
}

// Beyond 32 suspects, another one counts and spreads only if it stays silent.
func TestManySuspicionsAreChecked(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet(append(numbered(32), "a", "runs", "gone")...)
	for _, name := range append(numbered(32), "runs", "gone") {
		b.gossip("a", claim(name, 0, wire.Suspect, "a"))
	}
	if n := b.suspects(numbered(32)); n != 32 || b.suspects([]string{"runs", "gone"}) != 0 {
		t.Fatalf("%d of the first 32 are suspect, and the next are %v and %v", n, b.state("runs"), b.state("gone"))
	}
	b.gossip("runs", claim("runs", 1, wire.Alive, ""))
	sent := plain(b.until(time.Second))
	b.want("runs", wire.Alive, 1)
	b.want("gone", wire.Suspect, 0)
	for _, u := range about("runs", sent) {
		if u.State == wire.Suspect {
			t.Fatal("the suspicion of a member that answered is passed on")
		}
	}
	if len(about("gone", sent)) == 0 {
		t.Error("the suspicion of a silent member is not passed on")
	}
}

// A large cluster gossips no confirmation. The first accuser needs it, since its
// timer began first.
func TestRelayConfirmsToTheFirstAccuser(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet(append(numbered(70), "a", "x")...)
	b.receive("a", wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "x"})
	b.until(500 * time.Millisecond)
	b.gossip("a", claim("x", 0, wire.Suspect, "a"))
	var told []string
	atOnce := b.packets
	for _, p := range append(atOnce, plain(b.until(time.Second))...) {
		for _, u := range about("x", []step.Packet{p}) {
			if u.From == "self" {
				told = append(told, p.To)
			}
		}
	}
	if len(told) != 1 || told[0] != addr("a") {
		t.Errorf("the confirmation goes to %q, want the first accuser alone", told)
	}
}

// Silent suspects get no gossip if they are many. Paused ones will read it.
func TestGossipLeavesOutManySuspects(t *testing.T) {
	for cause, want := range map[wire.Cause]bool{wire.Silent: false, wire.Paused: true} {
		b := newBench(t, noProbes)
		b.meet(numbered(12)...)
		for _, name := range numbered(4) {
			u := claim(name, 0, wire.Suspect, "m11")
			u.Cause = cause
			b.gossip("m11", u)
		}
		sent := of(protocol.Gossip, plain(b.until(time.Second)))
		if got := slices.ContainsFunc(sent, func(p step.Packet) bool { return p.To == addr("m0") }); got != want {
			t.Errorf("cause %v: a suspect gets gossip: %v", cause, got)
		}
	}
}

// A missed call confirms the verdict of a node that was alone, so a suspect needs its ping.
func TestSuspectIsCalledAfterSolitude(t *testing.T) {
	b, names := newBench(t), numbered(100)
	b.meet(names...)
	b.until(time.Minute)
	b.answer("m0", claim("m70", 0, wire.Suspect, "m0"))
	for queue, end := b.packets, b.now+2500*time.Millisecond; b.now < end; queue = plain(b.until(min(b.m.Deadline(), end))) {
		for ; len(queue) > 0; queue = queue[1:] {
			if p := queue[0].Msg; p.Kind == protocol.Ping {
				b.receive(p.Target, wire.Message{Kind: protocol.Ack, Seq: p.Seq, Updates: []wire.Update{claim(p.Target, 1, wire.Alive, "")}})
				queue = append(queue, b.packets...)
			}
		}
	}
	b.wantRow("m70", wire.Alive, 1)
}

// A node that has missed a verdict asks a relay long before its own timeout ends.
func TestLastCallIsEarlyInALargeCluster(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet(numbered(100)...)
	b.gossip("m1", claim("m0", 0, wire.Suspect, "m1"))
	const least = 2330 * time.Millisecond // 200 ms·(log2 101 + 5)
	asks := func(end time.Duration) bool {
		return slices.ContainsFunc(of(protocol.PingReq, plain(b.until(end))), func(p step.Packet) bool { return p.Msg.Target == "m0" })
	}
	if early, soon := asks(least), asks(2*least); early || !soon {
		t.Errorf("it asks within the minimum timeout: %v; within twice that: %v", early, soon)
	}
}

// Two pauses are no overload yet: the sample after the second restores the majority.
func TestMajorityReturnsAfterTwoPauses(t *testing.T) {
	testenv.Slow(t)
	const size = 120
	s := settled(1, size)
	n := s.Nodes()[0]
	for _, step := range [][2]time.Duration{{15 * time.Second, 1200 * time.Millisecond}, {time.Second, 7 * time.Second}} {
		s.Run(s.Now() + step[0])
		s.Freeze(n)
		s.Run(s.Now() + step[1])
		s.Release(n)
	}
	if s.Run(s.Now() + time.Second); !hasMajority(n, size) {
		t.Error("no majority a second after the pauses")
	}
}
