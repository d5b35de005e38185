package broadcast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
)

// A caller that finds the queue full tries again after the next Tick, so that has to come
// soon, even if nothing else is due.
func TestFullQueueIsLookedAtAgain(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	large := make([]byte, 5000)
	for b.m.Broadcast(b.now, "files", "", large) == broadcast.Queued { // and nobody fetches them
		b.collect()
	}
	for range 20 {
		b.tickByTick(b.now+200*time.Millisecond, func() {})
		if b.m.Broadcast(b.now, "files", "", large) == broadcast.Queued {
			t.Fatal("the queue is not full")
		}
		if b.m.Settled(b.now) {
			t.Fatal("none has fetched them, and the node may leave")
		}
		if wait := b.m.Deadline() - b.now; wait > 200*time.Millisecond {
			t.Fatalf("at %v the next Tick is due in %v", b.now, wait)
		}
	}
}
