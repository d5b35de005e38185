package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

func numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("m", i))
	}
	return names
}

// Silence makes a node check many members at once, unless it has a sign of overload.
func TestCongestionLimitsChecks(t *testing.T) {
	for _, test := range []struct {
		name      string
		sign      func(b *bench, old []step.Packet)
		congested bool
	}{
		{"no sign", func(*bench, []step.Packet) {}, false},
		{"short pause", func(b *bench, _ []step.Packet) { b.m.Resumed(b.now, 50*time.Millisecond) }, false},
		{"long pause", func(b *bench, _ []step.Packet) { b.m.Resumed(b.now, time.Second) }, false},
		{"two long pauses", func(b *bench, _ []step.Packet) {
			b.m.Resumed(b.now, time.Second)
			b.m.Resumed(b.now, 900*time.Millisecond)
		}, true},
		{"one is late", func(b *bench, old []step.Packet) { b.ack(old[0]); b.ack(old[0]) }, false},
		{"two are late", func(b *bench, old []step.Packet) { b.ack(old[0]); b.ack(old[1]) }, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := newBench(t)
			b.meet(numbered(50)...)
			var old []step.Packet
			for range 4 {
				old = append(old, b.next(protocol.Ping).Packet)
				b.ack(old[len(old)-1])
			}
			probes := func(d time.Duration) uint64 {
				before := b.m.Stats().Probes
				b.until(b.now + d)
				return b.m.Stats().Probes - before
			}
			test.sign(b, old)
			if n := probes(2900 * time.Millisecond); n <= 20 != test.congested {
				t.Errorf("%d probes in three periods of silence", n)
			}
			if n := probes(20 * time.Second); n < 50 {
				t.Errorf("%d probes later: the congestion does not end", n)
			}
		})
	}
}

// Many suspects wait while this process is starved, but not without end.
func TestCongestionHoldsManySuspects(t *testing.T) {
	for _, test := range []struct {
		suspects           int
		pause, least, most time.Duration
	}{
		{1, 2 * time.Second, 0, 10 * time.Second},
		{8, 2 * time.Second, time.Minute, 70 * time.Second},
		{8, 150 * time.Millisecond, 10 * time.Second, 25 * time.Second},
	} {
		b := newBench(t)
		b.meet(append(numbered(20), "a", "b")...)
		for _, name := range numbered(test.suspects) {
			b.gossip("a", claim(name, 0, wire.Suspect, "a"), claim(name, 0, wire.Suspect, "b"))
		}
		for b.state("m0") != wire.Failed && b.now <= test.most {
			b.m.Resumed(b.now, test.pause)
			b.keepWell(time.Second)
			b.gossip("a")
		}
		if b.now < test.least || b.now > test.most {
			t.Errorf("one of %d suspects is %v after %v, want failed after %v to %v", test.suspects, b.state("m0"), b.now, test.least, test.most)
		}
	}
}

// After the last sign of an overload, or a rush of joins, a crowd of suspects
// waits while some of them still refute. Otherwise it does not wait.
func TestOverloadHoldsCrowdOfSuspects(t *testing.T) {
	for _, test := range []struct {
		paused        bool
		members, late int // one refutes in each of the first seconds
		least, most   time.Duration
	}{
		{false, 40, 8, 0, 5 * time.Second},
		{true, 40, 8, 17 * time.Second, 25 * time.Second},
		{false, 200, 8, 17 * time.Second, 25 * time.Second},
		{false, 200, 90, time.Minute, 70 * time.Second},
	} {
		b := newBench(t)
		b.meet(append(numbered(test.members), "a", "b")...)
		for _, name := range numbered(22 + test.late) {
			b.gossip("a", claim(name, 0, wire.Suspect, "a"), claim(name, 0, wire.Suspect, "b"))
		}
		for i := 1; b.state("m0") != wire.Failed && b.now <= test.most; i++ {
			if test.paused && i <= 6 {
				b.m.Resumed(b.now, 150*time.Millisecond)
			}
			b.keepWell(time.Second)
			if b.gossip("a"); i <= test.late {
				b.gossip("a", claim(fmt.Sprint("m", i), 1, wire.Alive, ""))
			}
		}
		if b.now < test.least || b.now > test.most {
			t.Errorf("paused %v: a suspect is %v after %v, want failed after %v to %v", test.paused, b.state("m0"), b.now, test.least, test.most)
		}
	}
}

// A guest gets each update of a packet as a message. With a response to each, the
// gossip of a suspect would come back as dozens of packets.
func TestGuestDoesNotAnswerEachUpdate(t *testing.T) {
	for guest, want := range map[bool]int{false: 1, true: 0} {
		b := newBench(t, func(c *core.Config) { c.OneWayGossip = guest })
		b.meet("a", "b", "c")
		b.gossip("a", claim("b", 0, wire.Suspect, "a"))
		b.gossip("b", claim("c", 0, wire.Alive, ""))
		if len(b.packets) != want {
			t.Errorf("guest %v: %d responses, want %d", guest, len(b.packets), want)
		}
	}
}
