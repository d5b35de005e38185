package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// A relay whose ping failed becomes an accuser when it hears of the suspicion,
// before or after its nack.
func TestRelayTestifies(t *testing.T) {
	for _, test := range []struct {
		what    string
		spoil   func(b *coretest.Bench) // 500 ms after the ping-req
		accuses time.Duration           // when it hears of the suspicion
		want    bool
	}{
		{"found silent", nil, 600 * time.Millisecond, true},
		{"accused already", nil, 100 * time.Millisecond, true},
		{"too long ago", nil, 2001 * time.Millisecond, false},
		{"answered", func(b *coretest.Bench) { b.Ack(b.Pinged) }, 600 * time.Millisecond, false},
		{"doubts itself", func(b *coretest.Bench) { b.Gossip("d", coretest.Update("self", 0, wire.Suspect, "d")) }, 600 * time.Millisecond, false},
	} {
		b := coretest.New(t, func(c *core.Config) { c.Selector = new(coretest.Idle) })
		b.Meet("b", "c", "d", "e")
		b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
		b.Pinged = b.Only(protocol.Ping)
		early := test.accuses < 400*time.Millisecond
		b.Until(test.accuses)
		if !early && test.spoil != nil {
			test.spoil(b)
		}
		b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c"))
		b.News.Forget("e")
		all := b.Packets
		if early {
			b.Until(399 * time.Millisecond)
			b.Gossip("d")
			all = coretest.Plain(b.Until(time.Second))
		}
		all = append(all, coretest.Plain(b.Until(b.Now+time.Second))...)
		testified := false
		for _, u := range coretest.About("b", all) {
			testified = testified || u.From == "self"
		}
		if testified != test.want {
			t.Errorf("%s: testifies %v, want %v", test.what, testified, test.want)
		}
	}
}

// A member that loses four of five packets in both directions suspects healthy
// members all the time. None is declared failed (the case in which Rapid tests
// memberlist).
func TestLossyMemberCondemnsNobody(t *testing.T) {
	testenv.Slow(t)
	s := sim.New(3)
	s.Net.Streams = false
	s.Net.LossIn, s.Net.LossOut = map[string]float64{}, map[string]float64{}
	var accused int
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.Name != "n2" {
			switch e.After.State {
			case wire.Failed:
				t.Errorf("at %v %s declares %s failed", s.Now(), n.Name, e.After.Name)
			case wire.Suspect:
				accused++
			}
		}
	}
	coretest.ClusterOf(t, s, 24)
	s.Net.LossIn["n2"], s.Net.LossOut["n2"] = 0.8, 0.8
	s.Run(s.Now() + 10*time.Minute)
	if accused < 20 {
		t.Errorf("healthy members are suspected %d times, so this shows little", accused)
	}
}

// A relay that knows that the target has gone says so in its nack.
func TestRelayTellsWhoIsGone(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	b.Gossip("d", coretest.Proved(coretest.Update("b", 2, wire.Failed, "d")))
	b.Receive("c", wire.Message{Kind: protocol.PingReq, Seq: 9, Target: "b"})
	nack := b.Only(protocol.Nack).Msg
	if nack.Seq != 9 || len(nack.Updates) != 1 || nack.Updates[0].Name != "b" || nack.Updates[0].State != wire.Failed {
		t.Errorf("%+v", nack)
	}
}

// Only one member reaches both halves. Once the others have found it, they probe
// through it: no member fails, and no sweeps flood the network.
func TestCutWithOneBridge(t *testing.T) {
	testenv.Long(t)
	const n = 32
	s := sim.New(1)
	coretest.ClusterOf(t, s, n)
	for _, a := range s.Nodes()[1 : n/2] {
		for _, b := range s.Nodes()[n/2:] {
			s.Net.Block(a.Name, b.Name)
			s.Net.Block(b.Name, a.Name)
		}
	}
	s.Run(s.Now() + 30*time.Second)
	s.OnEvent = func(node *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed {
			t.Errorf("at %v %s reports %s as failed", s.Now(), node.Name, e.After.Name)
		}
	}
	before := sentBy(s)
	s.Run(s.Now() + 30*time.Second)
	if rate := (sentBy(s) - before) / n / 30; rate > 6 {
		t.Errorf("each member sends %d packets a second, want at most 6", rate)
	}
}
