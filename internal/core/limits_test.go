package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// In a full table, a live member replaces the one that has been gone for the
// longest time, and never a live one.
func TestTableIsBounded(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.MaxMembers = 6 })
	b.Meet("b", "c", "d") // and self
	older, newer := coretest.Update("e", 0, wire.Failed, "b"), coretest.Update("f", 0, wire.Left, "")
	older.Age, newer.Age = 100, 50
	b.Gossip("b", newer, older)
	b.Gossip("b", coretest.Update("g", 0, wire.Failed, "b"))
	b.Want("g", 0, 0)
	b.Want("e", wire.Failed, 0)
	b.Meet("h")
	b.Want("e", 0, 0)
	b.Want("f", wire.Left, 0)
	b.Meet("i")
	b.Want("f", 0, 0)
	for i := range 100 {
		b.Gossip("b", coretest.Update(fmt.Sprint("x", i), 0, wire.Alive, ""))
	}
	if n := len(b.Table()); n != 6 {
		t.Errorf("%d members, and 6 are allowed", n)
	}
	if got := b.M.Stats().MembersShed; got != 101 {
		t.Errorf("%d shed, want 101", got)
	}
	for _, name := range []string{"b", "c", "d", "h", "i"} {
		b.Want(name, wire.Alive, 0)
	}
}

func TestRelaysAreBounded(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	pings := 0
	for i := range 1000 {
		b.Receive("x", wire.Message{Kind: protocol.PingReq, Seq: uint32(i + 1), Target: "b"})
		pings += len(coretest.Of(protocol.Ping, b.Packets))
	}
	if shed := b.M.Stats().RelaysShed; pings != 256 || shed != 744 {
		t.Errorf("%d relayed, %d shed", pings, shed)
	}
	b.Until(2 * time.Second)
	b.Receive("x", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: "b"})
	if len(coretest.Of(protocol.Ping, b.Packets)) != 1 {
		t.Error("the relays that are over take room still")
	}
}

func TestJoinsAreBounded(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	ids := map[uint32]bool{}
	for range 64 {
		ids[b.M.Join(b.Now, coretest.Addr("seed"))] = true
	}
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Unanswered || e[0].Seq != id || len(b.Packets) > 0 || len(ids) != 64 || ids[id] {
		t.Errorf("one more: %+v %v", e, coretest.Describe(b.Packets))
	}
	if b.M.Stats().JoinsShed != 1 {
		t.Errorf("%+v", b.M.Stats())
	}
}

// Invalid updates are dropped and counted. The others in their message are
// applied.
func TestInvalidClaims(t *testing.T) {
	good := coretest.Update("b", 0, wire.Alive, "")
	for what, spoil := range map[string]func(*wire.Update){
		"no name":        func(u *wire.Update) { u.Name = "" },
		"a long name":    func(u *wire.Update) { u.Name = strings.Repeat("n", 256) },
		"no address":     func(u *wire.Update) { u.Addr = "" },
		"no state":       func(u *wire.Update) { u.State = 0 },
		"another state":  func(u *wire.Update) { u.State = 5 },
		"large metadata": func(u *wire.Update) { u.Meta = strings.Repeat("m", protocol.MaxMetaBytes+1) },
		"a long accuser": func(u *wire.Update) { u.From = strings.Repeat("f", 256) },
	} {
		b := coretest.New(t)
		bad := coretest.Update("x", 0, wire.Alive, "")
		spoil(&bad)
		b.Gossip("z", bad, good)
		if b.M.Stats().ClaimsInvalid != 1 || len(b.Table()) != 2 {
			t.Errorf("%s: %+v, %+v", what, b.M.Stats(), b.Table())
		}
	}
}

// Invalid messages, and valid ones on the wrong path, change nothing and get no
// response.
func TestRefusedMessages(t *testing.T) {
	stream := step.Path{Addr: coretest.Addr("b"), Stream: true}
	packet := step.Path{Addr: coretest.Addr("b")}
	x := []wire.Update{coretest.Update("x", 0, wire.Alive, "")}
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
		b := coretest.New(t)
		b.Meet("b")
		test.msg.Updates = x
		b.ReceiveFrom(test.from, "b", test.msg)
		if test.count(b.M.Stats()) != 1 || len(b.Packets)+len(b.Events) > 0 || b.State("x") != 0 {
			t.Errorf("%s: %+v %v %+v", what, b.M.Stats(), coretest.Describe(b.Packets), b.Events)
		}
	}
}

// The address of a namesake comes from its update, so it is checked too.
func TestRivalsAddressIsChecked(t *testing.T) {
	b := coretest.New(t)
	u := coretest.Update("self", 0, wire.Alive, "")
	u.Epoch, u.Addr = 9, strings.Repeat("a", 1<<16)
	b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "", wire.Message{
		Kind: protocol.Sync, Seq: 1, Sender: wire.Sender{Name: "self", Epoch: 9}, Updates: []wire.Update{u},
	})
	for _, e := range b.Events {
		if len(e.After.Addr) > protocol.MaxAddrBytes {
			t.Errorf("an address of %d bytes is told", len(e.After.Addr))
		}
	}
	for _, p := range b.Packets {
		if len(p.To) > protocol.MaxAddrBytes {
			t.Errorf("a packet goes to an address of %d bytes", len(p.To))
		}
	}
}

// An update that fits into no packet is not queued, and one that barely fits
// leaves the queue. Otherwise there would be empty gossip without end.
func TestGossipEndsWhateverTheSize(t *testing.T) {
	for size := 1180; size < 1400; size++ {
		b := coretest.New(t, func(c *core.Config) { c.ProbeInterval = 1000 * time.Hour })
		b.Meet("b", "c")
		for i := range uint32(3) { // the header grows with the local incarnation
			b.Gossip("b", coretest.Update("self", 1<<(8*i+7), wire.Suspect, "b"))
		}
		b.Until(time.Minute)
		b.M.SetMeta(b.Now, strings.Repeat("m", size))
		all := b.Until(10 * time.Minute)
		for _, s := range all {
			if s.Msg.Kind == protocol.Gossip && len(s.Msg.Updates) == 0 {
				t.Fatalf("metadata of %d bytes: an empty gossip", size)
			}
		}
		if sent, oversized := len(coretest.About("self", coretest.Plain(all))) > 0, b.M.Stats().ClaimsOversized > 0; sent == oversized {
			t.Fatalf("metadata of %d bytes: sent %v, counted as too large %v", size, sent, oversized)
		}
		if b.News.Len() > 0 {
			t.Fatalf("metadata of %d bytes: %d claims wait for ever", size, b.News.Len())
		}
	}
}

// After one large input, its memory is freed.
func TestOutputsDoNotKeepTheirRoom(t *testing.T) {
	b := coretest.New(t)
	var table []wire.Update
	for i := range 5000 {
		table = append(table, coretest.Update(fmt.Sprint("m", i), 0, wire.Alive, ""))
	}
	b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: table})
	if len(b.M.Events()) != 5000 {
		t.Fatalf("%d events", len(b.M.Events()))
	}
	b.Receive("x", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if got := cap(b.M.Events()); got > 256 {
		t.Errorf("room for %d events is kept", got)
	}
	if got := cap(b.M.Packets()[0].Msg.Updates); got > 256 {
		t.Errorf("room for %d claims is kept", got)
	}
}

// A probe of which no packet was sent raises no suspicion, and only degrades
// the local health.
func TestUnsentProbeAccusesNobody(t *testing.T) {
	for what, lost := range map[string]int{"all packets": 4, "all but one": 3} {
		b := coretest.New(t)
		b.Meet("b", "c", "d")
		ping := b.Next(protocol.Ping)
		b.M.Unsent(b.Now, ping.Msg.Seq, step.Dropped)
		b.Next(protocol.PingReq) // two relays and a stream
		for range lost - 1 {
			b.M.Unsent(b.Now, ping.Msg.Seq, step.Dropped)
		}
		b.M.Unsent(b.Now, ping.Msg.Seq+1, step.Dropped) // of another request
		b.Until(ping.At + time.Second)
		if accused := b.State("b") == wire.Suspect; accused != (lost < 4) || b.M.Health() == 0 {
			t.Errorf("%s unsent: accused %v, health %d, %+v", what, accused, b.M.Health(), b.M.Stats())
		}
	}
}

// Payloads are sent to live members, and accepted from them.
func TestUserMessages(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	if b.M.Send(b.Now, "x", []byte("?")) || b.M.Send(b.Now, "self", []byte("?")) {
		t.Error("sent to nobody")
	}
	if !b.M.Send(b.Now, "b", []byte("hello")) {
		t.Error("not sent")
	}
	b.Collect()
	if p := b.Only(protocol.User); p.To != coretest.Addr("b") || string(p.Msg.Payload) != "hello" ||
		p.Msg.Target != "b" || p.Msg.Digest != 1 {
		t.Errorf("%+v", p.Msg)
	}
	b.Receive("x", wire.Message{Kind: protocol.User, Target: "self", Digest: 1, Payload: []byte("spam")})
	if len(b.Events) > 0 || b.M.Stats().MessagesRefused != 1 {
		t.Errorf("a stranger's payload: %+v", b.Events)
	}
	// A recorded payload for another member, or for an earlier process, is
	// dropped.
	b.Receive("b", wire.Message{Kind: protocol.User, Target: "c", Digest: 1, Payload: []byte("hello")})
	b.Receive("b", wire.Message{Kind: protocol.User, Target: "self", Payload: []byte("hello")})
	b.Receive("b", wire.Message{Kind: protocol.User, Target: "self", Digest: 7, Payload: []byte("hello")})
	if len(b.Events) > 0 || b.M.Stats().MessagesMisdirected != 3 {
		t.Errorf("another's payload: %+v", b.M.Stats())
	}
	msg := wire.Message{
		Kind: protocol.User, Sender: wire.Sender{Name: "b", Epoch: 1}, Target: "self", Digest: 1, Payload: []byte("hello"),
	}
	b.M.Receive(b.Now, step.Path{Addr: coretest.Addr("b")}, &msg)
	if e := b.M.Events(); len(e) != 1 || e[0].Kind != step.Delivered || e[0].By != "b" || string(e[0].Payload) != "hello" {
		t.Errorf("%+v", e)
	}
}
