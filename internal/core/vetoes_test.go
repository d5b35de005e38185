package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Each test runs one schedule with and without the reason for a veto, so it
// also fails if something else holds the verdict back.

// connectingTo makes packets to a member wait for a connection, if on is set.
func connectingTo(name string, on bool) func(*core.Config) {
	return func(c *core.Config) {
		c.Connecting = func(to string) bool { return on && to == addr(name) }
	}
}

// relayConfirms makes this node the relay for a suspect that does not respond,
// and reports whether it becomes an accuser. If hears is set, a packet from
// another member arrives meanwhile.
func (b *bench) relayConfirms(hears bool) bool {
	b.t.Helper()
	b.meet("asker", "other", "target")
	b.gossip("asker", claim("target", 0, wire.Suspect, "asker"))
	b.receive("asker", wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "target"})
	all := b.until(100 * time.Millisecond)
	if hears {
		b.gossip("other")
	}
	// After the nack, and before a probe of this node can fail.
	packets := plain(append(all, b.until(900*time.Millisecond)...))
	if len(of(protocol.Nack, packets)) != 1 {
		b.t.Fatalf("want one nack in %v", describe(packets))
	}
	return slices.ContainsFunc(about("target", packets), func(u wire.Update) bool { return u.From == "self" })
}

// The target cannot respond to a ping that still waits for its connection.
func TestRelayDoesNotConfirmWhileConnecting(t *testing.T) {
	for _, connecting := range []bool{false, true} {
		if got := newBench(t, connectingTo("target", connecting)).relayConfirms(true); got == connecting {
			t.Errorf("connecting = %t: the relay confirms = %t", connecting, got)
		}
	}
}

// A relay that receives nothing may have missed the ack.
func TestRelayDoesNotConfirmWithoutPackets(t *testing.T) {
	for _, hears := range []bool{true, false} {
		if got := newBench(t).relayConfirms(hears); got != hears {
			t.Errorf("a packet arrives = %t: the relay confirms = %t", hears, got)
		}
	}
}

// A suspect cannot refute a last call that still waits for its connection. The
// delay has a limit, since a frozen process never completes one.
func TestVerdictWaitsWhileConnecting(t *testing.T) {
	failsAt := func(connecting bool) time.Duration {
		b := newBench(t, connectingTo("target", connecting))
		b.meet("first", "second", "target")
		b.gossip("first", claim("target", 0, wire.Suspect, "first"))
		b.gossip("second", claim("target", 0, wire.Suspect, "second"))
		for b.state("target") == wire.Suspect && b.now < time.Minute {
			for _, p := range of(protocol.Ping, plain(b.among("first", b.now+100*time.Millisecond))) {
				if p.Msg.Target != "target" {
					b.ack(p)
				}
			}
		}
		b.want("target", wire.Failed, 0)
		return b.now
	}
	usual, delayed := failsAt(false), failsAt(true)
	if want := usual + 8*core.LAN().ProbeTimeout; (delayed - want).Abs() > 200*time.Millisecond {
		t.Errorf("the suspect fails at %v, and at %v while connecting; want %v, after 8 more last calls", usual, delayed, want)
	}
}

// No member responds to a node that cannot send, so that time does not count
// towards the 30 periods after which it is alone.
func TestSolitudeLeavesOutTimeWithoutSending(t *testing.T) {
	for _, blocked := range []time.Duration{0, 20 * time.Second} {
		b := newBench(t)
		b.meet("a", "b", "c")
		b.m.SetBlocked(true)
		b.until(blocked)
		b.m.SetBlocked(false)
		b.until(blocked + 28*time.Second)
		if n := b.m.Len(); n != 4 {
			t.Errorf("blocked for %v: %d live members at %v, want 4", blocked, n, b.now)
		}
		b.until(blocked + 33*time.Second)
		if n := b.m.Len(); n != 1 {
			t.Errorf("blocked for %v: %d live members at %v, want 1", blocked, n, b.now)
		}
	}
}
