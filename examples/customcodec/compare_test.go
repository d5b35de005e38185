package main

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/swimtest"
)

// go test -v -run Compare ./examples/customcodec prints the table.
func TestCompare(t *testing.T) {
	swimtest.Compare(t, 32, map[string]func(int, *swim.Config){
		"json": func(_ int, cfg *swim.Config) { cfg.Codec = jsonCodec{} },
	})
}
