package main

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customdisseminator prints the table.
func TestCompare(t *testing.T) {
	swimtest.Compare(t, 16, map[string]func(int, *swim.Config){
		"fifo": func(_ int, cfg *swim.Config) { cfg.Disseminator = new(fifo) },
	})
}
