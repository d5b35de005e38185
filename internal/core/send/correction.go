package send

import (
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Correct sends the corrections if the message has no other response.
//
// A node that receives only the update that it has failed must refute it or not
// respond. Two members that regard each other as failed and cannot refute that,
// because both have left or share their names with other processes, would
// otherwise respond to each other without end, and a network that duplicates
// packets would double them each time.
func (sn *Sender) Correct(from step.Path, msg *wire.Message) {
	if from.Stream || msg.Kind == protocol.Ping || msg.Kind == protocol.Sync {
		return
	}
	_, accused := sn.accusationOf(&msg.Sender)
	if sn.OneWayGossip && msg.Kind == protocol.Gossip {
		accused = false
	}
	if sn.refuter.ToldWrong() || accused && !sn.refuter.ToldAnything() {
		answer := sn.out.NewResponse(from, protocol.Gossip)
		sn.AddCorrections(answer, &msg.Sender)
		if len(answer.Updates) == 0 {
			sn.out.Retract()
		}
	}
}

// AddCorrections adds the updates to a response that cannot wait for gossip:
// the local member, if the message was wrong about it, and the sender, if this
// node regards it as suspect or gone, so that it can refute that at once.
// Otherwise a member that returns after a long pause would remain failed at all
// nodes that no longer gossip its failure.
func (sn *Sender) AddCorrections(answer *wire.Message, to *wire.Sender) {
	if sn.refuter.ToldWrong() {
		sn.out.AddUpdate(answer, sn.Update(wire.Self))
	}
	if ref, accused := sn.accusationOf(to); accused {
		sn.out.AddUpdate(answer, sn.Update(ref))
	}
}

// accusationOf reports whether this node regards the sender as suspect or gone,
// or knows a later epoch of it. A higher incarnation in the message does not
// change that: this node has missed the refutation and gets it in response. A
// member that has left is told so in vain, because it looks the same as one
// that another member reported as left.
func (sn *Sender) accusationOf(s *wire.Sender) (wire.Ref, bool) {
	ref, ok := sn.table.Find(s.Name)
	if !ok {
		return 0, false
	}
	r := sn.table.Row(ref)
	return ref, r.State() != wire.Alive || r.Identity().Epoch > s.Epoch
}
