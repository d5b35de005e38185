package main

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customsealer prints the table.
func TestCompare(t *testing.T) {
	key := newKey() // the same on all nodes
	variant := func(_ int, cfg *swim.Config) { cfg.Sealer = &fipsSealer{Keys: [][]byte{key}} }
	if testing.Verbose() {
		swimtest.Compare(t, 16, map[string]func(int, *swim.Config){"fips": variant})
	}
	synctest.Test(t, func(t *testing.T) {
		r := swimtest.NewCluster(t, 8, variant).Measure()
		if max(r.Spread, r.Kill) > 500*time.Millisecond || r.Vanish > 10*time.Second {
			t.Errorf("news is too slow: %+v", r)
		}
		if r.IdleBytes > 210 || r.ChangeBytes > 1600 {
			t.Errorf("members send too much: %+v", r)
		}
	})
}
