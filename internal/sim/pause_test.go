package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// pauseCluster returns a settled cluster, and the number of failures that its
// nodes report.
func pauseCluster(size int, params params.Params, oneWay bool) (s *Sim, failures *int) {
	s, failures = New(uint64(size)), new(int)
	s.Params = params
	s.Configure = func(_ *Node, cfg *core.Config) { cfg.OneWay = oneWay }
	for i := range size {
		if n := s.Start(fmt.Sprint("n", i)); i > 0 {
			s.Join(n, "n0")
		}
	}
	s.Run(10 * time.Second)
	s.OnEvent = func(_ *Node, e *step.Event) {
		if e.Kind == step.Changed && e.After.State == wire.Failed {
			*failures++
		}
	}
	return s, failures
}

// Unlike a MemoryNetwork, the simulator also loses the packets that open a
// stream. Where packets use connections, probes open no streams, so there are
// fewer tries.
func TestPausesUnderLoss(t *testing.T) {
	pauses := testenv.Rounds(50, 500)
	for name, params := range map[string]params.Params{"LAN": params.LAN(), "fast": params.Fast()} {
		for oneWay, allowed := range map[bool]int{false: pauses / 500, true: pauses / 25} {
			for _, size := range []int{2, 3, 8} {
				s, failures := pauseCluster(size, params, oneWay)
				s.Net.Loss = 0.05
				failed := 0
				for range pauses {
					n := s.nodes[s.rng.IntN(size)]
					s.Freeze(n)
					s.Run(s.now + params.PauseGrace)
					s.Release(n)
					if s.Run(s.now + 5*params.ProbeInterval + s.between(0, params.ProbeInterval)); *failures > 0 {
						s.Run(s.now + 2*time.Minute)
						failed, *failures = failed+1, 0
					}
				}
				if failed > allowed {
					t.Errorf("%s, %d nodes, one way %v: %d of %d pauses failed a member", name, size, oneWay, failed, pauses)
				}
			}
		}
	}
}

// Only a host that keeps streams open earns the grace.
func TestGraceNeedsOpenStreams(t *testing.T) {
	for name, c := range map[string]struct {
		stop  func(*Sim, *Node)
		grace bool
	}{
		"frozen":         {(*Sim).Freeze, true},
		"blocked":        {(*Sim).Block, true},
		"crashed":        {(*Sim).Crash, false},
		"vanished":       {(*Sim).Vanish, false},
		"machine paused": {func(s *Sim, n *Node) { s.SocketBytes = 0; s.Freeze(n) }, false},
		"frozen, killed": {func(s *Sim, n *Node) { s.Freeze(n); s.At(s.now+time.Second, func() { s.Crash(n) }) }, false},
	} {
		s, _ := pauseCluster(8, params.Fast(), false)
		began := s.now
		c.stop(s, s.nodes[1])
		s.RunUntil(began+time.Minute, func() bool { return s.nodes[0].M.Len() < 8 })
		if took := s.now - began; took > s.Params.PauseGrace != c.grace || took > 7*time.Second {
			t.Errorf("%s: failed after %v", name, took)
		}
	}
}
