package suspicion_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Silence makes a node check many members at once, unless it has a sign of overload.
func TestCongestionLimitsChecks(t *testing.T) {
	for _, test := range []struct {
		name      string
		sign      func(b *coretest.Bench, old []step.Packet)
		congested bool
	}{
		{"no sign", func(*coretest.Bench, []step.Packet) {}, false},
		{"short pause", func(b *coretest.Bench, _ []step.Packet) { b.M.Resumed(b.Now, 50*time.Millisecond) }, false},
		{"long pause", func(b *coretest.Bench, _ []step.Packet) { b.M.Resumed(b.Now, time.Second) }, false},
		{"two long pauses", func(b *coretest.Bench, _ []step.Packet) {
			b.M.Resumed(b.Now, time.Second)
			b.M.Resumed(b.Now, 900*time.Millisecond)
		}, true},
		{"one is late", func(b *coretest.Bench, old []step.Packet) { b.Ack(old[0]); b.Ack(old[0]) }, false},
		{"two are late", func(b *coretest.Bench, old []step.Packet) { b.Ack(old[0]); b.Ack(old[1]) }, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := coretest.New(t)
			b.Meet(coretest.Numbered(50)...)
			var old []step.Packet
			for range 4 {
				old = append(old, b.Next(protocol.Ping).Packet)
				b.Ack(old[len(old)-1])
			}
			probes := func(d time.Duration) uint64 {
				before := b.M.Stats().Probes
				b.Until(b.Now + d)
				return b.M.Stats().Probes - before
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
		b := coretest.New(t)
		b.Meet(append(coretest.Numbered(20), "a", "b")...)
		for _, name := range coretest.Numbered(test.suspects) {
			b.Gossip("a", coretest.Update(name, 0, wire.Suspect, "a"), coretest.Update(name, 0, wire.Suspect, "b"))
		}
		for b.State("m0") != wire.Failed && b.Now <= test.most {
			b.M.Resumed(b.Now, test.pause)
			b.KeepWell(time.Second)
			b.Gossip("a")
		}
		if b.Now < test.least || b.Now > test.most {
			t.Errorf("one of %d suspects is %v after %v, want failed after %v to %v", test.suspects, b.State("m0"), b.Now, test.least, test.most)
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
		b := coretest.New(t)
		b.Meet(append(coretest.Numbered(test.members), "a", "b")...)
		for _, name := range coretest.Numbered(22 + test.late) {
			b.Gossip("a", coretest.Update(name, 0, wire.Suspect, "a"), coretest.Update(name, 0, wire.Suspect, "b"))
		}
		for i := 1; b.State("m0") != wire.Failed && b.Now <= test.most; i++ {
			if test.paused && i <= 6 {
				b.M.Resumed(b.Now, 150*time.Millisecond)
			}
			b.KeepWell(time.Second)
			if b.Gossip("a"); i <= test.late {
				b.Gossip("a", coretest.Update(fmt.Sprint("m", i), 1, wire.Alive, ""))
			}
		}
		if b.Now < test.least || b.Now > test.most {
			t.Errorf("paused %v: a suspect is %v after %v, want failed after %v to %v", test.paused, b.State("m0"), b.Now, test.least, test.most)
		}
	}
}

// A guest gets each update of a packet as a message. With a response to each, the
// gossip of a suspect would come back as dozens of packets.
func TestGuestDoesNotAnswerEachUpdate(t *testing.T) {
	for guest, want := range map[bool]int{false: 1, true: 0} {
		b := coretest.New(t, func(c *core.Config) { c.OneWayGossip = guest })
		b.Meet("a", "b", "c")
		b.Gossip("a", coretest.Update("b", 0, wire.Suspect, "a"))
		b.Gossip("b", coretest.Update("c", 0, wire.Alive, ""))
		if len(b.Packets) != want {
			t.Errorf("guest %v: %d responses, want %d", guest, len(b.Packets), want)
		}
	}
}
