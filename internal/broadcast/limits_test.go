package broadcast_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// small makes queues and memory that are soon full.
func small(c *broadcast.Config) {
	c.Limits = broadcast.Limits{QueueBytes: 64 << 10, KeepBytes: 256 << 10, PayloadBytes: 100_000, Origins: 1 << 16}
}

func TestBroadcastQueueIsBounded(t *testing.T) {
	b := newBench(t, small, func(c *broadcast.Config) { c.QueueBytes = 4 << 10 })
	b.meet("b", "c")
	accepted := 0
	for b.m.Broadcast(b.now, "narrow", "", make([]byte, 500)) == broadcast.Queued {
		accepted++
	}
	if accepted < 4 || accepted > 8 {
		t.Errorf("%d accepted", accepted)
	}
	if b.m.Broadcast(b.now, "another", "", nil) != broadcast.Queued {
		t.Error("another channel is full as well")
	}
	// Those of others are not refused, but passed on less.
	for i := range uint64(100) {
		c := spoken("b", i+1)
		c.Channel, c.Payload = "narrow", append(c.Payload, make([]byte, 500)...)
		b.push("b", c)
		if len(b.delivered()) != 1 {
			t.Fatalf("number %d was not delivered", i+1)
		}
	}
	s := b.m.Stats()
	if s.QueueBytes > 5<<10 || s.Shed == 0 || s.Delivered != 100 {
		t.Errorf("%+v", s)
	}
	b.until(b.now + time.Second)
	if b.m.Broadcast(b.now, "narrow", "", make([]byte, 500)) != broadcast.Queued {
		t.Error("no room after a second")
	}
	if b.m.Broadcast(b.now, "x", "", make([]byte, 100_001)) != broadcast.TooLarge || b.m.MaxPayload("x", "", nil) != 100_000 {
		t.Error("a payload over the limit is queued")
	}
}

func TestMemoryOfBroadcastsIsBounded(t *testing.T) {
	b := newBench(t, small)
	b.meet("b", "c")
	b.until(time.Minute) // so that this node does not join
	missing := 0
	for i := range uint64(3000) {
		c := spoken("b", i+1)
		c.Payload = append(c.Payload, make([]byte, 800)...)
		if i%7 == 0 {
			missing++
			continue
		}
		b.push("c", c)
		if s := b.m.Stats(); s.KeptBytes > 256<<10 || s.Held > 4096 {
			t.Fatalf("%+v", s)
		}
	}
	b.until(b.now + time.Minute)
	s := b.m.Stats()
	if s.Delivered != 3000-uint64(missing) || s.Missed != uint64(missing) || s.Kept != 0 || s.KeptBytes != 0 || s.QueueBytes != 0 {
		t.Errorf("%+v, of which %d were never sent", s, missing)
	}
}

// Channels take turns: one with few broadcasts does not wait for one with many.
func TestChannelsTakeTurns(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e")
	b.until(b.now + time.Second)
	b.broadcast("first", "", nil) // it is sent at once
	b.until(b.now)
	for range 300 {
		b.broadcast("many", "", make([]byte, 300))
	}
	b.broadcast("few", "", make([]byte, 300))
	b.broadcast("few", "", make([]byte, 300))
	for to, bs := range passed(b.until(b.now + 20*time.Millisecond)) {
		few := 0
		for _, c := range bs[:6] {
			if c.Channel == "few" {
				few++
			}
		}
		if few != 2 {
			t.Errorf("%s gets %d of the two among the first six", to, few)
		}
	}
}

// The rate at which broadcasts leave has a bound.
func TestPushesAreBounded(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d", "e")
	b.until(b.now + time.Second)
	for range 2000 {
		b.broadcast("chat", "", make([]byte, 600))
	}
	at := map[time.Duration]int{}
	for _, p := range b.until(b.now + 100*time.Millisecond) {
		if p.Msg.Kind == protocol.Broadcast {
			at[p.at]++
		}
	}
	for when, n := range at {
		if n > 3*16 {
			t.Errorf("%d packets at %v", n, when)
		}
	}
	if len(at) > 26 {
		t.Errorf("%d rounds in 100 ms", len(at))
	}
}

func TestAnnouncementsAreFetched(t *testing.T) {
	b := newBench(t, small)
	b.meet("b", "c")
	b.until(b.now + time.Second)
	large := bytes.Repeat([]byte("x"), 5000)
	told := wire.Broadcast{Origin: "b", Epoch: 1, Seq: 1, Channel: "files", Size: 5000}
	b.push("b", told, spoken("b", 2))
	b.wantDelivered()
	asked := b.only(protocol.Fetch)
	if !asked.Stream || asked.To != addr("b") || asked.Msg.Broadcasts[0].Seq != 1 {
		t.Fatalf("asked %+v", asked)
	}
	for _, c := range passed(b.until(b.now + 100*time.Millisecond))[addr("c")] {
		if c.Seq != 2 {
			t.Errorf("what is not here yet is passed on: %+v", c)
		}
	}
	answer := func(bs ...wire.Broadcast) {
		b.receiveFrom(step.Path{Addr: asked.To, Stream: true}, "b", wire.Message{Kind: protocol.Fetched, Seq: asked.Msg.Seq, Broadcasts: bs})
	}
	// c announces it, too, and the stream to b fails.
	b.push("c", told)
	b.m.Unsent(b.now, asked.Msg.Seq)
	b.collect()
	again := b.next(protocol.Fetch)
	for !again.Stream {
		again = b.next(protocol.Fetch)
	}
	if again.To != addr("c") {
		t.Errorf("asked %s, want c", again.To)
	}
	// The first answer comes after all.
	whole := told
	whole.Size, whole.Payload = 0, large
	answer(whole)
	b.wantDelivered(string(large), "b 2")
	if to := passed(b.until(b.now + time.Second)); len(to[addr("c")]) != 0 && !protocol.IsAnnounced(&to[addr("c")][0]) {
		t.Errorf("passed on as %+v", to)
	}
	answer(whole)
	b.wantDelivered()
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "c", wire.Message{Kind: protocol.Fetch, Seq: 9, Broadcasts: []wire.Broadcast{{Origin: "b", Epoch: 1, Seq: 1}}})
	if got := b.only(protocol.Fetched); !got.Stream || !got.Reply || got.Msg.Seq != 9 || len(got.Msg.Broadcasts) != 1 || len(got.Msg.Broadcasts[0].Payload) != 5000 {
		t.Errorf("answered with %+v", got)
	}
	if s := b.m.Stats(); s.Fetched != 1 || s.Delivered != 2 {
		t.Errorf("%+v", s)
	}
	b.until(b.now + 20*time.Second)
	if s := b.m.Stats(); s.Kept != 0 || s.KeptBytes != 0 {
		t.Errorf("afterwards %+v", s)
	}
}

// A response has to match the announcement.
func TestWrongAnswersAreNotTaken(t *testing.T) {
	b := newBench(t, small)
	b.meet("b")
	b.push("b", spoken("b", 1))
	told := wire.Broadcast{Origin: "b", Epoch: 1, Seq: 1, Channel: "files", Size: 5000}
	for name, spoil := range map[string]func(*wire.Broadcast){
		"short":   func(c *wire.Broadcast) { c.Payload = c.Payload[1:] },
		"channel": func(c *wire.Broadcast) { c.Channel = "other" },
		"key":     func(c *wire.Broadcast) { c.Key = "k" },
		"epoch":   func(c *wire.Broadcast) { c.Epoch = 2 },
		"told":    func(c *wire.Broadcast) { c.Payload, c.Size = nil, 5000 },
	} {
		told.Seq++
		b.push("b", told)
		asked := b.only(protocol.Fetch)
		whole := told
		whole.Size, whole.Payload = 0, make([]byte, 5000)
		spoil(&whole)
		b.receiveFrom(step.Path{Addr: asked.To, Stream: true}, "b", wire.Message{Kind: protocol.Fetched, Seq: asked.Msg.Seq, Broadcasts: []wire.Broadcast{whole}})
		if s := b.m.Stats(); s.Fetched != 0 {
			t.Errorf("%s: %+v", name, s)
		}
	}
	// What was replaced meanwhile comes as void.
	told.Seq++
	b.push("b", told)
	asked := b.only(protocol.Fetch)
	b.receiveFrom(step.Path{Addr: asked.To, Stream: true}, "b", wire.Message{
		Kind: protocol.Fetched, Seq: asked.Msg.Seq, Broadcasts: []wire.Broadcast{{Origin: "b", Epoch: 1, Seq: told.Seq}},
	})
	b.wantDelivered()
	if s := b.m.Stats(); s.Fetched != 1 || s.Missed != 0 {
		t.Errorf("%+v", s)
	}
}

// Payloads that no member has, that are too large or that were not requested delay
// the others for a limited time only, and take no memory.
func TestFetchesEnd(t *testing.T) {
	b := newBench(t, small)
	b.meet("b", "c")
	announce := func(seq uint64, size uint32) {
		b.push("b", wire.Broadcast{Origin: "b", Epoch: 1, Seq: seq, Channel: "files", Size: size})
	}
	announce(1, 100_001)
	announce(2, 50_000)
	b.push("b", spoken("b", 3))
	b.wantDelivered()
	streams := 0
	var got []string
	b.tickByTick(b.now+12*time.Second, func() {
		for _, p := range b.packets {
			if p.Stream && p.Msg.Kind == protocol.Fetch {
				streams++
			}
		}
		got = append(got, b.delivered()...)
	})
	if len(got) != 1 || got[0] != "b 3" {
		t.Errorf("delivered %q", got)
	}
	if s := b.m.Stats(); s.Missed != 2 || s.Delivered != 1 || s.Kept != 0 || streams < 2 || streams > 5 {
		t.Errorf("%d questions; %+v", streams, s)
	}
	for i := range uint64(5000) { // more than there is memory for
		announce(10+i, 60_000)
		if n := len(of(protocol.Fetch, b.packets)); n > 4 {
			t.Fatalf("%d questions at a time", n)
		}
	}
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "b", wire.Message{
		Kind: protocol.Fetched, Seq: 77, Broadcasts: []wire.Broadcast{{Origin: "b", Epoch: 1, Seq: 900, Channel: "c", Payload: make([]byte, 90_000)}},
	})
	if s := b.m.Stats(); s.KeptBytes > 256<<10 || s.Kept > 1000 {
		t.Errorf("%+v", s)
	}
}

// A Machine that has no broadcasts has nothing for them, and no time of its own.
func TestBroadcastsCostNothingWhereThereAreNone(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.receive("b", wire.Message{Kind: protocol.Fetch})
	b.receive("b", wire.Message{Kind: protocol.Fetched, Broadcasts: []wire.Broadcast{spoken("b", 1)}})
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "b", wire.Message{Kind: protocol.Fetched, Seq: 1})
	if s := b.m.Stats(); s != (broadcast.Stats{}) {
		t.Errorf("%+v", s)
	}
	b.broadcast("chat", "", []byte("hello"))
	b.until(b.now + 11*time.Second)
	before := b.m.Stats().Compared
	b.until(b.now + time.Minute)
	if after := b.m.Stats().Compared; after != before {
		t.Errorf("%d comparisons when all is over", after-before)
	}
}

// A member can use a new channel for each broadcast. Each step of the queue looks
// at all channels, so their number is bounded, and all broadcasts are passed on.
func TestManyChannelsShareOne(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	const count = 2000
	for seq := uint64(1); seq <= count; seq += 50 {
		var bs []wire.Broadcast
		for i := range uint64(50) {
			bs = append(bs, wire.Broadcast{Origin: "b", Epoch: 1, Seq: seq + i, Channel: fmt.Sprint("channel ", seq+i)})
		}
		b.push("b", bs...)
		if n := b.m.Channels(); n > 300 {
			t.Fatalf("%d channels take turns", n)
		}
	}
	got := map[uint64]bool{}
	for _, c := range passed(b.until(b.now + 20*time.Second))[addr("c")] {
		if c.Channel != fmt.Sprint("channel ", c.Seq) {
			t.Errorf("number %d has the channel %q", c.Seq, c.Channel)
		}
		got[c.Seq] = true
	}
	if len(got) != count || b.m.Channels() != 0 {
		t.Errorf("%d of %d were passed on, and %d channels are left", len(got), count, b.m.Channels())
	}
}

// A list that repeats an origin would cost the work of many lists.
func TestListsHaveEachOriginOnce(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.push("b", spoken("b", 1), spoken("b", 2), spoken("b", 3))
	b.until(b.now + time.Second)
	entries := []wire.Broadcast{know("b", 1, 0), know("b", 1, 0), know("b", 1, 0), know("b", 1, 0)}
	b.receive("c", wire.Message{Kind: protocol.Fetch, Broadcasts: entries})
	count := 0
	for _, p := range of(protocol.Fetched, b.packets) {
		count += len(p.Msg.Broadcasts)
	}
	if count != 3 || b.m.Stats().Invalid != 3 {
		t.Errorf("the response has %d broadcasts, want 3: %+v", count, b.m.Stats())
	}
}

// The number of noted changes is limited, but those of a noted member are not: its
// last broadcasts are on their way when it fails.
func TestChangesOfNotedMembersAreNoted(t *testing.T) {
	b := newBench(t)
	for i := range 1 << 14 {
		b.meet(fmt.Sprint("m", i))
	}
	b.until(9 * time.Second)
	b.change("m0", 1, wire.Failed)
	b.until(12 * time.Second)
	b.push("m1", spoken("m0", 1))
	if s := b.m.Stats(); s.Received != 1 || s.Refused != 0 {
		t.Errorf("%+v", s)
	}
}

// While members come and go and nobody says anything, the broadcasts of a node wake it
// once after a while, and not with each interval.
func TestQuietBroadcastsSeldomWake(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	wakes := 0
	for end := b.now + time.Minute; b.m.Deadline() <= end; wakes++ {
		b.now = b.m.Deadline()
		b.m.Tick(b.now)
	}
	if wakes > 2 {
		t.Errorf("%d wakes in a minute", wakes)
	}
}
