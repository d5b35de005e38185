package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// No process refutes for a forged epoch, so the member takes its name back.
func TestReturnFromAForgedEpoch(t *testing.T) {
	for _, n := range []int{2, 3, 16} {
		for state := wire.Alive; state <= wire.Left; state++ {
			t.Run(fmt.Sprint(state, " among ", n), func(t *testing.T) {
				s := sim.New(1)
				clusterOf(t, s, n)
				s.Run(s.Now() + 10*time.Second)
				victim := s.Node("n1").M
				forged := wire.Update{Member: victim.Local()}
				forged.State, forged.Epoch = state, forged.Epoch+1<<50
				s.Inject(s.Node("n0"), step.Path{Addr: addr("forger")}, &wire.Message{
					Kind: protocol.Gossip, Sender: wire.Sender{Name: "forger", Epoch: 1}, Updates: []wire.Update{forged},
				})
				if !s.RunUntil(s.Now()+15*time.Second, func() bool {
					return victim.Local().Epoch > forged.Epoch && sim.Disagreement(s) == ""
				}) {
					t.Errorf("not back after 15 s: %s", sim.Disagreement(s))
				}
			})
		}
	}
}

// later returns an update about the local member with another epoch.
func later(epoch uint64, incarnation uint32, s wire.State) wire.Update {
	u := claim("self", incarnation, s, "")
	u.Epoch = epoch
	return u
}

// yielding returns a Machine that has just heard of a successor with epoch 9.
func yielding(t *testing.T) *bench {
	b := newBench(t)
	b.meet("b", "c")
	b.gossip("b", later(1, 0, wire.Alive), later(9, 0, wire.Alive))
	return b
}

func TestYieldingLastsWhileTheSuccessorRefutes(t *testing.T) {
	b := yielding(t)
	period := params.LAN().ProbeInterval
	b.gossip("b", later(5, 0, wire.Failed)) // a process between the two
	b.gossip("b", later(9, 0, wire.Failed))
	b.until(b.now + period/2)
	b.gossip("b", later(9, 1, wire.Alive))
	b.gossip("c", later(9, 0, wire.Failed))
	b.until(b.now + 10*period)
	if epoch := b.m.Local().Epoch; epoch != 1 {
		t.Fatalf("epoch %d beside a successor that lives", epoch)
	}
	b.gossip("b", later(9, 1, wire.Suspect))
	b.until(b.now + 10*period)
	if epoch := b.m.Local().Epoch; epoch <= 9 {
		t.Errorf("epoch %d after a suspicion without a refutation", epoch)
	}
}

// If the members have forgotten the successor, they may list this process
// again.
func TestYieldingEndsWithoutNewsOfTheSuccessor(t *testing.T) {
	b := yielding(t)
	b.until(b.now + time.Minute)
	b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if epoch := b.only(protocol.Ack).Msg.Sender.Epoch; epoch != 1 {
		t.Errorf("the ack has epoch %d, want 1", epoch)
	}
}

// Only an ack to a ping of the successor shows that it runs. One to a third
// process has a correction, and one to this process has a number of its own.
func TestRespondingInPlaceOfTheSuccessor(t *testing.T) {
	for name, runs := range map[string]bool{"successor": true, "third": false, "own": false} {
		b := yielding(t)
		b.until(b.now + 10*time.Second)
		own, _ := b.m.Ping(b.now, "b")
		ack := wire.Message{Kind: protocol.Ack, Seq: own ^ 1<<30}
		switch name {
		case "third":
			ack.Updates = []wire.Update{later(9, 0, wire.Alive)}
		case "own":
			ack.Seq = own
		}
		b.receive("b", ack)
		b.receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		if acks := of(protocol.Ack, b.packets); len(acks) > 0 != runs || runs && acks[0].Msg.Sender.Epoch != 9 {
			t.Errorf("after an ack for the %s process: %v", name, describe(b.packets))
		}
	}
}

// While members report a later process, this process reminds it of the conflict
// every few periods.
func TestRemindersOfAConflict(t *testing.T) {
	const periods = 3*params.ConflictPeriods + 2
	for name, want := range map[string]int{"reported": 4, "only contacted": 0, "reported once": 1, "ended": 0, "left": 0, "guest": 0} {
		b, other := newBench(t, func(c *core.Config) { c.NoReminders = name == "guest" }), later(9, 0, wire.Alive)
		other.Addr = "elsewhere"
		b.until(time.Minute) // a young process would doubt the report
		b.meet("b")
		reminders := 0
		for i := range periods {
			switch {
			case name == "only contacted":
				b.receive("self", wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "self", Epoch: 9}, Updates: []wire.Update{other}})
			case name != "reported once" || i == 0:
				b.gossip("b", other)
			}
			if name == "ended" {
				b.m.NamesakeChecked(b.now, false)
			} else if name == "left" && i == 0 {
				b.m.Leave(b.now)
			}
			for _, p := range b.until(b.now + params.LAN().ProbeInterval) {
				if p.To == other.Addr && p.Msg.Updates[0].Epoch == 1 && *protocol.Receiver(p.Msg) == protocol.NameHash("self") {
					reminders++
				}
			}
		}
		if reminders != want || b.m.Namesake().Addr != other.Addr || b.m.Replaced() == (name == "only contacted") {
			t.Errorf("%s: %d reminders, want %d; %+v, replaced: %v", name, reminders, want, b.m.Namesake(), b.m.Replaced())
		}
	}
}
