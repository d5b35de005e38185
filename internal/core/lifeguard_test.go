package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Lifeguard is Dadgar, Phillips and Currey, arXiv 1707.00788v2.

// Lifeguard IV-A: a relay without an ack after 80 % of the timeout sends a
// nack, once. It still forwards a later ack.
func TestLifeguardNackAt80Percent(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.until(time.Second)
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	ping, asked := b.only(protocol.Ping), b.now
	nack := b.next(protocol.Nack)
	if nack.at != asked+400*time.Millisecond || nack.To != addr("c") || nack.Msg.Seq != 9 || nack.Msg.Target != "b" {
		t.Errorf("after %v: %+v", nack.at-asked, nack.Msg)
	}
	if more := of(protocol.Nack, plain(b.until(asked+800*time.Millisecond))); len(more) > 0 {
		t.Errorf("%d more", len(more))
	}
	b.ack(ping)
	if ack := b.only(protocol.Ack); ack.To != addr("c") || ack.Msg.Seq != 9 {
		t.Errorf("%+v", ack.Msg)
	}
}

// With an ack in time there is no nack.
func TestLifeguardNoNackAfterTheAck(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	b.ack(b.only(protocol.Ping))
	if nacks := of(protocol.Nack, plain(b.until(time.Minute))); len(nacks) > 0 {
		t.Errorf("%d nacks", len(nacks))
	}
}

// A nack is useful only before the probe ends. If the timeout is most of the
// period, as in WAN, 80 % of it would be too late.
func TestLifeguardNackComesBeforeTheVerdict(t *testing.T) {
	for name, params := range map[string]params.Params{"LAN": params.LAN(), "WAN": params.WAN()} {
		b := newBench(t, func(c *core.Config) { c.Params = params; c.SyncInterval = 0 })
		b.meet("b", "c")
		b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
		if at := b.next(protocol.Nack).at; params.ProbeTimeout+at >= params.ProbeInterval {
			t.Errorf("%s: asked at %v, the nack is sent at %v, and the verdict falls at %v",
				name, params.ProbeTimeout, params.ProbeTimeout+at, params.ProbeInterval)
		}
	}
}

// What raises and lowers the local health multiplier. Lifeguard (IV-A) also
// counts a failed probe with nacks, and each missing nack.
func TestLifeguardHealthEvents(t *testing.T) {
	failing := func(nacks ...string) func(b *bench) {
		return func(b *bench) {
			ping := b.next(protocol.Ping)
			b.next(protocol.PingReq)
			for _, name := range nacks {
				b.receive(name, wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
			}
			for b.m.Stats().ProbesFailed == 0 {
				b.until(b.m.Deadline())
			}
		}
	}
	for _, test := range []struct {
		what  string
		start int
		do    func(b *bench)
		want  int
	}{
		{"an ack", 3, func(b *bench) { b.ack(b.next(protocol.Ping).Packet) }, 2},
		{"a relay's ack", 3, func(b *bench) {
			ping := b.next(protocol.Ping)
			b.next(protocol.PingReq)
			b.receive("d", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"})
		}, 2},
		{"an ack after a nack", 3, func(b *bench) {
			ping := b.next(protocol.Ping)
			b.next(protocol.PingReq)
			b.receive("c", wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
			b.receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"})
		}, 2},
		{"a failed probe, all relays have answered", 0, failing("c", "d"), 0},
		{"a failed probe, one relay is silent", 0, failing("c"), 0},
		{"a failed probe, both are silent", 0, failing(), 1},
		{"a nack of who was not asked", 0, failing("x"), 1},
		{"a refutation", 0, func(b *bench) { b.gossip("c", claim("self", 50, wire.Suspect, "c")) }, 1},
		{"a suspicion of another", 0, func(b *bench) { b.gossip("c", claim("d", 0, wire.Suspect, "c")) }, 0},
	} {
		b := newBench(t)
		b.meet("b", "c", "d")
		for i := range test.start {
			b.gossip("c", claim("self", uint32(i), wire.Suspect, "c"))
		}
		if b.m.Health() != test.start {
			t.Fatalf("%s: starts at %d", test.what, b.m.Health())
		}
		test.do(b)
		if got := b.m.Health(); got != test.want {
			t.Errorf("%s: health %d, want %d", test.what, got, test.want)
		}
	}
}

// Lifeguard IV-A: the multiplier stays within 0 and S.
func TestLifeguardHealthSaturates(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	for i := range 20 {
		b.gossip("b", claim("self", uint32(i), wire.Suspect, "b"))
	}
	if got := b.m.Health(); got != 8 {
		t.Errorf("health %d after 20 refutations, want S = 8", got)
	}
	for b.m.Stats().ProbesAcked < 20 {
		b.ack(b.next(protocol.Ping).Packet)
	}
	if got := b.m.Health(); got != 0 {
		t.Errorf("health %d after 20 acks", got)
	}
}

// Lifeguard IV-A: the probe interval and the probe timeout grow by the factor
// LHM + 1, from 1 s and 500 ms to 9 s and 4.5 s.
func TestLifeguardHealthStretchesProbes(t *testing.T) {
	for lhm := range time.Duration(9) {
		b := newBench(t)
		b.meet("b", "c", "d")
		for i := range lhm {
			b.gossip("b", claim("self", uint32(i), wire.Suspect, "b"))
		}
		ping := b.next(protocol.Ping)
		asked := b.next(protocol.PingReq)
		for asked.Msg.Seq != ping.Msg.Seq {
			asked = b.next(protocol.PingReq)
		}
		if asked.at-ping.at != (lhm+1)*500*time.Millisecond {
			t.Errorf("LHM %d: relays are asked after %v", lhm, asked.at-ping.at)
		}
		for b.state("b") == wire.Alive {
			b.until(b.m.Deadline())
			b.answer("c") // this node is not isolated
		}
		if verdict := b.now - ping.at; verdict != (lhm+1)*time.Second {
			t.Errorf("LHM %d: the verdict falls after %v", lhm, verdict)
		}
	}
}

// Lifeguard IV-B: the suspicion lasts max(Min, Max -
// (Max-Min)·log(C+1)/log(K+1)). With K = 3, nine members and β = 6, Min is
// 1.634 s, and c, d, e and f are accusers. This node has only heard of the
// suspicion, so it waits 0.7 to 1.11 s longer.
func TestLifeguardConfirmationsShorten(t *testing.T) {
	const least = 1634 * time.Millisecond
	for c, want := range map[int]time.Duration{1: least * 7 / 2, 2: least * 2038 / 1000, 3: least} {
		b := suspecting(t)
		for _, accuser := range []string{"d", "e", "f"}[:c] {
			b.gossip("g", claim("b", 3, wire.Suspect, accuser))
		}
		if got := b.failedAfter("b"); got < want+700*time.Millisecond || got > want+1110*time.Millisecond {
			t.Errorf("with %d confirmations the suspicion lasts %v, want 0.7 to 1.11 s more than %v", c, got, want)
		}
	}
}

// Lifeguard IV-B: a confirmation after the shorter time ends the suspicion as
// soon as the suspect has had its last chance.
func TestLifeguardLateConfirmationFiresAtOnce(t *testing.T) {
	b := suspecting(t)
	b.keepWell(8 * time.Second)
	b.want("b", wire.Suspect, 3)
	b.gossip("g", claim("b", 3, wire.Suspect, "d"))
	b.keepWell(500 * time.Millisecond)
	b.want("b", wire.Failed, 3)
}

// Lifeguard IV-B: these are no independent suspicions and change nothing: the
// first accuser again, one that has confirmed before, an update without an
// accuser or with an older incarnation, and a member list, which is not
// first-hand.
func TestLifeguardIndependent(t *testing.T) {
	sync := func(u wire.Update) func(b *bench) {
		return func(b *bench) {
			b.receiveFrom(step.Path{Addr: addr("g"), Stream: true}, "g", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{u}})
		}
	}
	for what, do := range map[string]func(b *bench){
		"nothing":                  func(*bench) {},
		"the first accuser":        func(b *bench) { b.gossip("c", claim("b", 3, wire.Suspect, "c")) },
		"nobody":                   func(b *bench) { b.gossip("c", claim("b", 3, wire.Suspect, "")) },
		"of an older incarnation":  func(b *bench) { b.gossip("d", claim("b", 2, wire.Suspect, "d")) },
		"failed, in a sync":        sync(claim("b", 3, wire.Failed, "")),
		"failed by d, in a sync":   sync(claim("b", 3, wire.Failed, "d")),
		"suspect by c, in a sync":  sync(claim("b", 3, wire.Suspect, "c")),
		"suspect by g, in another": sync(claim("b", 2, wire.Suspect, "g")),
	} {
		b := suspecting(t)
		do(b)
		do(b)
		if got := b.failedAfter("b"); got < 6*1634*time.Millisecond {
			t.Errorf("%s: b fails after %v, as if confirmed", what, got)
		}
	}
	b := suspecting(t)
	for range 5 {
		b.gossip("d", claim("b", 3, wire.Suspect, "d"))
	}
	if got := b.failedAfter("b"); got < 5900*time.Millisecond || got > 7400*time.Millisecond {
		t.Errorf("d, five times: %v, want the 6 s of one confirmation", got)
	}
}

// Lifeguard IV-B: only the first K independent suspicions are gossiped, with
// the names of their accusers.
func TestLifeguardRegossip(t *testing.T) {
	b := suspecting(t)
	b.news.Forget("b")
	for _, accuser := range []string{"d", "e", "f", "g", "h"} {
		b.gossip("i", claim("b", 3, wire.Suspect, accuser))
	}
	told := map[string]bool{}
	for _, u := range about("b", plain(b.until(3*time.Second))) {
		told[u.From] = true
	}
	for accuser, want := range map[string]bool{"d": true, "e": true, "f": true, "g": false, "h": false} {
		if told[accuser] != want {
			t.Errorf("the suspicion of %s is passed on: %v", accuser, told[accuser])
		}
	}
}

// A failed probe of a suspect by this node confirms, too.
func TestLifeguardOwnProbeConfirms(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e")
	ping := b.next(protocol.Ping)
	b.gossip("c", claim("b", 0, wire.Suspect, "c"))
	b.news.Forget("b")
	claims := about("b", plain(b.until(ping.at+time.Second)))
	own := false
	for _, u := range claims {
		own = own || u == unanswered(claim("b", 0, wire.Suspect, "self"))
	}
	if !own {
		t.Errorf("after a failed probe of a suspect %+v is claimed", claims)
	}
}

// Lifeguard IV-C: each ping to a suspect says that it is one, even after gossip
// has ended: in a probe, in one for another member, and over the stream.
func TestLifeguardBuddy(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.GossipInterval = 0 })
	b.meet("b", "c")
	b.gossip("c", claim("b", 3, wire.Suspect, "c"))
	b.news.Forget("b")
	var pings []step.Packet
	pings = append(pings, b.next(protocol.Ping).Packet)
	pings = append(pings, of(protocol.Ping, plain(b.until(b.now+500*time.Millisecond)))...)
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	pings = append(pings, b.only(protocol.Ping))
	if len(pings) != 3 || !pings[1].Stream {
		t.Fatalf("%v", describe(pings))
	}
	for i, p := range pings {
		if len(p.Msg.Updates) != 1 || p.Msg.Updates[0] != claim("b", 3, wire.Suspect, "c") {
			t.Errorf("ping %d carries %+v", i, p.Msg.Updates)
		}
	}
}

// The suspect refutes in the ack to that ping.
func TestLifeguardBuddyIsAnsweredAtOnce(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	for range 2 { // again, because the first ack may be lost
		b.receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Updates: []wire.Update{claim("self", 0, wire.Suspect, "b")}})
		if u := b.only(protocol.Ack).Msg.Updates; len(u) == 0 || u[0] != claim("self", 1, wire.Alive, "") {
			t.Errorf("the ack carries %+v", u)
		}
		b.news.Forget("self")
	}
}

// suspecting returns a Machine with the K and β of the paper that has suspected
// b since time 0, at incarnation 3, because of c.
func suspecting(t *testing.T) *bench {
	t.Helper()
	return suspectingWith(t, func(c *core.Config) { c.Confirmations, c.SuspicionMaxMult = 3, 6 })
}

func suspectingWith(t *testing.T, options ...func(*core.Config)) *bench {
	t.Helper()
	b := newBench(t, options...)
	for _, name := range []string{"b", "c", "d", "e", "f", "g", "h", "i"} {
		b.meet(name)
	}
	b.gossip("c", claim("b", 3, wire.Suspect, "c"))
	b.want("b", wire.Suspect, 3)
	return b
}

// failedAfter acks all probes until a member has failed.
func (b *bench) failedAfter(name string) time.Duration {
	b.t.Helper()
	b.calmly(func() bool { return b.state(name) == wire.Failed })
	return b.now
}

// calmly acks all probes until done, for at most an hour. No last call reaches
// its suspect.
func (b *bench) calmly(done func() bool) {
	b.t.Helper()
	for end := b.now + time.Hour; !done() && b.now < end; {
		step := b.until(b.m.Deadline())
		b.nackSuspects("d", step)
		for _, s := range step {
			if s.Msg.Kind != protocol.Ping || s.Stream {
				continue
			}
			target, _ := b.m.Member(s.Msg.Target)
			b.receive(target.Name, wire.Message{
				Kind: protocol.Ack, Seq: s.Msg.Seq, Target: target.Name,
				Sender: wire.Sender{Name: target.Name, Epoch: target.Epoch, Incarnation: target.Incarnation},
			})
		}
	}
}
