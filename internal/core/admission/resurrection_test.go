package admission_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// longRunning returns a Machine that knows x, and that has run for longer than
// ForgetAfter.
func longRunning(t *testing.T) *coretest.Bench {
	b := coretest.New(t, func(c *core.Config) { c.ForgetAfter = 4 * time.Minute })
	b.Meet("x")
	b.Among("x", 6*time.Minute)
	return b
}

// An unknown member whose process began more than ForgetAfter ago has to respond
// before users are told.
func TestForgottenMemberHasToRespond(t *testing.T) {
	testenv.Long(t)
	b := longRunning(t)

	b.Gossip("x", coretest.Update("ghost", 3, wire.Alive, ""))
	ping := b.Only(protocol.Ping)
	if ping.To != coretest.Addr("ghost") || b.State("ghost") != 0 || len(b.Events) > 0 {
		t.Fatalf("%v %+v", coretest.Describe(b.Packets), b.Events)
	}
	// A live member sees that the update in the ping is wrong, and corrects it
	// without a new incarnation.
	member := coretest.New(t, func(c *core.Config) { c.Name, c.Addr = "ghost", coretest.Addr("ghost") })
	member.Receive("self", *ping.Msg)
	told := coretest.About("ghost", []step.Packet{member.Only(protocol.Ack)})
	if len(told) != 1 || told[0].Incarnation != 0 || told[0].State != wire.Alive {
		t.Fatalf("it responds with %+v", told)
	}
	b.Receive("ghost", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "ghost", Updates: told})
	b.Want("ghost", wire.Alive, 0)

	b.Answer("x")
	b.Gossip("x", coretest.Update("left", 0, wire.Left, ""), coretest.Update("failed", 0, wire.Failed, "x"))
	if len(coretest.Of(protocol.Ping, b.Packets))+len(b.Events) > 0 {
		t.Errorf("members that went long ago: %v %+v", coretest.Describe(b.Packets), b.Events)
	}
	young := coretest.Update("young", 0, wire.Alive, "")
	young.Epoch = uint64(b.Now - time.Minute)
	b.Answer("x", young)
	b.Want("young", wire.Alive, 0)
}

// A returning node suspects a member that all others have forgotten. It gets its
// second accuser, or the member would stay a suspect.
func TestForgottenSuspectIsConfirmed(t *testing.T) {
	testenv.Long(t)
	b := longRunning(t)
	b.Gossip("x", coretest.Update("ghost", 3, wire.Suspect, "x"))
	for _, p := range coretest.Of(protocol.Gossip, b.Packets) {
		for _, u := range coretest.About("ghost", []step.Packet{p}) {
			if u.State == wire.Suspect && u.Incarnation == 3 && u.From == "self" && p.To == coretest.Addr("x") {
				return
			}
		}
	}
	t.Errorf("%v", coretest.Describe(b.Packets))
}

// A list of many such members, which may be forged, causes a limited number of
// packets.
func TestForgottenMembersAreLimited(t *testing.T) {
	testenv.Long(t)
	b := longRunning(t)
	ghosts := make([]wire.Update, 5000)
	for i := range ghosts {
		ghosts[i] = coretest.Update(fmt.Sprint("ghost", i), 3, wire.Suspect, "x")
	}
	b.ReceiveFrom(step.Path{Addr: "its port", Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: ghosts})
	if got := len(b.Packets); got < 256 || got > 600 {
		t.Errorf("%d packets", got)
	}
}

// Without a Sealer, such members may be invented at the address of a third
// party, in any notation. Its host gets few packets.
func TestForgottenMembersDoNotFloodAHost(t *testing.T) {
	testenv.Long(t)
	for _, notations := range [][]string{
		{"10.0.0.1:%d", "[::ffff:10.0.0.1]:%d", "[::ffff:a00:1]:%d"},
		{"[2001:db8::%d]:7946", "[2001:0DB8:0:0:%d::]:7946"},
		{"victim.example:%d"},
	} {
		b := longRunning(t)
		packets := 0
		for round := range 10 { // in one protocol period
			var ghosts []wire.Update
			for i := range 100 {
				ghost := coretest.Update(fmt.Sprint("ghost", round, "-", i), 3, wire.Alive, "")
				ghost.Addr = fmt.Sprintf(notations[i%len(notations)], 1+100*round+i)
				ghosts = append(ghosts, ghost)
			}
			b.Gossip("x", ghosts...)
			packets += len(coretest.Of(protocol.Ping, b.Packets))
		}
		if packets == 0 || packets > 8 {
			t.Errorf("%s: %d packets", notations, packets)
		}
	}
}
