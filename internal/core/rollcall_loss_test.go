package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
)

// Among thousands of calls, one is lost by chance. If that made all members
// call the roll, each round would cause the next one.
func TestLossCausesNoChainOfRollCalls(t *testing.T) {
	const size, seconds = 64, 60
	s := settled(1, size)
	s.Net.Loss = 0.2
	packets := 0
	s.OnPacket = func(*sim.Node, *step.Packet) { packets++ }
	s.Run(s.Now() + seconds*time.Second)
	rate := packets / size / seconds
	if t.Log(rate); rate > 60 {
		t.Errorf("each node sends %d packets a second", rate)
	}
}
