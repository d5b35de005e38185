package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A pause is not a death. The kernel of a stopped process still accepts its
// streams, while that of an ended one refuses them, and a vanished host is
// silent. So an accuser whose ping over a stream was accepted, and neither
// answered nor closed, gives the suspect PauseGrace to refute. It gossips that
// as the Cause of the suspicion, since the first verdict of any node counts.
//
// A proxy may accept for a process that has ended. Most then close the stream.
// If one holds it, the watchers of the process still see its end, and their
// Cause wins.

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
	for _, s := range m.suspicions.heap {
		if s.callSeq == seq {
			s.accepted = accepted
		}
	}
}

// causeOf returns what a failed probe has found.
func (m *Machine) causeOf(p *probe) wire.Cause {
	if m.PauseGrace > 0 && (p.accepted || m.isConnecting(p.ref)) {
		return wire.Paused
	}
	return wire.Silent
}

// seeksCause reports whether the last call of a suspicion uses a stream to find
// out whether the process is paused. A node that only heard of the suspicion
// leaves that to the accusers, unless they have named no cause.
func (m *Machine) seeksCause(s *suspicion) bool {
	return m.cfg.Streams && m.PauseGrace > 0 && (s.cause == 0 || s.cause == wire.Silent && s.relayAsked)
}

// raiseCause gives a suspicion a greater cause, and reports whether that is news
// for other members.
func (m *Machine) raiseCause(s *suspicion, cause wire.Cause) bool {
	if cause <= s.cause {
		return false
	}
	s.cause = cause
	if cause == wire.Silent {
		return false
	}
	if cause == wire.Paused && s.began+m.PauseGrace > s.deadline {
		s.calledAt = 0 // the new end needs a last call of its own
	}
	m.schedule(s, m.endOf(s))
	return true
}

// failureReason returns the reason for users of a verdict with a cause.
func failureReason(cause wire.Cause) protocol.Reason {
	switch cause {
	case wire.Silent:
		return protocol.Expired
	case wire.Paused:
		return protocol.Paused
	case wire.Ended:
		return protocol.ProcessEnded
	}
	return protocol.Accused
}
