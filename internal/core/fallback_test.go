package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// ackStream responds to the next ping over a stream.
func (b *bench) ackStream() {
	b.t.Helper()
	p := b.next(protocol.Ping)
	for !p.Stream {
		p = b.next(protocol.Ping)
	}
	b.receiveFrom(step.Path{Addr: p.To, Stream: true}, p.Msg.Target, wire.Message{
		Kind: protocol.Ack, Seq: p.Msg.Seq, Target: p.Msg.Target,
	})
}

// respond sends acks in packets, as a response to the pings that follow an ack over
// a stream.
func (b *bench) respond(names ...string) {
	b.t.Helper()
	for _, name := range names {
		b.receive(name, wire.Message{Kind: protocol.Ack, Seq: 1 << 20, Target: name})
	}
}

// Gossip goes over streams to members that responded that way alone, and to all
// after two such probes. Packets end that.
func TestGossipOverStreams(t *testing.T) {
	b := newBench(t)
	b.meet("x", "y", "z")
	gossipsByStream := func() bool {
		t.Helper()
		b.m.SetMeta(b.now, "v")
		b.collect()
		for {
			for _, p := range b.until(b.m.Deadline()) {
				if len(about("self", []step.Packet{p.Packet})) > 0 && (p.Stream || p.Msg.Kind == protocol.Gossip) {
					b.news.Forget("self")
					return p.Stream
				}
			}
		}
	}
	b.ackStream()
	if pings := of(protocol.Ping, b.packets); len(pings) != 2 || pings[0].Stream || pings[0].To != pings[1].To {
		t.Errorf("after an ack over a stream it sends %v, want 2 pings", describe(b.packets))
	}
	b.respond("x", "y", "z")
	if gossipsByStream() {
		t.Error("over streams after one probe, and an ack in a packet")
	}
	b.ackStream()
	b.ackStream()
	if !gossipsByStream() {
		t.Error("in packets after three probes that only streams answered")
	}
	b.respond("x", "y", "z")
	if gossipsByStream() {
		t.Error("over streams although packets arrive")
	}
}

// A request of a comparison that goes unanswered is repeated on the other path:
// digests over a stream, and rows in packets.
func TestComparisonChangesItsPath(t *testing.T) {
	b := newBench(t, comparing, func(c *core.Config) { c.SyncInterval = time.Hour })
	b.meet("seed", "x")
	for range 2 { // its digest differs
		b.receive("seed", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Cursor: 99})
	}
	first := b.only(protocol.Compare)
	second := b.next(protocol.Compare)
	if first.Stream || !second.Stream || second.To != first.To || second.at != 2*time.Second {
		t.Fatalf("%+v, and then %+v", first, second)
	}
	path := step.Path{Addr: addr("seed"), Stream: true}
	b.receiveFrom(path, "seed", wire.Message{Kind: protocol.Comparison, Seq: second.Msg.Seq, Payload: []byte{1}})
	if rows := b.only(protocol.Sync); !rows.Stream {
		t.Error("the rows go in packets, which are lost")
	}
	third := b.next(protocol.Compare)
	b.compare(third.Msg.Seq, 0, 1)
	if rows := b.only(protocol.Sync); rows.Stream || third.Stream || third.at != 4*time.Second {
		t.Errorf("after %v the rows go over a stream again", third.at)
	}
	if more := of(protocol.Compare, plain(b.until(time.Minute))); len(more) > 0 {
		t.Errorf("%d more", len(more))
	}
}

// The periodic comparison begins over a stream. If the member responds to packets
// alone, the users are told once.
func TestBlockedStreamsAreFound(t *testing.T) {
	b := newBench(t, comparing)
	b.meet("x")
	told := 0
	for i := range 4 {
		for try := range 2 {
			if q := b.next(protocol.Compare); !q.Stream {
				t.Fatalf("try %d is a packet", try)
			}
		}
		q := b.next(protocol.Compare)
		if q.Stream || b.m.StreamsBlocked("x") != (i > 0) {
			t.Fatalf("%d: %+v, and known as blocked: %v", i, q, b.m.StreamsBlocked("x"))
		}
		b.receive("x", wire.Message{Kind: protocol.Comparison, Seq: q.Msg.Seq, Payload: []byte{0}})
		if i == 0 { // a cut may have ended before the packet
			if !b.only(protocol.Compare).Stream || b.m.StreamsBlocked("x") {
				t.Fatal("no further stream is tried")
			}
			b.receive("x", wire.Message{Kind: protocol.Comparison, Seq: b.next(protocol.Compare).Msg.Seq, Payload: []byte{0}})
		}
		for _, e := range b.events {
			if e.Kind == step.StreamsBlocked && e.After.Name == "x" {
				told++
			}
		}
	}
	if told != 1 || b.m.Stats().StreamsBlocked != 4 {
		t.Errorf("told %d times, counted %d", told, b.m.Stats().StreamsBlocked)
	}
	q := b.next(protocol.Compare)
	path := step.Path{Addr: addr("x"), Stream: true}
	b.receiveFrom(path, "x", wire.Message{Kind: protocol.Comparison, Seq: q.Msg.Seq, Payload: []byte{0}})
	if b.m.StreamsBlocked("x") {
		t.Error("still blocked, although a stream was answered")
	}
}

// What is known of the streams of a process does not apply to the next one.
func TestBlockedStreamsEndWithTheProcess(t *testing.T) {
	b := newBench(t, comparing)
	b.meet("x")
	var q sent
	for range 3 {
		q = b.next(protocol.Compare)
	}
	b.receive("x", wire.Message{Kind: protocol.Comparison, Seq: q.Msg.Seq, Payload: []byte{0}})
	b.receive("x", wire.Message{Kind: protocol.Comparison, Seq: b.next(protocol.Compare).Msg.Seq, Payload: []byte{0}})
	changed := claim("x", 1, wire.Alive, "")
	changed.Meta = "v2"
	b.gossip("x", changed)
	if !b.m.StreamsBlocked("x") {
		t.Error("other metadata open the firewall")
	}
	changed.Epoch = 2
	b.gossip("x", changed)
	if b.m.StreamsBlocked("x") {
		t.Error("the next process cannot have its streams blocked yet")
	}
}

// A join whose stream hangs goes on in packets. It ends with whichever brings the
// list.
func TestJoinInPackets(t *testing.T) {
	for _, streams := range []bool{false, true} {
		b := newBench(t)
		id := b.m.Join(b.now, addr("seed"))
		b.collect()
		if !b.only(protocol.Sync).Stream {
			t.Fatal("a join begins with a packet")
		}
		if knock := b.answerKnock(); knock.Stream || knock.at != time.Second || b.only(protocol.Sync).Stream {
			t.Fatalf("%+v, then %v", knock, describe(b.packets))
		}
		b.receiveFrom(step.Path{Addr: addr("seed"), Stream: streams}, "seed", wire.Message{
			Kind: protocol.SyncReply, Seq: id, Updates: []wire.Update{claim("seed", 0, wire.Alive, "")},
		})
		if e := b.ended(); len(e) != 1 || e[0].Kind != step.Synced || e[0].Seq != id {
			t.Errorf("streams %v: %+v", streams, e)
		}
	}
}

// answerKnock responds to the next knock as the seed.
func (b *bench) answerKnock() sent {
	b.t.Helper()
	knock := b.next(protocol.Compare)
	b.receive("seed", wire.Message{Kind: protocol.Comparison, Seq: knock.Msg.Seq})
	return knock
}

// A seed that responds neither to a stream nor to packets gets few of those, and
// the join ends with the stream.
func TestSilentSeed(t *testing.T) {
	b := newBench(t)
	id := b.m.Join(b.now, addr("seed"))
	b.collect()
	if all := plain(b.until(10 * time.Second)); len(all) != 4 || len(of(protocol.Compare, all)) != 4 {
		t.Errorf("%v, want four knocks and no list", describe(all))
	}
	if b.m.StreamFailed(b.now, id) {
		t.Error("the join goes on")
	}
	// If the stream fails early, the packets still have their time.
	id = b.m.Join(b.now, addr("seed"))
	if !b.m.StreamFailed(b.now, id) {
		t.Error("the join ends without a packet")
	}
	failed := b.now
	for b.collect(); len(b.ended()) == 0; {
		b.until(b.m.Deadline())
	}
	if e := b.ended(); e[0].Kind != step.Unanswered || e[0].Seq != id || b.now != failed+2*time.Second {
		t.Errorf("%v later: %+v", b.now-failed, e)
	}
}

// The response to a request for the list in a packet is one packet, and from an
// unknown source at most three times as long as the request.
func TestListInPackets(t *testing.T) {
	b := newBench(t)
	for i := range 100 {
		b.meet("member-" + string(rune('A'+i%50)) + string(rune('a'+i/50)))
	}
	msg := wire.Message{Kind: protocol.Sync, Seq: 1, Sender: wire.Sender{Name: "new", Epoch: 1}, Payload: make([]byte, 100)}
	size := b.codec.Size(&msg)
	b.receiveFrom(step.Path{Addr: "anywhere", Bytes: size}, "new", msg)
	if reply := b.only(protocol.SyncReply); reply.Stream || b.codec.Size(reply.Msg) > 3*size || len(reply.Msg.Updates) == 0 || reply.Msg.Cursor == 0 {
		t.Errorf("%d bytes are answered by %d: %+v", size, b.codec.Size(reply.Msg), reply.Msg)
	}
}

// A message whose stream is not answered goes in a packet, if it fits into one.
func TestMessageInPacket(t *testing.T) {
	for _, size := range []int{10, budget} {
		b := newBench(t)
		b.meet("x")
		if _, _, queued := b.m.SendReliable(b.now, "x", make([]byte, size)); !queued {
			t.Fatal("not queued")
		}
		b.collect()
		first, second := b.only(protocol.User), b.next(protocol.User)
		if !first.Stream || second.Stream != (size == budget) || second.Msg.Seq != first.Msg.Seq {
			t.Errorf("%d bytes go over a stream: %v, then %v", size, first.Stream, second.Stream)
		}
	}
}

// The whole list arrives over a slow stream after the first page. It ends the join,
// and the new node does not gossip it: all others know it.
func TestSlowStreamAfterPage(t *testing.T) {
	b := newBench(t)
	id := b.m.Join(b.now, addr("seed"))
	b.answerKnock()
	page := wire.Message{Kind: protocol.SyncReply, Seq: id, Updates: []wire.Update{claim("seed", 0, wire.Alive, "")}}
	*protocol.NextRow(&page) = 1
	b.receive("seed", page)
	if len(b.ended()) > 0 {
		t.Fatal("the join ends with the first page")
	}
	list := wire.Message{Kind: protocol.SyncReply, Seq: id}
	for i := range 100 {
		list.Updates = append(list.Updates, claim(fmt.Sprint("m", i), 0, wire.Alive, ""))
	}
	b.receiveFrom(step.Path{Addr: addr("seed"), Stream: true}, "seed", list)
	if e := b.ended(); len(e) != 1 || e[0].Kind != step.Synced || e[0].Seq != id {
		t.Errorf("it ends with %+v", e)
	}
	if got := b.news.Len(); got > 1 {
		t.Errorf("%d updates wait for gossip, want that about the node itself", got)
	}
}

// A process that restarts, perhaps on another host, is reached by packets until probes
// say otherwise.
func TestRestartMayPassTheFirewall(t *testing.T) {
	b := newBench(t)
	b.meet("x")
	b.ackStream()
	if !b.m.BlocksPackets("x") {
		t.Fatal("after an ack over a stream alone, packets are not blocked")
	}
	b.gossip("x", epoch2(claim("x", 0, wire.Alive, "")))
	if b.m.BlocksPackets("x") {
		t.Error("its next process begins behind the firewall")
	}
}

// Where packets are blocked, a stream that found no place was the only message that
// could have arrived. Its failure says nothing about the member.
func TestCrowdedStreamsRaiseNoSuspicion(t *testing.T) {
	for _, blocked := range []bool{true, false} {
		b := newBench(t)
		b.meet("x", "y", "z")
		if blocked {
			b.ackStream()
			b.ackStream()
		}
		b.tickByTick(b.now+4*time.Second, func() {
			for _, p := range b.packets {
				if p.Stream {
					b.m.Unsent(b.now, p.Msg.Seq, step.Crowded)
				}
			}
		})
		if raised := b.m.Stats().SuspicionsRaised; (raised > 0) == blocked {
			t.Errorf("packets blocked: %v, and %d suspicions", blocked, raised)
		}
	}
}

// Where packets and streams go the same way, a ping over a stream says nothing new
// while other members are heard.
func TestStreamsOnTheWayOfPackets(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.OneWay, c.PauseGrace = true, 0 })
	b.meet("x", "y", "z")
	streams := func(sent []sent) (n int) {
		for _, p := range sent {
			if p.Stream {
				n++
			}
		}
		return n
	}
	if n := streams(b.among("y", 10*time.Second)); n > 0 || b.m.Stats().SuspicionsRaised == 0 {
		t.Errorf("%d streams while another member is heard, %d suspicions", n, b.m.Stats().SuspicionsRaised)
	}
	if streams(b.until(20*time.Second)) == 0 {
		t.Error("no streams in a silent network: it cannot find that ports refuse connections")
	}
}

// A ping that waits for a connection has not been sent, so its target is not suspected.
// But a frozen process never completes one.
func TestProbeWaitsForConnection(t *testing.T) {
	for _, lasts := range []time.Duration{4 * time.Second, time.Hour} {
		var b *bench
		b = newBench(t, func(c *core.Config) {
			c.OneWay = true
			c.Connecting = func(to string) bool { return to == addr("x") && b.now < lasts }
		})
		b.meet("x", "y")
		var waiting []step.Packet
		for b.now < 20*time.Second {
			for _, p := range b.until(b.now + 50*time.Millisecond) {
				if p.Msg.Kind == protocol.Ping && p.Msg.Target == "y" {
					b.ack(p.Packet)
				} else if p.Msg.Kind == protocol.Ping {
					waiting = append(waiting, p.Packet)
				}
			}
			for ; b.now > lasts && len(waiting) > 0; waiting = waiting[1:] {
				b.ack(waiting[0])
			}
			if b.now < 4*time.Second {
				b.want("x", wire.Alive, 0)
			}
		}
		if suspected := b.m.Stats().SuspicionsRaised > 0; suspected != (lasts == time.Hour) {
			t.Errorf("connecting for %v: suspected is %v", lasts, suspected)
		}
	}
}
