//go:build !race

package envelope_test

import (
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

func TestUnsealedPacketsAllocateNothing(t *testing.T) {
	e := envelope.New("prod", nil)
	plain, packet := make([]byte, 200), make([]byte, 0, 300)
	var err error
	allocs := testing.AllocsPerRun(100, func() {
		if packet, err = e.Seal(packet[:0], plain); err != nil {
			t.Fatal(err)
		}
		if _, err = e.Open(nil, packet); err != nil {
			t.Fatal(err)
		}
	})
	if allocs != 0 {
		t.Errorf("%v allocations", allocs)
	}
}

// A flood of foreign packets must not feed the collector either.
func TestRefusalsAllocateNothing(t *testing.T) {
	e, sealing := envelope.New("prod", nil), envelope.New("prod", xorSealer{7})
	for name, packet := range map[string][]byte{
		"corrupt": append(seal(t, e, "hello"), 0),
		"cluster": seal(t, envelope.New("test", nil), "hello"),
		"sealed":  seal(t, sealing, "hello"),
		"version": make([]byte, 100),
	} {
		allocs := testing.AllocsPerRun(100, func() {
			if _, err := e.Open(nil, packet); err == nil {
				t.Fatal("opened")
			}
		})
		if allocs != 0 {
			t.Errorf("%s: %v allocations", name, allocs)
		}
	}
}
