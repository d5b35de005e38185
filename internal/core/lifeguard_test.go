package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Lifeguard is Dadgar, Phillips and Currey, arXiv 1707.00788v2.

// Lifeguard IV-A: a relay without an ack after 80 % of the timeout sends a
// nack, once. It still forwards a later ack.
func TestLifeguardNackAt80Percent(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	b.Until(time.Second)
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	ping, asked := b.Only(protocol.Ping), b.Now
	nack := b.Next(protocol.Nack)
	if nack.At != asked+400*time.Millisecond || nack.To != coretest.Addr("c") || nack.Msg.Seq != 9 || nack.Msg.Target != "b" {
		t.Errorf("after %v: %+v", nack.At-asked, nack.Msg)
	}
	if more := coretest.Of(protocol.Nack, coretest.Plain(b.Until(asked+800*time.Millisecond))); len(more) > 0 {
		t.Errorf("%d more", len(more))
	}
	b.Ack(ping)
	if ack := b.Only(protocol.Ack); ack.To != coretest.Addr("c") || ack.Msg.Seq != 9 {
		t.Errorf("%+v", ack.Msg)
	}
}

// With an ack in time there is no nack.
func TestLifeguardNoNackAfterTheAck(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	b.Ack(b.Only(protocol.Ping))
	if nacks := coretest.Of(protocol.Nack, coretest.Plain(b.Until(time.Minute))); len(nacks) > 0 {
		t.Errorf("%d nacks", len(nacks))
	}
}

// A nack is useful only before the probe ends. If the timeout is most of the
// period, as in WAN, 80 % of it would be too late.
func TestLifeguardNackComesBeforeTheVerdict(t *testing.T) {
	for name, params := range map[string]params.Params{"LAN": params.LAN(), "WAN": params.WAN()} {
		b := coretest.New(t, func(c *core.Config) { c.Params = params; c.SyncInterval = 0 })
		b.Meet("b", "c")
		b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
		if at := b.Next(protocol.Nack).At; params.ProbeTimeout+at >= params.ProbeInterval {
			t.Errorf("%s: asked at %v, the nack is sent at %v, and the verdict falls at %v",
				name, params.ProbeTimeout, params.ProbeTimeout+at, params.ProbeInterval)
		}
	}
}

// What raises and lowers the local health multiplier. Lifeguard (IV-A) also
// counts a failed probe with nacks, and each missing nack.
func TestLifeguardHealthEvents(t *testing.T) {
	failing := func(nacks ...string) func(b *coretest.Bench) {
		return func(b *coretest.Bench) {
			ping := b.Next(protocol.Ping)
			b.Next(protocol.PingReq)
			for _, name := range nacks {
				b.Receive(name, wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
			}
			for b.M.Stats().ProbesFailed == 0 {
				b.Until(b.M.Deadline())
			}
		}
	}
	for _, test := range []struct {
		what  string
		start int
		do    func(b *coretest.Bench)
		want  int
	}{
		{"an ack", 3, func(b *coretest.Bench) { b.Ack(b.Next(protocol.Ping).Packet) }, 2},
		{"a relay's ack", 3, func(b *coretest.Bench) {
			ping := b.Next(protocol.Ping)
			b.Next(protocol.PingReq)
			b.Receive("d", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"})
		}, 2},
		{"an ack after a nack", 3, func(b *coretest.Bench) {
			ping := b.Next(protocol.Ping)
			b.Next(protocol.PingReq)
			b.Receive("c", wire.Message{Kind: protocol.Nack, Seq: ping.Msg.Seq, Target: "b"})
			b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"})
		}, 2},
		{"a failed probe, all relays have answered", 0, failing("c", "d"), 0},
		{"a failed probe, one relay is silent", 0, failing("c"), 0},
		{"a failed probe, both are silent", 0, failing(), 1},
		{"a nack of who was not asked", 0, failing("x"), 1},
		{"a refutation", 0, func(b *coretest.Bench) { b.Gossip("c", coretest.Update("self", 50, wire.Suspect, "c")) }, 1},
		{"a suspicion of another", 0, func(b *coretest.Bench) { b.Gossip("c", coretest.Update("d", 0, wire.Suspect, "c")) }, 0},
	} {
		b := coretest.New(t)
		b.Meet("b", "c", "d")
		for i := range test.start {
			b.Gossip("c", coretest.Update("self", uint32(i), wire.Suspect, "c"))
		}
		if b.M.Health() != test.start {
			t.Fatalf("%s: starts at %d", test.what, b.M.Health())
		}
		test.do(b)
		if got := b.M.Health(); got != test.want {
			t.Errorf("%s: health %d, want %d", test.what, got, test.want)
		}
	}
}

// Lifeguard IV-A: the multiplier stays within 0 and S.
func TestLifeguardHealthSaturates(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	for i := range 20 {
		b.Gossip("b", coretest.Update("self", uint32(i), wire.Suspect, "b"))
	}
	if got := b.M.Health(); got != 8 {
		t.Errorf("health %d after 20 refutations, want S = 8", got)
	}
	for b.M.Stats().ProbesAcked < 20 {
		b.Ack(b.Next(protocol.Ping).Packet)
	}
	if got := b.M.Health(); got != 0 {
		t.Errorf("health %d after 20 acks", got)
	}
}

// Lifeguard IV-A: the probe interval and the probe timeout grow by the factor
// LHM + 1, from 1 s and 500 ms to 9 s and 4.5 s.
func TestLifeguardHealthStretchesProbes(t *testing.T) {
	for lhm := range time.Duration(9) {
		b := coretest.New(t)
		b.Meet("b", "c", "d")
		for i := range lhm {
			b.Gossip("b", coretest.Update("self", uint32(i), wire.Suspect, "b"))
		}
		ping := b.Next(protocol.Ping)
		asked := b.Next(protocol.PingReq)
		for asked.Msg.Seq != ping.Msg.Seq {
			asked = b.Next(protocol.PingReq)
		}
		if asked.At-ping.At != (lhm+1)*500*time.Millisecond {
			t.Errorf("LHM %d: relays are asked after %v", lhm, asked.At-ping.At)
		}
		for b.State("b") == wire.Alive {
			b.Until(b.M.Deadline())
			b.Answer("c") // this node is not isolated
		}
		if verdict := b.Now - ping.At; verdict != (lhm+1)*time.Second {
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
			b.Gossip("g", coretest.Update("b", 3, wire.Suspect, accuser))
		}
		if got := failedAfter(b, "b"); got < want+700*time.Millisecond || got > want+1110*time.Millisecond {
			t.Errorf("with %d confirmations the suspicion lasts %v, want 0.7 to 1.11 s more than %v", c, got, want)
		}
	}
}

// Lifeguard IV-B: a confirmation after the shorter time ends the suspicion as
// soon as the suspect has had its last chance.
func TestLifeguardLateConfirmationFiresAtOnce(t *testing.T) {
	b := suspecting(t)
	b.KeepWell(8 * time.Second)
	b.Want("b", wire.Suspect, 3)
	b.Gossip("g", coretest.Update("b", 3, wire.Suspect, "d"))
	b.KeepWell(500 * time.Millisecond)
	b.Want("b", wire.Failed, 3)
}

// Lifeguard IV-B: these are no independent suspicions and change nothing: the
// first accuser again, one that has confirmed before, an update without an
// accuser or with an older incarnation, and a member list, which is not
// first-hand.
func TestLifeguardIndependent(t *testing.T) {
	sync := func(u wire.Update) func(b *coretest.Bench) {
		return func(b *coretest.Bench) {
			b.ReceiveFrom(step.Path{Addr: coretest.Addr("g"), Stream: true}, "g", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: []wire.Update{u}})
		}
	}
	for what, do := range map[string]func(b *coretest.Bench){
		"nothing":                  func(*coretest.Bench) {},
		"the first accuser":        func(b *coretest.Bench) { b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "c")) },
		"nobody":                   func(b *coretest.Bench) { b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "")) },
		"of an older incarnation":  func(b *coretest.Bench) { b.Gossip("d", coretest.Update("b", 2, wire.Suspect, "d")) },
		"failed, in a sync":        sync(coretest.Update("b", 3, wire.Failed, "")),
		"failed by d, in a sync":   sync(coretest.Update("b", 3, wire.Failed, "d")),
		"suspect by c, in a sync":  sync(coretest.Update("b", 3, wire.Suspect, "c")),
		"suspect by g, in another": sync(coretest.Update("b", 2, wire.Suspect, "g")),
	} {
		b := suspecting(t)
		do(b)
		do(b)
		if got := failedAfter(b, "b"); got < 6*1634*time.Millisecond {
			t.Errorf("%s: b fails after %v, as if confirmed", what, got)
		}
	}
	b := suspecting(t)
	for range 5 {
		b.Gossip("d", coretest.Update("b", 3, wire.Suspect, "d"))
	}
	if got := failedAfter(b, "b"); got < 5900*time.Millisecond || got > 7400*time.Millisecond {
		t.Errorf("d, five times: %v, want the 6 s of one confirmation", got)
	}
}

// Lifeguard IV-B: only the first K independent suspicions are gossiped, with
// the names of their accusers.
func TestLifeguardRegossip(t *testing.T) {
	b := suspecting(t)
	b.News.Forget("b")
	for _, accuser := range []string{"d", "e", "f", "g", "h"} {
		b.Gossip("i", coretest.Update("b", 3, wire.Suspect, accuser))
	}
	told := map[string]bool{}
	for _, u := range coretest.About("b", coretest.Plain(b.Until(3*time.Second))) {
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
	b := coretest.New(t)
	b.Meet("b", "c", "d", "e")
	ping := b.Next(protocol.Ping)
	b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c"))
	b.News.Forget("b")
	claims := coretest.About("b", coretest.Plain(b.Until(ping.At+time.Second)))
	own := false
	for _, u := range claims {
		own = own || u == coretest.Unanswered(coretest.Update("b", 0, wire.Suspect, "self"))
	}
	if !own {
		t.Errorf("after a failed probe of a suspect %+v is claimed", claims)
	}
}

// Lifeguard IV-C: each ping to a suspect says that it is one, even after gossip
// has ended: in a probe, in one for another member, and over the stream.
func TestLifeguardBuddy(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.GossipInterval = 0 })
	b.Meet("b", "c")
	b.Gossip("c", coretest.Update("b", 3, wire.Suspect, "c"))
	b.News.Forget("b")
	var pings []step.Packet
	pings = append(pings, b.Next(protocol.Ping).Packet)
	pings = append(pings, coretest.Of(protocol.Ping, coretest.Plain(b.Until(b.Now+500*time.Millisecond)))...)
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	pings = append(pings, b.Only(protocol.Ping))
	if len(pings) != 3 || !pings[1].Stream {
		t.Fatalf("%v", coretest.Describe(pings))
	}
	for i, p := range pings {
		if len(p.Msg.Updates) != 1 || p.Msg.Updates[0] != coretest.Update("b", 3, wire.Suspect, "c") {
			t.Errorf("ping %d carries %+v", i, p.Msg.Updates)
		}
	}
}

// The suspect refutes in the ack to that ping.
func TestLifeguardBuddyIsAnsweredAtOnce(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	for range 2 { // again, because the first ack may be lost
		b.Receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Updates: []wire.Update{coretest.Update("self", 0, wire.Suspect, "b")}})
		if u := b.Only(protocol.Ack).Msg.Updates; len(u) == 0 || u[0] != coretest.Update("self", 1, wire.Alive, "") {
			t.Errorf("the ack carries %+v", u)
		}
		b.News.Forget("self")
	}
}

// suspecting returns a Machine with the K and β of the paper that has suspected
// b since time 0, at incarnation 3, because of c.
func suspecting(t *testing.T) *coretest.Bench {
	t.Helper()
	return coretest.SuspectingWith(t, func(c *core.Config) { c.Confirmations, c.SuspicionMaxMult = 3, 6 })
}

// failedAfter acks all probes until a member has failed.
func failedAfter(b *coretest.Bench, name string) time.Duration {
	b.T.Helper()
	calmly(b, func() bool { return b.State(name) == wire.Failed })
	return b.Now
}

// calmly acks all probes until done, for at most an hour. No final probe reaches
// its suspect.
func calmly(b *coretest.Bench, done func() bool) {
	b.T.Helper()
	for end := b.Now + time.Hour; !done() && b.Now < end; {
		step := b.Until(b.M.Deadline())
		b.NackSuspects("d", step)
		for _, s := range step {
			if s.Msg.Kind != protocol.Ping || s.Stream {
				continue
			}
			target, _ := b.M.Member(s.Msg.Target)
			b.Receive(target.Name, wire.Message{
				Kind: protocol.Ack, Seq: s.Msg.Seq, Target: target.Name,
				Sender: wire.Sender{Name: target.Name, Epoch: target.Epoch, Incarnation: target.Incarnation},
			})
		}
	}
}
