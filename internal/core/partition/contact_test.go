package partition_test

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

// Members send to a restarted process also if they do not hear it.
func TestStrangersCountAfterAnAnswer(t *testing.T) {
	b := coretest.New(t)
	b.Meet(coretest.Numbered(12)...)
	b.M.Join(0, coretest.Addr("seed"))
	x, y, z := coretest.Update("x", 0, wire.Alive, ""), coretest.Update("y", 0, wire.Alive, ""), coretest.Update("z", 0, wire.Alive, "")
	before := b.M.Len()
	if b.Gossip("x", x, y, z); b.M.Len() != before {
		t.Fatalf("it lists %d members of a stranger's gossip", b.M.Len()-before)
	}
	b.Ack(coretest.Of(protocol.Ping, b.Packets)[0])
	b.Want("x", wire.Alive, 0)
	// The list of a seed is complete when the join returns.
	b.Receive("seed", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{y}})
	b.Want("y", wire.Alive, 0)
	if b.M.Len() != before+2 {
		t.Errorf("it lists %d new members, want x and y", b.M.Len()-before)
	}
}

// A tombstone can come from beyond a one-way cut, like the news that follows it.
func TestStrangersWithTombstonesCountAfterAnAnswer(t *testing.T) {
	for _, end := range []wire.State{wire.Left, wire.Failed} {
		for _, sender := range []string{"x", "stranger", "m0"} {
			t.Run(end.String()+" "+sender, func(t *testing.T) {
				b := coretest.New(t)
				b.Meet(coretest.Numbered(12)...)
				b.M.Join(0, coretest.Addr("seed"))
				tombstone := coretest.Update("x", 0, end, "")
				tombstone.Epoch--
				b.Gossip("m0", tombstone)
				b.Want("x", end, 0)

				news := coretest.Update("x", 0, wire.Alive, "")
				if sender == "m0" {
					news.Cause = wire.Silent // it has no answer either
				}
				b.Gossip(sender, news)
				if x, _ := b.M.Member("x"); x.State != wire.Suspect {
					t.Fatalf("without an answer, users see x as %v, want suspect", x.State)
				}
				b.Ack(coretest.Of(protocol.Ping, b.Packets)[0])
				if x, _ := b.M.Member("x"); x.State != wire.Alive {
					t.Errorf("after its answer, users see x as %v", x.State)
				}
			})
		}
	}
}

// A refutation can outlast its process, also if this node has never met that.
func TestNoMemberVouchesForAReturn(t *testing.T) {
	b := coretest.New(t)
	b.Meet(coretest.Numbered(4)...)
	b.Gossip("m0", coretest.Update("x", 0, wire.Failed, "m0"))
	b.Gossip("m0", coretest.Update("x", 1, wire.Alive, ""))
	b.Answer("m1", coretest.Update("x", 1, wire.Alive, ""))
	if x, _ := b.M.Member("x"); x.State != wire.Failed {
		t.Errorf("without an answer, users see x as %v, want failed", x.State)
	}
}

func TestAnswersOfOutsidersAreNoContact(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b")
	for b.Now < 40*time.Second {
		b.Until(b.Now + time.Second)
		b.Answer("outsider")
	}
	if b.M.Len() != 1 {
		t.Errorf("it lists %d members after 40 s without an answer of any", b.M.Len())
	}
}

// A probe from the time alone says nothing about a member after that.
func TestProbeFromIsolationFailsNoRow(t *testing.T) {
	members := []string{"a", "b", "c", "d"}
	for _, back := range members {
		b := coretest.New(t)
		b.Meet(members...)
		b.Until(time.Minute)
		b.Answer(back)
		b.Among(back, b.Now+1200*time.Millisecond)
		for _, name := range members {
			if m, _ := b.M.Peer(name); !protocol.Live(m.State) {
				t.Errorf("%s is back, and the row of %s is %v before a sweep has asked it", back, name, m.State)
			}
		}
	}
}

// This node may reach only one of many members, which has to give the
// control.
func TestFinalProbesReachTheLastContact(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet(append(coretest.Numbered(60), "x", "witness", "near")...)
	b.Gossip("witness", coretest.Update("x", 1, wire.Alive, "witness"))
	b.Gossip("m0", coretest.Update("x", 1, wire.Suspect, "m0"))
	b.Answer("near")
	b.Gossip("m1") // it is heard, but may not hear this node
	requests := coretest.Of(protocol.PingReq, coretest.Plain(b.Until(20*time.Second)))
	for _, relay := range []string{"witness", "near"} {
		if !slices.ContainsFunc(requests, func(p step.Packet) bool { return p.To == coretest.Addr(relay) }) {
			t.Errorf("no final probe asks %s: %v", relay, coretest.Describe(requests))
		}
	}
}

// A firewall that resets connections makes a process look ended, and such a
// verdict crosses the cut when that ends.
func TestOnlyProofOfAnEndIsNotChecked(t *testing.T) {
	accuser := coretest.New(t, coretest.NoProbes)
	accuser.Meet("x", "a", "b")
	accuser.M.Accuse(0, "x", 1)
	accuser.Gossip("a", coretest.Update("x", 0, wire.Suspect, "a"))
	told := coretest.About("x", coretest.Plain(accuser.Among("a", 5*time.Second)))
	i := slices.IndexFunc(told, func(u wire.Update) bool { return u.State == wire.Failed })
	if i < 0 || told[i].Cause != wire.Ended {
		t.Fatalf("the accuser gossips %+v", told)
	}
	verdict := told[i]
	verdict.From = "a"
	for want, update := range map[wire.State]wire.Update{wire.Alive: verdict, wire.Failed: coretest.Proved(coretest.Update("x", 0, wire.Failed, "a"))} {
		b := coretest.New(t, coretest.NoProbes)
		b.Meet("x", "a", "b")
		b.Gossip("a", update)
		b.Want("x", want, 0)
	}
}

// A member that was away can believe an old verdict. Its users then act on it.
func TestLateVerdictIsToldAgain(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c")
	for _, stage := range []struct {
		after time.Duration
		by    string // none in the pings of a member that still believes it
		told  bool
	}{{0, "a", true}, {20 * time.Second, "a", false}, {20 * time.Second, "", false}, {0, "a", true}, {time.Second, "a", false}} {
		b.KeepWell(stage.after)
		b.Gossip("a", coretest.Update("self", 0, wire.Failed, stage.by))
		if told := slices.ContainsFunc(b.Events, func(e step.Event) bool { return e.Kind == step.DeclaredFailed }); told != stage.told {
			t.Errorf("at %v the verdict is told: %v", b.Now, told)
		}
	}
}

// Over TCP, the last messages of a process can arrive long after its end.
func TestReplacedProcessAccusesNobody(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c")
	b.Gossip("b", coretest.Epoch2(coretest.Update("a", 0, wire.Alive, "")))
	b.Gossip("a", coretest.Update("b", 0, wire.Suspect, "a"), coretest.Proved(coretest.Update("c", 0, wire.Failed, "a")), coretest.Update("self", 0, wire.Failed, "a"))
	b.Want("b", wire.Alive, 0)
	b.Want("c", wire.Alive, 0)
	if slices.ContainsFunc(b.Events, func(e step.Event) bool { return e.Kind == step.DeclaredFailed }) {
		t.Error("its verdict about this node is told")
	}
}

func TestJoinThatWaitedInAPauseNeedsAnAnswer(t *testing.T) {
	b := coretest.New(t)
	b.M.Resumed(0, time.Minute)
	b.ReceiveFrom(step.Path{Addr: coretest.Addr("x"), Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{coretest.Update("x", 0, wire.Alive, "")}})
	if b.M.Len() != 1 {
		t.Fatal("x is listed, and may be gone for a minute")
	}
	b.Ack(b.Only(protocol.Ping))
	b.Want("x", wire.Alive, 0)
}

func TestNewsGoesRoundTheRing(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Neighbours, c.RingNews = true, true })
	b.Meet(coretest.Numbered(50)...)
	neighbour := b.Next(protocol.Ping)
	b.Ack(neighbour.Packet)
	b.KeepWell(5 * time.Second)
	b.Gossip("m1", coretest.Update("m1", 1, wire.Alive, ""))
	round := coretest.Of(protocol.Gossip, coretest.Plain(b.Until(b.Now)))
	if len(round) != 3 || !slices.ContainsFunc(round, func(p step.Packet) bool { return p.To == neighbour.To }) {
		t.Errorf("the first round is %v, and the neighbour %s", coretest.Describe(round), neighbour.To)
	}
}

func TestFirstContactProvesOneMember(t *testing.T) {
	b := coretest.New(t)
	b.Gossip("x", coretest.Update("x", 0, wire.Alive, ""), coretest.Update("y", 0, wire.Alive, ""))
	b.Answer("x")
	if y, _ := b.M.Member("y"); y.State != wire.Suspect || b.Only(protocol.Ping).To != coretest.Addr("y") {
		t.Fatalf("y is %v without an answer", y.State)
	}
	b.Ack(b.Only(protocol.Ping))
	if y, _ := b.M.Member("y"); y.State != wire.Alive {
		t.Errorf("y is %v after its answer", y.State)
	}
}

// A refutation may have waited in a stream for long after its process ended.
func TestFailedMemberReturnsByAnswering(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d", "e", "f", "g")
	b.Gossip("c", coretest.Proved(coretest.Update("b", 0, wire.Failed, "c")))
	b.Gossip("b", coretest.Update("b", 1, wire.Alive, ""))
	if m, _ := b.M.Member("b"); m.State != wire.Failed {
		t.Fatalf("b is shown as %v before it has answered", m.State)
	}
	b.Ack(b.Only(protocol.Ping))
	if m, _ := b.M.Member("b"); m.State != wire.Alive {
		t.Errorf("b is shown as %v after it has answered", m.State)
	}
}

// The last request of a quiet node grows old like any other.
func TestResponseToOldLastRequestIsNoAnswer(t *testing.T) {
	b := coretest.New(t)
	seq := b.M.Knock(b.Now, coretest.Addr("b"))
	b.Until(20 * time.Second)
	b.M.Join(b.Now, coretest.Addr("b"))
	b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: seq, Updates: []wire.Update{coretest.Update("b", 0, wire.Alive, "")}})
	if m, _ := b.M.Member("b"); m.State == wire.Alive {
		t.Error("b counts after its response to a request of 20 s ago")
	}
}

// The state of a StateDelegate comes from the seed, so it must not be failed
// when the join returns, even if it has yet to hear of the suspicion.
func TestSeedIsListedWhenItsListArrives(t *testing.T) {
	for incarnation, want := range []wire.State{wire.Suspect, wire.Alive} {
		b := coretest.New(t)
		b.Meet("a")
		b.Until(time.Minute)
		if m, _ := b.M.Member("a"); m.State != wire.Failed {
			t.Fatalf("a is shown as %v after a minute of silence", m.State)
		}
		b.Receive("a", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{coretest.Update("a", uint32(incarnation), wire.Alive, "")}})
		if m, _ := b.M.Member("a"); m.State != want {
			t.Errorf("with incarnation %d, a is shown as %v, want %v", incarnation, m.State, want)
		}
	}
}

// Those that knew an earlier process at this address send to it across a cut in
// one direction.
func TestStrangerVouchesForNobody(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a")
	b.Gossip("x", coretest.Update("y", 0, wire.Alive, ""))
	if m, _ := b.M.Member("y"); m.State == wire.Alive {
		t.Fatal("y counts, and may not hear this node")
	}
	b.Ack(b.Only(protocol.Ping))
	if m, _ := b.M.Member("y"); m.State != wire.Alive {
		t.Errorf("y is shown as %v after it has answered", m.State)
	}
}

// A verdict in the row would reach other members, who list the newcomer already.
func TestNewcomerHasTimeForItsHandshake(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Connecting = func(to string) bool { return to == coretest.Addr("x") } })
	b.Meet("a")
	b.Gossip("a", coretest.Unanswered(coretest.Update("x", 0, wire.Alive, "")))
	until := func(end time.Duration) {
		for b.Now < end {
			for _, ping := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(b.M.Deadline()))) {
				if ping.To == coretest.Addr("a") {
					b.Ack(ping)
				}
			}
			b.Answer("a")
		}
	}
	until(20 * time.Second)
	b.WantRow("x", wire.Alive, 0)
	until(40 * time.Second)
	b.WantRow("x", wire.Failed, 0)
}
