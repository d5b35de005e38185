//go:build !race

package security

import (
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// With the race detector, pools drop their content, so the counts below would
// be wrong.

func TestSealedPacketsAllocateNothing(t *testing.T) {
	for _, s := range sealers {
		for _, size := range []int{0, 200, 1400, 10_000} {
			from, to := envelope.New("prod", s.make(ringOf(t))), envelope.New("prod", s.make(ringOf(t)))
			plain, packet, opened := make([]byte, size), make([]byte, 0, size+100), make([]byte, 0, size)
			var err error
			allocs := testing.AllocsPerRun(100, func() {
				if packet, err = from.Seal(packet[:0], plain); err != nil {
					t.Fatal(err)
				}
				if opened, err = to.Open(opened[:0], packet); err != nil || len(opened) != size {
					t.Fatal(err)
				}
			})
			if allocs != 0 {
				t.Errorf("%s, %d bytes: %v allocations", s.name, size, allocs)
			}
		}
	}
}

// Only a session of AES-GCM that is not active allocates, because its key is
// derived before the message is authenticated. The number of allocations does
// not depend on the size of the message.
func TestForgeriesAllocateNothing(t *testing.T) {
	for _, s := range sealers {
		for _, f := range forgeries(t, s.make) {
			room := make([]byte, 0, 300)
			allocs := testing.AllocsPerRun(100, func() {
				if _, err := f.to.Open(room, f.packet); err == nil {
					t.Fatal("opened")
				}
			})
			most := 0.0
			if s.name == "AESGCM" && f.name == "unknown session" {
				most = 20
			}
			if allocs > most {
				t.Errorf("%s, %s: %v allocations", s.name, f.name, allocs)
			}
		}
	}
}
