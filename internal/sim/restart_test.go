package sim

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// TestRestartWithoutSeeds: the node through which all others joined restarts at once,
// and has nobody to join. The first member that pings it brings it back.
func TestRestartWithoutSeeds(t *testing.T) {
	testenv.Long(t)
	for _, streams := range []bool{true, false} {
		for _, size := range []int{2, 5, 10, 40} {
			for seed := range uint64(testenv.Rounds(3, 10)) {
				s := New(seed)
				s.Net.Streams = streams
				cluster(s, size)
				s.Run(20*time.Second + time.Duration(seed)*170*time.Millisecond)
				n := s.Node("n0")
				s.Crash(n)
				s.Run(s.Now() + time.Duration(seed)*50*time.Millisecond)
				s.Start("n0")
				began := s.Now()
				// Each member pings it once in as many periods as there are others. With
				// round robins, the first ping may come late.
				if !s.RunUntil(began+10*time.Second, func() bool { return Disagreement(s) == "" }) {
					t.Errorf("streams %v, %d members, seed %d: it knows %d after 10 s: %s", streams, size, seed, n.M.Len(), Disagreement(s))
				}
			}
		}
	}
}
