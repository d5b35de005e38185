package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Hazard: two members have the same address, as behind a NAT or after the
// address was assigned again. The live one must not respond for the other one,
// or that would never be declared failed.
func TestNoAckForAnotherMemberAtTheAddress(t *testing.T) {
	b := coretest.New(t)
	b.Receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "b"})
	if len(b.Packets) > 0 || b.M.Stats().MessagesMisdirected != 1 {
		t.Errorf("a ping meant for b is answered with %v", coretest.Describe(b.Packets))
	}
	b.Meet("b", "c")
	ping := b.Next(protocol.Ping)
	b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "c"})
	b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "b"}) // not used as a relay yet
	b.Until(ping.At + time.Second)
	b.Want("b", wire.Suspect, 0)
}

// Hazard: a member receives nothing, but all others receive its packets. It
// suspects one after the other, and each suspicion and refutation is gossiped
// to all. Its local health limits that, and no other member is declared failed.
func TestHalfDeafMemberMakesNoStorm(t *testing.T) {
	const n = 24
	traffic := func(deaf bool) (packets uint64, worst int) {
		s := sim.New(3)
		failures := 0
		s.OnEvent = func(x *sim.Node, e *step.Event) {
			if e.Kind == step.Changed && e.After.State == wire.Failed && e.After.Name != "n7" && x.Name != "n7" {
				failures++
			}
		}
		coretest.ClusterOf(t, s, n)
		if deaf {
			s.Net.LossIn = map[string]float64{"n7": 1}
			for i := range n { // streams are not lost, so they are cut
				s.Net.Block(fmt.Sprint("n", i), "n7")
			}
		}
		before := sentBy(s)
		for range 90 {
			s.Run(s.Now() + time.Second)
			worst = max(worst, s.Node("n7").M.Health())
		}
		if failures > 0 {
			t.Errorf("deaf %v: %d times a healthy member was declared failed", deaf, failures)
		}
		return sentBy(s) - before, worst
	}
	idle, _ := traffic(false)
	storm, worst := traffic(true)
	if storm > 2*idle {
		t.Errorf("%d packets in 90 s, with a deaf member %d", idle, storm)
	}
	if worst != 8 {
		t.Errorf("the deaf member's health is %d at the worst, want 8", worst)
	}
}

func sentBy(s *sim.Sim) (packets uint64) {
	for _, x := range s.Nodes() {
		packets += x.Sent.Packets
	}
	return packets
}

// A correction must not cause another correction if neither side refutes. Two
// members that have left, or have namesakes, would go on without end, and a
// network with duplicates would make a storm of it.
func TestCorrectionsDoNotAnswerEachOther(t *testing.T) {
	for what, set := range map[string]func(s *sim.Sim, a, b *sim.Node){
		"both left": func(s *sim.Sim, a, b *sim.Node) { s.Leave(a); s.Leave(b) },
		"both have rivals": func(s *sim.Sim, a, b *sim.Node) {
			for _, pair := range [][2]*sim.Node{{a, b}, {b, a}} {
				rival := pair[1].M.Local()
				rival.Epoch, rival.Addr = rival.Epoch+1, "10.9.9.9:1"
				msg := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "z"}, Updates: []wire.Update{{Member: rival}}}
				s.Inject(pair[0], step.Path{Addr: "10.9.9.9:1"}, &msg)
			}
		},
		"each suspects the other": func(s *sim.Sim, a, b *sim.Node) {
			for _, pair := range [][2]*sim.Node{{a, b}, {b, a}} {
				accused := pair[1].M.Local()
				accused.State = wire.Suspect
				msg := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "z"}, Updates: []wire.Update{{Member: accused, From: "z"}}}
				s.Inject(pair[0], step.Path{Addr: "10.9.9.9:1"}, &msg)
			}
		},
	} {
		s := sim.New(1)
		coretest.ClusterOf(t, s, 2)
		s.Net.Duplicate = 1
		before := sentBy(s)
		set(s, s.Node("n0"), s.Node("n1"))
		for _, pair := range [][2]string{{"n0", "n1"}, {"n1", "n0"}} {
			from, to := s.Node(pair[0]), s.Node(pair[1])
			self := from.M.Local()
			msg := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: self.Name, Epoch: self.Epoch, Incarnation: self.Incarnation}}
			s.Inject(to, step.Path{Addr: from.Addr}, &msg)
		}
		// Each round takes a millisecond, so a second would have 1,000
		// rounds, each with twice as many packets as the one before.
		s.RunUntil(s.Now()+time.Second, func() bool { return sentBy(s)-before > 500 })
		if got := sentBy(s) - before; got > 60 {
			t.Errorf("%s: %d packets within %v", what, got, s.Now())
		}
	}
}

// A sync contains no independent suspicion; see TestLifeguardIndependent. Here
// in a cluster: with one accuser, a suspicion takes the same time with and
// without syncs.
func TestSyncsConfirmNothing(t *testing.T) {
	for _, every := range []time.Duration{0, 100 * time.Millisecond} {
		s := sim.New(5)
		s.Params.ProbeInterval, s.Params.ProbeTimeout = time.Hour, time.Second // no probes meanwhile
		// 10·200 ms·(log2 8 + 5) = 16 s when confirmed, and three times
		// that without.
		s.Params.SuspicionMult = 10
		s.Params.SyncInterval = every
		var at time.Duration
		s.OnEvent = func(_ *sim.Node, e *step.Event) {
			if e.After.State == wire.Failed && at == 0 {
				at = s.Now()
			}
		}
		coretest.ClusterOf(t, s, 8)
		began := s.Now()
		u := wire.Update{Member: s.Node("n3").M.Local(), From: "n1"}
		u.State = wire.Suspect
		s.Crash(s.Node("n3"))
		msg := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "n1", Epoch: s.Node("n1").M.Local().Epoch}, Updates: []wire.Update{u}}
		s.Inject(s.Node("n0"), step.Path{Addr: s.Node("n1").Addr}, &msg)
		s.RunUntil(began+40*time.Second, func() bool { return at > 0 })
		if at > 0 {
			t.Errorf("with a sync each %v one suspicion becomes a failure after %v", every, at-began)
		}
	}
}

// Hazard: a tombstone that members hand back to each other never ends, and
// without tombstones an outdated peer brings failed members back. An update
// about a failure has its age, so all members forget it at the same time and
// refuse older live updates.
func TestTombstonesEnd(t *testing.T) {
	s := sim.New(2)
	s.Params.ForgetAfter = 20 * time.Second
	s.Params.SyncInterval = time.Second // sends all that it can
	coretest.ClusterOf(t, s, 12)
	n := s.Node("n5")
	alive := n.M.Local()
	s.Crash(n)
	knows := func() int {
		count := 0
		for _, x := range s.Nodes() {
			if _, ok := x.M.Member("n5"); ok && x.Up() {
				count++
			}
		}
		return count
	}
	isDead := func() bool { m, _ := s.Node("n0").M.Member("n5"); return m.State == wire.Failed }
	if !s.RunUntil(s.Now()+time.Minute, isDead) {
		t.Fatal("n5 is not missed")
	}
	died := s.Now()
	s.Run(died + 15*time.Second)
	msg := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "z"}, Updates: []wire.Update{{Member: alive}}}
	s.Inject(s.Node("n0"), step.Path{Addr: "10.9.9.9:1"}, &msg)
	if m, _ := s.Node("n0").M.Member("n5"); m.State != wire.Failed || knows() != 11 {
		t.Errorf("after 15 s n0 believes %+v, and %d know of it", m, knows())
	}
	// A member that joins late gets the tombstone with its age.
	late := s.Start("late")
	s.Join(late, "n1")
	s.Run(s.Now() + 100*time.Millisecond)
	if m, _ := late.M.Member("n5"); m.State != wire.Failed {
		t.Errorf("who joins late believes %+v", m)
	}
	// ForgetAfter, a sixteenth, and the few seconds in which all learned of
	// it.
	if !s.RunUntil(died+25*time.Second, func() bool { return knows() == 0 }) {
		t.Errorf("25 s after the death %d remember it", knows())
	}
	if s.RunUntil(s.Now()+5*time.Minute, func() bool { return knows() > 0 }) {
		t.Errorf("%v after the death somebody has heard of it again", s.Now()-died)
	}
	// A late live update is refused.
	msg.Updates[0].State, msg.Updates[0].Age = wire.Failed, 21
	s.Inject(s.Node("n0"), step.Path{Addr: "10.9.9.9:1"}, &msg)
	if knows() > 0 {
		t.Error("the news of a death long ago is news")
	}
}

// Hazard: after a pause, timers run before the waiting packets are read, and
// members that responded become suspect. The node reads first. Here the Machine
// accepts late responses, and sends one probe, not one for each missed period.
func TestPauseRaisesNoSuspicion(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d", "e")
	ping := b.Next(protocol.Ping)
	b.Gossip("c", coretest.Update("d", 0, wire.Suspect, "c"))
	b.Until(ping.At + 600*time.Millisecond) // the relays were requested, the suspicion is due next
	b.Now = ping.At + time.Minute           // a pause
	b.Ack(ping.Packet)                      // the waiting packet is read
	b.Gossip("d", coretest.Update("d", 1, wire.Alive, ""))
	probes := b.M.Stats().Probes
	all := b.Until(b.Now)
	if s := b.M.Stats(); s.ProbesAcked != 1 || s.ProbesFailed != 0 || s.SuspicionsExpired != 0 {
		t.Errorf("%+v", s)
	}
	for _, name := range []string{"b", "c", "d", "e"} {
		if b.State(name) != wire.Alive {
			t.Errorf("%s is held for %v", name, b.State(name))
		}
	}
	if started := b.M.Stats().Probes - probes; started != 1 {
		t.Errorf("%d probes at once: %v", started, coretest.Describe(coretest.Plain(all)))
	}
	next := b.Next(protocol.PingReq)
	if next.At < b.Now || b.M.Stats().Probes-probes != 1 {
		t.Errorf("%d probes before the next timeout", b.M.Stats().Probes-probes)
	}
}

// Hazard: a departure and a return arrive in the wrong order. The epoch, then
// the incarnation decides, in any order.
func TestOrderOfLeaveAndJoinDoesNotMatter(t *testing.T) {
	left := coretest.Update("b", 1, wire.Left, "")
	back := coretest.Epoch2(coretest.Update("b", 0, wire.Alive, ""))
	leftAgain := coretest.Epoch2(coretest.Update("b", 1, wire.Left, ""))
	for want, claims := range map[wire.Update][]wire.Update{
		back:      {left, back},
		leftAgain: {left, back, leftAgain},
		left:      {coretest.Update("b", 0, wire.Alive, ""), left},
	} {
		for first := range claims {
			b := coretest.New(t)
			for i := range claims {
				b.Gossip("c", claims[(first+i)%len(claims)])
			}
			for i := range claims {
				b.Gossip("c", claims[len(claims)-1-i])
			}
			if m := b.Held("b"); m != want.Member {
				t.Errorf("beginning with %+v: %+v, want %+v", claims[first], m, want.Member)
			}
		}
	}
}
