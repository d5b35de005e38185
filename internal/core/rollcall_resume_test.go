package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The clock stops at the timer that was due, which may be that of a roll call.
func TestCallsAfterPauseHaveTheirTime(t *testing.T) {
	b := newBench(t)
	names := []string{"a", "b", "c", "d"}
	b.meet(names...)
	b.receive("a", wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Payload: []byte{1}})
	for end := 499 * time.Millisecond; b.now < end; {
		for _, p := range of(protocol.Ping, plain(b.until(min(b.m.Deadline(), end)))) {
			b.ack(p)
		}
	}
	b.now = 500 * time.Millisecond
	b.m.Resumed(b.now, 4*time.Second)
	b.until(b.now + 10*time.Millisecond)
	for _, name := range names {
		if m, _ := b.m.Member(name); m.State != wire.Alive {
			t.Errorf("%s is %v, 10 ms after its first ping", name, m.State)
		}
	}
}
