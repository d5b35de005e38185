package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// departed returns the Departed events of the last input.
func (b *bench) departed() (events []step.Event) {
	for _, e := range b.events {
		if e.Kind == step.Departed {
			events = append(events, e)
		}
	}
	return events
}

// leave calls Leave and returns the receivers of the notices.
func (b *bench) leave() []step.Packet {
	b.t.Helper()
	b.m.Leave(b.now)
	b.collect()
	return of(protocol.Ping, b.packets)
}

// A departure ends when enough members have acked it: three, or the logarithm
// of the cluster size if that is more, or all.
func TestDepartureIsConfirmed(t *testing.T) {
	for n, want := range map[int]int{1: 1, 2: 2, 3: 3, 4: 3, 8: 4, 100: 7} {
		b := newBench(t)
		for i := range n {
			b.meet(fmt.Sprint("m", i))
		}
		told := b.leave()
		if len(told) != want {
			t.Fatalf("of %d members %d are told, want %d", n, len(told), want)
		}
		for i, p := range told {
			if u := p.Msg.Updates; len(u) == 0 || u[0] != claim("self", 1, wire.Left, "") {
				t.Errorf("told %+v", u)
			}
			b.ack(p)
			if e := b.departed(); len(e) > 0 != (i == want-1) {
				t.Errorf("of %d, after %d answers: %+v", n, i+1, e)
			} else if len(e) > 0 && e[0].Count != want {
				t.Errorf("known to %d", e[0].Count)
			}
			if got, of := b.m.Confirmed(); got != i+1 || of != n {
				t.Errorf("%d of %d have confirmed after %d answers of %d", got, of, i+1, n)
			}
		}
	}
}

func TestDepartureOfOneWhoIsAlone(t *testing.T) {
	b := newBench(t)
	b.leave()
	if e := b.departed(); len(e) != 1 || e[0].Count != 0 {
		t.Errorf("%+v", e)
	}
	b.m.Leave(b.now)
	b.collect()
	if len(b.events) > 0 {
		t.Errorf("leaving twice: %+v", b.events)
	}
}

// A member that does not respond gets another notice, also over a stream, and
// only its own ack counts.
func TestDepartureIsRepeated(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c")
	told := b.leave()
	b.receive("c", wire.Message{Kind: protocol.Ack, Seq: told[0].Msg.Seq, Target: "b"})
	b.ack(told[1])
	again := of(protocol.Ping, plain(b.until(500*time.Millisecond)))
	if len(again) != 2 || again[0].To != addr("b") || again[0].Stream || again[1].To != addr("b") || !again[1].Stream {
		t.Fatalf("asked again: %v", describe(again))
	}
	b.ack(told[0]) // late, but valid
	if e := b.departed(); len(e) != 1 || e[0].Count != 2 {
		t.Errorf("%+v", e)
	}
	if rest := of(protocol.Ping, plain(b.until(time.Minute))); len(rest) > 0 {
		t.Errorf("%v after the end", describe(rest))
	}
}

// After Leave, a node sends no probes, suspects no members and declares none
// failed, but it responds.
func TestAfterTheDeparture(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	b.gossip("b", claim("c", 0, wire.Suspect, "b"))
	for _, p := range b.leave() {
		b.ack(p)
	}
	b.gossip("c", claim("b", 0, wire.Suspect, "c")) // a suspicion from a later update
	all := plain(b.among("d", 10*time.Minute))      // packets arrive, so only its departure prevents a failure
	if len(of(protocol.Ping, all)) > 0 || b.state("b") != wire.Suspect || b.state("c") != wire.Suspect {
		t.Errorf("%v; b is %v and c is %v", describe(of(protocol.Ping, all)), b.state("b"), b.state("c"))
	}
	b.receive("b", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self"})
	if len(of(protocol.Ack, b.packets)) != 1 {
		t.Error("a ping is not answered")
	}
	b.gossip("b", claim("self", 1, wire.Failed, "b"), claim("self", 9, wire.Alive, ""))
	b.m.SetMeta(b.now, "v2")
	if m := b.m.Local(); m != claim("self", 1, wire.Left, "").Member {
		t.Errorf("it is %+v", m)
	}
}

// A notice without space for the departure proves nothing and is not sent.
func TestFarewellCarriesTheDeparture(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.Meta = strings.Repeat("m", 1280) })
	long := strings.Repeat("n", 200)
	b.meet("b", long)
	for _, p := range b.leave() {
		if p.Msg.Target == long || len(about("self", []step.Packet{p})) != 1 {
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
	b := newBench(t, func(c *core.Config) { c.ForgetAfter = 5 * time.Minute })
	b.meet("x", "y", "z")
	b.until(10 * time.Minute)
	b.gossip("x")
	b.leave()
	probes := b.m.Stats().Probes
	b.gossip("x", claim("self", 0, wire.Failed, "y"))
	if len(b.events) > 0 {
		t.Errorf("events %+v", b.events)
	}
	b.among("x", b.now+20*time.Second)
	if got := b.m.Stats().Probes - probes; got > 0 {
		t.Errorf("%d probes", got)
	}
}
