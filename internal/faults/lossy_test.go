package faults

import (
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// Lost packets look like the failure of many members. A node must not probe all of
// them for long because of that: it would accuse more healthy ones, and double the
// traffic.
func TestLossIsNoOutage(t *testing.T) {
	testenv.Exhaustive(t)
	testenv.Virtual(t, func(t *testing.T) {
		const size, minutes = 30, 2
		net := transport.NewMemoryNetwork(1)
		swimtest.NewCluster(t, size, func(i int, cfg *swim.Config) {
			quiet(i, cfg)
			m, err := net.Listen(cfg.Name)
			if err != nil {
				t.Fatal(err)
			}
			cfg.Transport = struct{ swim.Transport }{m} // without streams, which lose nothing
		})
		net.SetFaults(transport.Faults{Loss: 0.4, MinDelay: 100 * time.Microsecond, MaxDelay: time.Millisecond})
		before := net.Stats().Sent
		time.Sleep(minutes * time.Minute)
		if rate := (net.Stats().Sent - before) / (size * minutes * 60); rate > 85 { // half are roll calls
			t.Errorf("each member sends %d packets per second, want at most 85", rate)
		}
	})
}
