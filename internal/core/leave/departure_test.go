package leave_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// departed returns the Departed events of the last input.
func departed(b *coretest.Bench) (events []step.Event) {
	for _, e := range b.Events {
		if e.Kind == step.Departed {
			events = append(events, e)
		}
	}
	return events
}

// A departure ends when enough members have acked it: three, or the logarithm
// of the cluster size if that is more, or all.
func TestDepartureIsConfirmed(t *testing.T) {
	for n, want := range map[int]int{1: 1, 2: 2, 3: 3, 4: 3, 8: 4, 100: 7} {
		b := coretest.New(t)
		for i := range n {
			b.Meet(fmt.Sprint("m", i))
		}
		told := b.Leave()
		if len(told) != want {
			t.Fatalf("of %d members %d are told, want %d", n, len(told), want)
		}
		for i, p := range told {
			if u := p.Msg.Updates; len(u) == 0 || u[0] != coretest.Update("self", 1, wire.Left, "") {
				t.Errorf("told %+v", u)
			}
			b.Ack(p)
			if e := departed(b); len(e) > 0 != (i == want-1) {
				t.Errorf("of %d, after %d answers: %+v", n, i+1, e)
			} else if len(e) > 0 && e[0].Count != want {
				t.Errorf("known to %d", e[0].Count)
			}
			if got, of := b.M.Confirmed(); got != i+1 || of != n {
				t.Errorf("%d of %d have confirmed after %d answers of %d", got, of, i+1, n)
			}
		}
	}
}

func TestDepartureOfOneWhoIsAlone(t *testing.T) {
	b := coretest.New(t)
	b.Leave()
	if e := departed(b); len(e) != 1 || e[0].Count != 0 {
		t.Errorf("%+v", e)
	}
	b.M.Leave(b.Now)
	b.Collect()
	if len(b.Events) > 0 {
		t.Errorf("leaving twice: %+v", b.Events)
	}
}

// A member that does not respond gets another notice, also over a stream, and
// only its own ack counts.
func TestDepartureIsRepeated(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c")
	told := b.Leave()
	b.Receive("c", wire.Message{Kind: protocol.Ack, Seq: told[0].Msg.Seq, Target: "b"})
	b.Ack(told[1])
	again := coretest.Of(protocol.Ping, coretest.Plain(b.Until(500*time.Millisecond)))
	if len(again) != 2 || again[0].To != coretest.Addr("b") || again[0].Stream || again[1].To != coretest.Addr("b") || !again[1].Stream {
		t.Fatalf("asked again: %v", coretest.Describe(again))
	}
	b.Ack(told[0]) // late, but valid
	if e := departed(b); len(e) != 1 || e[0].Count != 2 {
		t.Errorf("%+v", e)
	}
	if rest := coretest.Of(protocol.Ping, coretest.Plain(b.Until(time.Minute))); len(rest) > 0 {
		t.Errorf("%v after the end", coretest.Describe(rest))
	}
}

// After Leave, a node sends no probes, suspects no members and declares none
// failed, but it responds.
func TestAfterTheDeparture(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	b.Gossip("b", coretest.Update("c", 0, wire.Suspect, "b"))
	for _, p := range b.Leave() {
		b.Ack(p)
	}
	b.Gossip("c", coretest.Update("b", 0, wire.Suspect, "c")) // a suspicion from a later update
	all := coretest.Plain(b.Among("d", 10*time.Minute))       // packets arrive, so only its departure prevents a failure
	if len(coretest.Of(protocol.Ping, all)) > 0 || b.State("b") != wire.Suspect || b.State("c") != wire.Suspect {
		t.Errorf("%v; b is %v and c is %v", coretest.Describe(coretest.Of(protocol.Ping, all)), b.State("b"), b.State("c"))
	}
	b.Receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if len(coretest.Of(protocol.Ack, b.Packets)) != 1 {
		t.Error("a ping is not answered")
	}
	b.Gossip("b", coretest.Update("self", 1, wire.Failed, "b"), coretest.Update("self", 9, wire.Alive, ""))
	b.M.SetMeta(b.Now, "v2")
	if m := b.M.Local(); m != coretest.Update("self", 1, wire.Left, "").Member {
		t.Errorf("it is %+v", m)
	}
}

// A notice without space for the departure proves nothing and is not sent.
func TestFarewellCarriesTheDeparture(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.Meta = strings.Repeat("m", 1280) })
	long := strings.Repeat("n", 200)
	b.Meet("b", long)
	for _, p := range b.Leave() {
		if p.Msg.Target == long || len(coretest.About("self", []step.Packet{p})) != 1 {
			t.Errorf("to %.9s... with %d claims", p.Msg.Target, len(p.Msg.Updates))
		}
	}
}

// A crashed peer does not delay a departure that others have confirmed. Without
// any confirmation the departure does not end.
func TestDepartureDoesNotWaitForTheDead(t *testing.T) {
	for _, test := range []struct {
		peers, dead int
		over        bool
	}{{3, 0, true}, {3, 1, true}, {3, 2, true}, {3, 3, false}, {1, 1, false}, {40, 30, true}} {
		s := sim.New(uint64(test.peers))
		leaver := s.Start("leaver")
		for i := range test.peers {
			s.Join(s.Start(fmt.Sprint("m", i)), "leaver")
		}
		s.Run(10 * time.Second)
		known := -1
		s.OnEvent = func(n *sim.Node, e *step.Event) {
			if n == leaver && e.Kind == step.Departed {
				known = e.Count
			}
		}
		for i := range test.dead {
			s.Vanish(s.Node(fmt.Sprint("m", i)))
		}
		s.Leave(leaver)
		s.Run(s.Now() + 10*time.Second)
		if over := known >= 0; over != test.over {
			t.Errorf("%d of %d peers dead: over %v, want %v", test.dead, test.peers, over, test.over)
		}
		if test.over && known < min(3, test.peers-test.dead) {
			t.Errorf("%d of %d peers dead: %d know", test.dead, test.peers, known)
		}
	}
}

// A node that has left probes nobody, also if it was cut off for longer than
// ForgetAfter just before. It is not told that it was declared failed, because it
// does not return.
func TestNothingAfterDeparture(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.ForgetAfter = 5 * time.Minute })
	b.Meet("x", "y", "z")
	b.Until(10 * time.Minute)
	b.Gossip("x")
	b.Leave()
	probes := b.M.Stats().Probes
	b.Gossip("x", coretest.Update("self", 0, wire.Failed, "y"))
	if len(b.Events) > 0 {
		t.Errorf("events %+v", b.Events)
	}
	b.Among("x", b.Now+20*time.Second)
	if got := b.M.Stats().Probes - probes; got > 0 {
		t.Errorf("%d probes", got)
	}
}
