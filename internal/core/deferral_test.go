package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Each test runs one schedule with and without the reason for a veto, so it
// also fails if something else holds the verdict back.

// connectingTo makes packets to a member wait for a connection, if on is set.
func connectingTo(name string, on bool) func(*core.Config) {
	return func(c *core.Config) {
		c.Connecting = func(to string) bool { return on && to == coretest.Addr(name) }
	}
}

// relayConfirms makes this node the relay for a suspect that does not respond,
// and reports whether it becomes an accuser.
func relayConfirms(b *coretest.Bench) bool {
	b.T.Helper()
	b.Meet("asker", "other", "target")
	b.Gossip("asker", coretest.Update("target", 0, wire.Suspect, "asker"))
	b.Receive("asker", wire.Message{Kind: protocol.PingReq, Seq: 7, Target: "target"})
	// After the nack, and before a probe of this node can fail.
	packets := coretest.Plain(b.Until(900 * time.Millisecond))
	if len(coretest.Of(protocol.Nack, packets)) != 1 {
		b.T.Fatalf("want one nack in %v", coretest.Describe(packets))
	}
	return slices.ContainsFunc(coretest.About("target", packets), func(u wire.Update) bool { return u.From == "self" })
}

// The target cannot respond to a ping that still waits for its connection.
func TestRelayDoesNotConfirmWhileConnecting(t *testing.T) {
	for _, connecting := range []bool{false, true} {
		if got := relayConfirms(coretest.New(t, connectingTo("target", connecting))); got == connecting {
			t.Errorf("connecting = %t: the relay confirms = %t", connecting, got)
		}
	}
}

// A suspect cannot refute while packets to it wait for a connection that its host
// has accepted. That counts as a pause.
func TestVerdictWaitsWhileConnecting(t *testing.T) {
	for _, connecting := range []bool{false, true} {
		b := coretest.New(t, connectingTo("target", connecting))
		b.Meet("target", "first", "second")
		for b.State("target") != wire.Suspect {
			b.Answer("first")
			b.Until(b.Now + 100*time.Millisecond)
		}
		b.Gossip("first", coretest.Update("target", 0, wire.Suspect, "first"))
		began := b.Now
		if at, _ := b.Fails("target", "first"); at-began > 4*time.Second != connecting {
			t.Errorf("connecting = %t: the suspicion lasts %v", connecting, at-began)
		}
	}
}

// A transport that never takes a packet again does not keep dead members listed.
func TestIsolationComesWhileBlocked(t *testing.T) {
	b := coretest.New(t)
	b.Meet("a", "b", "c")
	b.M.SetBlocked(true)
	b.Until(299 * time.Second)
	before := b.M.Len()
	if b.Until(302 * time.Second); before != 4 || b.M.Len() != 1 {
		t.Errorf("%d live members just before 5 minutes and %d after, want 4 and 1", before, b.M.Len())
	}
}

// No member responds to a node that cannot send, so that time does not count
// towards the 30 periods after which it is alone.
func TestIsolationLeavesOutTimeWithoutSending(t *testing.T) {
	for _, blocked := range []time.Duration{0, 20 * time.Second} {
		b := coretest.New(t)
		b.Meet("a", "b", "c")
		b.M.SetBlocked(true)
		b.Until(blocked)
		b.M.SetBlocked(false)
		b.Until(blocked + 28*time.Second)
		if n := b.M.Len(); n != 4 {
			t.Errorf("blocked for %v: %d live members at %v, want 4", blocked, n, b.Now)
		}
		b.Until(blocked + 33*time.Second)
		if n := b.M.Len(); n != 1 {
			t.Errorf("blocked for %v: %d live members at %v, want 1", blocked, n, b.Now)
		}
	}
}
