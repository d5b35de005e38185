package refute_test

import (
	"fmt"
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

// No process refutes for a forged epoch, so the member takes its name back.
func TestReturnFromAForgedEpoch(t *testing.T) {
	for _, n := range []int{2, 3, 16} {
		for state := wire.Alive; state <= wire.Left; state++ {
			t.Run(fmt.Sprint(state, " among ", n), func(t *testing.T) {
				s := sim.New(1)
				coretest.ClusterOf(t, s, n)
				s.Run(s.Now() + 10*time.Second)
				victim := s.Node("n1").M
				forged := wire.Update{Member: victim.Local()}
				forged.State, forged.Epoch = state, forged.Epoch+1<<50
				s.Inject(s.Node("n0"), step.Path{Addr: coretest.Addr("forger")}, &wire.Message{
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
	u := coretest.Update("self", incarnation, s, "")
	u.Epoch = epoch
	return u
}

// yielding returns a Machine that has just heard of a successor with epoch 9.
func yielding(t *testing.T) *coretest.Bench {
	b := coretest.New(t)
	b.Meet("b", "c")
	b.Gossip("b", later(1, 0, wire.Alive), later(9, 0, wire.Alive))
	return b
}

func TestYieldingLastsWhileTheSuccessorRefutes(t *testing.T) {
	b := yielding(t)
	period := params.LAN().ProbeInterval
	b.Gossip("b", later(5, 0, wire.Failed)) // a process between the two
	b.Gossip("b", later(9, 0, wire.Failed))
	b.Until(b.Now + period/2)
	b.Gossip("b", later(9, 1, wire.Alive))
	b.Gossip("c", later(9, 0, wire.Failed))
	b.Until(b.Now + 10*period)
	if epoch := b.M.Local().Epoch; epoch != 1 {
		t.Fatalf("epoch %d beside a successor that lives", epoch)
	}
	b.Gossip("b", later(9, 1, wire.Suspect))
	b.Until(b.Now + 10*period)
	if epoch := b.M.Local().Epoch; epoch <= 9 {
		t.Errorf("epoch %d after a suspicion without a refutation", epoch)
	}
}

// If the members have forgotten the successor, they may list this process
// again.
func TestYieldingEndsWithoutNewsOfTheSuccessor(t *testing.T) {
	b := yielding(t)
	b.Until(b.Now + time.Minute)
	b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if epoch := b.Only(protocol.Ack).Msg.Sender.Epoch; epoch != 1 {
		t.Errorf("the ack has epoch %d, want 1", epoch)
	}
}

// Only an ack to a ping of the successor shows that it runs. One to a third
// process has a correction, and one to this process has a number of its own.
func TestRespondingInPlaceOfTheSuccessor(t *testing.T) {
	for name, runs := range map[string]bool{"successor": true, "third": false, "own": false} {
		b := yielding(t)
		b.Until(b.Now + 10*time.Second)
		own, _ := b.M.Ping(b.Now, "b")
		ack := wire.Message{Kind: protocol.Ack, Seq: own ^ 1<<30}
		switch name {
		case "third":
			ack.Updates = []wire.Update{later(9, 0, wire.Alive)}
		case "own":
			ack.Seq = own
		}
		b.Receive("b", ack)
		b.Receive("c", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
		if acks := coretest.Of(protocol.Ack, b.Packets); len(acks) > 0 != runs || runs && acks[0].Msg.Sender.Epoch != 9 {
			t.Errorf("after an ack for the %s process: %v", name, coretest.Describe(b.Packets))
		}
	}
}

// While members report a later process, this process reminds it of the conflict
// every few periods.
func TestRemindersOfAConflict(t *testing.T) {
	const periods = 3*params.ConflictPeriods + 2
	for name, want := range map[string]int{"reported": 4, "only contacted": 0, "reported once": 1, "ended": 0, "left": 0, "guest": 0} {
		b, other := coretest.New(t, func(c *core.Config) { c.NoReminders = name == "guest" }), later(9, 0, wire.Alive)
		other.Addr = "elsewhere"
		b.Until(time.Minute) // a young process would doubt the report
		b.Meet("b")
		reminders := 0
		for i := range periods {
			switch {
			case name == "only contacted":
				b.Receive("self", wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "self", Epoch: 9}, Updates: []wire.Update{other}})
			case name != "reported once" || i == 0:
				b.Gossip("b", other)
			}
			if name == "ended" {
				b.M.NamesakeChecked(b.Now, false)
			} else if name == "left" && i == 0 {
				b.M.Leave(b.Now)
			}
			for _, p := range b.Until(b.Now + params.LAN().ProbeInterval) {
				if p.To == other.Addr && p.Msg.Updates[0].Epoch == 1 && *protocol.Receiver(p.Msg) == protocol.NameHash("self") {
					reminders++
				}
			}
		}
		if reminders != want || b.M.Namesake().Addr != other.Addr || b.M.Replaced() == (name == "only contacted") {
			t.Errorf("%s: %d reminders, want %d; %+v, replaced: %v", name, reminders, want, b.M.Namesake(), b.M.Replaced())
		}
	}
}
