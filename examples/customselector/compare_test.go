package main

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/tags"
)

// go test -v -run Compare ./examples/customselector prints the table.
func TestCompare(t *testing.T) {
	variant := func(i int, cfg *swim.Config) {
		zone := string("ab"[i%2])
		cfg.Meta, cfg.Selector = tags.Set("", "zone", zone), newZoned(zone)
	}
	if testing.Verbose() {
		swimtest.Compare(t, 16, map[string]func(int, *swim.Config){"two zones": variant})
	}
	synctest.Test(t, func(t *testing.T) {
		r := swimtest.NewCluster(t, 8, variant).Measure()
		if max(r.Spread, r.Kill) > 500*time.Millisecond || r.Vanish > 10*time.Second {
			t.Errorf("news is too slow: %+v", r)
		}
		if r.IdleBytes > 110 || r.ChangeBytes > 1200 {
			t.Errorf("members send too much: %+v", r)
		}
	})
}
