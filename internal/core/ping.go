package core

import (
	"slices"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// receivePing responds to a ping with an ack (SWIM 3.1), and reports whether it
// did. Only a process that another one has replaced stays silent.
func (m *Machine) receivePing(from step.Path, msg *wire.Message) bool {
	epoch, responds := m.refuter.AckEpoch()
	if !responds {
		return false
	}
	ack := m.out.NewResponse(from, protocol.Ack)
	ack.Seq, ack.Sender.Epoch = msg.Seq, epoch
	m.onPing(from, msg, ack)
	m.gossip.Piggyback(ack)
	return true
}

// ackProbe ends the probe that an ack responds to, and reports whether there is
// one. The ack has to come from the target, or from one of the probe's relays.
// It does not end a suspicion: only an update with a higher incarnation does.
func (m *Machine) ackProbe(from step.Path, msg *wire.Message) bool {
	p := m.probes.find(msg.Seq)
	if p == nil || protocol.AckTarget(msg) != p.name {
		return false
	}
	relayed := msg.Sender.Name != p.name
	if relayed {
		if _, asked := m.findRelay(p, msg.Sender.Name); !asked {
			return false
		}
	} else if msg.Sender.Epoch < p.epoch {
		return false // from the process that the target has replaced
	}
	p.end(&m.env.Requests)
	m.health.NoteAck() // Lifeguard IV-A
	m.env.Stats.ProbesAcked++
	if relayed {
		m.env.Stats.ProbesRelayed++
	} else if from.Stream {
		m.env.Stats.ProbesStreamed++
	}
	m.onProbeAcked(p, from, msg)
	return true
}

// nackProbe records the nack of a relay (Lifeguard IV-A), and reports whether a
// probe waited for it. The probe goes on, since an ack may still follow.
func (m *Machine) nackProbe(msg *wire.Message) bool {
	p := m.probes.find(msg.Seq)
	if p == nil || msg.Target != p.name {
		return false
	}
	i, asked := m.findRelay(p, msg.Sender.Name)
	if asked {
		p.nacked |= 1 << i
	}
	return asked
}

// findRelay returns the index of the relay with that name.
func (m *Machine) findRelay(p *probe, name string) (int, bool) {
	i := slices.IndexFunc(p.relays[:p.asked], func(ref wire.Ref) bool {
		return m.table.Known(ref) && m.table.Name(ref) == name
	})
	return i, i >= 0
}
