package core

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// transmission is what the node has reported about the messages of a probe. The
// papers assume that each message leaves at once. Here it can be dropped before
// it leaves, or wait for a connection, and neither is the target's fault.
type transmission struct {
	sent     int  // number of messages
	unsent   int  // number of them that the node could not send
	unrouted int  // number of those that the network refused to take
	crowded  bool // there were too many streams to open another
	accepted bool // the host of the target has accepted the stream

	extensions    int  // number of extensions because of a connection
	wasConnecting bool // the ping waited for one at the last extension
}

// Unsent reports that the request with number seq could not be sent. A probe of
// which no packet was sent raises no suspicion.
func (m *Machine) Unsent(now time.Duration, seq uint32, cause step.Cause) {
	m.begin(now)
	m.departure.FailNotice(seq, cause == step.PortClosed)
	m.messages.NoteUnsent(seq, cause)
	if cause != step.Crowded && cause != step.GivenUp { // then this node has ended the stream itself
		m.setAccepted(seq, false)
	}
	if p := m.probes.find(seq); p != nil {
		m.noteUnsent(p, cause)
	}
	// Giving up the members must not wait for a period that has become longer.
	if cause == step.PortClosed && m.LoneTime > 0 && m.partition.AllRefuse() {
		m.probes.hasten(max(m.env.Now(), m.health.LastHeard()+m.LoneTime))
	}
}

// noteUnsent records that a message of a probe was not sent.
func (m *Machine) noteUnsent(p *probe, cause step.Cause) {
	p.unsent++
	switch {
	case cause == step.Unrouted:
		p.unrouted++
	case cause == step.Crowded:
		p.crowded = true
	case cause == step.PortClosed && m.table.Is(p.ref, p.name, p.epoch):
		// If the member's streams are blocked, its host always refuses them.
		r := m.table.Row(p.ref)
		refuses := !r.StreamsBlocked()
		if refuses && !r.Refuses() {
			m.router.NoteClosedPort()
		}
		m.partition.NotePort(p.ref, refuses)
	}
}

// Accepted reports that the host of the target has accepted the stream of the
// ping with number seq. A later Unsent takes that back.
func (m *Machine) Accepted(now time.Duration, seq uint32) {
	m.begin(now)
	m.setAccepted(seq, true)
}

func (m *Machine) setAccepted(seq uint32, accepted bool) {
	if p := m.probes.find(seq); p != nil {
		p.accepted = accepted
		return
	}
	if ref, closed := m.suspicions.NoteStream(seq, accepted); closed { // the others wait because of such a stream
		m.partition.NoteClosed()
		m.confirm(ref, m.env.Cfg.Name, wire.Ended)
	}
}

// extendProbe gives a probe another ProbeTimeout. That of the period becomes an
// extra one, because the next one is due.
func (m *Machine) extendProbe(p *probe, stillConnecting bool) {
	if p == &m.probes.periodic {
		m.health.NoteSlow()
		p = new(*p)
		m.probes.periodic.active = false
		m.probes.extra = append(m.probes.extra, p)
	}
	p.endAt, p.wasConnecting = m.env.Now()+m.ProbeTimeout, stillConnecting
	p.extensions++
}
