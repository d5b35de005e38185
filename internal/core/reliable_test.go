package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// letter returns a payload from a member that requests a receipt.
func letter(seq uint32) wire.Message {
	return wire.Message{Kind: protocol.User, Seq: seq, Target: "self", Digest: 1, Payload: []byte("hello")}
}

func (b *bench) count(kind step.EventKind) (n int) {
	for _, e := range b.events {
		if e.Kind == kind {
			n++
		}
	}
	return n
}

func (b *bench) sendReliable(name string) uint32 {
	b.t.Helper()
	seq, known, queued := b.m.SendReliable(b.now, name, []byte("hello"))
	if !known || !queued {
		b.t.Fatalf("to %s: known %v, queued %v", name, known, queued)
	}
	b.collect()
	return seq
}

func TestLettersAreAcknowledgedAndDeliveredOnce(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	for i, from := range []step.Path{{Addr: addr("b")}, {Addr: addr("b")}, {Addr: "a stream", Stream: true}} {
		b.receiveFrom(from, "b", letter(7))
		want := 0
		if i == 0 {
			want = 1
		}
		got := b.only(protocol.Receipt)
		if b.count(step.Delivered) != want || got.Msg.Seq != 7 || got.To != from.Addr || got.Stream != from.Stream || !got.Reply {
			t.Errorf("time %d: %+v and %+v", i, b.events, got)
		}
	}
	b.receive("c", letter(7)) // for another member
	b.receive("b", letter(8))
	if b.count(step.Delivered) != 1 {
		t.Error("another letter is taken for the same")
	}
	b.receive("stranger", letter(9))
	b.receive("b", wire.Message{Kind: protocol.User, Seq: 9, Target: "self", Digest: 2}) // for an earlier epoch
	if len(of(protocol.Receipt, b.packets)) != 0 {
		t.Error("what is not for us is acknowledged")
	}
	b.receive("b", wire.Message{Kind: protocol.User, Target: "self", Digest: 1})
	if b.count(step.Delivered) != 1 || len(of(protocol.Receipt, b.packets)) != 0 {
		t.Error("what asks for no receipt gets one")
	}
}

// A node without space sends no receipt.
func TestLettersToABusyOwner(t *testing.T) {
	busy := true
	b := newBench(t, func(c *core.Config) { c.Busy = func(string) bool { return busy } })
	b.meet("b")
	b.receive("b", letter(7))
	if b.count(step.Delivered) != 0 || len(of(protocol.Receipt, b.packets)) != 0 {
		t.Errorf("%+v", b.events)
	}
	busy = false
	b.receive("b", letter(7))
	if b.count(step.Delivered) != 1 || len(of(protocol.Receipt, b.packets)) != 1 {
		t.Errorf("%+v", b.events)
	}
}

func TestLettersAreSentUntilAcknowledged(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.Streams = false })
	b.meet("b", "c")
	seq := b.sendReliable("b")
	first := b.only(protocol.User)
	if first.Stream || first.Msg.Seq != seq || first.Msg.Digest != 1 || string(first.Msg.Payload) != "hello" {
		t.Fatalf("%+v", first)
	}
	if again := b.next(protocol.User); again.Msg.Seq != seq || again.at != 500*time.Millisecond {
		t.Errorf("again %+v at %v", again.Msg, again.at)
	}
	b.receive("c", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"})
	b.receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq + 1, Target: "self"})
	b.receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self", Sender: wire.Sender{Name: "b", Epoch: 2}})
	if b.count(step.Acknowledged) != 0 || b.m.Stats().MessagesLate != 3 {
		t.Errorf("another's receipt ends it: %+v", b.events)
	}
	b.receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"})
	if b.count(step.Acknowledged) != 1 {
		t.Errorf("%+v", b.events)
	}
	b.receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"})
	if b.count(step.Acknowledged) != 0 {
		t.Error("acknowledged twice")
	}
	recalled := b.sendReliable("c")
	b.m.Recall(b.now, recalled)
	for _, p := range b.until(b.now + 5*time.Second) {
		if p.Msg.Kind == protocol.User {
			t.Errorf("sent again: %+v", p.Msg)
		}
	}
}

// A payload that cannot arrive fails, at once if the member has gone.
func TestLettersAreGivenUp(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	seq := b.sendReliable("b")
	if !b.only(protocol.User).Stream {
		t.Error("not over a stream")
	}
	b.gossip("c", claim("b", 1, wire.Left, ""))
	undelivered := func(limit time.Duration) (at time.Duration) {
		for start := b.now; b.now < start+limit && at == 0; b.gossip("c") {
			b.tickByTick(b.now+100*time.Millisecond, func() {
				if b.count(step.Undelivered) == 1 {
					at = max(b.now-start, 1)
				}
				for _, p := range of(protocol.Ping, b.packets) {
					if p.Msg.Target == "c" {
						b.ack(p)
					}
				}
			})
		}
		if at == 0 {
			t.Fatal("not given up")
		}
		return at
	}
	if at := undelivered(2 * time.Second); at > 1500*time.Millisecond || b.m.Stats().MessagesLate != 0 {
		t.Errorf("number %d given up after %v", seq, at)
	}
	if _, known, _ := b.m.SendReliable(b.now, "b", nil); known {
		t.Error("one who left is sent to")
	}
	seq = b.sendReliable("c")
	b.m.Unsent(b.now, seq, step.Dropped)
	if again := b.next(protocol.User); again.at > b.now+time.Second {
		t.Errorf("a stream that failed is opened again at %v", again.at)
	}
	if at := undelivered(time.Minute); at < 25*time.Second || at > 31*time.Second {
		t.Errorf("given up after %v", at)
	}
}

func TestLettersAreBounded(t *testing.T) {
	testenv.Long(t)
	b := newBench(t)
	b.meet("b")
	queued := true
	n := 0
	for ; queued && n < 20000; n++ {
		_, _, queued = b.m.SendReliable(b.now, "b", nil)
	}
	if n != 1<<14+1 {
		t.Errorf("%d wait", n)
	}
	// The IDs of received payloads are limited too: the oldest would be
	// accepted again.
	for i := range uint32(2<<16 + 1) {
		b.receive("b", letter(i+1))
	}
	for seq, want := range map[uint32]int{1: 1, 1<<16 + 2: 0} {
		if b.receive("b", letter(seq)); b.count(step.Delivered) != want {
			t.Errorf("number %d is delivered %d times more, want %d", seq, b.count(step.Delivered), want)
		}
	}
}

// The receiver forgets the ID of a payload after an hour, so a sender that was
// paused for long must not repeat it.
func TestLongPauseEndsLetters(t *testing.T) {
	for pause, repeats := range map[time.Duration]bool{time.Minute: true, 25 * time.Minute: false} {
		b := newBench(t, noProbes)
		b.meet("b")
		b.sendReliable("b")
		for range 3 {
			b.m.Resumed(b.now, pause)
		}
		if sent := of(protocol.User, plain(b.until(2*time.Second))); len(sent) > 0 != repeats {
			t.Errorf("after three pauses of %v it is sent %d times more", pause, len(sent))
		}
	}
}
