package bootstrap_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
)

func TestSeedSchedule(t *testing.T) {
	const find, look, stop = bootstrap.FindCluster, bootstrap.LookAround, bootstrap.NoMoreRounds
	const alone, cutOff, connected = bootstrap.Alone, bootstrap.CutOff, bootstrap.Connected
	type round struct {
		before bootstrap.Situation
		work   bootstrap.SeedRound
		failed bool
		after  bootstrap.Situation
		pause  time.Duration // in seconds
	}
	for name, test := range map[string]struct {
		interval time.Duration
		rounds   []round
	}{
		"alone, then accepted, then alone": {4 * time.Second, []round{
			{alone, find, true, alone, 1},
			{alone, find, true, alone, 2},
			{alone, find, true, alone, 4},
			{alone, find, true, alone, 4},
			{alone, find, false, connected, 4},
			{connected, look, false, alone, 1},
		}},
		"joined by others before a seed runs": {4 * time.Second, []round{
			{connected, find, true, connected, 1},
			{connected, find, true, connected, 2},
			{connected, find, true, connected, 4},
			{connected, look, false, connected, 4},
		}},
		"one more search after an isolation": {4 * time.Second, []round{
			{cutOff, find, false, cutOff, 1},
			{connected, find, false, connected, 4},
			{connected, look, false, connected, 4},
			{before: bootstrap.Gone, work: stop},
		}},
		"turned off in Params":   {0, []round{{alone, find, true, alone, 1}, {before: connected, work: stop}}},
		"until the first member": {-1, []round{{alone, find, true, alone, 1}, {before: connected, work: stop}}},
	} {
		s, rng := bootstrap.NewSeedSchedule(test.interval), rand.New(rand.NewPCG(1, 1))
		for i, r := range test.rounds {
			if work := s.Begin(r.before); work != r.work {
				t.Fatalf("%s: round %d has work %d, want %d", name, i, work, r.work)
			}
			if want := r.pause * time.Second; r.work != stop {
				if pause := s.End(r.after, r.failed, rng); (pause - want).Abs() > want/4 {
					t.Fatalf("%s: a pause of %v after round %d, want about %v", name, pause, i, want)
				}
			}
		}
	}
}

func TestEachStepContactsTwiceAsManySeeds(t *testing.T) {
	for i, steps := range map[int]time.Duration{0: 0, 2: 0, 3: 1, 5: 1, 6: 2, 11: 2, 12: 3} {
		if got := bootstrap.SeedDelay(i); got != steps*100*time.Millisecond {
			t.Errorf("seed %d is contacted after %v, want %d steps", i, got, steps)
		}
	}
}
