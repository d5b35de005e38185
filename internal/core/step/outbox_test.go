package step

import "testing"

func TestOutboxKeepsOnlyShortPayloads(t *testing.T) {
	for size, want := range map[int]bool{keepPayload: true, keepPayload + 1: false} {
		var o Outbox
		o.NewPayload(size)
		o.Reset()
		if kept := cap(o.payload) > 0; kept != want {
			t.Errorf("the memory for %d bytes is kept: %t", size, kept)
		}
	}
}
