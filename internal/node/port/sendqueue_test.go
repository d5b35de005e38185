package port

import (
	"context"
	"testing"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/wire"
)

// While a stream hangs, calls with short deadlines leave nothing behind but what
// was written already.
func TestQueueForgetsEndedCalls(t *testing.T) {
	s := newSendQueues(1)
	var q *sendQueue
	for seq := range uint32(10_000) {
		call, end := context.WithCancel(t.Context())
		if started := s.add(call, "b", &wire.Message{Seq: seq}); started != nil {
			q = started
		}
		s.add(call, "b", &wire.Message{Seq: seq}) // once more, which changes nothing
		s.next(q, new(wire.Message), false, false)
		end()
	}
	if q.written != params.MaxUnconfirmed || len(q.messages) != params.MaxUnconfirmed+1 {
		t.Errorf("%d messages are queued, %d of them written", len(q.messages), q.written)
	}
}
