package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The timing changes while b is suspect. No suspicion ends earlier for that, and
// the longer time applies at once, also after the last call, which is repeated.
func TestTimingChangesDuringASuspicion(t *testing.T) {
	fast := core.LAN().FailureTiming
	slow := core.FailureTiming{LeastSuspicion: 4 * time.Second, SuspicionMaxMult: 6, Confirmations: 2}
	// fails returns when b fails if the timing changes after a while, and when
	// the last packet to b was sent.
	fails := func(before, after core.FailureTiming, change time.Duration) (failed, called time.Duration) {
		b := suspectingWith(t, noProbes, func(c *core.Config) { c.FailureTiming = before })
		b.gossip("d", claim("b", 3, wire.Suspect, "d"))
		b.among("e", change)
		b.want("b", wire.Suspect, 3)
		b.m.SetFailureTiming(after)
		failed, all := b.fails("b", "e")
		for _, p := range all {
			if p.Msg.Kind == protocol.Gossip && p.To == addr("b") {
				called = p.at
			}
		}
		return failed, called
	}
	quick, _ := fails(fast, fast, 0)
	late, _ := fails(slow, slow, 0)
	if quick > 3*time.Second || late < 4*time.Second {
		t.Fatalf("without a change it takes %v and %v", quick, late)
	}
	for _, change := range []time.Duration{0, time.Second, quick - 400*time.Millisecond, quick - time.Millisecond} {
		at, called := fails(fast, slow, change)
		if at < late-time.Second || at-called > time.Second {
			t.Errorf("slower after %v: b fails after %v, and the last call was after %v", change, at, called)
		}
		if at, _ := fails(slow, fast, change); at != late {
			t.Errorf("faster after %v: b fails after %v, want %v as without the change", change, at, late)
		}
	}
}
