package sim

import (
	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// withBroadcasts gives a node broadcasts besides its Machine, as a Node has them.
func (s *Sim) withBroadcasts(n *Node, cfg core.Config) {
	n.B = broadcast.New(broadcast.Config{
		Members: n.M, Interval: cfg.GossipInterval, Fanout: cfg.GossipFanout, RetransmitMult: cfg.RetransmitMult,
		MessageSize: cfg.MessageSize, PacketBytes: cfg.PacketBytes, Streams: cfg.Streams, Limits: s.Broadcasts,
		ForgetAfter: cfg.ForgetAfter,
	}, s.now)
}

// Broadcast sends a payload from n to all other nodes.
func (s *Sim) Broadcast(n *Node, channel, key string, payload []byte) broadcast.Result {
	result := n.B.Broadcast(n.clock(s.now), channel, key, payload)
	s.settleBroadcasts(n)
	return result
}

// settleBroadcasts uses the outputs of the last input of a node's broadcasts.
func (s *Sim) settleBroadcasts(n *Node) {
	deliveries, packets := n.B.Deliveries(), n.B.Packets()
	if s.OnBroadcast != nil {
		for i := range deliveries {
			s.OnBroadcast(n, &deliveries[i])
		}
	}
	for i := range packets {
		s.send(n, &packets[i])
	}
	if n.B.Forged() {
		n.M.Renew(n.clock(s.now))
		s.settle(n)
	}
	s.arm(n)
}

// input gives a message to the Machine of a node that it is for, and uses the outputs.
func (s *Sim) input(n *Node, from step.Path, msg *wire.Message) {
	if n.B != nil && protocol.IsBroadcast(msg.Kind) {
		n.B.Receive(n.clock(s.now), from, msg)
		s.settleBroadcasts(n)
		return
	}
	n.Machine.Receive(n.clock(s.now), from, msg)
	s.settle(n)
	if n.B != nil && (msg.Kind == protocol.Ping || msg.Kind == protocol.Ack) {
		n.B.CompareMark(n.clock(s.now), &msg.Sender, uint32(*protocol.Mark(msg)))
		s.settleBroadcasts(n)
	}
}

// noteChange tells the broadcasts of a node about a change of a member.
func (s *Sim) noteChange(n *Node, e *step.Event) {
	if n.B != nil && (e.Kind == step.Changed && !e.Private || e.Kind == step.RowChanged) {
		n.B.MemberChanged(n.clock(s.now), &e.Before, &e.After)
	}
}

// SendReliable sends a payload from n to the node of a name until it is acknowledged.
// It returns the number of the request, or 0 if the Machine did not accept it.
func (s *Sim) SendReliable(n *Node, name string, payload []byte) uint32 {
	seq := n.M.SendReliable(n.clock(s.now), name, payload)
	s.settle(n)
	return seq
}
