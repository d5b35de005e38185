package node

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

func TestPausesCountForAMinute(t *testing.T) {
	var p pauses
	want := func(now time.Duration, share float64) {
		t.Helper()
		if got := p.share(now); got != share {
			t.Errorf("at %v the share is %v, want %v", now, got, share)
		}
	}
	want(0, 0)
	p.add(15*time.Second, 6*time.Second)
	p.add(45*time.Second, 9*time.Second)
	want(75*time.Second, 0.25)
	p.add(85*time.Second, 3*time.Second) // in the place of the first
	want(85*time.Second, 0.2)
	want(time.Hour, 0)
	p.add(2*time.Hour, time.Hour)
	want(2*time.Hour, 1)
}

// In a suspend, only the wall clock advances.
func TestSuspendIsAStall(t *testing.T) {
	for step, want := range map[time.Duration]time.Duration{time.Hour: time.Hour, 100 * time.Millisecond: 0, -time.Hour: 0} {
		testenv.Virtual(t, func(t *testing.T) {
			net := transport.NewMemoryNetwork(1)
			net.SetFaults(transport.Faults{MinDelay: time.Millisecond})
			a, b := startNode(t, "a", listen(t, net, "a")), startNode(t, "b", listen(t, net, "b"))
			if err := a.Join(t.Context(), "b"); err != nil {
				t.Fatal(err)
			}
			a.look(func() { a.clock.lead -= step })
			time.Sleep(time.Minute)
			if got := time.Duration(a.Counters.Stalled.Load()); got != want || a.directory.Live() != 2 || b.directory.Live() != 2 {
				t.Errorf("after a step of %v: stalled for %v, a sees %v, b sees %v", step, got, a.Members(), b.Members())
			}
		})
	}
}
