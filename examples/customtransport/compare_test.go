package main

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customtransport prints the table. Without
// streams, a kill is found by probes alone.
func TestCompare(t *testing.T) {
	if runtime.GOOS == "windows" || testing.Short() {
		t.Skip("needs Unix datagram sockets, and seconds of real time")
	}
	dir, err := os.MkdirTemp("", "swim") // t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	swimtest.Compare(t, 6, map[string]func(int, *swim.Config){
		"unix": func(_ int, cfg *swim.Config) {
			tr, err := listenUnix(filepath.Join(dir, cfg.Name))
			if err != nil {
				t.Fatal(err)
			}
			cfg.Transport = tr
		},
	})
}
