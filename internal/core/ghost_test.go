package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// longRunning returns a Machine that knows x, and that has run for longer than
// ForgetAfter.
func longRunning(t *testing.T) *bench {
	b := newBench(t, func(c *core.Config) { c.ForgetAfter = 4 * time.Minute })
	b.meet("x")
	b.among("x", 6*time.Minute)
	return b
}

// An unknown member whose process began more than ForgetAfter ago has to respond
// before users are told.
func TestForgottenMemberHasToRespond(t *testing.T) {
	testenv.Long(t)
	b := longRunning(t)

	b.gossip("x", claim("ghost", 3, wire.Alive, ""))
	ping := b.only(protocol.Ping)
	if ping.To != addr("ghost") || b.state("ghost") != 0 || len(b.events) > 0 {
		t.Fatalf("%v %+v", describe(b.packets), b.events)
	}
	// A live member sees that the update in the ping is wrong, and corrects it
	// without a new incarnation.
	member := newBench(t, func(c *core.Config) { c.Name, c.Addr = "ghost", addr("ghost") })
	member.receive("self", *ping.Msg)
	told := about("ghost", []step.Packet{member.only(protocol.Ack)})
	if len(told) != 1 || told[0].Incarnation != 0 || told[0].State != wire.Alive {
		t.Fatalf("it responds with %+v", told)
	}
	b.receive("ghost", wire.Message{Kind: protocol.Ack, Seq: ping.Msg.Seq, Target: "ghost", Updates: told})
	b.want("ghost", wire.Alive, 0)

	b.answer("x")
	b.gossip("x", claim("left", 0, wire.Left, ""), claim("failed", 0, wire.Failed, "x"))
	if len(of(protocol.Ping, b.packets))+len(b.events) > 0 {
		t.Errorf("members that went long ago: %v %+v", describe(b.packets), b.events)
	}
	young := claim("young", 0, wire.Alive, "")
	young.Epoch = uint64(b.now - time.Minute)
	b.answer("x", young)
	b.want("young", wire.Alive, 0)
}

// A returning node suspects a member that all others have forgotten. It gets its
// second accuser, or the member would stay a suspect.
func TestForgottenSuspectIsConfirmed(t *testing.T) {
	testenv.Long(t)
	b := longRunning(t)
	b.gossip("x", claim("ghost", 3, wire.Suspect, "x"))
	for _, p := range of(protocol.Gossip, b.packets) {
		for _, u := range about("ghost", []step.Packet{p}) {
			if u.State == wire.Suspect && u.Incarnation == 3 && u.From == "self" && p.To == addr("x") {
				return
			}
		}
	}
	t.Errorf("%v", describe(b.packets))
}

// A list of many such members, which may be forged, causes a limited number of
// packets.
func TestForgottenMembersAreLimited(t *testing.T) {
	testenv.Long(t)
	b := longRunning(t)
	ghosts := make([]wire.Update, 5000)
	for i := range ghosts {
		ghosts[i] = claim(fmt.Sprint("ghost", i), 3, wire.Suspect, "x")
	}
	b.receiveFrom(step.Path{Addr: "its port", Stream: true}, "x", wire.Message{Kind: protocol.Sync, Seq: 1, Updates: ghosts})
	if got := len(b.packets); got < 256 || got > 600 {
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
				ghost := claim(fmt.Sprint("ghost", round, "-", i), 3, wire.Alive, "")
				ghost.Addr = fmt.Sprintf(notations[i%len(notations)], 1+100*round+i)
				ghosts = append(ghosts, ghost)
			}
			b.gossip("x", ghosts...)
			packets += len(of(protocol.Ping, b.packets))
		}
		if packets == 0 || packets > 8 {
			t.Errorf("%s: %d packets", notations, packets)
		}
	}
}
