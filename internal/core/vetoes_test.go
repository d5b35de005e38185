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
// and reports whether it becomes an accuser.
func (b *bench) relayConfirms() bool {
	b.t.Helper()
	b.meet("asker", "other", "target")
	b.gossip("asker", claim("target", 0, wire.Suspect, "asker"))
	b.receive("asker", wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "target"})
	// After the nack, and before a probe of this node can fail.
	packets := plain(b.until(900 * time.Millisecond))
	if len(of(protocol.Nack, packets)) != 1 {
		b.t.Fatalf("want one nack in %v", describe(packets))
	}
	return slices.ContainsFunc(about("target", packets), func(u wire.Update) bool { return u.From == "self" })
}

// The target cannot respond to a ping that still waits for its connection.
func TestRelayDoesNotConfirmWhileConnecting(t *testing.T) {
	for _, connecting := range []bool{false, true} {
		if got := newBench(t, connectingTo("target", connecting)).relayConfirms(); got == connecting {
			t.Errorf("connecting = %t: the relay confirms = %t", connecting, got)
		}
	}
}

// A suspect cannot refute while packets to it wait for a connection that its host
// has accepted. That counts as a pause.
func TestVerdictWaitsWhileConnecting(t *testing.T) {
	for _, connecting := range []bool{false, true} {
		b := newBench(t, connectingTo("target", connecting))
		b.meet("target", "first", "second")
		for b.state("target") != wire.Suspect {
			b.answer("first")
			b.until(b.now + 100*time.Millisecond)
		}
		b.gossip("first", claim("target", 0, wire.Suspect, "first"))
		began := b.now
		if at, _ := b.fails("target", "first"); at-began > 4*time.Second != connecting {
			t.Errorf("connecting = %t: the suspicion lasts %v", connecting, at-began)
		}
	}
}

// A transport that never takes a packet again does not keep dead members listed.
func TestSolitudeComesWhileBlocked(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b", "c")
	b.m.SetBlocked(true)
	b.until(299 * time.Second)
	before := b.m.Len()
	if b.until(302 * time.Second); before != 4 || b.m.Len() != 1 {
		t.Errorf("%d live members just before 5 minutes and %d after, want 4 and 1", before, b.m.Len())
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
