package node

import (
	"context"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// quietInterval replaces Timing.GossipInterval for broadcasts if there is no
// gossip.
const quietInterval = 200 * time.Millisecond

func newBroadcasts(c *Config, members *core.Machine, now time.Duration) *broadcast.Machine {
	m := &c.Machine
	interval := m.GossipInterval
	if interval <= 0 {
		interval = quietInterval
	}
	return broadcast.New(broadcast.Config{
		Members: members, Interval: interval, Fanout: m.GossipFanout, RetransmitMult: m.RetransmitMult,
		MessageSize: m.MessageSize, PacketBytes: m.PacketBytes, Streams: m.Streams,
		ForgetAfter: m.ForgetAfter, Limits: c.Broadcasts,
	}, now)
}

// flushBroadcasts passes on the outputs of the last input of the broadcasts.
func (n *Node) flushBroadcasts(in *port.Inbound) {
	if n.cfg.rules.noBroadcasts {
		return
	}
	if n.delivery != nil {
		deliveries := n.broadcasts.Deliveries()
		for i := range deliveries {
			n.delivery.Broadcast(&deliveries[i])
		}
	}
	n.transmit(n.broadcasts.Packets(), in)
	if n.broadcasts.Forged() {
		n.machine.Renew(n.now())
		n.flush(nil)
	}
}

// compareMark notices from a ping or an ack that one of the two members has
// missed broadcasts.
func (n *Node) compareMark(now time.Duration, m *wire.Message) {
	if m.Kind == protocol.Ping || m.Kind == protocol.Ack {
		n.broadcasts.CompareMark(now, &m.Sender, uint32(*protocol.Mark(m)))
		n.flushBroadcasts(nil)
	}
}

// Broadcast queues a payload for all other members. A key, if there is one,
// lets it replace an earlier payload.
func (n *Node) Broadcast(ctx context.Context, channel, key string, payload []byte) error {
	if n.cfg.rules.noBroadcasts {
		return errGuest
	}
	if protocol.CheckChannel(channel) != nil {
		return fmt.Errorf("swim: invalid channel %q; use 1 to %d bytes of printable text", channel, protocol.MaxChannelBytes)
	}
	if len(key) > protocol.MaxKeyBytes {
		return n.cfg.Errors.Size("key", len(key), protocol.MaxKeyBytes)
	}
	return n.enqueue(ctx, func(now time.Duration) (queued bool, err error) {
		if n.machine.Replaced() {
			return false, fmt.Errorf("swim: a later process at %s uses the name %q, so other members ignore the broadcasts of this one; "+
				"give each node a Config.Name of its own", n.machine.Namesake().Addr, n.directory.Self())
		}
		result := n.broadcasts.Broadcast(now, channel, key, payload)
		if result == broadcast.TooLarge {
			return false, n.cfg.Errors.Size("payload", len(payload), n.broadcasts.MaxPayload(channel, key, payload))
		}
		n.flushBroadcasts(nil)
		return result == broadcast.Queued, nil
	})
}

// finishTime is the maximum time for which Leave and Close wait until the
// broadcasts of this node are with enough other members.
const finishTime = 800 * time.Millisecond

// finishBroadcasts waits until the broadcasts of this node are with enough other
// members, so that the process can exit.
func (n *Node) finishBroadcasts(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, finishTime)
	defer cancel()
	for {
		var space <-chan struct{}
		err := n.do(ctx, func(now time.Duration) {
			if !n.broadcasts.Settled(now) || n.paths.Checking() { // they may have to be repeated
				space = n.awaitQueue()
			}
		})
		if err != nil || space == nil {
			return
		}
		select {
		case <-space:
		case <-ctx.Done():
		}
	}
}
