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

// Members send to a restarted process also if they do not hear it.
func TestStrangersCountAfterAnAnswer(t *testing.T) {
	b := newBench(t)
	b.meet(numbered(12)...)
	b.m.Join(0, addr("seed"))
	x, y, z := claim("x", 0, wire.Alive, ""), claim("y", 0, wire.Alive, ""), claim("z", 0, wire.Alive, "")
	before := b.m.Len()
	if b.gossip("x", x, y, z); b.m.Len() != before {
		t.Fatalf("it lists %d members of a stranger's gossip", b.m.Len()-before)
	}
	b.ack(of(protocol.Ping, b.packets)[0])
	b.want("x", wire.Alive, 0)
	// The list of a seed is complete when the join returns.
	b.receive("seed", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{y}})
	b.want("y", wire.Alive, 0)
	if b.m.Len() != before+2 {
		t.Errorf("it lists %d new members, want x and y", b.m.Len()-before)
	}
}

func TestAnswersOfOutsidersAreNoContact(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b")
	for b.now < 40*time.Second {
		b.until(b.now + time.Second)
		b.answer("outsider")
	}
	if b.m.Len() != 1 {
		t.Errorf("it lists %d members after 40 s without an answer of any", b.m.Len())
	}
}

// A probe from the time alone says nothing about a member after that.
func TestProbeFromSolitudeFailsNoRow(t *testing.T) {
	members := []string{"a", "b", "c", "d"}
	for _, back := range members {
		b := newBench(t)
		b.meet(members...)
		b.until(time.Minute)
		b.answer(back)
		b.among(back, b.now+1200*time.Millisecond)
		for _, name := range members {
			if m, _ := b.m.Peer(name); !protocol.Live(m.State) {
				t.Errorf("%s is back, and the row of %s is %v before a roll call has asked it", back, name, m.State)
			}
		}
	}
}

// This node may reach only one of many members, which has to give the
// control.
func TestLastCallsReachTheLastContact(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet(append(numbered(60), "x", "witness", "near")...)
	b.gossip("witness", claim("x", 1, wire.Alive, "witness"))
	b.gossip("m0", claim("x", 1, wire.Suspect, "m0"))
	b.answer("near")
	b.gossip("m1") // it is heard, but may not hear this node
	requests := of(protocol.PingReq, plain(b.until(20*time.Second)))
	for _, relay := range []string{"witness", "near"} {
		if !slices.ContainsFunc(requests, func(p step.Packet) bool { return p.To == addr(relay) }) {
			t.Errorf("no last call asks %s: %v", relay, describe(requests))
		}
	}
}

// A firewall that resets connections makes a process look ended, and such a
// verdict crosses the cut when that ends.
func TestOnlyProofOfAnEndIsNotChecked(t *testing.T) {
	accuser := newBench(t, noProbes)
	accuser.meet("x", "a", "b")
	accuser.m.Accuse(0, "x", 1)
	accuser.gossip("a", claim("x", 0, wire.Suspect, "a"))
	told := about("x", plain(accuser.among("a", 5*time.Second)))
	i := slices.IndexFunc(told, func(u wire.Update) bool { return u.State == wire.Failed })
	if i < 0 || told[i].Cause != wire.Ended {
		t.Fatalf("the accuser gossips %+v", told)
	}
	verdict := told[i]
	verdict.From = "a"
	for want, update := range map[wire.State]wire.Update{wire.Alive: verdict, wire.Failed: proved(claim("x", 0, wire.Failed, "a"))} {
		b := newBench(t, noProbes)
		b.meet("x", "a", "b")
		b.gossip("a", update)
		b.want("x", want, 0)
	}
}

// A member that was away can believe an old verdict. Its users then act on it.
func TestLateVerdictIsToldAgain(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b", "c")
	for _, stage := range []struct {
		after time.Duration
		by    string // none in the pings of a member that still believes it
		told  bool
	}{{0, "a", true}, {20 * time.Second, "a", false}, {20 * time.Second, "", false}, {0, "a", true}, {time.Second, "a", false}} {
		b.keepWell(stage.after)
		b.gossip("a", claim("self", 0, wire.Failed, stage.by))
		if told := slices.ContainsFunc(b.events, func(e step.Event) bool { return e.Kind == step.DeclaredFailed }); told != stage.told {
			t.Errorf("at %v the verdict is told: %v", b.now, told)
		}
	}
}

// Over TCP, the last messages of a process can arrive long after its end.
func TestReplacedProcessAccusesNobody(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b", "c")
	b.gossip("b", epoch2(claim("a", 0, wire.Alive, "")))
	b.gossip("a", claim("b", 0, wire.Suspect, "a"), proved(claim("c", 0, wire.Failed, "a")), claim("self", 0, wire.Failed, "a"))
	b.want("b", wire.Alive, 0)
	b.want("c", wire.Alive, 0)
	if slices.ContainsFunc(b.events, func(e step.Event) bool { return e.Kind == step.DeclaredFailed }) {
		t.Error("its verdict about this node is told")
	}
}

func TestJoinThatWaitedInAPauseNeedsAnAnswer(t *testing.T) {
	b := newBench(t)
	b.m.Resumed(0, time.Minute)
	b.receiveFrom(step.Path{Addr: addr("x"), Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{claim("x", 0, wire.Alive, "")}})
	if b.m.Len() != 1 {
		t.Fatal("x is listed, and may be gone for a minute")
	}
	b.ack(b.only(protocol.Ping))
	b.want("x", wire.Alive, 0)
}

func TestNewsGoesRoundTheRing(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.Neighbours, c.RingNews = true, true })
	b.meet(numbered(50)...)
	neighbour := b.next(protocol.Ping)
	b.ack(neighbour.Packet)
	b.keepWell(5 * time.Second)
	b.gossip("m1", claim("m1", 1, wire.Alive, ""))
	round := of(protocol.Gossip, plain(b.until(b.now)))
	if len(round) != 3 || !slices.ContainsFunc(round, func(p step.Packet) bool { return p.To == neighbour.To }) {
		t.Errorf("the first round is %v, and the neighbour %s", describe(round), neighbour.To)
	}
}

func TestFirstContactProvesOneMember(t *testing.T) {
	b := newBench(t)
	b.gossip("x", claim("x", 0, wire.Alive, ""), claim("y", 0, wire.Alive, ""))
	b.answer("x")
	if y, _ := b.m.Member("y"); y.State != wire.Suspect || b.only(protocol.Ping).To != addr("y") {
		t.Fatalf("y is %v without an answer", y.State)
	}
	b.ack(b.only(protocol.Ping))
	if y, _ := b.m.Member("y"); y.State != wire.Alive {
		t.Errorf("y is %v after its answer", y.State)
	}
}

// A refutation may have waited in a stream for long after its process ended.
func TestFailedMemberReturnsByAnswering(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e", "f", "g")
	b.gossip("c", proved(claim("b", 0, wire.Failed, "c")))
	b.gossip("b", claim("b", 1, wire.Alive, ""))
	if m, _ := b.m.Member("b"); m.State != wire.Failed {
		t.Fatalf("b is shown as %v before it has answered", m.State)
	}
	b.ack(b.only(protocol.Ping))
	if m, _ := b.m.Member("b"); m.State != wire.Alive {
		t.Errorf("b is shown as %v after it has answered", m.State)
	}
}

// The last request of a quiet node grows old like any other.
func TestResponseToOldLastRequestIsNoAnswer(t *testing.T) {
	b := newBench(t)
	seq := b.m.Knock(b.now, addr("b"))
	b.until(20 * time.Second)
	b.m.Join(b.now, addr("b"))
	b.receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Updates: []wire.Update{claim("b", 0, wire.Alive, "")}})
	if m, _ := b.m.Member("b"); m.State == wire.Alive {
		t.Error("b counts after its response to a request of 20 s ago")
	}
}

// The state of a StateDelegate comes from the seed, so it must not be failed
// when the join returns, even if it has yet to hear of the suspicion.
func TestSeedIsListedWhenItsListArrives(t *testing.T) {
	for incarnation, want := range []wire.State{wire.Suspect, wire.Alive} {
		b := newBench(t)
		b.meet("a")
		b.until(time.Minute)
		if m, _ := b.m.Member("a"); m.State != wire.Failed {
			t.Fatalf("a is shown as %v after a minute of silence", m.State)
		}
		b.receive("a", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{claim("a", uint32(incarnation), wire.Alive, "")}})
		if m, _ := b.m.Member("a"); m.State != want {
			t.Errorf("with incarnation %d, a is shown as %v, want %v", incarnation, m.State, want)
		}
	}
}

// Those that knew an earlier process at this address send to it across a cut in
// one direction.
func TestStrangerVouchesForNobody(t *testing.T) {
	b := newBench(t)
	b.meet("a")
	b.gossip("x", claim("y", 0, wire.Alive, ""))
	if m, _ := b.m.Member("y"); m.State == wire.Alive {
		t.Fatal("y counts, and may not hear this node")
	}
	b.ack(b.only(protocol.Ping))
	if m, _ := b.m.Member("y"); m.State != wire.Alive {
		t.Errorf("y is shown as %v after it has answered", m.State)
	}
}

// A verdict in the row would reach other members, who list the newcomer already.
func TestNewcomerHasTimeForItsHandshake(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.Connecting = func(to string) bool { return to == addr("x") } })
	b.meet("a")
	b.gossip("a", unanswered(claim("x", 0, wire.Alive, "")))
	until := func(end time.Duration) {
		for b.now < end {
			for _, ping := range of(protocol.Ping, plain(b.until(b.m.Deadline()))) {
				if ping.To == addr("a") {
					b.ack(ping)
				}
			}
			b.answer("a")
		}
	}
	until(20 * time.Second)
	b.wantRow("x", wire.Alive, 0)
	until(40 * time.Second)
	b.wantRow("x", wire.Failed, 0)
}
