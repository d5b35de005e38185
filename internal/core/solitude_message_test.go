package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A node that cannot send still receives messages, also of members that it has
// given up or never shown.
func TestNoMessageFromFailedWhileAlone(t *testing.T) {
	b := newBench(t)
	b.meet("a", "b")
	b.among("a", 45*time.Second)
	b.gossip("a", claim("new", 0, wire.Alive, ""))
	for _, name := range []string{"a", "new"} {
		msg := wire.Message{Kind: protocol.User, Target: "self", Payload: []byte("x")}
		*protocol.TargetEpoch(&msg) = 1
		b.receive(name, msg)
		for _, e := range b.events {
			if m, _ := b.m.Member(name); e.Kind == step.Delivered && m.State == wire.Failed {
				t.Errorf("a message of %s is delivered, which is failed", name)
			}
		}
	}
}
