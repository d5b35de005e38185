package main

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customtransport prints the table. Without
// streams, a kill is found by probes alone.
func TestCompare(t *testing.T) {
	testenv.Slow(t)
	if runtime.GOOS == "windows" {
		t.Skip("needs Unix datagram sockets")
	}
	dir, err := os.MkdirTemp("", "swim") // t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	variant := func(_ int, cfg *swim.Config) {
		tr, err := listenUnix(filepath.Join(dir, cfg.Name))
		if err != nil {
			t.Fatal(err)
		}
		cfg.Transport = tr
	}
	if testing.Verbose() {
		swimtest.Compare(t, 6, map[string]func(int, *swim.Config){"unix": variant})
	}
	// Sockets need real time, in which a tighter limit would test the machine.
	if r := swimtest.NewCluster(t, 6, variant).Measure(); max(r.Spread, r.Kill) == swimtest.Never {
		t.Errorf("news does not reach all members: %+v", r)
	}
}
