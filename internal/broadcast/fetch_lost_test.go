package broadcast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Who fails to fetch a broadcast must not tell others that there is nothing to fetch.
func TestGivenUpIsNotToldAsVoid(t *testing.T) {
	b := newBench(t, small)
	b.meet("b", "c", "d")
	b.until(b.now + time.Second)
	b.push("b", wire.Broadcast{Origin: "b", Epoch: 1, Seq: 1, Channel: "files", Size: 5000})
	// No stream to b can be opened.
	end := b.now + 3*time.Second
	for b.now < end {
		for _, p := range of(protocol.Fetch, b.packets) {
			if p.Stream {
				b.m.Unsent(b.now, p.Msg.Seq)
			}
		}
		b.until(min(b.m.Deadline(), end))
	}
	if s := b.m.Stats(); s.FetchesFailed != 1 {
		t.Fatalf("%+v", s)
	}
	b.receive("c", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{know("b", 1, 0)}})
	for _, p := range of(protocol.Fetched, b.packets) {
		t.Errorf("c, who lacks it, is told %+v", p.Msg.Broadcasts)
	}
	b.receiveFrom(step.Path{Addr: "a stream", Stream: true}, "d", wire.Message{Kind: protocol.Fetch, Seq: 9, Broadcasts: []wire.Broadcast{{Origin: "b", Epoch: 1, Seq: 1}}})
	if got := b.only(protocol.Fetched); len(got.Msg.Broadcasts) != 0 {
		t.Errorf("d, who fetches it, is answered %+v", got.Msg.Broadcasts)
	}
}

// One that is being fetched is not given up since another before it is.
func TestFetchOutlivesAHoleBeforeIt(t *testing.T) {
	for _, hole := range []bool{false, true} {
		b := newBench(t, small)
		b.meet("b", "c")
		b.until(time.Minute)
		b.push("b", spoken("b", 1))
		if !hole {
			b.push("b", spoken("b", 2))
		}
		b.push("b", spoken("b", 3), wire.Broadcast{Origin: "b", Epoch: 1, Seq: 4, Channel: "files", Size: 5000}, spoken("b", 5))
		asked := b.only(protocol.Fetch)
		b.tickByTick(b.now+6*time.Second, func() {})
		whole := wire.Broadcast{Origin: "b", Epoch: 1, Seq: 4, Channel: "files", Payload: make([]byte, 5000)}
		b.receiveFrom(step.Path{Addr: asked.To, Stream: true}, "b", wire.Message{Kind: protocol.Fetched, Seq: asked.Msg.Seq, Broadcasts: []wire.Broadcast{whole}})
		if n := len(b.delivered()); n != 2 {
			t.Errorf("hole %v: %d delivered after 6 s, want 4 and 5; %+v", hole, n, b.m.Stats())
		}
	}
}

// A member that hangs does not delay the payloads of others, and one request asks
// for many small ones.
func TestFetchesDoNotWaitForOneThatHangs(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	b.until(time.Minute)
	announced := func(name string, seq uint64) wire.Broadcast {
		return wire.Broadcast{Origin: name, Epoch: 1, Seq: seq, Channel: "files", Size: 2000}
	}
	requests := 0
	for seq := range uint64(200) {
		b.push("b", announced("b", seq+1))
		requests += len(of(protocol.Fetch, b.packets))
	}
	if requests != 2 {
		t.Errorf("%d requests to b, which does not respond", requests)
	}
	b.push("c", announced("c", 1))
	if asked := b.only(protocol.Fetch); asked.To != addr("c") {
		t.Errorf("asked %+v", asked)
	}
	most := 0
	b.tickByTick(b.now+3*time.Second, func() {
		for _, p := range of(protocol.Fetch, b.packets) {
			most = max(most, len(p.Msg.Broadcasts))
		}
	})
	if most < 20 || most > 32 { // of 64 KiB
		t.Errorf("a request is for up to %d payloads of 2000 B", most)
	}
}

// A slow payload is given up for a broadcast that waits behind it, but not for a
// number at which there is nothing to deliver.
func TestSlowPayloadYieldsOnlyToABroadcast(t *testing.T) {
	for next, want := range map[string]struct {
		wire.Broadcast
		missed uint64
	}{
		"a broadcast": {spoken("b", 3), 1},
		"a void":      {wire.Broadcast{Origin: "b", Epoch: 1, Seq: 3}, 0},
	} {
		b := newBench(t, small)
		b.meet("b", "c")
		b.until(time.Minute)
		b.push("b", spoken("b", 1), wire.Broadcast{Origin: "b", Epoch: 1, Seq: 2, Channel: "files", Size: 5000}, want.Broadcast)
		b.tickByTick(b.now+9*time.Second, func() {})
		if s := b.m.Stats(); s.Missed != want.missed {
			t.Errorf("before %s: %+v, want %d missed", next, s, want.missed)
		}
	}
}
