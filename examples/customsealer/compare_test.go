package main

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customsealer prints the table.
func TestCompare(t *testing.T) {
	key := newKey() // the same on all nodes
	swimtest.Compare(t, 16, map[string]func(int, *swim.Config){
		"fips": func(_ int, cfg *swim.Config) { cfg.Sealer = &fipsSealer{Keys: [][]byte{key}} },
	})
}
