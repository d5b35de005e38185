package antientropy_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// question returns the Sync after the last input.
func question(b *coretest.Bench) wire.Message {
	b.T.Helper()
	return *b.Only(protocol.Sync).Msg
}

// reply responds to a Sync as "seed".
func reply(b *coretest.Bench, seq, cursor uint32, claims ...wire.Update) {
	b.T.Helper()
	b.Receive("seed", wire.Message{Kind: protocol.SyncReply, Seq: seq, Cursor: cursor, Updates: claims})
}

func TestJoinOverAStream(t *testing.T) {
	b := coretest.New(t)
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	p := b.Only(protocol.Sync)
	if p.To != coretest.Addr("seed") || !p.Stream || p.Reply || p.Msg.Seq != id || len(p.Msg.Updates) != 1 {
		t.Fatalf("%+v %+v", p, p.Msg)
	}
	b.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: true}, "seed", wire.Message{
		Kind: protocol.SyncReply, Seq: id, Updates: []wire.Update{coretest.Update("seed", 0, wire.Alive, ""), coretest.Update("b", 2, wire.Alive, "")},
	})
	b.Want("seed", wire.Alive, 0)
	b.Want("b", wire.Alive, 2)
	if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Synced || e[0].By != "seed" || e[0].Seq != id {
		t.Errorf("%+v", e)
	}
	// The updates that a new member gets are known to the others. It
	// gossips only that it has joined.
	all := coretest.Plain(b.Until(time.Second))
	if len(coretest.About("self", all)) == 0 || len(coretest.About("b", all)) > 0 {
		t.Errorf("of itself it gossips %+v, of b %+v", coretest.About("self", all), coretest.About("b", all))
	}
}

// A stream carries a list of any size, and the new member is gossiped.
func TestSyncIsAnswered(t *testing.T) {
	b := coretest.New(t)
	for i := range 500 {
		b.Meet(fmt.Sprint("m", i))
	}
	b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 7, Updates: []wire.Update{coretest.Update("x", 0, wire.Alive, "")}})
	p := b.Only(protocol.SyncReply)
	if p.To != "a stream" || !p.Stream || !p.Reply || p.Msg.Seq != 7 || len(p.Msg.Updates) != 502 {
		t.Errorf("%+v with %d claims", p, len(p.Msg.Updates))
	}
	if len(coretest.About("x", coretest.Plain(b.Until(time.Second)))) == 0 {
		t.Error("who joined is not passed on")
	}
}

// Without streams each page has its own request, and each response is one
// packet.
func TestPagesAreAskedFor(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	b.AnswerSeedProbe()
	first := question(b)
	if first.Seq != id || first.Cursor != 0 || len(first.Updates) != 1 {
		t.Fatalf("%+v", first)
	}
	reply(b, first.Seq, 30, coretest.Update("b", 0, wire.Alive, ""))
	second := question(b)
	if second.Cursor != 30 || second.Seq == first.Seq {
		t.Fatalf("%+v", second)
	}
	// A duplicate of the first response must neither skip a page nor end
	// the join.
	reply(b, first.Seq, 30, coretest.Update("b", 0, wire.Alive, ""))
	if len(coretest.Of(protocol.Sync, b.Packets)) > 0 || len(b.Ended()) > 0 {
		t.Fatalf("an answer that came twice: %v, %+v", coretest.Describe(b.Packets), b.Ended())
	}
	// A lost page is requested again.
	if again := b.Next(protocol.Sync); again.At != 500*time.Millisecond || again.Msg.Cursor != 30 || again.Msg.Seq != second.Seq {
		t.Fatalf("at %v: %+v", again.At, again.Msg)
	}
	reply(b, second.Seq, 0, coretest.Update("seed", 0, wire.Alive, ""))
	if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Synced || e[0].Seq != id {
		t.Fatalf("%+v", e)
	}
	if more := coretest.Of(protocol.Sync, coretest.Plain(b.Until(time.Minute))); len(more) > 0 {
		t.Errorf("%d questions after the end", len(more))
	}
}

// A member that sends the same page again is not followed, and one that stops
// responding ends the join.
func TestPagesEnd(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	b.AnswerSeedProbe()
	reply(b, question(b).Seq, 30)
	reply(b, question(b).Seq, 30)
	if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Synced {
		t.Errorf("an answerer in circles: %+v", e)
	}
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	var end []step.Event
	for b.Now < time.Hour && end == nil {
		b.Until(b.M.Deadline())
		end = b.Ended()
	}
	if len(end) != 1 || end[0].Kind != step.Unanswered || end[0].Seq != id || b.Now != 30*time.Second {
		t.Errorf("a silent one, at %v: %+v", b.Now, end)
	}
}

// Both lists are sent completely, whichever is longer and whatever the size of
// a row. A row that takes most of a packet has a page of its own.
func TestPagesCarryWholeTables(t *testing.T) {
	for _, size := range [][2]int{{1, 100}, {100, 1}, {60, 60}} {
		s := sim.New(1)
		s.Bytes = true
		s.Net.Streams = false
		s.Params.SyncInterval, s.Params.GossipFanout = 0, 0
		s.Params.ProbeInterval, s.Params.ProbeTimeout = time.Hour, 100*time.Millisecond
		hubs := [2]*sim.Node{s.Start("hub0"), s.Start("hub1")}
		for _, hub := range hubs {
			s.SetMeta(hub, strings.Repeat("m", 800))
		}
		for side, n := range size {
			for i := 1; i < n; i++ {
				x := s.Start(fmt.Sprintf("n%d.%d", side, i))
				s.SetMeta(x, strings.Repeat("m", i*12%1200))
				s.Join(x, hubs[side].Name)
				s.Run(s.Now() + 10*time.Millisecond)
			}
		}
		s.Net.Duplicate, s.Net.Loss = 0.3, 0.2
		s.Join(hubs[1], "hub0")
		s.Run(s.Now() + 20*time.Second)
		for _, hub := range hubs {
			if got := hub.M.Len(); got != size[0]+size[1] {
				t.Errorf("tables of %v: %s knows %d", size, hub.Name, got)
			}
		}
	}
}

// A member that has sent its whole list still gets the rest of the local one.
func TestPagesGiveOurWholeTable(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	for i := range 200 {
		b.Meet(fmt.Sprint("m", i))
	}
	b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	b.AnswerSeedProbe()
	given := map[string]int{}
	questions := 0
	for ; len(b.Ended()) == 0 && questions < 100; questions++ {
		q := question(b)
		for _, u := range q.Updates {
			given[u.Name]++
		}
		reply(b, q.Seq, 0)
	}
	if len(given) != 201 || questions > 10 {
		t.Errorf("%d members given in %d questions", len(given), questions)
	}
}

// A periodic sync sends all pages too, and no event reports its end. The other
// side has said that most rows differ.
func TestQuietSyncByPages(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly, coretest.Comparing)
	b.Meet("seed")
	begin := func() step.Packet {
		b.Compare(b.Next(protocol.Compare).Msg.Seq, wholeCursor)
		return b.Only(protocol.Sync)
	}
	q := begin()
	for cursor := uint32(10); cursor < 50; cursor += 10 {
		reply(b, q.Msg.Seq, cursor)
		if q = b.Only(protocol.Sync); q.Msg.Cursor != cursor {
			t.Fatalf("%+v", q.Msg)
		}
	}
	reply(b, q.Msg.Seq, 0)
	if len(b.Ended()) > 0 || len(coretest.Of(protocol.Sync, b.Packets)) > 0 {
		t.Errorf("at the end: %+v, %v", b.Ended(), coretest.Describe(b.Packets))
	}
	// Without a response, the page is requested a few times only.
	q = begin()
	again := 0
	for _, s := range b.Until(b.Now + 4900*time.Millisecond) {
		if s.Msg.Kind == protocol.Sync && s.Msg.Seq == q.Msg.Seq {
			again++
		}
	}
	if again != 3 || len(b.Ended()) > 0 {
		t.Errorf("asked %d times again; %+v", again, b.Ended())
	}
}

// A join ends when the response comes from a process with the same name, or the
// request comes back.
func TestJoinOfOneselfOrARival(t *testing.T) {
	for _, streams := range []bool{true, false} {
		for what, sender := range map[string]wire.Sender{"rival": {Name: "self", Epoch: 9}, "ourselves": {Name: "self", Epoch: 1}} {
			b := coretest.New(t, func(c *core.Config) { c.Streams = streams })
			id := b.M.Join(b.Now, coretest.Addr("seed"))
			b.Collect()
			kind, end := protocol.SyncReply, step.Unanswered
			if what == "ourselves" {
				kind, end = protocol.Sync, step.Looped
			}
			b.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: streams}, "", wire.Message{Kind: kind, Seq: id, Sender: sender})
			if e := b.Ended(); len(e) != 1 || e[0].Kind != end || e[0].Seq != id {
				t.Errorf("streams %v, %s: %+v", streams, what, e)
			}
			if what == "rival" && !slices.ContainsFunc(b.Events, func(e step.Event) bool { return e.Kind == step.Conflicted }) {
				t.Errorf("streams %v: the conflict is not told: %+v", streams, b.Events)
			}
		}
	}
}

// A namesake that joins through this node gets a response, so that it does not
// wait for the timeout.
func TestRivalsJoinIsAnswered(t *testing.T) {
	for _, streams := range []bool{true, false} {
		b := coretest.New(t, func(c *core.Config) { c.Streams = streams })
		rival := coretest.Update("self", 0, wire.Alive, "")
		rival.Epoch, rival.Addr = 9, coretest.Addr("rival")
		b.ReceiveFrom(step.Path{Addr: coretest.Addr("rival"), Stream: streams}, "", wire.Message{
			Kind: protocol.Sync, Seq: 5, Sender: wire.Sender{Name: "self", Epoch: 9}, Updates: []wire.Update{rival},
		})
		if r := b.Only(protocol.SyncReply); r.Msg.Seq != 5 || len(r.Msg.Updates) > 0 {
			t.Errorf("streams %v: %+v", streams, r.Msg)
		}
		if len(b.Events) != 1 || b.Events[0].Kind != step.Conflicted || b.Events[0].After.Addr != coretest.Addr("rival") {
			t.Errorf("streams %v: %+v", streams, b.Events)
		}
	}
}

// The age of a failure is rounded up. Otherwise a tombstone would get younger
// each time that it is sent.
func TestAgesAreRoundedUp(t *testing.T) {
	b := coretest.New(t)
	b.Until(100 * time.Millisecond)
	b.Gossip("c", coretest.Update("b", 0, wire.Failed, "c"))
	for _, gone := range []time.Duration{0, 1, 900 * time.Millisecond, time.Second, 1500 * time.Millisecond, time.Minute} {
		b.Until(100*time.Millisecond + gone)
		b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1})
		u := coretest.About("b", []step.Packet{b.Only(protocol.SyncReply)})
		if age := time.Duration(u[0].Age) * time.Second; age < gone || age >= gone+time.Second {
			t.Errorf("gone for %v, and said to be for %v", gone, age)
		}
	}
}

func TestAbandon(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	id := b.M.Join(b.Now, coretest.Addr("seed"))
	b.Collect()
	b.AnswerSeedProbe()
	reply(b, question(b).Seq, 30) // another request of the same join
	b.M.Abandon(b.Now, id)
	b.Collect()
	if len(b.Events)+len(b.Packets) > 0 {
		t.Errorf("%+v %v", b.Events, coretest.Describe(b.Packets))
	}
	if all := b.Until(time.Minute); len(coretest.Of(protocol.Sync, coretest.Plain(all))) > 0 || len(b.Ended()) > 0 {
		t.Errorf("goes on: %v %+v", coretest.Describe(coretest.Plain(all)), b.Ended())
	}
}

// The seed limits each response to a translated address by the size of the
// request, as that was on the wire.
func TestPagesPassAnAddressTranslator(t *testing.T) {
	for _, test := range []struct {
		seedMeta, ownMeta, otherMeta int
		compressed                   bool
	}{{0, 0, 100, false}, {0, 0, 1200, false}, {0, 500, 500, true}, {500, 500, 100, true}} {
		seed := coretest.New(t, coretest.PacketsOnly, func(c *core.Config) { c.Meta = strings.Repeat("x", test.seedMeta) })
		for _, name := range coretest.Numbered(40) {
			u := coretest.Update(name, 0, wire.Alive, "")
			u.Meta = strings.Repeat("x", test.otherMeta)
			seed.Answer("other", u)
		}
		b := coretest.New(t, coretest.PacketsOnly, func(c *core.Config) {
			c.Name, c.Addr, c.Meta = "new", coretest.Addr("new"), strings.Repeat("x", test.ownMeta)
		})
		b.M.Join(0, coretest.Addr("self"))
		b.Collect()
		b.AnswerSeedProbe()
		for pages := 0; b.Ended() == nil && pages < 100; pages++ {
			request := question(b)
			size := b.Codec.Size(&request)
			for _, u := range request.Updates {
				if test.compressed {
					size -= len(u.Meta)
				}
			}
			seed.ReceiveFrom(step.Path{Addr: "translated", Bytes: size}, "new", request)
			b.Receive("self", *seed.Only(protocol.SyncReply).Msg)
		}
		if b.Count(step.Synced) != 1 || len(b.Table()) != 42 {
			t.Errorf("%+v: the join has %d of 42 members, and %d ends", test, len(b.Table()), b.Count(step.Synced))
		}
	}
}

func TestResponseToASeedProbeIsNotLate(t *testing.T) {
	b := coretest.New(t)
	b.Compare(b.M.Knock(b.Now, coretest.Addr("seed")), 0)
	if late := b.M.Stats().MessagesLate; late != 0 || b.Count(step.Knocked) != 1 {
		t.Errorf("%d late, events %+v", late, b.Events)
	}
}
