package core_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// check returns a request of x for a ping to an address.
func check(to string) wire.Message {
	u := claim("x", 0, wire.Alive, "")
	u.Addr = to
	return wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "x", Updates: []wire.Update{claim("y", 0, wire.Alive, ""), u}}
}

// The source of a request can be forged, and the address in it too. It causes one
// ping, which is not longer, and a nack to the source. Nothing else in it counts.
func TestAddressCheckFloodsNoThirdParty(t *testing.T) {
	for _, own := range []string{"self", strings.Repeat("s", 200)} {
		b := newBench(t, func(c *core.Config) { c.Name, c.GossipInterval = own, 0 }) // so all news waits for a packet
		b.meet("b", "c")
		b.gossip("b", claim("d", 0, wire.Alive, ""))
		msg := check("victim")
		msg.Sender = wire.Sender{Name: "x", Epoch: 1}
		size := b.codec.Size(&msg)
		b.receiveFrom(step.Path{Addr: "other victim", Bytes: size}, "x", msg)
		if _, known := b.m.Member("x"); known || b.state("y") != 0 {
			t.Error("a check adds members")
		}
		if len(own) > 100 { // its ping would be longer than the request
			if len(b.packets) > 0 {
				t.Errorf("it causes %v", describe(b.packets))
			}
			continue
		}
		ping := b.only(protocol.Ping)
		if got := b.codec.Size(ping.Msg); len(b.packets) != 1 || ping.To != "victim" || got > size {
			t.Errorf("%d bytes cause one of %d, and in all %v", size, got, describe(b.packets))
		}
		nacks := 0
		for _, p := range b.until(b.now + 10*time.Second) {
			if p.To == "victim" {
				t.Errorf("later it gets %v", protocol.KindName(p.Msg.Kind))
			}
			if p.To == "other victim" {
				nacks++
				if got := b.codec.Size(p.Msg); p.Msg.Kind != protocol.Nack || len(p.Msg.Updates) > 0 || string(p.Msg.Payload) != p.To || got > size {
					t.Errorf("%d bytes of kind %d go to the source", got, p.Msg.Kind)
				}
			}
		}
		if nacks != 1 {
			t.Errorf("%d nacks", nacks)
		}
	}
}

// Checks leave room for the relays that failure detection needs.
func TestAddressChecksAreBounded(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	pings := 0
	for range 1000 {
		b.receive("x", check("at x"))
		pings += len(of(protocol.Ping, b.packets))
	}
	b.receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	if pings != 128 || len(of(protocol.Ping, b.packets)) != 1 {
		t.Errorf("%d checks at a time, and after them %v", pings, describe(b.packets))
	}
}

// failChecks responds to all checks of the announced address with a nack.
func (b *bench) failChecks(d time.Duration) {
	b.t.Helper()
	for _, p := range append(plain(b.until(b.now)), b.packets...) {
		b.nackCheck(p)
	}
	for end := b.now + d; b.now < end; {
		for _, p := range b.until(min(b.now+50*time.Millisecond, end)) {
			b.nackCheck(p.Packet)
		}
	}
}

func (b *bench) nackCheck(p step.Packet) {
	if p.Msg.Kind == protocol.PingReq && p.Msg.Target == "self" {
		b.receive("b", wire.Message{Kind: protocol.Nack, Seq: p.Msg.Seq, Target: "self", Payload: []byte("source")})
	}
}

// A node that hears others, and gets no ping at its announced address, refutes
// nothing until it does.
func TestUnreachedNodeDoesNotRefute(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet("b", "c", "d")
	b.gossip("b", claim("self", 0, wire.Suspect, "b"))
	if got := b.m.Local().Incarnation; got != 1 {
		t.Fatalf("the first suspicion leads to incarnation %d, want 1 at once", got)
	}
	b.failChecks(time.Second)
	if !b.m.Unreached() {
		t.Fatal("after nacks and no ping, the address counts as reached")
	}
	b.gossip("b", claim("self", 1, wire.Suspect, "b"))
	b.failChecks(time.Second)
	b.gossip("b", claim("self", 1, wire.Failed, "b"))
	b.failChecks(5 * time.Minute)
	b.m.SetMeta(b.now, "changed") // waits, too
	if got := b.m.Local(); got.Incarnation != 1 || got.Meta != "" {
		t.Errorf("unreached, it announces %+v", got)
	}
	b.receive("d", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if got := b.m.Local(); got.Incarnation != 2 || got.Meta != "changed" || b.m.Unreached() {
		t.Errorf("after a ping, it announces %+v", got)
	}
	if news := about("self", b.packets); len(news) == 0 || news[0].Incarnation != 2 {
		t.Errorf("the ack says %+v", news)
	}
}

// Lost requests and lost nacks say nothing about the address.
func TestSilentCheckHasNoResult(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet("b", "c", "d")
	b.gossip("b", claim("self", 0, wire.Suspect, "b"))
	b.until(b.now + 10*time.Second)
	b.gossip("b", claim("self", 1, wire.Suspect, "b"))
	if got := b.m.Local().Incarnation; got != 2 || b.m.Unreached() {
		t.Errorf("it is at incarnation %d, unreached %v", got, b.m.Unreached())
	}
}

// The refutation names a member that reaches this one, and others use it as a
// relay.
func TestWitness(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e", "f")
	b.receive("e", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	b.gossip("b", claim("self", 0, wire.Suspect, "b"))
	if news := about("self", append(b.packets, plain(b.until(b.now+time.Second))...)); len(news) == 0 || news[0].From != "e" {
		t.Errorf("the refutation is %+v", news)
	}
	b.gossip("b", claim("b", 1, wire.Alive, "f"))
	request := b.next(protocol.PingReq)
	for request.Msg.Target != "b" {
		request = b.next(protocol.PingReq)
	}
	if request.To != addr("f") {
		t.Errorf("the first relay is %s", request.To)
	}
}

// A suspect requests checks. The ping of one may be lost, and is no second accuser.
func TestAddressCheckConfirmsNoSuspicion(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet("c", "d", "x")
	b.gossip("c", claim("x", 0, wire.Suspect, "c"))
	b.receive("x", check("at x"))
	b.only(protocol.Ping)
	for _, u := range about("x", plain(b.among("d", b.now+time.Second))) {
		if u.From == "self" {
			t.Fatal("a check without an ack confirms the suspicion")
		}
	}
}

// A node that may not join cannot make this one open streams to other hosts.
func TestAddressCheckOverAStreamNeedsAdmission(t *testing.T) {
	for refusal, want := range map[error]int{nil: 1, errors.New("no token"): 0} {
		b := newBench(t, func(c *core.Config) { c.Admit = func(wire.Member) error { return refusal } })
		b.receiveFrom(step.Path{Addr: "source", Stream: true}, "x", check("victim"))
		if len(of(protocol.Ping, b.packets)) != want || len(of(protocol.Nack, b.packets)) != want {
			t.Errorf("Admit returns %v: it sends %v", refusal, describe(b.packets))
		}
	}
}

// Checks take few streams. A member gets one even if its token has expired.
func TestAddressChecksOverStreamsAreBounded(t *testing.T) {
	var refusal error
	b := newBench(t, func(c *core.Config) { c.Admit = func(wire.Member) error { return refusal } })
	b.meet("x")
	refusal = errors.New("expired")
	x, _ := b.m.Member("x")
	pings, nacks := 0, 0
	for range 100 {
		b.receiveFrom(step.Path{Addr: "source", Stream: true}, "x", check(x.Addr))
		pings += len(of(protocol.Ping, b.packets))
		nacks += len(of(protocol.Nack, b.packets))
	}
	if pings != 2 || nacks != 2 {
		t.Errorf("%d pings and %d nacks, want 2 of each", pings, nacks)
	}
}

// A check uses a stream only if no packets arrive, and no member has reached this node
// for long.
func TestWhenAddressChecksUseStreams(t *testing.T) {
	stream := step.Path{Addr: "source", Stream: true}
	for _, test := range []struct {
		pinged       time.Duration // ago
		packet, want bool
	}{{time.Minute, false, true}, {time.Minute, true, false}, {5 * time.Second, false, false}} {
		b := newBench(t, func(c *core.Config) { c.Selector = new(idle) })
		b.meet("b")
		b.receiveFrom(stream, "b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		b.until(b.now + test.pinged)
		if test.packet {
			b.receive("b", wire.Message{Kind: protocol.Ack, Seq: 1})
		}
		b.m.CheckAddress(b.now, "seed")
		got := false
		for _, p := range of(protocol.PingReq, plain(b.until(b.now+5*time.Second))) {
			got = got || p.Stream
		}
		if got != test.want {
			t.Errorf("%+v: it opens a stream: %t", test, got)
		}
	}
}

// A node refutes nothing while the ping of its check is on its way over a stream.
func TestRefutationWaitsForTheStreamOfACheck(t *testing.T) {
	stream := step.Path{Addr: "source", Stream: true}
	accusation := []wire.Update{claim("self", 0, wire.Suspect, "b")}
	b := newBench(t, noProbes)
	b.m.CheckAddress(b.now, "seed")
	request := b.next(protocol.PingReq)
	for !request.Stream {
		request = b.next(protocol.PingReq)
	}
	b.receiveFrom(stream, "b", wire.Message{Kind: protocol.Nack, Seq: request.Msg.Seq, Target: "self"})
	b.receiveFrom(stream, "b", wire.Message{Kind: protocol.Ack, Seq: 1, Updates: accusation})
	if got := b.m.Local().Incarnation; got != 0 {
		t.Errorf("incarnation %d before the ping, want 0", got)
	}
	b.receiveFrom(stream, "b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Updates: accusation})
	if got := b.m.Local().Incarnation; got != 1 {
		t.Errorf("incarnation %d after the ping, want 1", got)
	}
}

// A new epoch does not make an address reachable, so the refutation still
// waits.
func TestRenewKeepsAnUnreachedNodeWaiting(t *testing.T) {
	b := newBench(t, noProbes)
	b.meet("b", "c", "d")
	b.gossip("b", claim("self", 0, wire.Suspect, "b"))
	b.failChecks(time.Second)
	b.judged("b")
	if b.m.Renew(b.now); !b.m.OnProbation() {
		t.Error("it no longer waits")
	}
}
