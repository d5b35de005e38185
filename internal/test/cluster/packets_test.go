package cluster_test

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// watchingCodec runs a function while the node encodes a response.
type watchingCodec struct {
	codec.Msgpack
	look func()
}

func (c watchingCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if m.Kind == protocol.Ack {
		c.look()
	}
	return c.Msgpack.Append(dst, m)
}

// A peer that has our answer may tell its user that we know. If our own user
// did not, Leave of one node and swim.Member of another would contradict each
// other.
func TestChangesShowBeforeTheAnswerIsSent(t *testing.T) {
	var c *cable
	known := make(chan bool, 1)
	c = newCable(t, nil, func(cfg *swim.Config) {
		cfg.Codec = watchingCodec{look: func() {
			_, ok := c.node.Member("member-0")
			known <- ok
		}}
	})
	c.exchange(c.ping(t, 1))
	if !<-known {
		t.Error("an answer is made before the change shows")
	}
}
