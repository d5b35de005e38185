package main

import (
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/reference"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/sim"
)

// A short partition has no effect. After a minute the halves believe each other failed, and
// merge by themselves, or else by one Join.
func TestCutAndHeal(t *testing.T) {
	p := params.LAN()
	c := halving{rules: ours(p), members: 16, length: 500 * ms}
	if m := cutAndHeal(&c, 1); m.healed != 100 || m.alone != 100 || m.joined || !m.agreed || m.wrong != 0 || m.asked != 0 {
		t.Errorf("half a second: %+v", m)
	}
	c.length = time.Minute
	if m := cutAndHeal(&c, 1); m.healed != 0 || m.alone != 100 || m.joined || !m.agreed || m.took > healAim || m.wrong != 0 || m.bytes <= 0 {
		t.Errorf("a minute: %+v", m)
	}
	p.ReconnectInterval = 0
	c.rules = ours(p)
	if m := cutAndHeal(&c, 1); m.alone != 0 || !m.joined || !m.agreed || m.took > time.Minute {
		t.Errorf("a minute, and without ReconnectInterval: %+v", m)
	}
}

// Halves that have forgotten each other merge only through their seeds.
func TestCutAndHealForgotten(t *testing.T) {
	p := params.LAN()
	p.ForgetAfter = time.Minute
	c := halving{rules: ours(p), members: 8, length: 3 * time.Minute}
	if m := cutAndHeal(&c, 1); m.alone != 0 || !m.joined || !m.agreed {
		t.Errorf("without seeds: %+v", m)
	}
	c.seeds = seedsOfAll
	if m := cutAndHeal(&c, 1); m.alone != 100 || m.joined || !m.agreed || m.asked == 0 || m.wrong != 0 {
		t.Errorf("with seeds: %+v", m)
	}
}

// A member that receives nothing is declared failed by its own half, and counted.
func TestWrongVerdictsAreCounted(t *testing.T) {
	c := halving{rules: lifeguard(5, reference.AllParts()), members: 8, length: time.Minute}
	c.setup = func(s *sim.Sim) { s.Net.LossIn = map[string]float64{memberName(1): 1} }
	if m := cutAndHeal(&c, 1); m.wrong == 0 || m.agreed {
		t.Errorf("%+v", m)
	}
}
