package admission_test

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
	b := coretest.New(t, strict)
	for _, s := range []wire.State{wire.Alive, wire.Suspect, wire.Failed, wire.Left} {
		b.Gossip("x", tokened(coretest.Update("x", 1, s, "y"), "forged"))
	}
	if _, known := b.M.Member("x"); known || b.News.Len() > 0 || len(b.Events) > 4 || b.M.Stats().ClaimsRefused != 4 {
		t.Errorf("known %v, %d claims wait, %+v", known, b.News.Len(), b.M.Stats())
	}
	b.Gossip("y", tokened(coretest.Update("x", 1, wire.Alive, ""), "good"))
	b.Want("x", wire.Alive, 1)
}

// A member that changes its identity is checked again, and keeps the old one if
// it is refused. A suspicion or failure needs no check.
func TestChangesNeedAdmission(t *testing.T) {
	b := coretest.New(t, strict)
	b.Gossip("y", tokened(coretest.Update("x", 1, wire.Alive, ""), "good"))
	for _, change := range []func(*wire.Update){
		func(u *wire.Update) { u.Meta = "bad" },
		func(u *wire.Update) { u.Token = "" },
		func(u *wire.Update) { u.Epoch, u.Token = 9, "old" },
	} {
		for _, s := range []wire.State{wire.Alive, wire.Suspect, wire.Failed} {
			u := tokened(coretest.Update("x", 2, s, "y"), "good")
			change(&u)
			b.Gossip("y", u)
			b.Want("x", wire.Alive, 1)
		}
	}
	b.Gossip("y", tokened(coretest.Update("x", 1, wire.Suspect, "y"), "good"))
	b.Want("x", wire.Suspect, 1)
	u := tokened(coretest.Update("x", 2, wire.Alive, ""), "good")
	u.Meta, u.Addr = "fine", "elsewhere"
	b.Gossip("y", u)
	if m := b.Held("x"); m != u.Member {
		t.Errorf("%+v", m)
	}
}

// The check runs once, not for each update, so a token may expire later.
func TestAdmissionIsAskedOnce(t *testing.T) {
	asked := 0
	b := coretest.New(t, func(c *core.Config) {
		c.Admit = func(wire.Member) error { asked++; return nil }
	})
	b.Gossip("y", coretest.Update("x", 1, wire.Alive, ""), coretest.Update("x", 1, wire.Suspect, "y"), coretest.Update("x", 2, wire.Alive, ""), coretest.Update("x", 0, wire.Alive, ""))
	if asked != 1 {
		t.Errorf("asked %d times", asked)
	}
}

// Both sides get the reason, over streams and packets.
func TestRefusalIsToldToBoth(t *testing.T) {
	for _, stream := range []bool{true, false} {
		b := coretest.New(t, strict, func(c *core.Config) { c.Streams = stream })
		from := step.Path{Addr: coretest.Addr("x"), Stream: stream, Bytes: 400}
		b.ReceiveFrom(from, "x", wire.Message{Kind: protocol.Sync, Seq: 7, Updates: []wire.Update{coretest.Update("x", 0, wire.Alive, "")}})
		answer := b.Only(protocol.Refusal)
		if answer.Msg.Seq != 7 || string(answer.Msg.Payload) != "no good token" || answer.Stream != stream || len(b.Packets) != 1 {
			t.Errorf("stream %v: %+v", stream, answer)
		}
		if e := b.Events; len(e) != 1 || e[0].Kind != step.Refused || e[0].After.Name != "x" || e[0].Text != "no good token" {
			t.Errorf("stream %v: told %+v", stream, e)
		}
		// The list has no row of the sender.
		b.ReceiveFrom(from, "x", wire.Message{Kind: protocol.Sync, Seq: 8})
		b.Only(protocol.Refusal)

		joiner := coretest.New(t, func(c *core.Config) { c.Streams = stream })
		id := joiner.M.Join(0, coretest.Addr("seed"))
		joiner.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: stream}, "seed",
			wire.Message{Kind: protocol.Refusal, Seq: id, Payload: []byte("no good token")})
		if e := joiner.Events; len(e) != 1 || e[0].Kind != step.Refused || e[0].Seq != id || e[0].By != "seed" || e[0].Text != "no good token" {
			t.Errorf("stream %v: the joiner is told %+v", stream, e)
		}
	}
}

// The member gets the reason for a refused change.
func TestRefusedChangeIsTold(t *testing.T) {
	b := coretest.New(t, strict)
	b.Gossip("y", tokened(coretest.Update("x", 1, wire.Alive, ""), "good"))
	u := tokened(coretest.Update("x", 2, wire.Alive, ""), "good")
	u.Meta = "bad"
	b.Gossip("x", u)
	if p := b.Only(protocol.Refusal); p.To != coretest.Addr("x") || p.Msg.Seq != 0 || string(p.Msg.Payload) != "bad metadata" {
		t.Errorf("%+v", p)
	}
	b.Gossip("z", u)
	if len(coretest.Of(protocol.Refusal, b.Packets)) != 0 {
		t.Errorf("who only tells of it gets %v", coretest.Describe(b.Packets))
	}
	// A refusal gets no response.
	b.Receive("x", wire.Message{Kind: protocol.Refusal, Payload: []byte("no"), Updates: []wire.Update{u}})
	if len(b.Packets) != 0 {
		t.Errorf("%v", coretest.Describe(b.Packets))
	}
	if e := b.Events; len(e) != 1 || e[0].By != "x" || e[0].Seq != 0 || e[0].Text != "no" {
		t.Errorf("%+v", e)
	}
}

// A refusal by packet may be forged, so it ends no join over a stream.
func TestForgedRefusalEndsNoJoin(t *testing.T) {
	b := coretest.New(t)
	id := b.M.Join(0, coretest.Addr("seed"))
	b.Receive("seed", wire.Message{Kind: protocol.Refusal, Seq: id, Payload: []byte("no")})
	if len(b.Events) > 0 || b.M.Stats().MessagesRefused != 1 {
		t.Errorf("%+v", b.Events)
	}
}

// With verified senders, a message with another name is dropped.
func TestSpoofedSender(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Identified = true })
	b.ReceiveFrom(step.Path{Addr: "z", Identity: "mallory"}, "x", wire.Message{
		Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update("x", 1, wire.Alive, "")},
	})
	if _, known := b.M.Member("x"); known || b.M.Stats().MessagesSpoofed != 1 {
		t.Errorf("believed: %+v", b.M.Stats())
	}
	b.ReceiveFrom(step.Path{Addr: "z", Identity: "x"}, "x", wire.Message{
		Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update("x", 1, wire.Alive, "")},
	})
	b.Want("x", wire.Alive, 1)
	// Without an identity, the transport leaves the name unchecked.
	b.ReceiveFrom(step.Path{Addr: "z"}, "y", wire.Message{
		Kind: protocol.Gossip, Updates: []wire.Update{coretest.Update("y", 1, wire.Alive, "")},
	})
	b.Want("y", wire.Alive, 1)
}

// With verified senders, only the member itself can say that it leaves. From
// another member it is a suspicion, which ends with Left.
func TestSecondHandDeparture(t *testing.T) {
	known := func(c *core.Config) { c.Identified = true; c.ProbeInterval = time.Hour }
	tell := func(b *coretest.Bench, by string, claims ...wire.Update) {
		b.ReceiveFrom(step.Path{Addr: coretest.Addr(by), Identity: by}, by, wire.Message{Kind: protocol.Gossip, Updates: claims})
	}
	start := func() *coretest.Bench {
		b := coretest.New(t, known)
		for _, name := range []string{"b", "c", "d", "e"} {
			tell(b, name, coretest.Update(name, 0, wire.Alive, ""))
		}
		return b
	}
	b := start()
	tell(b, "b", coretest.Update("b", 1, wire.Left, ""))
	b.Want("b", wire.Left, 1)

	b = start()
	tell(b, "c", coretest.Update("b", 1, wire.Left, ""))
	b.Want("b", wire.Suspect, 1)
	told := coretest.About("b", coretest.Of(protocol.Gossip, coretest.Plain(b.Until(time.Second))))
	passed := 0
	for _, u := range told {
		if u.State == wire.Left {
			passed++
		}
	}
	if passed == 0 {
		t.Errorf("the departure is not passed on: %+v", told)
	}
	b.KeepWell(3 * time.Second)
	b.Want("b", wire.Left, 1)

	b = start()
	tell(b, "c", coretest.Update("b", 1, wire.Left, ""))
	tell(b, "b", coretest.Update("b", 2, wire.Alive, ""))
	b.Want("b", wire.Alive, 2)
	b.Until(time.Minute)
	b.Want("b", wire.Alive, 2)
}

// The response to an unknown address is at most three times as long as the
// request, for all kinds. A member's address has no limit.
func TestStrangersAreAnsweredBriefly(t *testing.T) {
	for _, kind := range []uint8{protocol.Ping, protocol.PingReq, protocol.Sync, protocol.Gossip} {
		for _, stranger := range []bool{true, false} {
			b := coretest.New(t, coretest.PacketsOnly)
			for i := range 40 {
				b.Gossip("x", coretest.Update(strings.Repeat("m", i+1), 0, wire.Alive, ""))
			}
			msg := wire.Message{Kind: kind, Seq: 1, Target: "self", Sender: wire.Sender{Name: "m", Epoch: 1}}
			if kind == protocol.Gossip { // gets a correction
				msg.Updates = []wire.Update{coretest.Update("self", 0, wire.Suspect, "m")}
			}
			from := step.Path{Addr: coretest.Addr("m"), Bytes: b.Codec.Size(&msg)}
			if stranger {
				from.Addr = "victim"
			}
			b.ReceiveFrom(from, "m", msg)
			bytes := 0
			for _, p := range append(b.Packets, coretest.Plain(b.Until(700*time.Millisecond))...) { // a nack, too
				if p.To == from.Addr {
					bytes += b.Codec.Size(p.Msg)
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
	b := coretest.New(t)
	for i := range 40 {
		b.Gossip("x", coretest.Update(strings.Repeat("m", i+1), 0, wire.Alive, ""))
	}
	msg := wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "m", Sender: wire.Sender{Name: "mm", Epoch: 1}}
	size := b.Codec.Size(&msg)
	b.ReceiveFrom(step.Path{Addr: "victim", Bytes: size}, "mm", msg)
	b.Ack(b.Only(protocol.Ping))
	if got := b.Codec.Size(b.Only(protocol.Ack).Msg); b.Only(protocol.Ack).To != "victim" || got > 3*size {
		t.Errorf("%d bytes are answered with %d", size, got)
	}
}

// A join by packets is long enough for a response that fills a packet.
func TestJoinAsksWithEnough(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	b.M.Join(0, coretest.Addr("seed"))
	b.Collect()
	b.AnswerSeedProbe()
	if size := b.Codec.Size(b.Only(protocol.Sync).Msg); 3*size < coretest.Budget || size > coretest.Budget/2 {
		t.Errorf("it asks with %d bytes, and a packet has %d", size, coretest.Budget)
	}
}

// Forged updates with ever new epochs of the local name cause no flood to their
// address.
func TestRivalsAreAnsweredRarely(t *testing.T) {
	b := coretest.New(t)
	sent := 0
	for epoch := range uint64(100) {
		u := coretest.Update("self", 0, wire.Alive, "")
		u.Addr, u.Epoch = "victim", epoch+2
		b.Gossip("x", u)
		for _, p := range b.Packets {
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
	b := coretest.New(t, strict)
	for _, n := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		b.Gossip("y", tokened(coretest.Update(n, 1, wire.Alive, ""), "good"))
	}
	for _, kind := range []uint8{protocol.Ping, protocol.PingReq} {
		msg := wire.Message{
			Kind: kind, Seq: 7, Target: "self", Sender: wire.Sender{Name: "x", Epoch: 1},
			Updates: []wire.Update{coretest.Update("x", 1, wire.Alive, ""), coretest.Update("self", 0, wire.Suspect, "x")},
		}
		data, err := b.Codec.Append(nil, &msg)
		if err != nil {
			t.Fatal(err)
		}
		asked, answered, answers := len(data), 0, 0
		b.ReceiveBytes(step.Path{Addr: "victim", Bytes: asked}, data)
		for _, p := range b.Packets {
			if p.To == "victim" {
				answered += b.Codec.Size(p.Msg)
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
			b := coretest.New(t, func(c *core.Config) {
				c.Admit = func(m wire.Member) error {
					if m.Token != "good" {
						return errors.New(reason)
					}
					return nil
				}
			})
			for _, n := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
				b.Gossip("y", tokened(coretest.Update(n, 1, wire.Alive, ""), "good"))
			}
			msg := wire.Message{
				Kind: kind, Seq: 7, Target: "self", Sender: wire.Sender{Name: "x", Epoch: 1},
				Updates: []wire.Update{coretest.Update("x", 1, wire.Alive, "")},
			}
			if kind == protocol.PingReq {
				msg.Target = "a"
			}
			data, err := b.Codec.Append(nil, &msg)
			if err != nil {
				t.Fatal(err)
			}
			answered := 0
			count := func(ps []step.Packet) {
				for _, p := range ps {
					if p.To == "victim" {
						answer, err := b.Codec.Append(nil, p.Msg)
						if err != nil {
							t.Fatal(err)
						}
						answered += len(answer)
					}
				}
			}
			b.ReceiveBytes(step.Path{Addr: "victim", Bytes: len(data)}, data)
			count(b.Packets)
			if kind == protocol.PingReq {
				ping := b.Only(protocol.Ping)
				count(coretest.Plain(b.Until(700 * time.Millisecond)))
				b.Ack(ping)
				count(b.Packets)
			}
			if answered > 3*len(data) {
				t.Errorf("%v, reason of %d: %d answered with %d", kind, len(reason), len(data), answered)
			}
		}
	}
}
