package sim

import (
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Introduce makes running nodes know each other, as if each had joined and received
// the table of all. It sends no packets and takes no virtual time. To let thousands of
// nodes join one by one would take longer than most experiments.
func (s *Sim) Introduce(nodes []*Node) {
	if len(nodes) < 2 {
		return
	}
	msg := wire.Message{Kind: protocol.SyncReply, Updates: make([]wire.Update, len(nodes))}
	for i, n := range nodes {
		msg.Updates[i].Member = n.Machine.Local()
	}
	for i, n := range nodes {
		teller := nodes[0]
		if i == 0 {
			teller = nodes[1]
		}
		self := teller.Machine.Local()
		msg.Sender = wire.Sender{Name: self.Name, Epoch: self.Epoch, Incarnation: self.Incarnation}
		s.Inject(n, step.Path{Addr: teller.Addr, Stream: true}, &msg)
		// With its next input the Machine frees as many events, which take far more
		// memory than its table.
		n.Machine.Tick(n.clock(s.now))
	}
}
