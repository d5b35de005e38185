package standing_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

var verdict = []wire.Update{coretest.Update("self", 0, wire.Failed, "")}

// among returns a Machine whose members m0, m1 and so on have acked until a time.
func among(t *testing.T, members int, until time.Duration) *coretest.Bench {
	b := coretest.New(t)
	for i := range members {
		name := fmt.Sprint("m", i)
		b.Answer(name, coretest.Update(name, 0, wire.Alive, ""))
	}
	for b.Now < until {
		b.Ack(b.Next(protocol.Ping).Packet)
	}
	return b
}

func rollCalls(packets []step.Packet) []step.Packet {
	return slices.DeleteFunc(packets, func(p step.Packet) bool { return !protocol.IsRollCall(p.Msg) })
}

// doubt passes an ack of m0 with another digest, and returns the roll calls.
func doubt(b *coretest.Bench, updates ...wire.Update) []step.Packet {
	b.Receive("m0", wire.Message{Kind: protocol.Ack, Cursor: 99, Updates: updates})
	return rollCalls(b.Packets)
}

func wantSupport(b *coretest.Bench, when string, want int) {
	b.T.Helper()
	if got := b.M.Standing(b.Now).Support; got != want {
		b.T.Errorf("%s, %d members count this node, want %d", when, got, want)
	}
}

func TestResponses(t *testing.T) {
	for name, test := range map[string]struct {
		response wire.Message
		support  int
		asked    int // in the next round
	}{
		"yes":             {wire.Message{Kind: protocol.Ack}, 5, 0},
		"no":              {wire.Message{Kind: protocol.Nack, Target: "m0"}, 4, 3},
		"no of a release": {wire.Message{Kind: protocol.Ack, Updates: verdict}, 4, 3},
	} {
		b := among(t, 4, 3*time.Second)
		call := doubt(b, verdict...)[0]
		wantSupport(b, "after a verdict alone", 5)
		if len(call.Msg.Updates) != 1 || call.Msg.Updates[0].Incarnation != 1 {
			t.Errorf("the roll call has %v, want the refutation", call.Msg.Updates)
		}
		test.response.Seq = call.Msg.Seq
		b.Receive("m0", test.response)
		wantSupport(b, "after the "+name, test.support)
		if asked := rollCalls(coretest.Plain(b.Until(b.Now + 100*time.Millisecond))); len(asked) != test.asked {
			t.Errorf("after the %s, it asks %v", name, coretest.Describe(asked))
		}
	}
}

func TestRollCallIsNoWayToJoin(t *testing.T) {
	b := among(t, 2, 3*time.Second)
	if call := doubt(b)[0]; len(call.Msg.Updates) > 0 {
		t.Errorf("a member without a verdict gets %v", call.Msg.Updates)
	}
	own := coretest.Update("x", 0, wire.Alive, "")
	b.Receive("x", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Payload: protocol.RollCall, Updates: []wire.Update{own}})
	b.Only(protocol.Nack)
	if b.State("x") != 0 {
		t.Error("its sender is listed")
	}
}

func TestYoungNodeHasNoDoubts(t *testing.T) {
	for _, test := range []struct {
		members int
		age     time.Duration
		calls   int
	}{{4, 0, 0}, {4, 2 * time.Second, 1}, {70, 20 * time.Second, 0}, {70, 30 * time.Second, 1}} {
		if calls := doubt(among(t, test.members, test.age)); len(calls) != test.calls {
			t.Errorf("%+v: it sends %d roll calls", test, len(calls))
		}
	}
}

func TestPresumedAnswers(t *testing.T) {
	b := among(t, 6, 3*time.Second)
	b.Receive("m0", wire.Message{Kind: protocol.Nack, Target: "m0", Seq: doubt(b)[0].Msg.Seq})
	b.Answer("x", coretest.Update("x", 0, wire.Alive, ""))
	wantSupport(b, "before a new member is asked", 6)
	b.Receive("m0", wire.Message{Kind: protocol.Ack, Target: "m2"})
	wantSupport(b, "after an ack through a denying relay", 5)
	b.Receive("m1", wire.Message{Kind: protocol.Ack, Target: "m0"})
	wantSupport(b, "after an ack through another relay", 6)
}

// In a graceful restart, the responses to roll calls may reach the later process.
func TestLaterProcessAtTheSameAddress(t *testing.T) {
	b := among(t, 2, 3*time.Second)
	later := coretest.Update("self", 0, wire.Alive, "")
	b.Gossip("m0", later) // it was listed, so the other is no predecessor
	later.Epoch = 2
	b.Gossip("m0", later)
	wantSupport(b, "after the news of that process", 0)
}

// In a deployment, members start between a denial and its round.
func TestNewMemberCancelsNoRound(t *testing.T) {
	b := among(t, 4, 3*time.Second)
	b.Receive("m0", wire.Message{Kind: protocol.Nack, Target: "m0", Seq: doubt(b)[0].Msg.Seq})
	b.Answer("x", coretest.Update("x", 0, wire.Alive, ""))
	if asked := rollCalls(coretest.Plain(b.Until(b.Now + 100*time.Millisecond))); len(asked) != 5 {
		t.Errorf("it asks %v, want all five members", coretest.Describe(asked))
	}
}

func TestDenialCancelsNoRound(t *testing.T) {
	b := among(t, 4, 3*time.Second)
	seq := doubt(b)[0].Msg.Seq
	b.Receive("m0", wire.Message{Kind: protocol.Nack, Target: "m0", Seq: seq})
	b.Answer("x", coretest.Update("x", 0, wire.Alive, ""))
	b.Receive("m1", wire.Message{Kind: protocol.Nack, Target: "m1", Seq: seq})
	if asked := rollCalls(coretest.Plain(b.Until(b.Now + 100*time.Millisecond))); len(asked) != 5 {
		t.Errorf("it asks %v, want all five members", coretest.Describe(asked))
	}
	if asked := rollCalls(coretest.Plain(b.Until(b.Now + time.Second))); len(asked) != 1 {
		t.Errorf("without a new answer, it asks %v, want one member", coretest.Describe(asked))
	}
}
