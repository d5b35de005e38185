package main

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/tags"
)

// go test -v -run Compare ./examples/customselector prints the table.
func TestCompare(t *testing.T) {
	swimtest.Compare(t, 16, map[string]func(int, *swim.Config){
		"two zones": func(i int, cfg *swim.Config) {
			zone := string("ab"[i%2])
			cfg.Meta, cfg.Selector = tags.Set("", "zone", zone), newZoned(zone)
		},
	})
}
