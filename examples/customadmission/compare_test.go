package main

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customadmission prints the table.
func TestCompare(t *testing.T) {
	swimtest.Compare(t, 16, map[string]func(int, *swim.Config){
		"versions": func(i int, cfg *swim.Config) { cfg.Meta, cfg.Admit = announce(3+i%2), versions(3, 4) },
	})
}
