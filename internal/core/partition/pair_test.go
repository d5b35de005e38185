package partition_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// A firewall rejects the streams to the only other member, and a few pings in a row are
// lost. That is no crash. If all are lost, it is one.
func TestRefusalNeedsManyLostPings(t *testing.T) {
	for _, lost := range []int{1, 2, 3, 4, 1000} {
		b := coretest.New(t)
		b.Meet("b")
		pings, failed := 0, false
		for b.Now < 6*time.Second {
			for out := coretest.Plain(b.Until(b.M.Deadline())); len(out) > 0; out = out[1:] {
				failed = failed || b.State("b") == wire.Failed
				switch p := out[0]; {
				case p.Msg.Kind != protocol.Ping:
				case p.Stream:
					b.M.Unsent(b.Now, p.Msg.Seq, step.PortClosed)
					b.Collect()
					out = append(out, b.Packets...)
				case pings < lost:
					pings++
				default:
					b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq})
				}
			}
		}
		if want := lost == 1000; failed != want {
			t.Errorf("%d pings lost: failed = %t, want %t", lost, failed, want)
		}
	}
}

// Two members that both probe slowly hear nothing for longer than isolationPeriods,
// without the loss of a packet.
func TestSlowProbesAreNoIsolation(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	for i := range uint32(8) {
		b.Gossip("b", coretest.Update("self", i, wire.Suspect, "b"))
	}
	for range 4 {
		ping := b.Next(protocol.Ping)
		if b.M.Isolated() {
			t.Fatalf("isolated at %v, although all pings were answered", b.Now)
		}
		b.Ack(ping.Packet)
	}
}

// One of two members is silent for a time that begins in any phase of a period.
func TestPairDropsSilentMember(t *testing.T) {
	const ms = time.Millisecond
	cut := func(s *sim.Sim, n *sim.Node) { s.Net.Partition([]string{n.Name}) }
	for name, test := range map[string]struct {
		set         func(*sim.Sim)
		stop        func(*sim.Sim, *sim.Node)
		least, most time.Duration
		reason      protocol.Reason
	}{
		"vanished":        {nil, (*sim.Sim).Vanish, 5400 * ms, 6500 * ms, protocol.Expired},
		"cut":             {nil, cut, 5400 * ms, 6500 * ms, protocol.Expired},
		"stopped":         {nil, (*sim.Sim).Freeze, 5400 * ms, 6500 * ms, protocol.Paused},
		"without streams": {func(s *sim.Sim) { s.Net.Streams = false }, (*sim.Sim).Freeze, 5400 * ms, 6500 * ms, protocol.Expired},
		"long grace":      {func(s *sim.Sim) { s.Params.PauseGrace = 20 * time.Second }, (*sim.Sim).Freeze, 20400 * ms, 21500 * ms, protocol.Paused},
		"fast, stopped":   {func(s *sim.Sim) { s.Params = params.Fast() }, (*sim.Sim).Freeze, 5050 * ms, 5300 * ms, protocol.Paused},
		"fast, vanished":  {func(s *sim.Sim) { s.Params = params.Fast() }, (*sim.Sim).Vanish, 1050 * ms, 1300 * ms, protocol.Expired},
	} {
		for phase := range 10 {
			s := sim.New(1)
			if test.set != nil {
				test.set(s)
			}
			coretest.ClusterOf(t, s, 2)
			s.Run(s.Now() + 10*time.Second + time.Duration(phase)*103*ms)
			began, took, reason := s.Now(), time.Duration(0), protocol.Reason(0)
			s.OnEvent = func(n *sim.Node, e *step.Event) {
				if n.Name == "n0" && e.Kind == step.Changed && e.After.State == wire.Failed {
					took, reason = s.Now()-began, e.Reason
				}
			}
			test.stop(s, s.Node("n1"))
			s.Run(began + time.Minute)
			if took < test.least || took > test.most || reason != test.reason {
				t.Errorf("%s, phase %d: failed after %v as %v, want %v to %v as %v", name, phase, took, reason, test.least, test.most, test.reason)
			}
		}
	}
}

// Any message of the other member shows that it runs, also if acks are lost.
func TestLossyPairStaysTogether(t *testing.T) {
	s := sim.New(1)
	coretest.ClusterOf(t, s, 2)
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed {
			t.Errorf("at %v %s reports %s as failed", s.Now(), n.Name, e.After.Name)
		}
	}
	s.Net.Loss = 0.4
	s.Run(s.Now() + time.Hour)
}

func TestLeftMemberOfAPairDoesNotProbe(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.M.Leave(b.Now)
	b.Gossip("b")
	b.Until(time.Minute)
	if n := b.M.Stats().Probes; n != 0 || b.State("b") != wire.Alive {
		t.Errorf("after Leave: %d probes, and b is %v", n, b.State("b"))
	}
}

func TestNewPeerIsNotGivenUpForOldPings(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.Next(protocol.Ping)
	b.Gossip("unknown", coretest.Proved(coretest.Update("b", 0, wire.Failed, "unknown")))
	b.Until(time.Minute)
	b.Gossip("b", coretest.Update("x", 0, wire.Alive, ""))
	if b.Until(b.Now + time.Second); b.M.Isolated() {
		t.Error("isolated a second after x became known")
	}
}

// The survivor finds the next process by its pings. That one has not failed, and
// users have to see it as a restart.
func TestPairFindsRestartedPeer(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.Until(10 * time.Second)
	next := wire.Sender{Name: "b", Epoch: 2}
	b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: b.Next(protocol.Ping).Msg.Seq, Sender: next})
	b.Receive("b", wire.Message{Kind: protocol.Gossip, Sender: next, Updates: []wire.Update{coretest.Epoch2(coretest.Update("b", 0, wire.Alive, ""))}})
	if m, _ := b.M.Member("b"); m.Epoch != 2 || m.State == wire.Failed {
		t.Fatalf("the next process is shown as %+v", m)
	}
}

// The acks of the next process arrive, and its list does not. The pings that went
// unanswered before must not isolate this node again after each ack.
func TestAckOfRestartedPeerEndsTheWait(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.Until(10 * time.Second)
	b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: b.Next(protocol.Ping).Msg.Seq, Sender: wire.Sender{Name: "b", Epoch: 2}})
	if b.Until(b.Now + time.Second); b.M.Isolated() {
		t.Error("isolated a second after an ack")
	}
}

// A process that wakes may close an old stream a moment before it answers.
func TestClosedStreamLeavesTimeToAnswer(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Params = params.Fast() })
	b.Meet("b")
	var open []uint32
	for b.Now < 4*time.Second {
		for _, p := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(b.M.Deadline()))) {
			if p.Stream {
				b.M.Accepted(b.Now, p.Msg.Seq)
				open = append(open, p.Msg.Seq)
			}
		}
	}
	for _, seq := range open {
		b.M.Unsent(b.Now, seq, step.Dropped)
	}
	if b.Until(b.Now + 100*time.Millisecond); b.State("b") == wire.Failed {
		t.Error("b has failed as soon as its stream was closed")
	}
	if b.Until(b.Now + 200*time.Millisecond); b.State("b") != wire.Failed {
		t.Error("b keeps its grace after its stream was closed")
	}
}

// The wait for the only peer begins with the first ping to that peer. A ping to
// a third member, before or after its failure, must not shorten it.
func TestOnlyPingsToThePeerStartTheWait(t *testing.T) {
	for _, failsFirst := range []bool{true, false} {
		b := coretest.New(t)
		b.Meet("peer", "third")
		if failsFirst {
			b.M.Ended(b.Now, "third", 1)
		}
		for p := b.Next(protocol.Ping); p.Msg.Target != "third"; p = b.Next(protocol.Ping) {
			b.Ack(p.Packet)
		}
		b.M.Ended(b.Now, "third", 1)

		first := b.Next(protocol.Ping)
		wait := params.LAN().PauseGrace + params.LAN().ProbeTimeout
		b.Until(first.At + wait - 1)
		if b.State("peer") == wire.Failed {
			t.Errorf("third fails first: %t; the peer is given up too early", failsFirst)
		}
		b.Until(first.At + wait)
		b.Want("peer", wire.Failed, 0)
	}
}
