package main

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/sim"
)

// Half of a small cluster crashes, or all but the seeds. With restarts and without, all
// agree in time, and no running member is declared failed.
func TestMassCrash(t *testing.T) {
	for _, c := range []massCrash{{12, true}, {21, true}, {12, false}} {
		a := c.run(params.LAN(), 24, 1)
		if !a.agreed || a.took > restartAim || a.zombies+a.ghosts+a.absent > 0 || a.bytes <= 0 {
			t.Errorf("%+v: %+v", c, a)
		}
		if c.again && a.took < 100*ms || !c.again && a.took < time.Second {
			t.Errorf("%+v: all agree %v after the crash, before they can know", c, a.took)
		}
	}
}

// The counts distinguish crashed, restarted and new members.
func TestUndead(t *testing.T) {
	const n = 6
	s := newCluster(ours(params.LAN()), n, 1)
	s.Run(settleTime)
	if zombies, ghosts, absent := undead(s); zombies+ghosts+absent > 0 {
		t.Fatalf("in a whole cluster %d zombies, %d ghosts, %d absent", zombies, ghosts, absent)
	}
	s.Crash(s.Node("m001"))
	s.Crash(s.Node("m002"))
	s.Start("m002")
	zombies, ghosts, absent := undead(s)
	// Four believe the crashed member and the past life live. The new life has an empty
	// table.
	if zombies != 4 || ghosts != 4 || absent != 4+4 {
		t.Errorf("%d zombies, %d ghosts, %d absent", zombies, ghosts, absent)
	}
	if sim.Disagreement(s) == "" {
		t.Error("they agree on a past life")
	}
}
