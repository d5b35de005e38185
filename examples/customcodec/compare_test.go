package main

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customcodec prints the table.
func TestCompare(t *testing.T) {
	variant := func(_ int, cfg *swim.Config) { cfg.Codec = jsonCodec{} }
	if testing.Verbose() {
		swimtest.Compare(t, 32, map[string]func(int, *swim.Config){"json": variant})
	}
	synctest.Test(t, func(t *testing.T) {
		r := swimtest.NewCluster(t, 8, variant).Measure()
		if max(r.Spread, r.Kill) > 500*time.Millisecond || r.Vanish > 10*time.Second {
			t.Errorf("news is too slow: %+v", r)
		}
		if r.IdleBytes > 500 || r.ChangeBytes > 5000 {
			t.Errorf("members send too much: %+v", r)
		}
	})
}
