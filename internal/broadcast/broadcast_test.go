package broadcast_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func TestBroadcastsAreDeliveredOnceAndInOrder(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.push("b", spoken("b", 1))
	b.wantDelivered("b 1")
	b.push("c", spoken("b", 1), spoken("b", 3), spoken("c", 1))
	b.wantDelivered("c 1")
	b.push("c", spoken("b", 3), spoken("b", 5))
	b.wantDelivered()
	b.push("c", spoken("b", 2))
	b.wantDelivered("b 2", "b 3")
	b.push("c", spoken("b", 4), spoken("b", 2), spoken("b", 5))
	b.wantDelivered("b 4", "b 5")
	if s := b.m.Stats(); s.Received != 6 || s.Delivered != 6 || s.Duplicates != 4 || s.Held != 0 || s.Missed != 0 {
		t.Errorf("%+v", s)
	}
}

// What is missing holds up the others for a while, and is then left out for good.
func TestMissingBroadcastsAreGivenUp(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.until(time.Minute) // so that we are no joiner
	b.push("b", spoken("b", 1), spoken("b", 3))
	b.wantDelivered("b 1")
	start, at := b.now, time.Duration(0)
	b.tickByTick(start+10*time.Second, func() {
		if len(b.delivered()) > 0 {
			at = b.now - start
			b.wantDelivered("b 3")
			if d := b.deliveries[0]; d.From.Name != "b" || d.Missed != 1 {
				t.Errorf("the gap is told as %+v", d)
			}
		}
	})
	if at < 5*time.Second || at > 5500*time.Millisecond {
		t.Errorf("given up after %v", at)
	}
	b.push("b", spoken("b", 2))
	b.wantDelivered()
	if s := b.m.Stats(); s.Missed != 1 || s.Delivered != 2 || s.Duplicates != 1 {
		t.Errorf("%+v", s)
	}
}

// Numbers far ahead end the wait, or the memory would have no end.
func TestBroadcastsFarAhead(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.push("b", spoken("b", 1), spoken("b", 3))
	b.push("b", spoken("b", 1<<40))
	b.wantDelivered("b 3")
	b.push("b", spoken("b", 1<<61))
	b.push("b", spoken("b", protocol.MaxBroadcastSeq), spoken("b", 1<<64-1))
	if s := b.m.Stats(); s.Held != 1 || s.Kept > 5 || s.Delivered != 4 {
		t.Errorf("%+v", s)
	}
	b.until(b.now + time.Minute)
	if s := b.m.Stats(); s.Held != 0 || s.Kept != 0 || s.KeptBytes != 0 || s.Delivered != 5 {
		t.Errorf("afterwards %+v", s)
	}
}

// Broadcasts come from members, of members: anything else is counted and changes
// nothing.
func TestBroadcastsOfStrangersAreRefused(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.push("stranger", spoken("b", 1))
	b.push("b", spoken("stranger", 1))
	old, later := spoken("c", 1), spoken("c", 1)
	old.Epoch, later.Epoch = 0, 2
	b.push("b", old, later)
	b.receive("b", wire.Message{Kind: protocol.Broadcast, Sender: wire.Sender{Name: "b", Epoch: 7}, Broadcasts: []wire.Broadcast{spoken("b", 1)}})
	b.wantDelivered()
	if s := b.m.Stats(); s.Refused != 5 || s.Received != 0 || s.Kept != 0 {
		t.Errorf("%+v", s)
	}
	b.push("b",
		wire.Broadcast{Origin: "b", Epoch: 1, Channel: "chat"},                                               // number 0
		wire.Broadcast{Origin: "b", Epoch: 1, Seq: 1, Channel: strings.Repeat("x", 65)},                      //
		wire.Broadcast{Origin: "b", Epoch: 1, Seq: 1, Channel: "x", Size: 1 << 31},                           //
		wire.Broadcast{Origin: "b", Epoch: 1, Seq: 1, Channel: "x", Size: 3, Payload: []byte("and payload")}, //
	)
	if s := b.m.Stats(); s.Invalid != 4 || s.Received != 0 {
		t.Errorf("%+v", s)
	}
	// The last broadcasts of a member that left are accepted, but not later.
	b.change("c", 1, wire.Left)
	b.push("b", spoken("c", 1))
	b.wantDelivered("c 1")
	b.until(b.now + 15*time.Second)
	b.push("b", spoken("c", 2))
	b.wantDelivered()
}

// Each broadcast is sent λ·log n times, not to the member that it came from, and less
// often if others send it back while many wait.
func TestBroadcastsArePassedOn(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e", "f")
	b.until(b.now + time.Minute)
	b.broadcast("chat", "", []byte("hello"))
	first := b.now
	times := 0
	for _, p := range b.until(b.now + time.Second) {
		for range p.Msg.Broadcasts {
			if p.Msg.Kind == protocol.Broadcast {
				times++
				if times <= 3 && p.at != first {
					t.Errorf("the first are sent at %v, want at once (%v)", p.at, first)
				}
			}
		}
	}
	if times != 6 {
		t.Errorf("sent %d times, want 2λ", times)
	}
	b.push("c", spoken("b", 1))
	to := passed(b.until(b.now + time.Second))
	if len(to[addr("b")])+len(to[addr("c")]) != 0 || len(to[addr("d")]) == 0 {
		t.Errorf("passed on to %v", to)
	}
	const many = 20
	for range many {
		b.broadcast("chat", "", []byte("again"))
	}
	b.until(b.now) // each is sent three times
	for seq := range uint64(3 * many) {
		b.push("d", wire.Broadcast{Origin: "self", Epoch: 1, Seq: 2 + seq/3, Channel: "chat", Payload: []byte("again")})
	}
	if waiting := b.m.Stats().Waiting; waiting != 8 {
		t.Errorf("%d of %d wait after others have sent them back, want 8", waiting, many)
	}
}

// A broadcast that is late is waited for, whether the first one was delivered a
// moment after this node joined or later.
func TestALateBroadcastIsWaitedFor(t *testing.T) {
	for _, first := range []time.Duration{time.Second, 11 * time.Second} {
		b := newBench(t)
		b.meet("b")
		b.until(first)
		b.push("b", spoken("b", 1))
		b.wantDelivered("b 1")
		b.until(b.now + time.Hour)
		b.push("b", spoken("b", 3))
		b.until(b.now + 2*time.Second)
		b.wantDelivered()
		b.push("b", spoken("b", 2))
		b.wantDelivered("b 2", "b 3")
		if s := b.m.Stats(); s.Missed != 0 {
			t.Errorf("first heard at %v: %+v", first, s)
		}
	}
}

// A node without peers keeps its broadcasts for members that join later.
func TestBroadcastAlone(t *testing.T) {
	b := newBench(t)
	b.broadcast("chat", "", []byte("hello"))
	b.until(b.now + 2*time.Second)
	if s := b.m.Stats(); s.Waiting != 0 || s.QueueBytes != 0 || s.Kept != 1 {
		t.Errorf("%+v", s)
	}
	b.meet("b")
	b.compareMark("b", 0)
	asked := b.only(protocol.Fetch)
	if len(asked.Msg.Broadcasts) != 1 || asked.Msg.Broadcasts[0].Seq != 2 {
		t.Fatalf("it says it has %+v", asked.Msg.Broadcasts)
	}
	b.receive("b", wire.Message{Kind: protocol.Fetch, Cursor: 1, Broadcasts: []wire.Broadcast{know("self", 1, 0)}})
	if got := b.only(protocol.Fetched).Msg.Broadcasts; len(got) != 1 || string(got[0].Payload) != "hello" {
		t.Errorf("answered with %+v", got)
	}
}

func TestComparedBroadcastsAreRepaired(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.push("b", spoken("b", 1), spoken("b", 2), spoken("b", 3), spoken("b", 4))
	// What came a moment ago is on its way to others, too.
	b.receive("c", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("b", 1, 0)}})
	if len(of(protocol.Fetched, b.packets)) != 0 {
		t.Errorf("sent %+v", b.packets[0].Msg)
	}
	b.until(b.now + time.Second)
	// c has 1 and 3 of b, and something of its own.
	has := wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{
		know("b", 2, 1, 0b10), know("c", 9, 8),
	}}
	b.receive("c", has)
	if got := b.only(protocol.Fetched).Msg.Broadcasts; len(got) != 2 || got[0].Seq != 2 || got[1].Seq != 4 {
		t.Errorf("sent %+v", got)
	}
	if got := b.only(protocol.Fetch); got.Msg.Cursor != 1 || len(got.Msg.Broadcasts) != 1 || got.Msg.Broadcasts[0].Origin != "c" || got.Msg.Broadcasts[0].Seq != 1 {
		t.Errorf("asked back %+v", got.Msg)
	}
	b.receive("c", wire.Message{Kind: protocol.Fetched, Broadcasts: []wire.Broadcast{spoken("c", 1), spoken("c", 2)}})
	b.wantDelivered("c 1", "c 2")
	if s := b.m.Stats(); s.Waiting != 0 || s.Repaired != 2 {
		t.Errorf("what was missing is passed on: %+v", s)
	}
	// An answer goes to where the member is known to be, and to members alone.
	b.receiveFrom(step.Path{Addr: "elsewhere"}, "c", has)
	b.receive("stranger", has)
	if len(of(protocol.Fetched, b.packets)) != 0 || b.m.Stats().Refused != 2 {
		t.Errorf("%v; %+v", b.packets, b.m.Stats())
	}
	// And does not come often.
	for range 200 {
		b.receive("c", has)
	}
	if s := b.m.Stats(); s.Shed < 160 {
		t.Errorf("%+v", s)
	}
	// What says nothing is no answer either.
	b.receive("c", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{{Origin: "b", Epoch: 1}, {}}})
}

// Nor does it get out of the habit while it has nothing itself.
func TestComparisonsAreAnsweredLater(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.push("b", spoken("b", 1))
	b.until(b.now + 12*time.Second)
	ask := func() {
		b.receive("b", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("b", 9, 8)}})
	}
	for range 50 {
		ask()
	}
	if s := b.m.Stats(); s.Kept != 0 || s.Shed == 0 {
		t.Fatalf("%+v", s)
	}
	b.until(b.now + time.Second)
	if ask(); b.only(protocol.Fetch).Msg.Broadcasts[0].Seq != 2 {
		t.Errorf("asked for %+v", b.packets[0].Msg)
	}
}

// A node that heard nothing at all is told that there is something.
func TestWhoMissedAllAsksForIt(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.receive("b", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("b", 4, 3)}})
	if got := b.only(protocol.Fetch).Msg.Broadcasts; len(got) != 1 || got[0].Origin != "b" || got[0].Seq != 1 {
		t.Errorf("asked for %+v", got)
	}
}

func TestKeysReplace(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.until(b.now + time.Second)
	for i := range 5 {
		b.broadcast("state", "leader", bytes.Repeat([]byte{byte('0' + i)}, 100))
	}
	b.broadcast("state", "other", []byte("x"))
	b.broadcast("chat", "leader", []byte("y"))
	full := map[string]int{}
	for _, bs := range passed(b.until(b.now + time.Second)) {
		for _, c := range bs {
			if !protocol.IsVoid(&c) {
				full[c.Channel+" "+c.Key+" "+string(c.Payload[:1])]++
			}
		}
	}
	delete(full, "state leader 0") // which went out at once
	if len(full) != 3 || full["state leader 4"] == 0 || full["state other x"] == 0 || full["chat leader y"] == 0 {
		t.Errorf("sent %v", full)
	}
	// Held, too: the later stands for both, and nothing is missing.
	keyed := func(seq uint64) wire.Broadcast {
		c := spoken("b", seq)
		c.Key = "k"
		return c
	}
	b.push("b", keyed(2), keyed(3))
	b.push("b", keyed(1))
	b.wantDelivered("b 3")
	if s := b.m.Stats(); s.Replaced != 6 || s.Missed != 0 || s.Held != 0 {
		t.Errorf("%+v", s)
	}
	b.until(b.now + 20*time.Second)
	if s := b.m.Stats(); s.Kept != 0 || s.KeptBytes != 0 || s.QueueBytes != 0 {
		t.Errorf("afterwards %+v", s)
	}
}
