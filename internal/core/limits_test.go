package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// In a full table, a live member replaces the one that has been gone for the
// longest time, and never a live one.
func TestTableIsBounded(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.MaxMembers = 6 })
	b.meet("b", "c", "d") // and self
	older, newer := claim("e", 0, wire.Failed, "b"), claim("f", 0, wire.Left, "")
	older.Age, newer.Age = 100, 50
	b.gossip("b", newer, older)
	b.gossip("b", claim("g", 0, wire.Failed, "b"))
	b.want("g", 0, 0)
	b.want("e", wire.Failed, 0)
	b.meet("h")
	b.want("e", 0, 0)
	b.want("f", wire.Left, 0)
	b.meet("i")
	b.want("f", 0, 0)
	for i := range 100 {
		b.gossip("b", claim(fmt.Sprint("x", i), 0, wire.Alive, ""))
	}
	if n := len(b.table()); n != 6 {
		t.Errorf("%d members, and 6 are allowed", n)
	}
	if got := b.m.Stats().MembersShed; got != 101 {
		t.Errorf("%d shed, want 101", got)
	}
	for _, name := range []string{"b", "c", "d", "h", "i"} {
		b.want(name, wire.Alive, 0)
	}
}

func TestRelaysAreBounded(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	pings := 0
	for i := range 1000 {
		b.receive("x", wire.Message{Kind: protocol.PingReq, Seq: uint32(i + 1), Target: "b"})
		pings += len(of(protocol.Ping, b.packets))
	}
	if shed := b.m.Stats().RelaysShed; pings != 256 || shed != 744 {
		t.Errorf("%d relayed, %d shed", pings, shed)
	}
	b.until(2 * time.Second)
	b.receive("x", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	if len(of(protocol.Ping, b.packets)) != 1 {
		t.Error("the relays that are over take room still")
	}
}

func TestJoinsAreBounded(t *testing.T) {
	b := newBench(t, packetsOnly)
	ids := map[uint32]bool{}
	for range 64 {
		ids[b.m.Join(b.now, addr("seed"))] = true
	}
	id := b.m.Join(b.now, addr("seed"))
	b.collect()
	if e := b.ended(); len(e) != 1 || e[0].Kind != step.Unanswered || e[0].Seq != id || len(b.packets) > 0 || len(ids) != 64 || ids[id] {
		t.Errorf("one more: %+v %v", e, describe(b.packets))
	}
	if b.m.Stats().JoinsShed != 1 {
		t.Errorf("%+v", b.m.Stats())
	}
}

// Invalid updates are dropped and counted. The others in their message are
// applied.
func TestInvalidClaims(t *testing.T) {
	good := claim("b", 0, wire.Alive, "")
	for what, spoil := range map[string]func(*wire.Update){
		"no name":        func(u *wire.Update) { u.Name = "" },
		"a long name":    func(u *wire.Update) { u.Name = strings.Repeat("n", 256) },
		"no address":     func(u *wire.Update) { u.Addr = "" },
		"no state":       func(u *wire.Update) { u.State = 0 },
		"another state":  func(u *wire.Update) { u.State = 5 },
		"large metadata": func(u *wire.Update) { u.Meta = strings.Repeat("m", protocol.MaxMetaBytes+1) },
		"a long accuser": func(u *wire.Update) { u.From = strings.Repeat("f", 256) },
	} {
		b := newBench(t)
		bad := claim("x", 0, wire.Alive, "")
		spoil(&bad)
		b.gossip("z", bad, good)
		if b.m.Stats().ClaimsInvalid != 1 || len(b.table()) != 2 {
			t.Errorf("%s: %+v, %+v", what, b.m.Stats(), b.table())
		}
	}
}

// Invalid messages, and valid ones on the wrong path, change nothing and get no
// response.
func TestRefusedMessages(t *testing.T) {
	stream := step.Path{Addr: addr("b"), Stream: true}
	packet := step.Path{Addr: addr("b")}
	x := []wire.Update{claim("x", 0, wire.Alive, "")}
	for what, test := range map[string]struct {
		from  step.Path
		msg   wire.Message
		count func(step.Stats) uint64
	}{
		"no kind":                {packet, wire.Message{Kind: 0}, func(s step.Stats) uint64 { return s.MessagesInvalid }},
		"another kind":           {packet, wire.Message{Kind: 200}, func(s step.Stats) uint64 { return s.MessagesInvalid }},
		"no sender":              {packet, wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Epoch: 1}}, func(s step.Stats) uint64 { return s.MessagesInvalid }},
		"no target":              {packet, wire.Message{Kind: protocol.Ping}, func(s step.Stats) uint64 { return s.MessagesInvalid }},
		"our own":                {packet, wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "self", Epoch: 1}}, func(s step.Stats) uint64 { return s.MessagesReflected }},
		"gossip over a stream":   {stream, wire.Message{Kind: protocol.Gossip}, func(s step.Stats) uint64 { return s.MessagesRefused }},
		"a ping-req by a stream": {stream, wire.Message{Kind: protocol.PingReq, Target: "c"}, func(s step.Stats) uint64 { return s.MessagesRefused }},
	} {
		b := newBench(t)
		b.meet("b")
		test.msg.Updates = x
		b.receiveFrom(test.from, "b", test.msg)
		if test.count(b.m.Stats()) != 1 || len(b.packets)+len(b.events) > 0 || b.state("x") != 0 {
			t.Errorf("%s: %+v %v %+v", what, b.m.Stats(), describe(b.packets), b.events)
		}
	}
}

// The address of a namesake comes from its update, so it is checked too.
func TestRivalsAddressIsChecked(t *testing.T) {
	b := newBench(t)
	u := claim("self", 0, wire.Alive, "")
	u.Epoch, u.Addr = 9, strings.Repeat("a", 1<<16)
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "", wire.Message{
		Kind: protocol.Sync, Seq: 1, Sender: wire.Sender{Name: "self", Epoch: 9}, Updates: []wire.Update{u},
	})
	for _, e := range b.events {
		if len(e.After.Addr) > protocol.MaxAddrBytes {
			t.Errorf("an address of %d bytes is told", len(e.After.Addr))
		}
	}
	for _, p := range b.packets {
		if len(p.To) > protocol.MaxAddrBytes {
			t.Errorf("a packet goes to an address of %d bytes", len(p.To))
		}
	}
}

// An update that fits into no packet is not queued, and one that barely fits
// leaves the queue. Otherwise there would be empty gossip without end.
func TestGossipEndsWhateverTheSize(t *testing.T) {
	for size := 1180; size < 1400; size++ {
		b := newBench(t, func(c *core.Config) { c.ProbeInterval = 1000 * time.Hour })
		b.meet("b", "c")
		for i := range uint32(3) { // the header grows with the local incarnation
			b.gossip("b", claim("self", 1<<(8*i+7), wire.Suspect, "b"))
		}
		b.until(time.Minute)
		b.m.SetMeta(b.now, strings.Repeat("m", size))
		all := b.until(10 * time.Minute)
		for _, s := range all {
			if s.Msg.Kind == protocol.Gossip && len(s.Msg.Updates) == 0 {
				t.Fatalf("metadata of %d bytes: an empty gossip", size)
			}
		}
		if sent, oversized := len(about("self", plain(all))) > 0, b.m.Stats().ClaimsOversized > 0; sent == oversized {
			t.Fatalf("metadata of %d bytes: sent %v, counted as too large %v", size, sent, oversized)
		}
		if b.news.Len() > 0 {
			t.Fatalf("metadata of %d bytes: %d claims wait for ever", size, b.news.Len())
		}
	}
}

// After one large input, its memory is freed.
func TestOutputsDoNotKeepTheirRoom(t *testing.T) {
	b := newBench(t)
	var table []wire.Update
	for i := range 5000 {
		table = append(table, claim(fmt.Sprint("m", i), 0, wire.Alive, ""))
	}
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: table})
	if len(b.m.Events()) != 5000 {
		t.Fatalf("%d events", len(b.m.Events()))
	}
	b.receive("x", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if got := cap(b.m.Events()); got > 256 {
		t.Errorf("room for %d events is kept", got)
	}
	if got := cap(b.m.Packets()[0].Msg.Updates); got > 256 {
		t.Errorf("room for %d claims is kept", got)
	}
}

// A probe of which no packet was sent raises no suspicion, and only degrades
// the local health.
func TestUnsentProbeAccusesNobody(t *testing.T) {
	for what, lost := range map[string]int{"all packets": 4, "all but one": 3} {
		b := newBench(t)
		b.meet("b", "c", "d")
		ping := b.next(protocol.Ping)
		b.m.Unsent(b.now, ping.Msg.Seq, step.Dropped)
		b.next(protocol.PingReq) // two relays and a stream
		for range lost - 1 {
			b.m.Unsent(b.now, ping.Msg.Seq, step.Dropped)
		}
		b.m.Unsent(b.now, ping.Msg.Seq+1, step.Dropped) // of another request
		b.until(ping.at + time.Second)
		if accused := b.state("b") == wire.Suspect; accused != (lost < 4) || b.m.Health() == 0 {
			t.Errorf("%s unsent: accused %v, health %d, %+v", what, accused, b.m.Health(), b.m.Stats())
		}
	}
}

// Payloads are sent to live members, and accepted from them.
func TestUserMessages(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	if b.m.Send(b.now, "x", []byte("?")) || b.m.Send(b.now, "self", []byte("?")) {
		t.Error("sent to nobody")
	}
	if !b.m.Send(b.now, "b", []byte("hello")) {
		t.Error("not sent")
	}
	b.collect()
	if p := b.only(protocol.User); p.To != addr("b") || string(p.Msg.Payload) != "hello" ||
		p.Msg.Target != "b" || p.Msg.Digest != 1 {
		t.Errorf("%+v", p.Msg)
	}
	b.receive("x", wire.Message{Kind: protocol.User, Target: "self", Digest: 1, Payload: []byte("spam")})
	if len(b.events) > 0 || b.m.Stats().MessagesRefused != 1 {
		t.Errorf("a stranger's payload: %+v", b.events)
	}
	// A recorded payload for another member, or for an earlier process, is
	// dropped.
	b.receive("b", wire.Message{Kind: protocol.User, Target: "c", Digest: 1, Payload: []byte("hello")})
	b.receive("b", wire.Message{Kind: protocol.User, Target: "self", Payload: []byte("hello")})
	b.receive("b", wire.Message{Kind: protocol.User, Target: "self", Digest: 7, Payload: []byte("hello")})
	if len(b.events) > 0 || b.m.Stats().MessagesMisdirected != 3 {
		t.Errorf("another's payload: %+v", b.m.Stats())
	}
	msg := wire.Message{
		Kind: protocol.User, Sender: wire.Sender{Name: "b", Epoch: 1}, Target: "self", Digest: 1, Payload: []byte("hello"),
	}
	b.m.Receive(b.now, step.Path{Addr: addr("b")}, &msg)
	if e := b.m.Events(); len(e) != 1 || e[0].Kind != step.Delivered || e[0].By != "b" || string(e[0].Payload) != "hello" {
		t.Errorf("%+v", e)
	}
}
