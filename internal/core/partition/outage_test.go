package partition_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// The grace is longer than all other waits, and begins in any phase of two
// periods. The simulator has no watches, so a crash only refuses connections, as
// a firewall may.
func TestOutageGrace(t *testing.T) {
	const grace = 35140 * time.Millisecond
	for _, size := range []int{2, 3, 5} {
		for phase := range 12 {
			s := sim.New(1)
			s.Params.OutageGrace = grace
			s.Net.Streams = phase%3 != 0
			coretest.ClusterOf(t, s, size)
			var failures []time.Duration
			s.OnEvent = func(_ *sim.Node, e *step.Event) {
				if e.Kind == step.Changed && e.After.State == wire.Failed {
					failures = append(failures, s.Now())
				}
			}
			s.Run(s.Now() + 5*time.Second + time.Duration(phase)*170*time.Millisecond)
			s.Net.Partition([]string{"n0"})
			s.Run(s.Now() + grace - time.Millisecond)
			s.Net.Heal()
			s.Run(s.Now() + 20*time.Second)
			if len(failures) > 0 {
				t.Fatalf("%d members, phase %d: the outage caused failures at %v", size, phase, failures)
			}

			if phase%2 == 0 {
				s.Vanish(s.Node("n1"))
			} else {
				s.Crash(s.Node("n1"))
			}
			end := s.Now() + grace
			s.Run(end + 2*time.Second)
			if len(failures) != size-1 || failures[0] < end {
				t.Errorf("%d members, phase %d: failures at %v, want %d within 2s after %v", size, phase, failures, size-1, end)
			}
		}
	}
}

// Over connections, probes use no streams, and their packets may wait for a
// retransmission long after the outage.
func TestLoneNodeTriesStreamsAfterTheGrace(t *testing.T) {
	const grace = 40 * time.Second
	b := coretest.New(t, func(c *core.Config) { c.OneWay, c.OutageGrace = true, grace })
	for i := range 16 {
		b.Meet(fmt.Sprint("n", i))
	}
	b.Until(b.Now + grace)
	pinged := make(map[string]bool)
	for _, p := range coretest.Plain(b.Until(b.Now + 2*time.Second)) {
		if p.Stream && p.Msg.Kind == protocol.Ping {
			pinged[p.Msg.Target] = true
		}
	}
	if len(pinged) != 16 {
		t.Errorf("%d members got a ping over a stream, want 16", len(pinged))
	}
}
