package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

func TestPeers(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.SetFaults(transport.Faults{MinDelay: 5 * time.Millisecond, MaxDelay: 5 * time.Millisecond})
		nodes := n.cluster("a", "b", "c")
		a := nodes[0]
		for _, name := range []string{"a", "nobody", ""} {
			if p, ok := a.Peer(name); ok || p != (swim.Peer{}) {
				t.Errorf("Peer(%q) = %+v, %v", name, p, ok)
			}
		}
		n.pass(time.Minute)
		for _, name := range []string{"b", "c"} {
			p, ok := a.Peer(name)
			if !ok || p.RTT < 10*time.Millisecond || p.RTT > 11*time.Millisecond || p.Jitter > time.Millisecond {
				t.Errorf("Peer(%q) = %+v, %v, want 10 ms", name, p, ok)
			}
		}
		// The way becomes four times as long: that shows within a few
		// minutes.
		n.SetFaults(transport.Faults{MinDelay: 20 * time.Millisecond, MaxDelay: 20 * time.Millisecond})
		n.pass(2 * time.Minute)
		if p, ok := a.Peer("b"); !ok || p.RTT < 38*time.Millisecond || p.RTT > 42*time.Millisecond {
			t.Errorf("Peer = %+v, %v, want 40 ms", p, ok)
		}
		// A member that has failed has no round-trip time, and a closed
		// node keeps the last values.
		_ = nodes[1].Close()
		n.waitState(a, "b", swim.Failed)
		before := a.Peers()
		if len(before) != 2 || before[0].Name != "b" || before[0].RTT != 0 || before[1].RTT == 0 ||
			before[0].Reason == "" || time.Since(before[0].Since) > time.Second || time.Since(before[1].Since) < time.Minute {
			t.Errorf("Peers = %+v", before)
		}
		_ = a.Close()
		if after := a.Peers(); !slices.Equal(after, before) {
			t.Errorf("Peers = %+v after Close, and %+v before", after, before)
		}
	})
}
