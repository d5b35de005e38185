package core

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The responses to probes, and the reports of requests that were not sent.

// receiveAck processes the response to a ping: of the pending probe, for
// another member, or about the departure.
func (m *Machine) receiveAck(from Path, msg *wire.Message) {
	if !from.Stream {
		m.notePackets(m.in.from, false)
	}
	if !m.ackProbe(from, msg) && !m.ackRelay(msg) && !m.departure.receiveAck(msg) && !m.messages.receiveAck(from, msg) && msg.Seq < protocol.FirstWatchSeq {
		m.noteLate(from, msg.Seq)
	}
}

// ackProbe reports whether an ack is the response to a probe, and ends that.
func (m *Machine) ackProbe(from Path, msg *wire.Message) bool {
	p := m.probes.find(msg.Seq)
	if p == nil || protocol.AckTarget(msg) != p.name {
		return false
	}
	view := cmp.Or(*protocol.ViewDigest(msg), p.view)
	if msg.Sender.Name == p.name {
		if msg.Sender.Epoch < p.epoch {
			return false // from the process that it replaced
		}
	} else if _, asked := m.findRelay(p, msg.Sender.Name); !asked {
		return false
	}
	p.active = false
	m.stats.ProbesAcked++
	m.health.NoteAck()
	var took time.Duration
	switch {
	case msg.Sender.Name != p.name:
		m.stats.ProbesRelayed++
	case from.Stream:
		m.stats.ProbesStreamed++
	default:
		took = max(m.now-p.began, 1)
	}
	m.reportProbe(p, took)
	if msg.Sender.Name == p.name && m.table.is(p.ref, p.name, p.epoch) {
		if from.Stream {
			m.countStreamAck()
			m.notePackets(p.ref, true)
		} else {
			delete(m.witnesses, p.ref)
			if !p.repeated { // otherwise it is unknown to which ping the ack responds
				m.table.observe(p.ref, m.now-p.began)
				m.messages.reportPing(p.ref, m.now-p.began, msg.Payload)
			}
		}
		m.antiEntropy.noteAgreement(p.ref, view)
		m.noteDigest(p.ref, view)
	} else if m.table.is(p.ref, p.name, p.epoch) { // a relay forwards the digest, too
		m.noteWitness(p.ref, msg.Sender.Name)
		if m.solitude.endAt != 0 && m.table.rows[p.ref].private != 0 { // there may be no other way to it
			m.show(p.ref, 0, protocol.Refuted)
		}
		m.antiEntropy.noteAgreement(p.ref, view)
	}
	return true
}

func (m *Machine) receiveNack(from Path, msg *wire.Message) {
	if m.refutation.receiveCheckNack(msg) {
		return
	}
	if p := m.probes.find(msg.Seq); p != nil && msg.Target == p.name {
		if i, asked := m.findRelay(p, msg.Sender.Name); asked {
			p.nacked |= 1 << i
			return
		}
	}
	m.noteLate(from, msg.Seq)
}

// findRelay returns the index of the relay with that name.
func (m *Machine) findRelay(p *probe, name string) (int, bool) {
	i := slices.IndexFunc(p.relays[:p.asked], func(ref wire.Ref) bool {
		return m.table.known(ref) && m.table.name(ref) == name
	})
	return i, i >= 0
}

// noteLate counts a response that no request waits for. One over a stream is no
// sign of a congestion: it is also late if its packets were lost.
func (m *Machine) noteLate(from Path, seq uint32) {
	m.stats.MessagesLate++
	if !from.Stream {
		m.health.NoteLate(seq)
	}
}

// Refused reports that the host of the receiver refused the stream for the
// request with number seq. So the host is up, and no process listens there. It
// replaces Unsent.
func (m *Machine) Refused(now time.Duration, seq uint32) {
	m.begin(now)
	m.departure.failNotice(seq, true)
	if p := m.probes.find(seq); p != nil && m.table.is(p.ref, p.name, p.epoch) {
		m.noteRefusal(p)
	}
	m.noteUnsent(seq)
	if m.LoneTime > 0 && m.table.allRefuse() { // the verdict must not wait for a period that has become longer
		m.probes.hasten(max(m.now, m.health.LastHeard()+m.LoneTime))
	}
}

// Unrouted reports that the network did not take the packet with the request
// number seq, for example because no route leads to the receiver. It replaces
// Unsent.
func (m *Machine) Unrouted(now time.Duration, seq uint32) {
	m.begin(now)
	if p := m.probes.find(seq); p != nil {
		p.unrouted++
	}
	m.noteUnsent(seq)
}

// Crowded reports that this node or the receiver has too many streams for the
// request with number seq. Where packets are blocked, that request was the only
// one that could arrive, so its failure says nothing about the receiver. It
// replaces Unsent.
func (m *Machine) Crowded(now time.Duration, seq uint32) {
	m.begin(now)
	if p := m.probes.find(seq); p != nil {
		p.crowded = true
	}
	for _, s := range m.suspicions.heap {
		if s.callSeq == seq && m.blocksPackets(s.ref) {
			s.crowded = true
		}
	}
	m.noteUnsent(seq)
}

// Unsent reports that the request with number seq could not be sent. A probe of
// which no packet was sent raises no suspicion.
func (m *Machine) Unsent(now time.Duration, seq uint32) {
	m.begin(now)
	m.noteUnsent(seq)
}

func (m *Machine) noteUnsent(seq uint32) {
	if p := m.probes.find(seq); p != nil {
		p.unsent++
	}
	m.departure.failNotice(seq, false)
	m.messages.retrySoon(seq)
}

// noteRefusal records that the port of a probe's target has refused a stream,
// and pings it again.
func (m *Machine) noteRefusal(p *probe) {
	refuses := m.refusalCounts(p.ref)
	if refuses && !m.table.rows[p.ref].refuses {
		m.outage.noteRefusal()
	}
	m.table.setRefuses(p.ref, refuses)
	for range m.pingsAfterRefusal(p.ref) {
		ping := m.out.newPacket(m.table.addr(p.ref), protocol.Ping)
		ping.Seq, ping.Target, *protocol.ViewDigest(ping) = p.seq, p.name, m.digest()
		p.sent++
		p.repeated, p.view = true, protocol.NoView
	}
}
