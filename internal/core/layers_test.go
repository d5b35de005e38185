package core_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// These tests are about the contract between the Machine and its layers, and
// about layers that break it.

// The Machine keeps no reference to a packet: neither updates, nor accusers,
// nor targets.
func TestNoViewIsKept(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	for _, kind := range []uint8{protocol.Ping, protocol.PingReq, protocol.Ack, protocol.Nack, protocol.Gossip, protocol.User} {
		b.Receive("a "+protocol.KindName(kind), wire.Message{
			Kind: kind, Seq: 1, Target: "b", Payload: []byte("payload"),
			Updates: []wire.Update{
				coretest.Update("b", 0, wire.Suspect, "first accuser in a "+protocol.KindName(kind)),
				coretest.Update("b", 0, wire.Suspect, "second accuser in a "+protocol.KindName(kind)),
				coretest.Update("of a "+protocol.KindName(kind), 0, wire.Failed, "accuser in a "+protocol.KindName(kind)),
				coretest.Update("self", 0, wire.Suspect, "its accuser"),
			},
		})
	}
	b.Receive("", wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "self", Epoch: 2}})
	b.Among("d", 2*time.Minute) // all that it keeps is sent by then
	if s := b.M.Stats(); s.ClaimsApplied < 10 || s.SuspicionsExpired < 1 || s.Refutations < 1 {
		t.Errorf("%+v", s)
	}
}

// mute is a Disseminator with waiting updates that it never returns.
type mute struct{}

func (mute) Add(wire.Update)                                   {}
func (mute) Fill(dst []wire.Update, _ wire.Room) []wire.Update { return dst }
func (mute) Forget(string)                                     {}
func (mute) Len() int                                          { return 1 }

// Empty gossip is not sent.
func TestNoEmptyGossip(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Disseminator = mute{} })
	b.Meet("b", "c")
	told := 0
	for _, p := range coretest.Of(protocol.Gossip, coretest.Plain(b.Until(10*time.Second))) {
		if told++; len(p.Msg.Updates) == 0 {
			t.Errorf("gossip to %s without a claim", p.To)
		}
	}
	if told == 0 {
		t.Error("the suspects are not told")
	}
}

// liar is a MemberSelector that returns invalid members.
type liar struct{ refs []wire.Ref }

func (l *liar) Add(wire.Ref, wire.Member, *rand.Rand) {}
func (l *liar) Remove(wire.Ref)                       {}

func (l *liar) Next(rng *rand.Rand) (wire.Ref, bool) { return l.refs[rng.IntN(len(l.refs))], true }

func (l *liar) Pick(dst []wire.Ref, n int, _ wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	for range 50 {
		dst = append(dst, l.refs[rng.IntN(len(l.refs))], except)
	}
	return dst
}

// Whatever the MemberSelector returns, packets go to live members only, and to
// no more than requested.
func TestLyingSelector(t *testing.T) {
	l := &liar{refs: []wire.Ref{wire.Self, -1, 1, 2, 3, 99, 1 << 30, -1 << 31}}
	b := coretest.New(t, func(c *core.Config) { c.Selector, c.ReconnectInterval = l, 0 })
	b.Meet("b", "c", "d") // 1, 2 and 3
	b.Gossip("b", coretest.Proved(coretest.Update("d", 0, wire.Failed, "b")))
	b.Gossip("c", coretest.Update("self", 5, wire.Suspect, "b"))
	all := b.Until(time.Minute)
	asked := map[uint32]int{}
	for _, s := range all {
		if s.To != coretest.Addr("b") && s.To != coretest.Addr("c") {
			t.Fatalf("%v to %s", protocol.KindName(s.Msg.Kind), s.To)
		}
		if s.Msg.Kind == protocol.PingReq {
			asked[s.Msg.Seq]++
		}
	}
	for _, n := range asked {
		if n > 3 {
			t.Errorf("%d relays for one probe", n)
		}
	}
	if s := b.M.Stats(); s.SelectorFaults == 0 || s.Probes == 0 || len(asked) == 0 {
		t.Errorf("%+v", s)
	}
}

// A row that fits into no packet is skipped, and the pages after it are sent.
func TestPagesPassOverWhatFitsNone(t *testing.T) {
	b := coretest.New(t, coretest.PacketsOnly)
	large := coretest.Update("large", 0, wire.Alive, "")
	large.Meta = strings.Repeat("m", 2000)
	b.Meet("b")
	b.Gossip("b", large)
	b.Meet("c")
	b.Receive("b", wire.Message{Kind: protocol.Sync, Seq: 1})
	if u := b.Only(protocol.SyncReply).Msg; len(u.Updates) != 3 || u.Cursor != 0 || u.Updates[2].Name != "c" {
		t.Errorf("%+v", u)
	}
	if got := b.M.Stats().ClaimsOversized; got != 2 { // as gossip, and in the page
		t.Errorf("%d counted", got)
	}
	// A correction without space for its update is not sent either.
	b.Receive("large", wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "large", Epoch: 0}})
	if len(b.Packets) > 0 {
		t.Errorf("%v", coretest.Describe(b.Packets))
	}
}
