package delivery

import (
	"fmt"
	"math"
	"testing"

	"github.com/swim-go/swim/wire"
)

func TestGapsAreMergedByProcess(t *testing.T) {
	q := newHeardQueue()
	old, next := wire.Member{Name: "a", Epoch: 1}, wire.Member{Name: "a", Epoch: 2}
	q.addGap(&heard{from: old, missed: 1})
	q.addGap(&heard{from: next, missed: 2})
	q.addGap(&heard{from: old, missed: 4})
	q.add(&heard{from: next})
	q.addGap(&heard{from: next, missed: 8})
	var got string
	for h := q.take(); h != nil; h = q.take() {
		got += fmt.Sprint(h.from.Epoch, ":", h.missed, " ")
	}
	if want := "1:5 2:2 2:0 2:8 "; got != want {
		t.Errorf("epochs and counts %q, want %q", got, want)
	}
}

// Processes come and go while the Delegate blocks.
func TestGapsAreLimited(t *testing.T) {
	const processes = maxGaps + 100
	q := newHeardQueue()
	for epoch := range uint64(processes) {
		q.addGap(&heard{from: wire.Member{Name: "a", Epoch: epoch}, missed: 1})
	}
	if q.len() != maxGaps {
		t.Errorf("%d gaps wait, want %d", q.len(), maxGaps)
	}
	if !q.add(&heard{from: wire.Member{Name: "b"}}) {
		t.Error("the gaps leave no room for a broadcast")
	}
	missed := 0
	for h := q.take(); h != nil; h = q.take() {
		missed += h.missed
	}
	if missed != processes {
		t.Errorf("%d of %d missed broadcasts are told", missed, processes)
	}
}

// The Machine reports gaps of up to the largest int of 32 bits.
func TestMergedGapsDoNotOverflow(t *testing.T) {
	q := newHeardQueue()
	q.addGap(&heard{missed: math.MaxInt})
	q.addGap(&heard{missed: 1})
	if h := q.take(); h.missed != math.MaxInt {
		t.Errorf("%d missed", h.missed)
	}
}
