package antientropy_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// The numbers of different digests after which lists are compared.
const compareAfter, compareAfterNews = 2, 5

func syncing(c *core.Config) { c.SyncInterval = params.LAN().SyncInterval }

// A lasting difference causes one comparison, with the member that showed it,
// and no other for a while.
func TestLastingDifferenceBringsAComparison(t *testing.T) {
	m := coretest.New(t, syncing).M
	hear := func(now time.Duration, kind uint8, seq uint32, digest uint32) (compared int) {
		m.Receive(now, step.Path{Addr: "x:1"}, &wire.Message{
			Kind: kind, Seq: seq, Sender: wire.Sender{Name: "x", Epoch: 5}, Target: "x", Cursor: digest,
		})
		for _, p := range m.Packets() {
			if p.Msg.Kind == protocol.Compare && p.To == "x:1" {
				compared++
			}
		}
		return compared
	}
	m.Receive(0, step.Path{Addr: "x:1"}, &wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "x", Epoch: 5}, Updates: []wire.Update{
		{Member: wire.Member{Name: "x", Addr: "x:1", Epoch: 5, State: wire.Alive}},
	}})
	now, compared, probes := time.Duration(0), []int{}, 0
	for probes < 12 {
		now = max(m.Deadline(), now)
		m.Tick(now)
		for _, p := range m.Packets() {
			if p.Msg.Kind == protocol.Ping {
				probes++
				if hear(now, protocol.Ack, p.Msg.Seq, 99) > 0 {
					compared = append(compared, probes)
				}
				break
			}
		}
	}
	if len(compared) < 2 || compared[0] < compareAfter || compared[1]-compared[0] < 2 || len(compared) > 6 {
		t.Errorf("comparisons after acks %v of %d that differed", compared, probes)
	}
	if m.Stats().Differences != uint64(len(compared)) {
		t.Errorf("%d differences counted, %d comparisons begun", m.Stats().Differences, len(compared))
	}
}

// queue always has updates to send if it is busy, and otherwise never.
type queue struct {
	disseminator.Piggyback
	busy bool
}

func (q *queue) Len() int {
	if q.busy {
		return 1
	}
	return 0
}

// Digests differ while updates spread. In a cluster that always has updates, a
// node that missed one must still notice, by pings and by acks.
func TestDifferenceAmongNewsLastsLonger(t *testing.T) {
	for _, test := range []struct {
		busy bool
		want int // pings with another digest until a comparison starts
	}{{busy: false, want: compareAfter}, {busy: true, want: compareAfterNews}} {
		m := coretest.New(t, syncing, func(c *core.Config) { c.Disseminator = &queue{busy: test.busy} }).M
		sender := wire.Sender{Name: "x", Epoch: 5}
		m.Receive(0, step.Path{Addr: "x:1"}, &wire.Message{Kind: protocol.Gossip, Sender: sender, Updates: []wire.Update{
			{Member: wire.Member{Name: "x", Addr: "x:1", Epoch: 5, State: wire.Alive}},
		}})
		ping := func(digest uint32) {
			m.Receive(time.Minute, step.Path{Addr: "x:1"}, &wire.Message{Kind: protocol.Ping, Seq: 1, Sender: sender, Target: "self", Cursor: digest})
		}
		ping(99)
		ping(uint32(m.View())) // which ends the row
		pings := 0
		for m.Stats().Differences == 0 && pings < 20 {
			ping(99)
			pings++
		}
		if pings != test.want {
			t.Errorf("busy %v: compares after %d pings that differ, want %d", test.busy, pings, test.want)
		}
	}
}
