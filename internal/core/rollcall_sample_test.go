package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Members that leave during a roll call say nothing about those that stay.
func TestDepartedSampleIsNoCut(t *testing.T) {
	b := newBench(t)
	var names []string
	for i := range 600 {
		names = append(names, fmt.Sprint("m", i))
	}
	b.meet(names...)
	gone, stay := names[:500], names[500:]
	run := func(d time.Duration) {
		for end := b.now + d; b.now < end; {
			for _, p := range of(protocol.Ping, plain(b.until(min(b.m.Deadline(), end)))) {
				if slices.Contains(stay, p.Msg.Target) {
					b.ack(p)
				}
			}
		}
	}
	b.receive(stay[0], wire.Message{Kind: protocol.Ping, Seq: 1, Target: "self", Payload: []byte{1}})
	run(200 * time.Millisecond)
	for _, name := range gone {
		b.gossip(stay[0], claim(name, 1, wire.Left, ""))
	}
	run(30 * time.Second)
	suspects := 0
	for m := range b.m.Members() {
		if m.State == wire.Suspect {
			suspects++
		}
	}
	if suspects > 0 {
		t.Errorf("%d members that answer each ping are suspect after 30 s", suspects)
	}
}
