package core_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// The hazards here are known defects of SWIM implementations. Each has a test
// that fails without the rule that prevents it. More are in
// hazards_cluster_test.go.

// Hazard: a failed member is reported failed again with a higher incarnation,
// and the update is dropped because the member has failed already. Then an
// update between the two incarnations brings it back.
func TestLaterFailureOfFailedMemberIsKept(t *testing.T) {
	for _, gone := range []wire.State{wire.Failed, wire.Left} {
		b := coretest.New(t)
		b.Meet("c")
		b.Gossip("c", coretest.Update("b", 1, wire.Alive, ""), coretest.Proved(coretest.Update("b", 1, gone, "c")), coretest.Proved(coretest.Update("b", 10, gone, "c")))
		b.Want("b", gone, 10)
		b.Gossip("c", coretest.Update("b", 2, wire.Alive, ""), coretest.Update("b", 10, wire.Alive, ""))
		b.Want("b", gone, 10)
		b.Gossip("c", coretest.Update("b", 11, wire.Alive, ""))
		b.WantRow("b", wire.Alive, 11)
	}
}

// Hazard: all members regard a live one as failed, at an incarnation that it
// does not know, ignore it permanently and never tell it why. Here each message
// from it gets the failure as a response, whatever its own incarnation is.
func TestFailedMemberIsToldOfItsFailure(t *testing.T) {
	for _, state := range []wire.State{wire.Suspect, wire.Failed, wire.Left} {
		for _, own := range []uint32{0, 100, 101} {
			for kind, send := range map[uint8]wire.Message{
				protocol.Ack:       {Kind: protocol.Ping, Seq: 1, Target: "self"},
				protocol.Gossip:    {Kind: protocol.Gossip},
				protocol.SyncReply: {Kind: protocol.Sync, Seq: 1},
			} {
				b := coretest.New(t, func(c *core.Config) { c.Streams = false })
				b.Meet("b", "c")
				b.Gossip("c", coretest.Proved(coretest.Update("b", 100, state, "c")))
				b.News.Forget("b")
				send.Sender = wire.Sender{Name: "b", Epoch: 1, Incarnation: own}
				b.Receive("b", send)
				if u := coretest.About("b", coretest.Of(kind, b.Packets)); len(u) != 1 || u[0].State != state || u[0].Incarnation != 100 {
					t.Errorf("b, at %d and held for %v at 100, sends a %v and is answered with %+v", own, state, protocol.KindName(send.Kind), u)
				}
			}
		}
	}
}

// After a restart, the process with the next epoch is accepted at incarnation
// 0, whatever is known of its predecessor. If its clock was set back, it gets
// the update about its predecessor and begins a later epoch.
func TestRestartIsAccepted(t *testing.T) {
	b := coretest.New(t)
	b.Gossip("c", coretest.Update("b", 100, wire.Failed, "c"))
	next := coretest.Update("b", 0, wire.Alive, "")
	next.Epoch = 2
	b.Answer("b", next)
	b.Want("b", wire.Alive, 0)

	b = coretest.New(t)
	past := coretest.Update("self", 100, wire.Failed, "c")
	past.Epoch = 7
	b.Gossip("c", past)
	if m := b.M.Local(); m.Epoch != 8 || m.State != wire.Alive {
		t.Errorf("told of a later epoch of its own, it is %+v", m)
	}
}

// Hazard: the update that an unknown member is suspect or failed is dropped, so
// it is not gossiped, and an older Alive is accepted later.
func TestClaimsAboutUnknownMembersAreKept(t *testing.T) {
	for _, state := range []wire.State{wire.Suspect, wire.Failed, wire.Left} {
		b := coretest.New(t)
		b.Meet("c", "d")
		b.Gossip("c", coretest.Update("b", 5, state, "d"))
		if len(coretest.About("b", coretest.Plain(b.Until(time.Second)))) == 0 {
			t.Errorf("%v: not passed on", state)
		}
		b.Gossip("c", coretest.Update("b", 5, wire.Alive, ""))
		b.Want("b", state, 5)
	}
}

// Hazard: a suspicion with the greatest incarnation cannot be refuted: the next
// one is 0, and a limit has the same problem. The member begins a new epoch at
// incarnation 0. An epoch that could not be followed by another is refused.
func TestGreatestIncarnationCanBeRefuted(t *testing.T) {
	for _, at := range []uint32{1 << 31, math.MaxUint32 - 1, math.MaxUint32} {
		accused, observer := coretest.New(t), coretest.New(t, func(c *core.Config) { c.Name = "other" })
		observer.Meet("self")
		accusation := coretest.Proved(coretest.Update("self", at, wire.Failed, "c"))
		accused.Gossip("c", accusation)
		observer.Gossip("c", accusation)
		observer.Want("self", wire.Failed, at)
		answer := wire.Update{Member: accused.M.Local()}
		observer.Answer("self", answer)
		if m := observer.Held("self"); m.State != wire.Alive || m != answer.Member {
			t.Errorf("accused at %d it says %+v, and is believed to be %+v", at, answer.Member, m)
		}
	}
	for _, epoch := range []uint64{math.MaxUint64, math.MaxUint64 - 1, 1 << 62} {
		b := coretest.New(t)
		b.Meet("b")
		for _, name := range []string{"self", "b", "x"} {
			u := coretest.Update(name, 0, wire.Failed, "c")
			u.Epoch = epoch
			b.Gossip("c", u)
		}
		b.Want("self", wire.Alive, 0)
		b.Want("b", wire.Alive, 0)
		b.Want("x", 0, 0)
		b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "b", Epoch: epoch}})
		if s := b.M.Stats(); s.ClaimsInvalid != 3 || s.MessagesInvalid != 1 {
			t.Errorf("epoch %d: %+v", epoch, s)
		}
	}
}

// The member itself has increased its incarnation to the greatest one.
func TestOwnIncarnationDoesNotOverflow(t *testing.T) {
	b := coretest.New(t)
	b.Gossip("c", coretest.Update("self", 1<<31-2, wire.Suspect, "c"))
	b.Want("self", wire.Alive, 1<<31-1)
	b.M.SetMeta(b.Now, "v2")
	if m := b.M.Local(); m.Epoch != 2 || m.Incarnation != 0 || m.Meta != "v2" {
		t.Errorf("%+v", m)
	}
	b.Gossip("c", wire.Update{Member: wire.Member{Name: "self", Addr: coretest.Addr("self"), Epoch: 2, Incarnation: 1<<31 - 2, State: wire.Suspect}})
	b.M.Leave(b.Now)
	if m := b.M.Local(); m.Epoch != 3 || m.State != wire.Left {
		t.Errorf("%+v", m)
	}
}

// A forged departure is accepted like any other, but not permanently: the
// member gets it in response to its next message, and refutes it.
func TestForgedDepartureIsRefuted(t *testing.T) {
	b := coretest.New(t)
	b.Meet("c")
	b.Gossip("c", coretest.Update("self", 0, wire.Left, "self"))
	b.Want("self", wire.Alive, 1)
	if len(coretest.About("self", b.Packets)) != 1 {
		t.Errorf("answered with %v", coretest.Describe(b.Packets))
	}
	// The others send it that response even at an equal incarnation.
	for own := range uint32(2) {
		b := coretest.New(t)
		b.Meet("b")
		b.Gossip("x", coretest.Update("b", 1, wire.Left, "b"))
		b.News.Forget("b")
		b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "b", Epoch: 1, Incarnation: own}})
		if len(coretest.About("b", b.Packets)) != 1 {
			t.Errorf("b, at incarnation %d and departed at 1, is not told", own)
		}
	}
}

// Hazard: after a partition, each half has declared the other one failed, and
// the first sync declares all members failed. A failure in a member list only
// counts as a suspicion without an accuser, after a check that the member can answer.
func TestFailureInListOnlySuspects(t *testing.T) {
	for _, kind := range []uint8{protocol.Sync, protocol.SyncReply} {
		b := coretest.New(t)
		b.Meet("b", "c")
		b.ReceiveFrom(step.Path{Addr: coretest.Addr("c"), Stream: true}, "c", wire.Message{Kind: kind, Seq: 1, Updates: []wire.Update{
			coretest.Update("b", 0, wire.Failed, "c"), coretest.Update("d", 0, wire.Failed, "c"),
		}})
		b.Want("b", wire.Alive, 0)
		b.Want("d", wire.Failed, 0) // never known as alive
		b.Until(b.Now + time.Second)
		b.Want("b", wire.Suspect, 0)
		for _, u := range coretest.About("b", coretest.Plain(b.Until(b.Now+300*time.Millisecond))) {
			if u.From == "c" {
				t.Errorf("the suspicion of b is by %q", u.From)
			}
		}
		b.Gossip("b", coretest.Update("b", 1, wire.Alive, ""))
		b.Want("b", wire.Alive, 1)
		b.Gossip("c", coretest.Update("b", 1, wire.Failed, "c")) // gossip counts
		b.Until(b.Now + time.Second)
		b.Want("b", wire.Failed, 1)
	}
}

// Hazard: a suspicion belongs to the member and not to its incarnation, so its
// timer declares a member failed that has returned.
func TestSuspicionEndsWithItsIncarnation(t *testing.T) {
	// With n = 9 and K = 0 the suspicion takes 12·200 ms·(log2 9 + 5) =
	// 19.6 s, and 0.7 to 1.1 s more, because c is
	// the accuser.
	const (
		least, most = 20300 * time.Millisecond, 20800 * time.Millisecond
		later       = 15 * time.Second
	)
	for what, test := range map[string]struct {
		claims []wire.Update
		anew   time.Duration // when the relevant suspicion began
		never  bool
	}{
		"nothing":                 {},
		"refuted":                 {claims: []wire.Update{coretest.Update("b", 4, wire.Alive, "")}, never: true},
		"restarted":               {claims: []wire.Update{coretest.Epoch2(coretest.Update("b", 0, wire.Alive, ""))}, never: true},
		"refuted, suspected anew": {claims: []wire.Update{coretest.Update("b", 4, wire.Alive, ""), coretest.Update("b", 4, wire.Suspect, "d")}, anew: later},
		"suspected of a later":    {claims: []wire.Update{coretest.Update("b", 9, wire.Suspect, "d")}, anew: later},
		"of a later life":         {claims: []wire.Update{coretest.Epoch2(coretest.Update("b", 0, wire.Suspect, "d"))}, anew: later},
	} {
		b := coretest.SuspectingWith(t, func(c *core.Config) { c.SuspicionMult, c.Confirmations = 12, 0 })
		calmly(b, func() bool { return b.Now >= later })
		began := b.Now
		b.Gossip("d", test.claims...)
		calmly(b, func() bool { return b.State("b") == wire.Failed })
		if test.never {
			if b.State("b") == wire.Failed {
				t.Errorf("%s: failed at %v", what, b.Now)
			}
			continue
		}
		if test.anew == 0 {
			began = 0
		}
		if took := b.Now - began; took < least || took > most {
			t.Errorf("%s: failed after %v, want %v to %v", what, took, least, most)
		}
	}
}

// A probe is void if its target has returned with a higher incarnation,
// restarted or left since.
func TestProbeOfChangedTargetIsVoid(t *testing.T) {
	for what, u := range map[string]wire.Update{
		"refuted":   coretest.Update("b", 1, wire.Alive, ""),
		"restarted": coretest.Epoch2(coretest.Update("b", 0, wire.Alive, "")),
	} {
		b := coretest.New(t)
		b.Meet("b", "c")
		ping := b.Next(protocol.Ping)
		b.Until(ping.At + 900*time.Millisecond)
		b.Gossip("b", u)
		b.Until(ping.At + time.Second)
		b.Want("b", wire.Alive, u.Incarnation)
		if what == "restarted" && b.M.Health() != 0 {
			t.Errorf("%s: doubts itself", what)
		}
	}
}

// With a wrong precedence, nodes would disagree. All nodes reach the same state
// of a member, that of wire.Supersedes, in whatever order and however often
// they get the updates.
func TestOrderOfUpdatesDoesNotMatter(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var claims []wire.Update
		for range 12 {
			u := coretest.Update(string(rune('b'+rng.IntN(2))), rng.Uint32N(3), wire.Alive+wire.State(rng.IntN(4)), "x")
			u.Epoch = 1 + rng.Uint64N(2)
			claims = append(claims, coretest.Proved(u))
		}
		one, other := coretest.New(t), coretest.New(t)
		one.Gossip("x", claims...)
		rng.Shuffle(len(claims), func(i, j int) { claims[i], claims[j] = claims[j], claims[i] })
		for _, u := range claims {
			other.Gossip("x", u)
			other.Gossip("x", u)
		}
		for _, name := range []string{"b", "c"} {
			best := wire.Member{}
			for _, u := range claims {
				if u.Name == name && (best.Name == "" || wire.Supersedes(&u.Member, &best)) {
					best = u.Member
				}
			}
			m1, _ := one.M.Peer(name)
			m2, _ := other.M.Peer(name)
			if m1 != best || m2 != best {
				t.Fatalf("seed %d: %+v and %+v, want %+v", seed, m1, m2, best)
			}
		}
	}
}

// Hazard: the refutation comes too late, because the suspicion arrives late by
// gossip, or the only refutation is lost. Here each accuser gets a refutation
// at once, each time.
func TestEveryAccuserIsAnswered(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	for i, test := range []struct {
		kind   uint8
		answer uint8
	}{{protocol.Ping, protocol.Ack}, {protocol.Gossip, protocol.Gossip}, {protocol.PingReq, protocol.Gossip}, {protocol.Ack, protocol.Gossip}, {protocol.Nack, protocol.Gossip}} {
		b.Receive("c", wire.Message{Kind: test.kind, Seq: 1, Target: "self", Updates: []wire.Update{coretest.Update("self", 0, wire.Suspect, "b")}})
		u := coretest.About("self", coretest.Of(test.answer, b.Packets))
		if len(u) == 0 || u[0] != coretest.Update("self", 1, wire.Alive, "") {
			t.Errorf("%d: an accusation in a %v is answered with %+v", i, test.kind, u)
		}
		b.Until(b.Now + 30*time.Second) // gossip no longer carries the refutation by then
	}
}
