package broadcast_test

import (
	"runtime"
	"testing"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A member can choose any numbers. The memory and the work that a broadcast
// causes must not depend on how far its number is from the others.
func TestSparseNumbersCostNoMore(t *testing.T) {
	const packets, each = 40, 50
	allocated := func(begins bool, next func(i uint64) uint64) uint64 {
		b := newBench(t)
		b.meet("b")
		if begins {
			b.push("b", spoken("b", 1))
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for p := range uint64(packets) {
			var bs []wire.Broadcast
			for i := range uint64(each) {
				bs = append(bs, wire.Broadcast{Origin: "b", Epoch: 1, Seq: next(p*each + i)})
			}
			b.push("b", bs...)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	usual := allocated(true, func(i uint64) uint64 { return 2 + i })
	for name, next := range map[string]func(i uint64) uint64{
		"falling slowly":  func(i uint64) uint64 { return 1<<40 - i },
		"falling":         func(i uint64) uint64 { return 1<<40 - i*8191 },
		"falling in jump": func(i uint64) uint64 { return 1<<60 - i<<40 },
		"rising":          func(i uint64) uint64 { return 2 + i*8191 },
		"rising by half":  func(i uint64) uint64 { return 2 + i*4095 },
		"from both ends":  func(i uint64) uint64 { return 1<<40 + i*(i%2*2)*4000 - i*4000 },
		"anywhere":        func(i uint64) uint64 { return 1 + i*0x9e3779b97f4a7c15%protocol.MaxBroadcastSeq },
	} {
		for _, begins := range []bool{false, true} {
			if got := allocated(begins, next); got > 4*usual {
				t.Errorf("%s, with number 1 %v: %d KB allocated, and %d KB without gaps", name, begins, got>>10, usual>>10)
			}
		}
	}
}
