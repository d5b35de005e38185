package partition_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Members that leave during a sweep say nothing about those that stay.
func TestDepartedSampleIsNoCut(t *testing.T) {
	b := coretest.New(t)
	var names []string
	for i := range 600 {
		names = append(names, fmt.Sprint("m", i))
	}
	b.Meet(names...)
	gone, stay := names[:500], names[500:]
	run := func(d time.Duration) {
		for end := b.Now + d; b.Now < end; {
			for _, p := range coretest.Of(protocol.Ping, coretest.Plain(b.Until(min(b.M.Deadline(), end)))) {
				if slices.Contains(stay, p.Msg.Target) {
					b.Ack(p)
				}
			}
		}
	}
	b.Receive(stay[0], wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Payload: []byte{1}})
	run(200 * time.Millisecond)
	for _, name := range gone {
		b.Gossip(stay[0], coretest.Update(name, 1, wire.Left, ""))
	}
	run(30 * time.Second)
	suspects := 0
	for m := range b.M.Members() {
		if m.State == wire.Suspect {
			suspects++
		}
	}
	if suspects > 0 {
		t.Errorf("%d members that answer each ping are suspect after 30 s", suspects)
	}
}
