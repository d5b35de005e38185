package refute_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// check returns a request of x for a ping to an address.
func check(to string) wire.Message {
	u := coretest.Update("x", 0, wire.Alive, "")
	u.Addr = to
	return wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "x", Updates: []wire.Update{coretest.Update("y", 0, wire.Alive, ""), u}}
}

// The source of a request can be forged, and the address in it too. It causes one
// ping, which is not longer, and a nack to the source. Nothing else in it counts.
func TestAddressCheckFloodsNoThirdParty(t *testing.T) {
	for _, own := range []string{"self", strings.Repeat("s", 200)} {
		b := coretest.New(t, func(c *core.Config) { c.Name, c.GossipInterval = own, 0 }) // so all news waits for a packet
		b.Meet("b", "c")
		b.Gossip("b", coretest.Update("d", 0, wire.Alive, ""))
		msg := check("victim")
		msg.Sender = wire.Sender{Name: "x", Epoch: 1}
		size := b.Codec.Size(&msg)
		b.ReceiveFrom(step.Path{Addr: "other victim", Bytes: size}, "x", msg)
		if _, known := b.M.Member("x"); known || b.State("y") != 0 {
			t.Error("a check adds members")
		}
		if len(own) > 100 { // its ping would be longer than the request
			if len(b.Packets) > 0 {
				t.Errorf("it causes %v", coretest.Describe(b.Packets))
			}
			continue
		}
		ping := b.Only(protocol.Ping)
		if got := b.Codec.Size(ping.Msg); len(b.Packets) != 1 || ping.To != "victim" || got > size {
			t.Errorf("%d bytes cause one of %d, and in all %v", size, got, coretest.Describe(b.Packets))
		}
		nacks := 0
		for _, p := range b.Until(b.Now + 10*time.Second) {
			if p.To == "victim" {
				t.Errorf("later it gets %v", protocol.KindName(p.Msg.Kind))
			}
			if p.To == "other victim" {
				nacks++
				if got := b.Codec.Size(p.Msg); p.Msg.Kind != protocol.Nack || len(p.Msg.Updates) > 0 || string(p.Msg.Payload) != p.To || got > size {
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
	b := coretest.New(t)
	b.Meet("b")
	pings := 0
	for range 1000 {
		b.Receive("x", check("at x"))
		pings += len(coretest.Of(protocol.Ping, b.Packets))
	}
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	if pings != 128 || len(coretest.Of(protocol.Ping, b.Packets)) != 1 {
		t.Errorf("%d checks at a time, and after them %v", pings, coretest.Describe(b.Packets))
	}
}

// failChecks responds to all checks of the announced address with a nack.
func failChecks(b *coretest.Bench, d time.Duration) {
	b.T.Helper()
	for _, p := range append(coretest.Plain(b.Until(b.Now)), b.Packets...) {
		nackCheck(b, p)
	}
	for end := b.Now + d; b.Now < end; {
		for _, p := range b.Until(min(b.Now+50*time.Millisecond, end)) {
			nackCheck(b, p.Packet)
		}
	}
}

func nackCheck(b *coretest.Bench, p step.Packet) {
	if p.Msg.Kind == protocol.PingReq && p.Msg.Target == "self" {
		b.Receive("b", wire.Message{Kind: protocol.Nack, Seq: p.Msg.Seq, Target: "self", Payload: []byte("source")})
	}
}

// A node that hears others, and gets no ping at its announced address, refutes
// nothing until it does.
func TestUnreachedNodeDoesNotRefute(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d")
	b.Gossip("b", coretest.Update("self", 0, wire.Suspect, "b"))
	if got := b.M.Local().Incarnation; got != 1 {
		t.Fatalf("the first suspicion leads to incarnation %d, want 1 at once", got)
	}
	failChecks(b, time.Second)
	if !b.M.Unreached() {
		t.Fatal("after nacks and no ping, the address counts as reached")
	}
	b.Gossip("b", coretest.Update("self", 1, wire.Suspect, "b"))
	failChecks(b, time.Second)
	b.Gossip("b", coretest.Update("self", 1, wire.Failed, "b"))
	failChecks(b, 5*time.Minute)
	b.M.SetMeta(b.Now, "changed") // waits, too
	if got := b.M.Local(); got.Incarnation != 1 || got.Meta != "" {
		t.Errorf("unreached, it announces %+v", got)
	}
	b.Receive("d", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if got := b.M.Local(); got.Incarnation != 2 || got.Meta != "changed" || b.M.Unreached() {
		t.Errorf("after a ping, it announces %+v", got)
	}
	if news := coretest.About("self", b.Packets); len(news) == 0 || news[0].Incarnation != 2 {
		t.Errorf("the ack says %+v", news)
	}
}

// Lost requests and lost nacks say nothing about the address.
func TestSilentCheckHasNoResult(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d")
	b.Gossip("b", coretest.Update("self", 0, wire.Suspect, "b"))
	b.Until(b.Now + 10*time.Second)
	b.Gossip("b", coretest.Update("self", 1, wire.Suspect, "b"))
	if got := b.M.Local().Incarnation; got != 2 || b.M.Unreached() {
		t.Errorf("it is at incarnation %d, unreached %v", got, b.M.Unreached())
	}
}

// The refutation names a member that reaches this one, and others use it as a
// relay.
func TestWitness(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d", "e", "f")
	b.Receive("e", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	b.Gossip("b", coretest.Update("self", 0, wire.Suspect, "b"))
	if news := coretest.About("self", append(b.Packets, coretest.Plain(b.Until(b.Now+time.Second))...)); len(news) == 0 || news[0].From != "e" {
		t.Errorf("the refutation is %+v", news)
	}
	b.Gossip("b", coretest.Update("b", 1, wire.Alive, "f"))
	request := b.Next(protocol.PingReq)
	for request.Msg.Target != "b" {
		request = b.Next(protocol.PingReq)
	}
	if request.To != coretest.Addr("f") {
		t.Errorf("the first relay is %s", request.To)
	}
}

// A suspect requests checks. The ping of one may be lost, and is no second accuser.
func TestAddressCheckConfirmsNoSuspicion(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("c", "d", "x")
	b.Gossip("c", coretest.Update("x", 0, wire.Suspect, "c"))
	b.Receive("x", check("at x"))
	b.Only(protocol.Ping)
	for _, u := range coretest.About("x", coretest.Plain(b.Among("d", b.Now+time.Second))) {
		if u.From == "self" {
			t.Fatal("a check without an ack confirms the suspicion")
		}
	}
}

// A node that may not join cannot make this one open streams to other hosts.
func TestAddressCheckOverAStreamNeedsAdmission(t *testing.T) {
	for refusal, want := range map[error]int{nil: 1, errors.New("no token"): 0} {
		b := coretest.New(t, func(c *core.Config) { c.Admit = func(wire.Member) error { return refusal } })
		b.ReceiveFrom(step.Path{Addr: "source", Stream: true}, "x", check("victim"))
		if len(coretest.Of(protocol.Ping, b.Packets)) != want || len(coretest.Of(protocol.Nack, b.Packets)) != want {
			t.Errorf("Admit returns %v: it sends %v", refusal, coretest.Describe(b.Packets))
		}
	}
}

// Checks take few streams. A member gets one even if its token has expired.
func TestAddressChecksOverStreamsAreBounded(t *testing.T) {
	var refusal error
	b := coretest.New(t, func(c *core.Config) { c.Admit = func(wire.Member) error { return refusal } })
	b.Meet("x")
	refusal = errors.New("expired")
	x, _ := b.M.Member("x")
	pings, nacks := 0, 0
	for range 100 {
		b.ReceiveFrom(step.Path{Addr: "source", Stream: true}, "x", check(x.Addr))
		pings += len(coretest.Of(protocol.Ping, b.Packets))
		nacks += len(coretest.Of(protocol.Nack, b.Packets))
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
		b := coretest.New(t, func(c *core.Config) { c.Selector = new(coretest.Idle) })
		b.Meet("b")
		b.ReceiveFrom(stream, "b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		b.Until(b.Now + test.pinged)
		if test.packet {
			b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: 1})
		}
		b.M.CheckAddress(b.Now, "seed")
		got := false
		for _, p := range coretest.Of(protocol.PingReq, coretest.Plain(b.Until(b.Now+5*time.Second))) {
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
	accusation := []wire.Update{coretest.Update("self", 0, wire.Suspect, "b")}
	b := coretest.New(t, coretest.NoProbes)
	b.M.CheckAddress(b.Now, "seed")
	request := b.Next(protocol.PingReq)
	for !request.Stream {
		request = b.Next(protocol.PingReq)
	}
	b.ReceiveFrom(stream, "b", wire.Message{Kind: protocol.Nack, Seq: request.Msg.Seq, Target: "self"})
	b.ReceiveFrom(stream, "b", wire.Message{Kind: protocol.Ack, Seq: 1, Updates: accusation})
	if got := b.M.Local().Incarnation; got != 0 {
		t.Errorf("incarnation %d before the ping, want 0", got)
	}
	b.ReceiveFrom(stream, "b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Updates: accusation})
	if got := b.M.Local().Incarnation; got != 1 {
		t.Errorf("incarnation %d after the ping, want 1", got)
	}
}

// A new epoch does not make an address reachable, so the refutation still
// waits.
func TestRenewKeepsAnUnreachedNodeWaiting(t *testing.T) {
	b := coretest.New(t, coretest.NoProbes)
	b.Meet("b", "c", "d")
	b.Gossip("b", coretest.Update("self", 0, wire.Suspect, "b"))
	failChecks(b, time.Second)
	judged(b, "b")
	if b.M.Renew(b.Now); !b.M.OnProbation() {
		t.Error("it no longer waits")
	}
}
