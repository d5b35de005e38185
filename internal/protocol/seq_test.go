package protocol

import (
	"math"
	"testing"
)

func TestSeqRangesDoNotOverlap(t *testing.T) {
	last := uint32(FirstWatchSeq - 1) // of package core
	for i, seq := range []func(uint32) uint32{WatchSeq, PathSeq, SizedSeq} {
		low, high := seq(0), seq(0)
		for shift := range 33 {
			edge := uint32(uint64(1) << shift)
			low, high = min(low, seq(edge-1), seq(edge)), max(high, seq(edge-1), seq(edge))
		}
		if low != last+1 || high <= low {
			t.Errorf("range %d is %#x to %#x, and the range before it ends at %#x", i, low, high, last)
		}
		last = high
	}
	if last != math.MaxUint32 {
		t.Errorf("the last range ends at %#x", last)
	}
}
