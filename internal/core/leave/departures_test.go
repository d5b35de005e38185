package leave_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// A member that leaves itself confirms no departure, and its ack says so.
func TestLeaversDoNotConfirmEachOther(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	told := b.Leave()
	b.Receive("b", wire.Message{Kind: protocol.Ack, Seq: told[0].Msg.Seq, Target: "b", Updates: []wire.Update{coretest.Update("b", 1, wire.Left, "")}})
	if confirmed, _ := b.M.Confirmed(); confirmed != 0 {
		t.Error("one that leaves is taken for one that passes it on")
	}
	b.Receive("c", wire.Message{Kind: protocol.Ping, Seq: 7, Target: "self"})
	if u := coretest.About("self", []step.Packet{b.Only(protocol.Ack)}); len(u) == 0 || u[0].State != wire.Left {
		t.Errorf("an ack of one that left says %+v", u)
	}
	b.Ack(told[1])
	if e := departed(b); len(e) != 1 || e[0].Count != 1 {
		t.Errorf("%+v", e)
	}
	b.Until(b.Now + time.Minute) // gossip no longer carries it
	b.Receive("c", wire.Message{Kind: protocol.Ping, Seq: 8, Target: "self"})
	if u := coretest.About("self", []step.Packet{b.Only(protocol.Ack)}); len(u) == 0 || u[0].State != wire.Left {
		t.Errorf("a minute later an ack says %+v", u)
	}
}

// All members leave at once, and none waits for the others.
func TestAllLeave(t *testing.T) {
	s := sim.New(1)
	coretest.ClusterOf(t, s, 12)
	over := 0
	s.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.Kind == step.Departed {
			over++
			s.At(s.Now()+time.Millisecond, func() { s.Crash(n) })
		}
	}
	for _, n := range s.Nodes() {
		s.Leave(n)
	}
	s.Run(s.Now() + 3*time.Second)
	if over != 12 {
		t.Errorf("%d of 12 departures are over", over)
	}
}

// Many members leave at once, each until its departure is confirmed, as when a
// deployment is scaled down. The remaining members regard none as failed.
func TestScaleDown(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{8, 16} {
		for _, stay := range []int{2, size / 2} {
			for seed := range uint64(20) {
				s := sim.New(seed + 1)
				coretest.ClusterOf(t, s, size)
				s.OnEvent = func(n *sim.Node, e *step.Event) {
					if e.Kind == step.Departed {
						s.At(s.Now()+time.Millisecond, func() { s.Crash(n) })
					}
				}
				for i := stay; i < size; i++ {
					n := s.Node(fmt.Sprint("n", i))
					s.At(s.Now()+time.Duration(i)*200*time.Microsecond, func() { s.Leave(n) })
				}
				s.Run(s.Now() + time.Minute)
				for i := range size * stay {
					by, of := s.Node(fmt.Sprint("n", i%stay)), fmt.Sprint("n", i/stay)
					if m, _ := by.M.Member(of); m.State != wire.Left && i/stay >= stay {
						t.Errorf("%d of %d stay, seed %d: %s holds %s for %v", stay, size, seed+1, by.Name, of, m.State)
					}
				}
			}
		}
	}
}

// A member whose port refuses connections has ended. That is found over the
// streams of the second round, and the others follow soon after.
func TestDepartureFromEndedMembers(t *testing.T) {
	for _, peers := range []int{1, 2, 200} {
		b := coretest.New(t)
		for i := range peers {
			b.Meet(fmt.Sprint("m", i))
		}
		b.Leave()
		end := b.Now + 4*time.Second
		var over []step.Event
		for len(over) == 0 && b.M.Deadline() <= end {
			for _, s := range b.Until(b.M.Deadline()) {
				if s.Stream {
					b.M.Unsent(b.Now, s.Msg.Seq, step.PortClosed)
				}
			}
			over = departed(b)
		}
		if len(over) != 1 || over[0].Count != 0 {
			t.Errorf("after %v with %d ended members: %+v", b.Now, peers, over)
		}
	}
}

// A member that only closes streams may be about to exit, so it gets another one.
func TestDepartureTriesAgain(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.Leave()
	streams := 0
	for b.M.Deadline() < 3*time.Second {
		for _, s := range b.Until(b.M.Deadline()) {
			if s.Stream {
				b.M.Unsent(b.Now, s.Msg.Seq, step.Dropped)
				streams++
			}
		}
	}
	if streams != 5 || len(departed(b)) > 0 {
		t.Errorf("%d streams, %+v", streams, departed(b))
	}
}
