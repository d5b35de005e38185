package main

import (
	"errors"
	"math/bits"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/reference"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
)

func TestEachKeepsOrder(t *testing.T) {
	var list, want []int
	for i := range 100 {
		list, want = append(list, i), append(want, i*i)
	}
	if got := progress.Each(nil, list, func(i int) int { return i * i }); !slices.Equal(got, want) {
		t.Errorf("%v", got)
	}
}

// Failed runs are counted, and each seed runs once.
func TestJudge(t *testing.T) {
	seen := make([]bool, 20)
	transitions, violations := judge(nil, 5, 10, func(seed uint64) (int, error) {
		if seen[seed] {
			t.Errorf("seed %d is run twice", seed)
		}
		seen[seed] = true
		if seed == 7 || seed == 14 {
			return 1, errors.New("a failure made by the test")
		}
		return 2, nil
	})
	if transitions != 18 || violations != 2 || !seen[5] || !seen[14] || seen[4] || seen[15] {
		t.Errorf("%d transitions, %d violations, of seeds %v", transitions, violations, seen)
	}
	if transitions, violations := judge(nil, 1, 2, sim.Chaos); violations > 0 || transitions < 100 {
		t.Errorf("in two real ones %d transitions, %d violations", transitions, violations)
	}
}

// A member that is released for too short a time does not receive the refutations in its
// inbox. That causes false positives.
func TestReceiveCostMakesFalsePositives(t *testing.T) {
	p := lifeguard(5, reference.Lifeguard{Confirmations: 3, Beta: 6})
	run := func(v variant) outcome {
		a := anomalies{rules: p, members: 64, stalled: 8, stall: 16384 * ms, normal: 4 * ms, variant: v, seed: 7}
		return a.run()
	}
	free, costly := run(variant{}), run(variant{receive: 200 * time.Microsecond})
	if free.falsePositives > 5 || costly.falsePositives < 20 {
		t.Errorf("%d false positives, and %d where a message costs 200 µs", free.falsePositives, costly.falsePositives)
	}
}

// In rotation all members stall in turn, and their failures are not false positives.
func TestRotation(t *testing.T) {
	run := func(v variant) outcome {
		a := anomalies{rules: ours(params.LAN()), members: 32, stalled: 4, stall: 16384 * ms, normal: 1024 * ms, variant: v, seed: 7}
		return a.run()
	}
	fixed, rotating := run(variant{}), run(variant{rotate: true})
	if len(fixed.first) != 4 || len(rotating.first) < 20 || rotating.falsePositives > 0 {
		t.Errorf("%d stalled members detected, %d in rotation with %d false positives",
			len(fixed.first), len(rotating.first), rotating.falsePositives)
	}
	if got := (&variant{receive: 200 * time.Microsecond, rotate: true}).suffix(); got != ", recv=200µs, rotating" {
		t.Errorf("the suffix is %q", got)
	}
}

// In one sync interval each member starts one comparison.
func TestSyncInterval(t *testing.T) {
	for n, want := range map[int]time.Duration{20: 30 * time.Second, 128: 90 * time.Second, 1000: 180 * time.Second, 10000: 300 * time.Second} {
		if got := syncInterval(n); got != want {
			t.Errorf("%d members sync every %v, want %v", n, got, want)
		}
	}
	const n = 100
	s := newCluster(ours(params.LAN()), n, 1)
	s.Run(firstSyncs)
	before := total(s).ByKind[protocol.Compare]
	s.Run(s.Now() + syncInterval(n))
	if got := total(s).ByKind[protocol.Compare] - before; got != n {
		t.Errorf("%d syncs of %d members (of 2^%d) in %v", got, n, bits.Len(n-1), syncInterval(n))
	}
}

func TestMachineFigures(t *testing.T) {
	before := gauge.CPU()
	sum := 0
	for i := range 100_000_000 {
		sum += i
	}
	if used := gauge.CPU() - before; used <= 0 || used > time.Minute || sum == 0 {
		t.Errorf("a hundred million additions take %v", used)
	}
	if peak := gauge.PeakBytes(); peak < 1<<20 || peak > 1<<40 {
		t.Errorf("the peak is %v bytes", peak)
	}
}
