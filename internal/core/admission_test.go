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

// strict admits members with the token "good", except with the metadata "bad".
func strict(c *core.Config) {
	c.Admit = func(m wire.Member) error {
		if m.Token != "good" {
			return errors.New("no good token")
		}
		if m.Meta == "bad" {
			return errors.New("bad metadata")
		}
		return nil
	}
}

func tokened(u wire.Update, token string) wire.Update {
	u.Token = token
	return u
}

// A member that is not admitted leaves no trace in any state, and is not
// gossiped.
func TestStrangersNeedAdmission(t *testing.T) {
	b := newBench(t, strict)
	for _, s := range []wire.State{wire.Alive, wire.Suspect, wire.Failed, wire.Left} {
		b.gossip("x", tokened(claim("x", 1, s, "y"), "forged"))
	}
	if _, known := b.m.Member("x"); known || b.news.Len() > 0 || len(b.events) > 4 || b.m.Stats().ClaimsRefused != 4 {
		t.Errorf("known %v, %d claims wait, %+v", known, b.news.Len(), b.m.Stats())
	}
	b.gossip("y", tokened(claim("x", 1, wire.Alive, ""), "good"))
	b.want("x", wire.Alive, 1)
}

// A member that changes its identity is checked again, and keeps the old one if
// it is refused. A suspicion or failure needs no check.
func TestChangesNeedAdmission(t *testing.T) {
	b := newBench(t, strict)
	b.gossip("y", tokened(claim("x", 1, wire.Alive, ""), "good"))
	for _, change := range []func(*wire.Update){
		func(u *wire.Update) { u.Meta = "bad" },
		func(u *wire.Update) { u.Token = "" },
		func(u *wire.Update) { u.Epoch, u.Token = 9, "old" },
	} {
		for _, s := range []wire.State{wire.Alive, wire.Suspect, wire.Failed} {
			u := tokened(claim("x", 2, s, "y"), "good")
			change(&u)
			b.gossip("y", u)
			b.want("x", wire.Alive, 1)
		}
	}
	b.gossip("y", tokened(claim("x", 1, wire.Suspect, "y"), "good"))
	b.want("x", wire.Suspect, 1)
	u := tokened(claim("x", 2, wire.Alive, ""), "good")
	u.Meta, u.Addr = "fine", "elsewhere"
	b.gossip("y", u)
	if m := b.held("x"); m != u.Member {
		t.Errorf("%+v", m)
	}
}

// The check runs once, not for each update, so a token may expire later.
func TestAdmissionIsAskedOnce(t *testing.T) {
	asked := 0
	b := newBench(t, func(c *core.Config) {
		c.Admit = func(wire.Member) error { asked++; return nil }
	})
	b.gossip("y", claim("x", 1, wire.Alive, ""), claim("x", 1, wire.Suspect, "y"), claim("x", 2, wire.Alive, ""), claim("x", 0, wire.Alive, ""))
	if asked != 1 {
		t.Errorf("asked %d times", asked)
	}
}

// Both sides get the reason, over streams and packets.
func TestRefusalIsToldToBoth(t *testing.T) {
	for _, stream := range []bool{true, false} {
		b := newBench(t, strict, func(c *core.Config) { c.Streams = stream })
		from := step.Path{Addr: addr("x"), Stream: stream, Bytes: 400}
		b.receiveFrom(from, "x", wire.Message{Kind: protocol.Sync, Seq: 7, Updates: []wire.Update{claim("x", 0, wire.Alive, "")}})
		answer := b.only(protocol.Refusal)
		if answer.Msg.Seq != 7 || string(answer.Msg.Payload) != "no good token" || answer.Stream != stream || len(b.packets) != 1 {
			t.Errorf("stream %v: %+v", stream, answer)
		}
		if e := b.events; len(e) != 1 || e[0].Kind != step.Refused || e[0].After.Name != "x" || e[0].Text != "no good token" {
			t.Errorf("stream %v: told %+v", stream, e)
		}
		// The list has no row of the sender.
		b.receiveFrom(from, "x", wire.Message{Kind: protocol.Sync, Seq: 8})
		b.only(protocol.Refusal)

		joiner := newBench(t, func(c *core.Config) { c.Streams = stream })
		id := joiner.m.Join(0, addr("seed"))
		joiner.receiveFrom(step.Path{Addr: addr("seed"), Stream: stream}, "seed",
			wire.Message{Kind: protocol.Refusal, Seq: id, Payload: []byte("no good token")})
		if e := joiner.events; len(e) != 1 || e[0].Kind != step.Refused || e[0].Seq != id || e[0].By != "seed" || e[0].Text != "no good token" {
			t.Errorf("stream %v: the joiner is told %+v", stream, e)
		}
	}
}

// The member gets the reason for a refused change.
func TestRefusedChangeIsTold(t *testing.T) {
	b := newBench(t, strict)
	b.gossip("y", tokened(claim("x", 1, wire.Alive, ""), "good"))
	u := tokened(claim("x", 2, wire.Alive, ""), "good")
	u.Meta = "bad"
	b.gossip("x", u)
	if p := b.only(protocol.Refusal); p.To != addr("x") || p.Msg.Seq != 0 || string(p.Msg.Payload) != "bad metadata" {
		t.Errorf("%+v", p)
	}
	b.gossip("z", u)
	if len(of(protocol.Refusal, b.packets)) != 0 {
		t.Errorf("who only tells of it gets %v", describe(b.packets))
	}
	// A refusal gets no response.
	b.receive("x", wire.Message{Kind: protocol.Refusal, Payload: []byte("no"), Updates: []wire.Update{u}})
	if len(b.packets) != 0 {
		t.Errorf("%v", describe(b.packets))
	}
	if e := b.events; len(e) != 1 || e[0].By != "x" || e[0].Seq != 0 || e[0].Text != "no" {
		t.Errorf("%+v", e)
	}
}

// A refusal by packet may be forged, so it ends no join over a stream.
func TestForgedRefusalEndsNoJoin(t *testing.T) {
	b := newBench(t)
	id := b.m.Join(0, addr("seed"))
	b.receive("seed", wire.Message{Kind: protocol.Refusal, Seq: id, Payload: []byte("no")})
	if len(b.events) > 0 || b.m.Stats().MessagesRefused != 1 {
		t.Errorf("%+v", b.events)
	}
}

// With verified senders, a message with another name is dropped.
func TestSpoofedSender(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.Identified = true })
	b.receiveFrom(step.Path{Addr: "z", Identity: "mallory"}, "x", wire.Message{
		Kind: protocol.Gossip, Updates: []wire.Update{claim("x", 1, wire.Alive, "")},
	})
	if _, known := b.m.Member("x"); known || b.m.Stats().MessagesSpoofed != 1 {
		t.Errorf("believed: %+v", b.m.Stats())
	}
	b.receiveFrom(step.Path{Addr: "z", Identity: "x"}, "x", wire.Message{
		Kind: protocol.Gossip, Updates: []wire.Update{claim("x", 1, wire.Alive, "")},
	})
	b.want("x", wire.Alive, 1)
	// Without an identity, the transport leaves the name unchecked.
	b.receiveFrom(step.Path{Addr: "z"}, "y", wire.Message{
		Kind: protocol.Gossip, Updates: []wire.Update{claim("y", 1, wire.Alive, "")},
	})
	b.want("y", wire.Alive, 1)
}

// With verified senders, only the member itself can say that it leaves. From
// another member it is a suspicion, which ends with Left.
func TestHearsayDeparture(t *testing.T) {
	known := func(c *core.Config) { c.Identified = true; c.ProbeInterval = time.Hour }
	tell := func(b *bench, by string, claims ...wire.Update) {
		b.receiveFrom(step.Path{Addr: addr(by), Identity: by}, by, wire.Message{Kind: protocol.Gossip, Updates: claims})
	}
	start := func() *bench {
		b := newBench(t, known)
		for _, name := range []string{"b", "c", "d", "e"} {
			tell(b, name, claim(name, 0, wire.Alive, ""))
		}
		return b
	}
	b := start()
	tell(b, "b", claim("b", 1, wire.Left, ""))
	b.want("b", wire.Left, 1)

	b = start()
	tell(b, "c", claim("b", 1, wire.Left, ""))
	b.want("b", wire.Suspect, 1)
	told := about("b", of(protocol.Gossip, plain(b.until(time.Second))))
	passed := 0
	for _, u := range told {
		if u.State == wire.Left {
			passed++
		}
	}
	if passed == 0 {
		t.Errorf("the departure is not passed on: %+v", told)
	}
	b.keepWell(3 * time.Second)
	b.want("b", wire.Left, 1)

	b = start()
	tell(b, "c", claim("b", 1, wire.Left, ""))
	tell(b, "b", claim("b", 2, wire.Alive, ""))
	b.want("b", wire.Alive, 2)
	b.until(time.Minute)
	b.want("b", wire.Alive, 2)
}

// The response to an unknown address is at most three times as long as the
// request, for all kinds. A member's address has no limit.
func TestStrangersAreAnsweredBriefly(t *testing.T) {
	for _, kind := range []uint8{protocol.Ping, protocol.PingReq, protocol.Sync, protocol.Gossip} {
		for _, stranger := range []bool{true, false} {
			b := newBench(t, packetsOnly)
			for i := range 40 {
				b.gossip("x", claim(strings.Repeat("m", i+1), 0, wire.Alive, ""))
			}
			msg := wire.Message{Kind: kind, Seq: 1, Target: "self", Sender: wire.Sender{Name: "m", Epoch: 1}}
			if kind == protocol.Gossip { // gets a correction
				msg.Updates = []wire.Update{claim("self", 0, wire.Suspect, "m")}
			}
			from := step.Path{Addr: addr("m"), Bytes: b.codec.Size(&msg)}
			if stranger {
				from.Addr = "victim"
			}
			b.receiveFrom(from, "m", msg)
			bytes := 0
			for _, p := range append(b.packets, plain(b.until(700*time.Millisecond))...) { // a nack, too
				if p.To == from.Addr {
					bytes += b.codec.Size(p.Msg)
				}
			}
			switch most := 3 * from.Bytes; {
			case stranger && bytes > most:
				t.Errorf("%v: %d bytes are answered with %d", kind, from.Bytes, bytes)
			case !stranger && kind == protocol.Ping && bytes < 1000:
				t.Errorf("a member's %v is answered with %d bytes", kind, bytes)
			}
		}
	}
}

// A relay forwards no more than that to an unknown address either.
func TestStrangersRelayIsBrief(t *testing.T) {
	b := newBench(t)
	for i := range 40 {
		b.gossip("x", claim(strings.Repeat("m", i+1), 0, wire.Alive, ""))
	}
	msg := wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "m", Sender: wire.Sender{Name: "mm", Epoch: 1}}
	size := b.codec.Size(&msg)
	b.receiveFrom(step.Path{Addr: "victim", Bytes: size}, "mm", msg)
	b.ack(b.only(protocol.Ping))
	if got := b.codec.Size(b.only(protocol.Ack).Msg); b.only(protocol.Ack).To != "victim" || got > 3*size {
		t.Errorf("%d bytes are answered with %d", size, got)
	}
}

// A join by packets is long enough for a response that fills a packet.
func TestJoinAsksWithEnough(t *testing.T) {
	b := newBench(t, packetsOnly)
	b.m.Join(0, addr("seed"))
	b.collect()
	b.answerFirstKnock()
	if size := b.codec.Size(b.only(protocol.Sync).Msg); 3*size < budget || size > budget/2 {
		t.Errorf("it asks with %d bytes, and a packet has %d", size, budget)
	}
}

// Forged updates with ever new epochs of the local name cause no flood to their
// address.
func TestRivalsAreAnsweredRarely(t *testing.T) {
	b := newBench(t)
	sent := 0
	for epoch := range uint64(100) {
		u := claim("self", 0, wire.Alive, "")
		u.Addr, u.Epoch = "victim", epoch+2
		b.gossip("x", u)
		for _, p := range b.packets {
			if p.To == "victim" {
				sent++
			}
		}
	}
	if sent != 1 {
		t.Errorf("%d packets", sent)
	}
}

// The limit holds for all responses to one packet together: a refusal and an
// ack.
func TestAllAnswersTogetherAreBrief(t *testing.T) {
	b := newBench(t, strict)
	for _, n := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		b.gossip("y", tokened(claim(n, 1, wire.Alive, ""), "good"))
	}
	for _, kind := range []uint8{protocol.Ping, protocol.PingReq} {
		msg := wire.Message{
			Kind: kind, Seq: 7, Target: "self", Sender: wire.Sender{Name: "x", Epoch: 1},
			Updates: []wire.Update{claim("x", 1, wire.Alive, ""), claim("self", 0, wire.Suspect, "x")},
		}
		data, err := b.codec.Append(nil, &msg)
		if err != nil {
			t.Fatal(err)
		}
		asked, answered, answers := len(data), 0, 0
		b.receiveBytes(step.Path{Addr: "victim", Bytes: asked}, data)
		for _, p := range b.packets {
			if p.To == "victim" {
				answered += b.codec.Size(p.Msg)
				answers++
			}
		}
		if answered > 3*asked || answers < 2 {
			t.Errorf("%v: %d answers of %d bytes to %d", kind, answers, answered, asked)
		}
	}
}

// The same for reasons of any length, and for a nack before the ack.
func TestAllAnswersTogetherAreBriefForAnyReason(t *testing.T) {
	for _, reason := range []string{"no", strings.Repeat("for reasons ", 20)} {
		for _, kind := range []uint8{protocol.Ping, protocol.PingReq} {
			b := newBench(t, func(c *core.Config) {
				c.Admit = func(m wire.Member) error {
					if m.Token != "good" {
						return errors.New(reason)
					}
					return nil
				}
			})
			for _, n := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
				b.gossip("y", tokened(claim(n, 1, wire.Alive, ""), "good"))
			}
			msg := wire.Message{
				Kind: kind, Seq: 7, Target: "self", Sender: wire.Sender{Name: "x", Epoch: 1},
				Updates: []wire.Update{claim("x", 1, wire.Alive, "")},
			}
			if kind == protocol.PingReq {
				msg.Target = "a"
			}
			data, err := b.codec.Append(nil, &msg)
			if err != nil {
				t.Fatal(err)
			}
			answered := 0
			count := func(ps []step.Packet) {
				for _, p := range ps {
					if p.To == "victim" {
						answer, err := b.codec.Append(nil, p.Msg)
						if err != nil {
							t.Fatal(err)
						}
						answered += len(answer)
					}
				}
			}
			b.receiveBytes(step.Path{Addr: "victim", Bytes: len(data)}, data)
			count(b.packets)
			if kind == protocol.PingReq {
				ping := b.only(protocol.Ping)
				count(plain(b.until(700 * time.Millisecond)))
				b.ack(ping)
				count(b.packets)
			}
			if answered > 3*len(data) {
				t.Errorf("%v, reason of %d: %d answered with %d", kind, len(reason), len(data), answered)
			}
		}
	}
}
