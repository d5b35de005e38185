package broadcast_test

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// begin is an entry of a list of an origin itself, which says where the receiver
// begins.
func begin(origin string, at, next uint64) wire.Broadcast {
	b := know(origin, next, 0)
	b.Payload = binary.AppendUvarint(nil, next-at)
	return b
}

// Only the origin knows with which broadcast a member begins. Another member may
// have met it later, and have begun later.
func TestOriginTellsTheBeginning(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	relayed := begin("b", 0, 50)
	b.receive("c", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{relayed}})
	if asked := b.only(protocol.Fetch); asked.To != addr("b") || asked.Msg.Broadcasts[0].Seq != 0 {
		t.Fatalf("after a list of c, it sends %+v to %s", asked.Msg, asked.To)
	}
	b.push("c", spoken("b", 50))
	b.wantDelivered()
	asked := 0
	for _, p := range b.until(b.now + time.Second) {
		if p.To == addr("b") && p.Msg.Kind == protocol.Fetch && p.Msg.Broadcasts[0].Seq == 0 {
			asked++
		}
	}
	if asked < 8 {
		t.Errorf("in a second without a response it asks %d times", asked)
	}
	b.receive("b", wire.Message{Kind: protocol.Fetch, Cursor: 1, Broadcasts: []wire.Broadcast{begin("b", 49, 51)}})
	b.wantDelivered()
	b.push("b", spoken("b", 49))
	b.wantDelivered("b 49", "b 50")
	if s := b.m.Stats(); s.Missed != 0 {
		t.Errorf("%+v", s)
	}
}

// A member begins with the first broadcast after it was met, however late it
// asks. One that restarts begins again.
func TestBeginningIsRemembered(t *testing.T) {
	b := newBench(t)
	b.meet("old")
	say := func(n int) {
		for range n {
			b.broadcast("chat", "", []byte("hello"))
			b.until(b.now + time.Minute)
		}
	}
	say(3)
	b.meet("new")
	say(2)
	b.change("new again", 1, wire.Alive)
	b.change("new again", 2, wire.Alive)
	b.until(b.now + time.Hour)
	say(1)
	for name, want := range map[string]uint64{"old": 1, "new": 4, "new again": 6} {
		b.receive(name, wire.Message{Kind: protocol.Fetch, Sender: wire.Sender{Name: name, Epoch: b.epoch(name)}, Broadcasts: []wire.Broadcast{{Origin: "self", Epoch: 1}}})
		e := b.only(protocol.Fetch).Msg.Broadcasts[0]
		if distance, _ := binary.Uvarint(e.Payload); e.Seq-distance != want {
			t.Errorf("%s begins with number %d, want %d", name, e.Seq-distance, want)
		}
	}
}

// A member may broadcast before it has met another one that joined seconds ago.
// That one has known it since, and gets those broadcasts.
func TestBeginningBeforeTheOriginMetTheMember(t *testing.T) {
	b := newBench(t)
	b.meet("old")
	for range 2 * 16 { // too many for a courtesy
		b.broadcast("chat", "", []byte("early"))
	}
	b.until(b.now + 5*time.Second)
	joined := b.now
	for range 3 {
		b.broadcast("chat", "", []byte("hello"))
		b.until(b.now + time.Second)
	}
	b.meet("new")
	for _, row := range []struct {
		known time.Duration
		want  uint64
	}{{0, 36}, {b.now - joined, 33}} {
		ask := wire.Broadcast{Origin: "self", Epoch: 1, Payload: binary.AppendUvarint(nil, uint64(row.known.Milliseconds()))}
		b.receive("new", wire.Message{Kind: protocol.Fetch, Broadcasts: []wire.Broadcast{ask}})
		e := b.only(protocol.Fetch).Msg.Broadcasts[0]
		if distance, _ := binary.Uvarint(e.Payload); e.Seq-distance != row.want {
			t.Errorf("after %v it begins with number %d, want %d", row.known, e.Seq-distance, row.want)
		}
	}
}

// A member that was paused has known the origin for longer than its clock says.
// Otherwise others would let it begin after what the origin sent meanwhile.
func TestPausesCountForTheBeginning(t *testing.T) {
	for _, row := range []struct{ pause, want time.Duration }{
		{0, time.Second}, {5 * time.Second, 6 * time.Second}, {30 * time.Second, 0}, // 0: for long
	} {
		b := newBench(t)
		b.meet("b", "c")
		b.until(b.now + time.Second)
		b.m.Paused(row.pause)
		b.push("c", spoken("b", 50))
		known, _ := binary.Uvarint(b.only(protocol.Fetch).Msg.Broadcasts[0].Payload)
		if got := (time.Duration(known) * time.Millisecond).Round(10 * time.Millisecond); got != row.want {
			t.Errorf("after a pause of %v: known for %v, want %v", row.pause, got, row.want)
		}
	}
}

func (b *bench) epoch(name string) uint64 {
	member, _ := b.members.Peer(name)
	return member.Epoch
}

// Without a response, a broadcast is delivered all the same, and the user is
// told of all that may be missing.
func TestBeginningWithoutResponse(t *testing.T) {
	for _, row := range []struct {
		state       wire.State
		least, most time.Duration
	}{
		{wire.Alive, 10 * time.Second, 11 * time.Second},
		{wire.Failed, time.Second, 1500 * time.Millisecond},
		{wire.Left, time.Second, 1500 * time.Millisecond},
	} {
		b := newBench(t)
		b.meet("b", "c")
		b.push("c", spoken("b", 50))
		if row.state != wire.Alive {
			b.change("b", 1, row.state)
		}
		at, missed := time.Duration(0), 0
		b.tickByTick(15*time.Second, func() {
			for _, d := range b.deliveries {
				if missed += d.Missed; d.Missed == 0 {
					at = b.now
				}
			}
		})
		if at < row.least || at > row.most || missed != 49 {
			t.Errorf("%v: delivered after %v, and told that %d are missing", row.state, at, missed)
		}
	}
}
