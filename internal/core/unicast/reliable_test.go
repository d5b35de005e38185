package unicast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// letter returns a payload from a member that requests a receipt.
func letter(seq uint32) wire.Message {
	return wire.Message{Kind: protocol.User, Seq: seq, Target: "self", Digest: 1, Payload: []byte("hello")}
}

func sendReliable(b *coretest.Bench, name string) uint32 {
	b.T.Helper()
	seq := b.M.SendReliable(b.Now, name, []byte("hello"))
	if seq == 0 {
		b.T.Fatalf("%s is unknown", name)
	}
	b.Collect()
	return seq
}

func TestLettersAreAcknowledgedAndDeliveredOnce(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	for i, from := range []step.Path{{Addr: coretest.Addr("b")}, {Addr: coretest.Addr("b")}, {Addr: "a stream", Stream: true}} {
		b.ReceiveFrom(from, "b", letter(7))
		want := 0
		if i == 0 {
			want = 1
		}
		got := b.Only(protocol.Receipt)
		if b.Count(step.Delivered) != want || got.Msg.Seq != 7 || got.To != from.Addr || got.Stream != from.Stream || !got.Reply {
			t.Errorf("time %d: %+v and %+v", i, b.Events, got)
		}
	}
	b.Receive("c", letter(7)) // for another member
	b.Receive("b", letter(8))
	if b.Count(step.Delivered) != 1 {
		t.Error("another letter is taken for the same")
	}
	b.Receive("stranger", letter(9))
	b.Receive("b", wire.Message{Kind: protocol.User, Seq: 9, Target: "self", Digest: 2}) // for an earlier epoch
	if len(coretest.Of(protocol.Receipt, b.Packets)) != 0 {
		t.Error("what is not for us is acknowledged")
	}
	b.Receive("b", wire.Message{Kind: protocol.User, Target: "self", Digest: 1})
	if b.Count(step.Delivered) != 1 || len(coretest.Of(protocol.Receipt, b.Packets)) != 0 {
		t.Error("what asks for no receipt gets one")
	}
}

// A node without space sends no receipt.
func TestLettersToABusyOwner(t *testing.T) {
	busy := true
	b := coretest.New(t, func(c *core.Config) { c.Busy = func(string) bool { return busy } })
	b.Meet("b")
	b.Receive("b", letter(7))
	if b.Count(step.Delivered) != 0 || len(coretest.Of(protocol.Receipt, b.Packets)) != 0 {
		t.Errorf("%+v", b.Events)
	}
	busy = false
	b.Receive("b", letter(7))
	if b.Count(step.Delivered) != 1 || len(coretest.Of(protocol.Receipt, b.Packets)) != 1 {
		t.Errorf("%+v", b.Events)
	}
}

func TestLettersAreSentUntilAcknowledged(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Streams = false })
	b.Meet("b", "c")
	seq := sendReliable(b, "b")
	first := b.Only(protocol.User)
	if first.Stream || first.Msg.Seq != seq || first.Msg.Digest != 1 || string(first.Msg.Payload) != "hello" {
		t.Fatalf("%+v", first)
	}
	if again := b.Next(protocol.User); again.Msg.Seq != seq || again.At != 500*time.Millisecond {
		t.Errorf("again %+v at %v", again.Msg, again.At)
	}
	b.Receive("c", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"})
	b.Receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq + 1, Target: "self"})
	b.Receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self", Sender: wire.Sender{Name: "b", Epoch: 2}})
	if b.Count(step.Acknowledged) != 0 || b.M.Stats().MessagesLate != 3 {
		t.Errorf("another's receipt ends it: %+v", b.Events)
	}
	b.Receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"})
	if b.Count(step.Acknowledged) != 1 {
		t.Errorf("%+v", b.Events)
	}
	b.Receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"})
	if b.Count(step.Acknowledged) != 0 {
		t.Error("acknowledged twice")
	}
	recalled := sendReliable(b, "c")
	b.M.Recall(b.Now, recalled)
	for _, p := range b.Until(b.Now + 5*time.Second) {
		if p.Msg.Kind == protocol.User {
			t.Errorf("sent again: %+v", p.Msg)
		}
	}
}

// A payload that cannot arrive fails, at once if the member has gone.
func TestLettersAreGivenUp(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	seq := sendReliable(b, "b")
	if !b.Only(protocol.User).Stream {
		t.Error("not over a stream")
	}
	b.Gossip("c", coretest.Update("b", 1, wire.Left, ""))
	undelivered := func(limit time.Duration) (at time.Duration) {
		for start := b.Now; b.Now < start+limit && at == 0; b.Gossip("c") {
			b.TickByTick(b.Now+100*time.Millisecond, func() {
				if b.Count(step.Undelivered) == 1 {
					at = max(b.Now-start, 1)
				}
				for _, p := range coretest.Of(protocol.Ping, b.Packets) {
					if p.Msg.Target == "c" {
						b.Ack(p)
					}
				}
			})
		}
		if at == 0 {
			t.Fatal("not given up")
		}
		return at
	}
	if at := undelivered(2 * time.Second); at > 1500*time.Millisecond || b.M.Stats().MessagesLate != 0 {
		t.Errorf("number %d given up after %v", seq, at)
	}
	if b.M.SendReliable(b.Now, "b", nil) != 0 {
		t.Error("one who left is sent to")
	}
	seq = sendReliable(b, "c")
	b.M.Unsent(b.Now, seq, step.Dropped)
	if again := b.Next(protocol.User); again.At > b.Now+time.Second {
		t.Errorf("a stream that failed is opened again at %v", again.At)
	}
	if at := undelivered(time.Minute); at < 25*time.Second || at > 31*time.Second {
		t.Errorf("given up after %v", at)
	}
}

func TestLettersAreBounded(t *testing.T) {
	testenv.Long(t)
	b := coretest.New(t)
	b.Meet("b")
	b.Meet("c")
	b.Receive("c", letter(1))
	// The IDs of received payloads are limited: the oldest would be
	// accepted again.
	for i := range uint32(2<<16 + 1) {
		b.Receive("b", letter(i+1))
	}
	if b.Receive("c", letter(1)); b.Count(step.Delivered) != 0 {
		t.Error("the last payload of another sender is delivered again")
	}
	for seq, want := range map[uint32]int{1: 1, 1<<16 + 2: 0} {
		if b.Receive("b", letter(seq)); b.Count(step.Delivered) != want {
			t.Errorf("number %d is delivered %d times more, want %d", seq, b.Count(step.Delivered), want)
		}
	}
}

// The receiver forgets the ID of a payload after an hour, so a sender that was
// paused for long must not repeat it.
func TestLongPauseEndsLetters(t *testing.T) {
	for pause, repeats := range map[time.Duration]bool{time.Minute: true, 25 * time.Minute: false} {
		b := coretest.New(t, coretest.NoProbes)
		b.Meet("b")
		sendReliable(b, "b")
		for range 3 {
			b.M.Resumed(b.Now, pause)
		}
		if sent := coretest.Of(protocol.User, coretest.Plain(b.Until(2*time.Second))); len(sent) > 0 != repeats {
			t.Errorf("after three pauses of %v it is sent %d times more", pause, len(sent))
		}
	}
}
