package core_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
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
		b := newBench(t)
		b.meet("c")
		b.gossip("c", claim("b", 1, wire.Alive, ""), proved(claim("b", 1, gone, "c")), proved(claim("b", 10, gone, "c")))
		b.want("b", gone, 10)
		b.gossip("c", claim("b", 2, wire.Alive, ""), claim("b", 10, wire.Alive, ""))
		b.want("b", gone, 10)
		b.gossip("c", claim("b", 11, wire.Alive, ""))
		b.wantRow("b", wire.Alive, 11)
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
				b := newBench(t, func(c *core.Config) { c.Streams = false })
				b.meet("b", "c")
				b.gossip("c", proved(claim("b", 100, state, "c")))
				b.news.Forget("b")
				send.Sender = wire.Sender{Name: "b", Epoch: 1, Incarnation: own}
				b.receive("b", send)
				if u := about("b", of(kind, b.packets)); len(u) != 1 || u[0].State != state || u[0].Incarnation != 100 {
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
	b := newBench(t)
	b.gossip("c", claim("b", 100, wire.Failed, "c"))
	next := claim("b", 0, wire.Alive, "")
	next.Epoch = 2
	b.answer("b", next)
	b.want("b", wire.Alive, 0)

	b = newBench(t)
	past := claim("self", 100, wire.Failed, "c")
	past.Epoch = 7
	b.gossip("c", past)
	if m := b.m.Local(); m.Epoch != 8 || m.State != wire.Alive {
		t.Errorf("told of a later epoch of its own, it is %+v", m)
	}
}

// Hazard: the update that an unknown member is suspect or failed is dropped, so
// it is not gossiped, and an older Alive is accepted later.
func TestClaimsAboutUnknownMembersAreKept(t *testing.T) {
	for _, state := range []wire.State{wire.Suspect, wire.Failed, wire.Left} {
		b := newBench(t)
		b.meet("c", "d")
		b.gossip("c", claim("b", 5, state, "d"))
		if len(about("b", plain(b.until(time.Second)))) == 0 {
			t.Errorf("%v: not passed on", state)
		}
		b.gossip("c", claim("b", 5, wire.Alive, ""))
		b.want("b", state, 5)
	}
}

// Hazard: a suspicion with the greatest incarnation cannot be refuted: the next
// one is 0, and a limit has the same problem. The member begins a new epoch at
// incarnation 0. An epoch that could not be followed by another is refused.
func TestGreatestIncarnationCanBeRefuted(t *testing.T) {
	for _, at := range []uint32{1 << 31, math.MaxUint32 - 1, math.MaxUint32} {
		accused, observer := newBench(t), newBench(t, func(c *core.Config) { c.Name = "other" })
		observer.meet("self")
		accusation := proved(claim("self", at, wire.Failed, "c"))
		accused.gossip("c", accusation)
		observer.gossip("c", accusation)
		observer.want("self", wire.Failed, at)
		answer := wire.Update{Member: accused.m.Local()}
		observer.answer("self", answer)
		if m := observer.held("self"); m.State != wire.Alive || m != answer.Member {
			t.Errorf("accused at %d it says %+v, and is believed to be %+v", at, answer.Member, m)
		}
	}
	for _, epoch := range []uint64{math.MaxUint64, math.MaxUint64 - 1, 1 << 62} {
		b := newBench(t)
		b.meet("b")
		for _, name := range []string{"self", "b", "x"} {
			u := claim(name, 0, wire.Failed, "c")
			u.Epoch = epoch
			b.gossip("c", u)
		}
		b.want("self", wire.Alive, 0)
		b.want("b", wire.Alive, 0)
		b.want("x", 0, 0)
		b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "b", Epoch: epoch}})
		if s := b.m.Stats(); s.ClaimsInvalid != 3 || s.MessagesInvalid != 1 {
			t.Errorf("epoch %d: %+v", epoch, s)
		}
	}
}

// The member itself has increased its incarnation to the greatest one.
func TestOwnIncarnationDoesNotOverflow(t *testing.T) {
	b := newBench(t)
	b.gossip("c", claim("self", 1<<31-2, wire.Suspect, "c"))
	b.want("self", wire.Alive, 1<<31-1)
	b.m.SetMeta(b.now, "v2")
	if m := b.m.Local(); m.Epoch != 2 || m.Incarnation != 0 || m.Meta != "v2" {
		t.Errorf("%+v", m)
	}
	b.gossip("c", wire.Update{Member: wire.Member{Name: "self", Addr: addr("self"), Epoch: 2, Incarnation: 1<<31 - 2, State: wire.Suspect}})
	b.m.Leave(b.now)
	if m := b.m.Local(); m.Epoch != 3 || m.State != wire.Left {
		t.Errorf("%+v", m)
	}
}

// A forged departure is accepted like any other, but not permanently: the
// member gets it in response to its next message, and refutes it.
func TestForgedDepartureIsRefuted(t *testing.T) {
	b := newBench(t)
	b.meet("c")
	b.gossip("c", claim("self", 0, wire.Left, "self"))
	b.want("self", wire.Alive, 1)
	if len(about("self", b.packets)) != 1 {
		t.Errorf("answered with %v", describe(b.packets))
	}
	// The others send it that response even at an equal incarnation.
	for own := range uint32(2) {
		b := newBench(t)
		b.meet("b")
		b.gossip("x", claim("b", 1, wire.Left, "b"))
		b.news.Forget("b")
		b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Sender: wire.Sender{Name: "b", Epoch: 1, Incarnation: own}})
		if len(about("b", b.packets)) != 1 {
			t.Errorf("b, at incarnation %d and departed at 1, is not told", own)
		}
	}
}

// Hazard: after a partition, each half has declared the other one failed, and
// the first sync declares all members failed. A failure in a member list only
// counts as a suspicion without an accuser, after a check that the member can answer.
func TestFailureInListOnlySuspects(t *testing.T) {
	for _, kind := range []uint8{protocol.Sync, protocol.SyncReply} {
		b := newBench(t)
		b.meet("b", "c")
		b.receiveFrom(step.Path{Addr: addr("c"), Stream: true}, "c", wire.Message{Kind: kind, Seq: 1, Updates: []wire.Update{
			claim("b", 0, wire.Failed, "c"), claim("d", 0, wire.Failed, "c"),
		}})
		b.want("b", wire.Alive, 0)
		b.want("d", wire.Failed, 0) // never known as alive
		b.until(b.now + time.Second)
		b.want("b", wire.Suspect, 0)
		for _, u := range about("b", plain(b.until(b.now+300*time.Millisecond))) {
			if u.From == "c" {
				t.Errorf("the suspicion of b is by %q", u.From)
			}
		}
		b.gossip("b", claim("b", 1, wire.Alive, ""))
		b.want("b", wire.Alive, 1)
		b.gossip("c", claim("b", 1, wire.Failed, "c")) // gossip counts
		b.until(b.now + time.Second)
		b.want("b", wire.Failed, 1)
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
		"refuted":                 {claims: []wire.Update{claim("b", 4, wire.Alive, "")}, never: true},
		"restarted":               {claims: []wire.Update{epoch2(claim("b", 0, wire.Alive, ""))}, never: true},
		"refuted, suspected anew": {claims: []wire.Update{claim("b", 4, wire.Alive, ""), claim("b", 4, wire.Suspect, "d")}, anew: later},
		"suspected of a later":    {claims: []wire.Update{claim("b", 9, wire.Suspect, "d")}, anew: later},
		"of a later life":         {claims: []wire.Update{epoch2(claim("b", 0, wire.Suspect, "d"))}, anew: later},
	} {
		b := suspectingWith(t, func(c *core.Config) { c.SuspicionMult, c.Confirmations = 12, 0 })
		b.calmly(func() bool { return b.now >= later })
		began := b.now
		b.gossip("d", test.claims...)
		b.calmly(func() bool { return b.state("b") == wire.Failed })
		if test.never {
			if b.state("b") == wire.Failed {
				t.Errorf("%s: failed at %v", what, b.now)
			}
			continue
		}
		if test.anew == 0 {
			began = 0
		}
		if took := b.now - began; took < least || took > most {
			t.Errorf("%s: failed after %v, want %v to %v", what, took, least, most)
		}
	}
}

func epoch2(u wire.Update) wire.Update {
	u.Epoch = 2
	return u
}

// A probe is void if its target has returned with a higher incarnation,
// restarted or left since.
func TestProbeOfChangedTargetIsVoid(t *testing.T) {
	for what, u := range map[string]wire.Update{
		"refuted":   claim("b", 1, wire.Alive, ""),
		"restarted": epoch2(claim("b", 0, wire.Alive, "")),
	} {
		b := newBench(t)
		b.meet("b", "c")
		ping := b.next(protocol.Ping)
		b.until(ping.at + 900*time.Millisecond)
		b.gossip("b", u)
		b.until(ping.at + time.Second)
		b.want("b", wire.Alive, u.Incarnation)
		if what == "restarted" && b.m.Health() != 0 {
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
			u := claim(string(rune('b'+rng.IntN(2))), rng.Uint32N(3), wire.Alive+wire.State(rng.IntN(4)), "x")
			u.Epoch = 1 + rng.Uint64N(2)
			claims = append(claims, proved(u))
		}
		one, other := newBench(t), newBench(t)
		one.gossip("x", claims...)
		rng.Shuffle(len(claims), func(i, j int) { claims[i], claims[j] = claims[j], claims[i] })
		for _, u := range claims {
			other.gossip("x", u)
			other.gossip("x", u)
		}
		for _, name := range []string{"b", "c"} {
			best := wire.Member{}
			for _, u := range claims {
				if u.Name == name && (best.Name == "" || wire.Supersedes(&u.Member, &best)) {
					best = u.Member
				}
			}
			m1, _ := one.m.Peer(name)
			m2, _ := other.m.Peer(name)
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
	b := newBench(t)
	b.meet("b", "c")
	for i, test := range []struct {
		kind   uint8
		answer uint8
	}{{protocol.Ping, protocol.Ack}, {protocol.Gossip, protocol.Gossip}, {protocol.PingReq, protocol.Gossip}, {protocol.Ack, protocol.Gossip}, {protocol.Nack, protocol.Gossip}} {
		b.receive("c", wire.Message{Kind: test.kind, Seq: 1, Target: "self", Updates: []wire.Update{claim("self", 0, wire.Suspect, "b")}})
		u := about("self", of(test.answer, b.packets))
		if len(u) == 0 || u[0] != claim("self", 1, wire.Alive, "") {
			t.Errorf("%d: an accusation in a %v is answered with %+v", i, test.kind, u)
		}
		b.until(b.now + 30*time.Second) // gossip no longer carries the refutation by then
	}
}
