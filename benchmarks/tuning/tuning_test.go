package main

import (
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core/params"
)

var small = setting{params: params.LAN(), n: 16}

// The values of each knob are different, include the default, and change no
// other field.
func TestKnobs(t *testing.T) {
	for _, k := range knobs() {
		seen, standard := make(map[params.Params]bool), false
		for _, v := range k.values {
			p := params.LAN()
			v.set(&p)
			if seen[p] {
				t.Errorf("%s=%s is there twice", k.field, v.name)
			}
			seen[p] = true
			standard = standard || p == params.LAN()
		}
		if !standard || len(k.values) < 2 {
			t.Errorf("%s lacks the default or has no other", k.field)
		}
	}
}

func TestQuietLoad(t *testing.T) {
	l := small.measureLoad(1)
	if l.packets < 1.9 || l.packets > 2.5 || l.bytes < 50 || l.bytes > 150 {
		t.Errorf("%+v, want a ping and an ack a second and little more", l)
	}
}

func TestCrashesAreFound(t *testing.T) {
	d := small.measureCrashes(1, 2)
	if len(d.first) != 2 || len(d.full) != 2 || d.unknown+d.wrong != 0 {
		t.Fatalf("%+v", d)
	}
	for i := range d.first {
		if d.first[i] < time.Second || d.full[i] < d.first[i] || d.full[i] > 20*time.Second {
			t.Errorf("%v, then %v", d.first[i], d.full[i])
		}
	}
	if none := small.measureCrashes(1, 1); len(none.full) != 1 {
		t.Errorf("%+v, want one crash", none)
	}
}

// Gossip that sends each claim too few times misses members, and comparisons of
// tables reach them later.
func TestWhoIsMissedByGossip(t *testing.T) {
	c := small
	c.params.RetransmitMult, c.params.GossipFanout = 1, 1
	if r := c.measureGossip(1, 20); r.missed == 0 || r.members < r.missed {
		t.Errorf("%+v, want some missed", r)
	}
	if r := c.measureNews(1, 20); r.missed != 0 || len(r.took) != 20 || r.sent.packets <= 0 {
		t.Errorf("%+v, want none missed", r)
	}
	c.params.RetransmitMult = 8
	if r := c.measureGossip(1, 20); r.missed != 0 || len(r.took) != 20 {
		t.Errorf("%+v, want none missed", r)
	}
}

// False verdicts are counted.
func TestFalseVerdictsAreSeen(t *testing.T) {
	c := small
	c.params.SuspicionMaxMult, c.params.Confirmations, c.params.GossipInterval = 1, 0, 10*ms
	if v := c.measureLoss(1, 0.6, time.Minute); v.all == 0 || len(v.members) == 0 || v.all < len(v.members) {
		t.Errorf("%+v at 60 %% loss", v)
	}
	if v := small.measureLoss(1, 0, time.Minute); v.all != 0 {
		t.Errorf("%+v without loss", v)
	}
	r := stallRun{&c, 4, 8192 * ms, 4 * ms, 1}
	if g := r.run(); g.proper < 16*stallTime || g.load.packets < 16*100 {
		t.Errorf("%+v", g)
	}
}

func TestReturnDelay(t *testing.T) {
	at, off := small, small
	off.params.ReturnDelay = 0
	if on, without := at.measureFlapping(1, 4*time.Minute), off.measureFlapping(1, 4*time.Minute); on.failures >= without.failures || without.failures < 4 {
		t.Errorf("%+v, and without %+v", on, without)
	}
	if m := small.measureMerger(1, 30*time.Second); m.took <= 0 || m.took > time.Minute || m.retries <= 0 {
		t.Errorf("%+v", m)
	}
}

func TestZonesAreThinned(t *testing.T) {
	plain, thin := zonedSetting(32, 0), zonedSetting(32, 16)
	if all, some := plain.measureZones(1, 20*time.Second), thin.measureZones(1, 20*time.Second); all.gossip < 0.7 || some.gossip > 0.8*all.gossip {
		t.Errorf("%+v, and thinned %+v", all, some)
	}
}

func TestQuickIsSmall(t *testing.T) {
	b := &bench{Options: &report.Options{Quick: true, Seed: 1}}
	if n := len(quickStalls(b).runs(b, &small)); n != 1 {
		t.Errorf("%d runs", n)
	}
}
