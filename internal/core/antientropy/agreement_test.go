package antientropy_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// ackWithDigest acks the next probe with the local digest or another one, and returns
// the name of the target.
func ackWithDigest(b *coretest.Bench, agreeing bool) string {
	b.T.Helper()
	for end := b.Now + 5*time.Second; b.Now < end; {
		for _, s := range b.Until(b.Now + 10*time.Millisecond) {
			if s.Msg.Kind != protocol.Ping {
				continue
			}
			digest := s.Msg.Cursor
			if !agreeing {
				digest++
			}
			b.Receive(s.Msg.Target, wire.Message{Kind: protocol.Ack, Seq: s.Msg.Seq, Target: s.Msg.Target, Cursor: digest})
			return s.Msg.Target
		}
	}
	b.T.Fatal("nobody is probed")
	return ""
}

func TestAgreementLastsUntilTheMembersChange(t *testing.T) {
	b := coretest.New(t)
	if !b.M.Agrees() {
		t.Error("alone it does not agree with itself")
	}
	b.Meet("b", "c", "d", "e")
	for _, step := range []struct{ answer, agrees bool }{
		{true, false},
		{true, false},
		{false, false},
		{true, true},
		{false, true}, // it may only have newer metadata
	} {
		identity := ackWithDigest(b, step.answer)
		if got := b.M.Agrees(); got != step.agrees {
			t.Fatalf("after %s answered %v it agrees: %v", identity, step.answer, got)
		}
	}
	b.M.SetMeta(b.Now, "new")
	if !b.M.Agrees() {
		t.Error("new metadata ends the agreement")
	}
	b.Meet("f")
	if b.M.Agrees() {
		t.Error("they agreed with a view that it has no more")
	}
}

// Three different members have to agree, or all if there are fewer.
func TestAgreementIsOfDistinctMembers(t *testing.T) {
	for peers, answers := range map[int]int{1: 1, 2: 2, 3: 3, 9: 3} {
		b := coretest.New(t)
		for i := range peers {
			b.Meet(fmt.Sprint("m", i))
		}
		for i := range answers {
			if b.M.Agrees() {
				t.Fatalf("of %d peers %d answers are enough", peers, i)
			}
			ackWithDigest(b, true)
		}
		if !b.M.Agrees() {
			t.Errorf("of %d peers %d answers are not enough", peers, answers)
		}
	}
	b := coretest.New(t)
	b.Meet("b", "c")
	for answered := 0; answered < 2; {
		for _, p := range b.Until(b.Now + 10*time.Millisecond) {
			if p.Msg.Kind == protocol.Ping && p.Msg.Target == "b" { // c is silent
				b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Target: "b", Cursor: p.Msg.Cursor})
				answered++
			}
		}
	}
	if b.M.Agrees() {
		t.Error("one member who answers twice is enough where there are two")
	}
}

// Two members without a path between them agree through a relay, which forwards
// the digest of the other one.
func TestAgreementThroughRelays(t *testing.T) {
	for _, size := range []int{3, 4, 8} {
		s := sim.New(uint64(size))
		coretest.ClusterOf(t, s, size)
		s.Net.Block("n0", "n1")
		s.Net.Block("n1", "n0")
		s.Node("n2").M.Renew(s.Now()) // ends earlier agreement
		s.Run(s.Now() + time.Duration(size+3)*time.Second)
		for _, name := range []string{"n0", "n1"} {
			if n := s.Node(name); !n.M.Agrees() {
				have, want, differs := n.M.Agreement(s.Now())
				t.Errorf("of %d, %s agrees with %d, want %d; %q differs", size, name, have, want, differs)
			}
		}
	}
}

// An ack without a digest has that of its ping. If the view of this node changed between
// the pings of a probe, it says nothing: the ack may be the response to either.
func TestLateAckDoesNotAgree(t *testing.T) {
	for _, changes := range []bool{false, true} {
		b := coretest.New(t)
		b.Meet("x")
		ping := b.Next(protocol.Ping)
		if changes {
			b.M.SetMeta(b.Now, "changed")
		}
		for again := ping; !again.Stream; again = b.Next(protocol.Ping) {
		}
		b.Receive("x", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq})
		if agrees := b.M.Agrees(); agrees == changes {
			t.Errorf("the view has changed: %v; the member agrees: %v", changes, agrees)
		}
	}
}

// A node that had to refute may have missed changes.
func TestAccusationEndsAgreement(t *testing.T) {
	b := coretest.New(t)
	b.Meet("x")
	ackWithDigest(b, true)
	b.Gossip("x", coretest.Update("self", 0, wire.Failed, "x"))
	if b.M.Agrees() {
		t.Error("the agreement still holds")
	}
}

// The members ack with other digests, but no exchange of lists succeeds.
func TestFailingExchangesBecomeRare(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	var began []time.Duration
	for b.Now < time.Minute {
		packets := coretest.Plain(b.Until(b.Now + 50*time.Millisecond))
		b.M.PollAgreement(b.Now, 0)
		b.Collect()
		for _, ping := range coretest.Of(protocol.Ping, append(packets, b.Packets...)) {
			b.Receive(ping.Msg.Target, wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Cursor: 99})
			if len(coretest.Of(protocol.Sync, b.Packets)) > 0 {
				began = append(began, b.Now)
			}
		}
	}
	if len(began) < 3 || len(began) > 21 || began[0] < 500*time.Millisecond || began[2] > time.Second {
		t.Errorf("exchanges began at %v", began)
	}
}

type twoHubs struct{ coretest.InOrder }

func (s *twoHubs) Pick(dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, r *rand.Rand) []wire.Ref {
	return s.InOrder.Pick(dst, min(n, 2), p, except, r)
}

func TestPollGoesBeyondTheSelector(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Selector = new(twoHubs) })
	b.Meet("b", "c", "d", "e")
	b.M.PollAgreement(b.Now, 0)
	b.Collect()
	if asked := coretest.Of(protocol.Ping, b.Packets); len(asked) != 3 {
		t.Errorf("it asks %v", coretest.Describe(asked))
	}
}

// In a rolling deployment, a member may join after each exchange.
func TestExchangeOutlastsChangesForAUserWhoWaits(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	for _, at := range []time.Duration{0, 600 * time.Millisecond} {
		b.Until(at)
		b.M.PollAgreement(b.Now, 0)
		b.Collect()
		b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: b.Only(protocol.Ping).Msg.Seq, Cursor: 99})
	}
	reply := wire.Message{Kind: protocol.SyncReply, Seq: b.Only(protocol.Sync).Msg.Seq}
	b.ReceiveFrom(step.Path{Addr: coretest.Addr("b"), Stream: true}, "b", reply)
	b.Meet("c")
	for since, want := range map[time.Duration]int{0: 1, b.Now: 0} {
		if have, _, _ := b.M.Agreement(since); have != want {
			t.Errorf("for a user since %v, %d members agree", since, have)
		}
	}
}

// Members that have forgotten this node meanwhile have no verdict that would end it.
func TestLongPauseEndsAgreement(t *testing.T) {
	for pause, want := range map[time.Duration]bool{5 * time.Second: true, 6 * time.Second: false} {
		b := coretest.New(t)
		b.Meet("b")
		ackWithDigest(b, true)
		b.M.Resumed(b.Now, pause)
		if got := b.M.Agrees(); got != want {
			t.Errorf("after a pause of %v, Agrees is %v", pause, got)
		}
	}
}
