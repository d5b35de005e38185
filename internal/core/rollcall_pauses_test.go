package core_test

import (
	"testing"
	"time"
)

// The clock of the Machine stands in each pause, so short ones add up.
func TestMajorityEndsAmongShortPauses(t *testing.T) {
	const size, side, ms = 5, 2, time.Millisecond
	for _, cycle := range [][2]time.Duration{{1000 * ms, 100 * ms}, {1500 * ms, 500 * ms}, {1900 * ms, 100 * ms}, {1900 * ms, 10 * ms}} {
		var last time.Duration
		for seed := range uint64(8) {
			s := settled(seed, size)
			s.Net.Partition([]string{"n0", "n1"})
			few := s.Nodes()[:side]
			for began := s.Now(); s.Now() < began+40*time.Second; {
				for _, n := range few {
					s.Freeze(n)
				}
				s.Run(s.Now() + cycle[0])
				for _, n := range few {
					s.Release(n)
				}
				if s.Run(s.Now() + cycle[1]); hasMajority(few[0], size) {
					last = max(last, s.Now()-began)
				}
			}
		}
		if t.Log(cycle, last); last > 10*time.Second {
			t.Errorf("paused for %v and running for %v: the majority lasted %v", cycle[0], cycle[1], last)
		}
	}
}
