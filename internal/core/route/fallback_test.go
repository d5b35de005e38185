package route_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Gossip goes over streams to members that responded that way alone, and to all
// after two such probes. Packets end that.
func TestGossipOverStreams(t *testing.T) {
	b := coretest.New(t)
	b.Meet("x", "y", "z")
	gossipsByStream := func() bool {
		t.Helper()
		b.M.SetMeta(b.Now, "v")
		b.Collect()
		for {
			for _, p := range b.Until(b.M.Deadline()) {
				if len(coretest.About("self", []step.Packet{p.Packet})) > 0 && (p.Stream || p.Msg.Kind == protocol.Gossip) {
					b.News.Forget("self")
					return p.Stream
				}
			}
		}
	}
	b.AckStream()
	if pings := coretest.Of(protocol.Ping, b.Packets); len(pings) != 2 || pings[0].Stream || pings[0].To != pings[1].To {
		t.Errorf("after an ack over a stream it sends %v, want 2 pings", coretest.Describe(b.Packets))
	}
	b.Respond("x", "y", "z")
	if gossipsByStream() {
		t.Error("over streams after one probe, and an ack in a packet")
	}
	b.AckStream()
	b.AckStream()
	if !gossipsByStream() {
		t.Error("in packets after three probes that only streams answered")
	}
	b.Respond("x", "y", "z")
	if gossipsByStream() {
		t.Error("over streams although packets arrive")
	}
}

// A request of a comparison that goes unanswered is repeated on the other path:
// digests over a stream, and rows in packets.
func TestComparisonChangesItsPath(t *testing.T) {
	b := coretest.New(t, coretest.Comparing, func(c *core.Config) { c.SyncInterval = time.Hour })
	b.Meet("seed", "x")
	for range 2 { // its digest differs
		b.Receive("seed", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Cursor: 99})
	}
	first := b.Only(protocol.Compare)
	second := b.Next(protocol.Compare)
	if first.Stream || !second.Stream || second.To != first.To || second.At != 2*time.Second {
		t.Fatalf("%+v, and then %+v", first, second)
	}
	path := step.Path{Addr: coretest.Addr("seed"), Stream: true}
	b.ReceiveFrom(path, "seed", wire.Message{Kind: protocol.Comparison, Seq: second.Msg.Seq, Payload: []byte{1}})
	if rows := b.Only(protocol.Sync); !rows.Stream {
		t.Error("the rows go in packets, which are lost")
	}
	third := b.Next(protocol.Compare)
	b.Compare(third.Msg.Seq, 0, 1)
	if rows := b.Only(protocol.Sync); rows.Stream || third.Stream || third.At != 4*time.Second {
		t.Errorf("after %v the rows go over a stream again", third.At)
	}
	if more := coretest.Of(protocol.Compare, coretest.Plain(b.Until(time.Minute))); len(more) > 0 {
		t.Errorf("%d more", len(more))
	}
}

// The periodic comparison begins over a stream. If the member responds to packets
// alone, the users are told once.
func TestBlockedStreamsAreFound(t *testing.T) {
	b := coretest.New(t, coretest.Comparing)
	b.Meet("x")
	told := 0
	for i := range 4 {
		for try := range 2 {
			if q := b.Next(protocol.Compare); !q.Stream {
				t.Fatalf("try %d is a packet", try)
			}
		}
		q := b.Next(protocol.Compare)
		if q.Stream || b.M.StreamsBlocked("x") != (i > 0) {
			t.Fatalf("%d: %+v, and known as blocked: %v", i, q, b.M.StreamsBlocked("x"))
		}
		b.Receive("x", wire.Message{Kind: protocol.Comparison, Seq: q.Msg.Seq, Payload: []byte{0}})
		if i == 0 { // a cut may have ended before the packet
			if !b.Only(protocol.Compare).Stream || b.M.StreamsBlocked("x") {
				t.Fatal("no further stream is tried")
			}
			b.Receive("x", wire.Message{Kind: protocol.Comparison, Seq: b.Next(protocol.Compare).Msg.Seq, Payload: []byte{0}})
		}
		for _, e := range b.Events {
			if e.Kind == step.StreamsBlocked && e.After.Name == "x" {
				told++
			}
		}
	}
	if told != 1 || b.M.Stats().StreamsBlocked != 4 {
		t.Errorf("told %d times, counted %d", told, b.M.Stats().StreamsBlocked)
	}
	q := b.Next(protocol.Compare)
	path := step.Path{Addr: coretest.Addr("x"), Stream: true}
	b.ReceiveFrom(path, "x", wire.Message{Kind: protocol.Comparison, Seq: q.Msg.Seq, Payload: []byte{0}})
	if b.M.StreamsBlocked("x") {
		t.Error("still blocked, although a stream was answered")
	}
}

// What is known of the streams of a process does not apply to the next one.
func TestBlockedStreamsEndWithTheProcess(t *testing.T) {
	b := coretest.New(t, coretest.Comparing)
	b.Meet("x")
	var q coretest.Sent
	for range 3 {
		q = b.Next(protocol.Compare)
	}
	b.Receive("x", wire.Message{Kind: protocol.Comparison, Seq: q.Msg.Seq, Payload: []byte{0}})
	b.Receive("x", wire.Message{Kind: protocol.Comparison, Seq: b.Next(protocol.Compare).Msg.Seq, Payload: []byte{0}})
	changed := coretest.Update("x", 1, wire.Alive, "")
	changed.Meta = "v2"
	b.Gossip("x", changed)
	if !b.M.StreamsBlocked("x") {
		t.Error("other metadata open the firewall")
	}
	changed.Epoch = 2
	b.Gossip("x", changed)
	if b.M.StreamsBlocked("x") {
		t.Error("the next process cannot have its streams blocked yet")
	}
}

// A join whose stream hangs goes on in packets. It ends with whichever brings the
// list.
func TestJoinInPackets(t *testing.T) {
	for _, streams := range []bool{false, true} {
		b := coretest.New(t)
		id := b.M.Join(b.Now, coretest.Addr("seed"))
		b.Collect()
		if !b.Only(protocol.Sync).Stream {
			t.Fatal("a join begins with a packet")
		}
		if knock := answerKnock(b); knock.Stream || knock.At != time.Second || b.Only(protocol.Sync).Stream {
			t.Fatalf("%+v, then %v", knock, coretest.Describe(b.Packets))
		}
		b.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: streams}, "seed", wire.Message{
			Kind: protocol.SyncReply, Seq: id, Updates: []wire.Update{coretest.Update("seed", 0, wire.Alive, "")},
		})
		if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Synced || e[0].Seq != id {
			t.Errorf("streams %v: %+v", streams, e)
		}
	}
}

// answerKnock responds to the next knock as the seed.
func answerKnock(b *coretest.Bench) coretest.Sent {
	b.T.Helper()
	knock := b.Next(protocol.Compare)
	b.Receive("seed", wire.Message{Kind: protocol.Comparison, Seq: knock.Msg.Seq})
	return knock
}

// A seed that responds neither to a stream nor to packets gets few of those, and
// the join ends with the stream.
func TestSilentSeed(t *testing.T) {
	b := coretest.New(t)
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	if all := coretest.Plain(b.Until(10 * time.Second)); len(all) != 4 || len(coretest.Of(protocol.Compare, all)) != 4 {
		t.Errorf("%v, want four knocks and no list", coretest.Describe(all))
	}
	if b.M.StreamFailed(b.Now, id) {
		t.Error("the join goes on")
	}
	// If the stream fails early, the packets still have their time.
	id = b.M.Join(b.Now, coretest.Addr("seed"))
	if !b.M.StreamFailed(b.Now, id) {
		t.Error("the join ends without a packet")
	}
	failed := b.Now
	for b.Collect(); len(b.Ended()) == 0; {
		b.Until(b.M.Deadline())
	}
	if e := b.Ended(); e[0].Kind != step.Unanswered || e[0].Seq != id || b.Now != failed+2*time.Second {
		t.Errorf("%v later: %+v", b.Now-failed, e)
	}
}

// The response to a request for the list in a packet is one packet, and from an
// unknown source at most three times as long as the request.
func TestListInPackets(t *testing.T) {
	b := coretest.New(t)
	for i := range 100 {
		b.Meet("member-" + string(rune('A'+i%50)) + string(rune('a'+i/50)))
	}
	msg := wire.Message{Kind: protocol.Sync, Seq: 1, Sender: wire.Sender{Name: "new", Epoch: 1}, Payload: make([]byte, 100)}
	size := b.Codec.Size(&msg)
	b.ReceiveFrom(step.Path{Addr: "anywhere", Bytes: size}, "new", msg)
	if reply := b.Only(protocol.SyncReply); reply.Stream || b.Codec.Size(reply.Msg) > 3*size || len(reply.Msg.Updates) == 0 || reply.Msg.Cursor == 0 {
		t.Errorf("%d bytes are answered by %d: %+v", size, b.Codec.Size(reply.Msg), reply.Msg)
	}
}

// A message whose stream is not answered goes in a packet, if it fits into one.
func TestMessageInPacket(t *testing.T) {
	for _, size := range []int{10, coretest.Budget} {
		b := coretest.New(t)
		b.Meet("x")
		if b.M.SendReliable(b.Now, "x", make([]byte, size)) == 0 {
			t.Fatal("not queued")
		}
		b.Collect()
		first, second := b.Only(protocol.User), b.Next(protocol.User)
		if !first.Stream || second.Stream != (size == coretest.Budget) || second.Msg.Seq != first.Msg.Seq {
			t.Errorf("%d bytes go over a stream: %v, then %v", size, first.Stream, second.Stream)
		}
	}
}

// The whole list arrives over a slow stream after the first page. It ends the join,
// and the new node does not gossip it: all others know it.
func TestSlowStreamAfterPage(t *testing.T) {
	b := coretest.New(t)
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	answerKnock(b)
	page := wire.Message{Kind: protocol.SyncReply, Seq: id, Updates: []wire.Update{coretest.Update("seed", 0, wire.Alive, "")}}
	*protocol.NextRow(&page) = 1
	b.Receive("seed", page)
	if len(b.Ended()) > 0 {
		t.Fatal("the join ends with the first page")
	}
	list := wire.Message{Kind: protocol.SyncReply, Seq: id}
	for i := range 100 {
		list.Updates = append(list.Updates, coretest.Update(fmt.Sprint("m", i), 0, wire.Alive, ""))
	}
	b.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: true}, "seed", list)
	if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Synced || e[0].Seq != id {
		t.Errorf("it ends with %+v", e)
	}
	if got := b.News.Len(); got > 1 {
		t.Errorf("%d updates wait for gossip, want that about the node itself", got)
	}
}

// A process that restarts, perhaps on another host, is reached by packets until probes
// say otherwise.
func TestRestartMayPassTheFirewall(t *testing.T) {
	b := coretest.New(t)
	b.Meet("x")
	b.AckStream()
	if !b.M.BlocksPackets("x") {
		t.Fatal("after an ack over a stream alone, packets are not blocked")
	}
	b.Gossip("x", coretest.Epoch2(coretest.Update("x", 0, wire.Alive, "")))
	if b.M.BlocksPackets("x") {
		t.Error("its next process begins behind the firewall")
	}
}

// Where packets are blocked, a stream that found no place was the only message that
// could have arrived. Its failure says nothing about the member.
func TestCrowdedStreamsRaiseNoSuspicion(t *testing.T) {
	for _, blocked := range []bool{true, false} {
		b := coretest.New(t)
		b.Meet("x", "y", "z")
		if blocked {
			b.AckStream()
			b.AckStream()
		}
		b.TickByTick(b.Now+4*time.Second, func() {
			for _, p := range b.Packets {
				if p.Stream {
					b.M.Unsent(b.Now, p.Msg.Seq, step.Crowded)
				}
			}
		})
		if raised := b.M.Stats().SuspicionsRaised; (raised > 0) == blocked {
			t.Errorf("packets blocked: %v, and %d suspicions", blocked, raised)
		}
	}
}

// Where packets and streams go the same way, a ping over a stream says nothing new
// while other members are heard.
func TestStreamsOnTheWayOfPackets(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.OneWay, c.PauseGrace = true, 0 })
	b.Meet("x", "y", "z")
	streams := func(sent []coretest.Sent) (n int) {
		for _, p := range sent {
			if p.Stream {
				n++
			}
		}
		return n
	}
	if n := streams(b.Among("y", 10*time.Second)); n > 0 || b.M.Stats().SuspicionsRaised == 0 {
		t.Errorf("%d streams while another member is heard, %d suspicions", n, b.M.Stats().SuspicionsRaised)
	}
	if streams(b.Until(20*time.Second)) == 0 {
		t.Error("no streams in a silent network: it cannot find that ports refuse connections")
	}
}

// A ping that waits for a connection has not been sent, so its target is not suspected.
// But a frozen process never completes one.
func TestProbeWaitsForConnection(t *testing.T) {
	for _, lasts := range []time.Duration{4 * time.Second, time.Hour} {
		var b *coretest.Bench
		b = coretest.New(t, func(c *core.Config) {
			c.OneWay = true
			c.Connecting = func(to string) bool { return to == coretest.Addr("x") && b.Now < lasts }
		})
		b.Meet("x", "y")
		var waiting []step.Packet
		for b.Now < 20*time.Second {
			for _, p := range b.Until(b.Now + 50*time.Millisecond) {
				if p.Msg.Kind == protocol.Ping && p.Msg.Target == "y" {
					b.Ack(p.Packet)
				} else if p.Msg.Kind == protocol.Ping {
					waiting = append(waiting, p.Packet)
				}
			}
			for ; b.Now > lasts && len(waiting) > 0; waiting = waiting[1:] {
				b.Ack(waiting[0])
			}
			if b.Now < 4*time.Second {
				b.Want("x", wire.Alive, 0)
			}
		}
		if suspected := b.M.Stats().SuspicionsRaised > 0; suspected != (lasts == time.Hour) {
			t.Errorf("connecting for %v: suspected is %v", lasts, suspected)
		}
	}
}
