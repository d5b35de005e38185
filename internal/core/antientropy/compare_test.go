package antientropy_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// wholeCursor and laterCursor are values of protocol.Verdict.
const (
	wholeCursor = 1
	laterCursor = 1<<32 - 1
)

// All steps of a comparison go to the same member, the first by packet and
// those with rows over a stream.
func TestComparisonByItsSteps(t *testing.T) {
	for _, streams := range []bool{true, false} {
		b := coretest.New(t, coretest.Comparing, func(c *core.Config) { c.Streams = streams })
		b.Meet("seed", "x", "y")
		q := b.Next(protocol.Compare)
		if q.To != coretest.Addr("seed") || q.Stream != streams || len(q.Msg.Payload) != 2 || q.Msg.Cursor != 4 || len(q.Msg.Updates) > 0 {
			t.Fatalf("%+v %+v", q, q.Msg)
		}
		b.Compare(q.Msg.Seq, 0, 1) // its only bucket differs
		rows := b.Only(protocol.Sync)
		if rows.To != coretest.Addr("seed") || rows.Stream != streams || rows.Msg.Cursor != laterCursor || len(rows.Msg.Payload) != 6+4*4 || len(rows.Msg.Updates) > 0 {
			t.Fatalf("%+v %+v", rows, rows.Msg)
		}
		// The response requests the known rows and has an outdated one.
		newer := coretest.Update("x", 3, wire.Alive, "")
		b.Gossip("x", newer)
		path := step.Path{Addr: coretest.Addr("seed"), Stream: streams}
		wanted := rows.Msg.Payload[6:] // the fingerprints of all, but x has changed since
		b.ReceiveFrom(path, "seed", wire.Message{
			Kind: protocol.SyncReply, Seq: rows.Msg.Seq, Payload: wanted, Updates: []wire.Update{coretest.Update("x", 1, wire.Alive, ""), coretest.Update("z", 0, wire.Alive, "")},
		})
		last := b.Only(protocol.Sync)
		if last.Stream != streams || len(last.Msg.Payload) > 0 || len(last.Msg.Updates) != 4 || len(coretest.About("z", b.Packets)) > 0 {
			t.Errorf("streams %v: %+v", streams, last.Msg)
		}
		if told := coretest.About("x", []step.Packet{last}); len(told) != 1 || told[0].Incarnation != 3 {
			t.Errorf("of x it tells %+v", told)
		}
		b.Want("z", wire.Alive, 0)
		if len(b.Packets) != 1 || len(b.Ended()) > 0 {
			t.Errorf("%v %+v", coretest.Describe(b.Packets), b.Ended())
		}
		// A duplicate and the response to the last request end it.
		b.ReceiveFrom(path, "seed", wire.Message{Kind: protocol.SyncReply, Seq: rows.Msg.Seq, Payload: wanted})
		b.ReceiveFrom(path, "seed", wire.Message{Kind: protocol.SyncReply, Seq: last.Msg.Seq, Payload: wanted})
		if len(b.Packets) > 0 {
			t.Errorf("and then %v", coretest.Describe(b.Packets))
		}
	}
}

// Equal lists end it at once, and so does a Comparison without a request.
func TestComparisonsEnd(t *testing.T) {
	b := coretest.New(t, coretest.Comparing)
	b.Meet("seed")
	q := b.Next(protocol.Compare)
	b.Compare(q.Msg.Seq+1, 0, 1)
	b.Compare(q.Msg.Seq+1, wholeCursor)
	if len(b.Packets) > 0 || b.M.Stats().MessagesLate != 2 {
		t.Errorf("an answer to nothing: %v", coretest.Describe(b.Packets))
	}
	b.Compare(q.Msg.Seq, 0, 0)
	b.Compare(q.Msg.Seq, 0, 1) // a duplicate
	if len(b.Packets) > 0 || b.M.Stats().MessagesLate != 3 {
		t.Errorf("after equal tables: %v", coretest.Describe(b.Packets))
	}
	q = b.Next(protocol.Compare)
	b.Compare(q.Msg.Seq, 0, 1, 1)
	if len(b.Packets) > 0 || b.M.Stats().MessagesInvalid != 1 {
		t.Errorf("bits of other buckets than ours: %v", coretest.Describe(b.Packets))
	}
}

// A member that lacks most rows requests the whole list.
func TestWhoIsNewGetsTheWholeTable(t *testing.T) {
	b := coretest.New(t, coretest.Comparing)
	b.Meet("seed")
	b.Compare(b.Next(protocol.Compare).Msg.Seq, wholeCursor)
	if p := b.Only(protocol.Sync); p.Msg.Cursor != 0 || len(p.Msg.Updates) != 2 || !p.Stream {
		t.Errorf("%+v", p.Msg)
	}
	big := coretest.New(t)
	var names []string
	for i := range 60 {
		names = append(names, "m"+string(rune('A'+i)))
	}
	big.Meet(names...)
	for rows, want := range map[uint32]uint32{2: wholeCursor, 13: wholeCursor, 14: 0, 61: 0, 1000: 0, 1<<32 - 1: 0} {
		big.Receive("mA", wire.Message{Kind: protocol.Compare, Seq: 1, Cursor: rows, Payload: make([]byte, 2)})
		if got := big.Only(protocol.Comparison).Msg.Cursor; got != want {
			t.Errorf("to who has %d rows: %d, want %d", rows, got, want)
		}
	}
}

// A busy node responds "later" to members until the next period. A joining node
// always gets the list.
func TestBusy(t *testing.T) {
	b := coretest.New(t)
	b.Meet("x")
	count := func(kind, answer uint8, path step.Path, sender wire.Sender) (answered, later int) {
		for range 40 {
			b.ReceiveFrom(path, "", wire.Message{Kind: kind, Seq: 1, Sender: sender, Payload: make([]byte, 2)})
			if p := b.Only(answer); p.Msg.Cursor != laterCursor {
				answered++
			} else if later++; len(p.Msg.Updates)+len(p.Msg.Payload) > 0 {
				t.Errorf("later, and %+v", p.Msg)
			}
		}
		return answered, later
	}
	x := wire.Sender{Name: "x", Epoch: 1}
	packet, stream := step.Path{Addr: coretest.Addr("x")}, step.Path{Addr: "a stream", Stream: true}
	if answered, later := count(protocol.Compare, protocol.Comparison, packet, x); answered != 32 || later != 8 {
		t.Errorf("%d comparisons answered, %d put off", answered, later)
	}
	if answered, _ := count(protocol.Sync, protocol.SyncReply, stream, x); answered != 0 {
		t.Errorf("%d tables given to a member beside", answered)
	}
	for _, stranger := range []wire.Sender{{Name: "new", Epoch: 1}, {Name: "x", Epoch: 2}} {
		if answered, _ := count(protocol.Sync, protocol.SyncReply, stream, stranger); answered != 40 {
			t.Errorf("%d tables given to the stranger %+v", answered, stranger)
		}
	}
	if got := b.M.Stats().Deferrals; got != 48 {
		t.Errorf("%d counted", got)
	}
	b.Now += time.Second
	if answered, _ := count(protocol.Compare, protocol.Comparison, packet, x); answered != 32 {
		t.Errorf("a period later %d comparisons answered", answered)
	}
}

// After "later", a comparison goes to any member soon, and a join to the same
// seed until its timeout.
func TestAskedToComeLater(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.SyncInterval = time.Hour })
	b.Meet("seed", "x")
	q := b.Next(protocol.Compare)
	b.Compare(q.Msg.Seq, laterCursor)
	again := b.Next(protocol.Compare)
	if wait := again.At - q.At; wait < time.Second || wait > 2*time.Second || again.Msg.Seq == q.Msg.Seq {
		t.Errorf("compares again after %v", wait)
	}
	for _, streams := range []bool{true, false} {
		b := coretest.New(t, func(c *core.Config) { c.Streams = streams })
		path := step.Path{Addr: coretest.Addr("seed"), Stream: streams}
		id := b.M.Join(b.Now, coretest.Addr("seed"))
		b.Collect()
		if !streams {
			b.AnswerSeedProbe()
		}
		for range 3 {
			b.ReceiveFrom(path, "seed", wire.Message{Kind: protocol.SyncReply, Seq: id, Cursor: laterCursor})
			if len(b.Ended()) > 0 || len(b.Packets) > 0 {
				t.Fatalf("streams %v: %+v %v", streams, b.Ended(), coretest.Describe(b.Packets))
			}
			before := b.Now
			p := b.Next(protocol.Sync)
			if wait := p.At - before; wait < time.Second || wait > 2*time.Second || p.Msg.Seq != id || len(p.Msg.Updates) != 1 {
				t.Errorf("streams %v: asks again after %v: %+v", streams, wait, p.Msg)
			}
			if more := coretest.Of(protocol.Sync, coretest.Plain(b.Until(b.Now+400*time.Millisecond))); len(more) > 0 {
				t.Errorf("streams %v: and again", streams)
			}
		}
		b.ReceiveFrom(path, "seed", wire.Message{Kind: protocol.SyncReply, Seq: id, Updates: []wire.Update{coretest.Update("seed", 0, wire.Alive, "")}})
		if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Synced || b.M.Stats().Deferred != 3 {
			t.Errorf("streams %v: %+v", streams, e)
		}
		id = b.M.Join(b.Now, coretest.Addr("seed"))
		b.Collect()
		began := b.Now
		for len(b.Ended()) == 0 && b.Now < began+time.Hour {
			b.ReceiveFrom(path, "seed", wire.Message{Kind: protocol.SyncReply, Seq: id, Cursor: laterCursor})
			b.Until(b.M.Deadline())
		}
		if e := b.Ended(); len(e) != 1 || e[0].Kind != step.Unanswered || b.Now != began+30*time.Second {
			t.Errorf("streams %v: one that is always busy: %v after %v", streams, e, b.Now-began)
		}
	}
}

// The response to an unknown address is at most three times as long as the
// request.
func TestComparisonsAmplifyLittle(t *testing.T) {
	names := []string{}
	for i := range 200 {
		names = append(names, "member-"+string(rune('A'+i%50))+string(rune('a'+i/50)))
	}
	for _, name := range []string{"self", strings.Repeat("n", 200)} {
		b := coretest.New(t, coretest.PacketsOnly, func(c *core.Config) { c.Name = name })
		b.Meet(names...)
		everything := append([]byte{0, 0, 0, 1, 0, 1}, make([]byte, 4)...)
		answered := 0
		for _, msg := range []wire.Message{
			{Kind: protocol.Compare, Seq: 1, Cursor: 1 << 20, Payload: make([]byte, 2)},
			{Kind: protocol.Compare, Seq: 1, Cursor: 1 << 20, Payload: make([]byte, 1024)},
			{Kind: protocol.Sync, Seq: 1, Cursor: laterCursor, Payload: everything},
			{Kind: protocol.Sync, Seq: 1, Cursor: laterCursor, Payload: append(everything, make([]byte, 1200)...)},
		} {
			msg.Sender = wire.Sender{Name: "z"}
			asked := b.Codec.Size(&msg)
			b.ReceiveFrom(step.Path{Addr: "nowhere", Bytes: asked}, "z", msg)
			sum := 0
			for _, p := range b.Packets {
				sum += b.Codec.Size(p.Msg)
			}
			if answered += len(b.Packets); sum > 3*asked {
				t.Errorf("%d bytes of %v are answered with %d", asked, protocol.KindName(msg.Kind), sum)
			}
		}
		if answered < 2 {
			t.Errorf("%d answers", answered)
		}
	}
}

// Invalid payloads of a comparison are only counted.
func TestComparisonsOfAnybody(t *testing.T) {
	testenv.Long(t)
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		b := coretest.New(t, func(c *core.Config) {
			c.Streams, c.SyncInterval, c.ProbeInterval, c.MaxMembers = seed%2 == 0, 2*time.Second, time.Hour, 100
		})
		b.Meet("seed", "b", "c", "d", "e", "f", "g", "h", "i", "j")
		kinds := []uint8{protocol.Compare, protocol.Comparison, protocol.Sync, protocol.SyncReply}
		seq := uint32(0)
		for range 400 {
			if rng.IntN(3) == 0 {
				for _, s := range b.Until(b.Now + 500*time.Millisecond) {
					if s.Msg.Kind == protocol.Compare {
						seq = s.Msg.Seq
					}
				}
			}
			payload := make([]byte, []int{0, 1, 2, 5, 6, 10, 1024, rng.IntN(3000)}[rng.IntN(8)])
			for i := range payload {
				payload[i] = byte(rng.Uint32())
			}
			if len(payload) > 4 && rng.IntN(2) == 0 {
				payload[4] = byte(rng.IntN(10))
			}
			msg := wire.Message{
				Kind: kinds[rng.IntN(4)], Seq: seq, Payload: payload,
				Cursor: []uint32{0, 1, 2, laterCursor, rng.Uint32()}[rng.IntN(5)],
			}
			if rng.IntN(3) == 0 {
				msg.Updates = []wire.Update{coretest.Update("b", rng.Uint32N(3), wire.Alive+wire.State(rng.IntN(4)), "")}
			}
			b.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: seed%2 == 0}, "seed", msg)
			if len(b.Packets) > 3 || len(b.Table()) > 12 {
				t.Fatalf("seed %d: %v after %+v", seed, coretest.Describe(b.Packets), msg)
			}
			for _, p := range b.Packets {
				if p.Msg.Kind == protocol.Sync || p.Msg.Kind == protocol.Compare {
					seq = p.Msg.Seq
				}
			}
		}
		if s := b.M.Stats(); s.ComparisonsAnswered == 0 || s.SyncsAnswered == 0 || s.MessagesInvalid == 0 || s.Comparisons < 5 {
			t.Errorf("seed %d: %+v", seed, s)
		}
	}
}

// A Sync with selected rows is corrected where they are outdated, even if it
// requests none.
func TestStaleRowsAreAnswered(t *testing.T) {
	b := coretest.New(t)
	b.Meet("x")
	b.Gossip("x", coretest.Update("y", 4, wire.Alive, ""), coretest.Update("z", 2, wire.Failed, "x"))
	b.ReceiveFrom(step.Path{Addr: "a stream", Stream: true}, "x", wire.Message{
		Kind: protocol.Sync, Seq: 3, Cursor: laterCursor,
		Updates: []wire.Update{coretest.Update("y", 3, wire.Alive, ""), coretest.Update("z", 1, wire.Alive, ""), coretest.Update("x", 0, wire.Alive, ""), coretest.Update("w", 0, wire.Alive, "")},
	})
	reply := b.Only(protocol.SyncReply)
	y, z := coretest.About("y", b.Packets), coretest.About("z", b.Packets)
	if len(reply.Msg.Updates) != 2 || len(y) != 1 || y[0].Incarnation != 4 || len(z) != 1 || z[0].State != wire.Failed {
		t.Errorf("%+v", reply.Msg)
	}
}

// Half a fingerprint is invalid.
func TestWantedPrintsOfAnybody(t *testing.T) {
	b := coretest.New(t, coretest.Comparing)
	b.Meet("seed")
	b.Compare(b.Next(protocol.Compare).Msg.Seq, 0, 1)
	rows := b.Only(protocol.Sync)
	b.ReceiveFrom(step.Path{Addr: coretest.Addr("seed"), Stream: true}, "seed", wire.Message{Kind: protocol.SyncReply, Seq: rows.Msg.Seq, Payload: rows.Msg.Payload[6:9]})
	if len(b.Packets) > 0 || b.M.Stats().MessagesInvalid != 1 {
		t.Errorf("%v %+v", coretest.Describe(b.Packets), b.M.Stats())
	}
}
