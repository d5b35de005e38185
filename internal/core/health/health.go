// Package health answers one question of the failure detector: can this node
// trust silence? A node that is slow, paused, cut off or overloaded misses the
// responses of healthy members. Lifeguard calls that local health.
//
// A [Local] takes facts and answers questions. It knows no member list and
// sends nothing, and as part of the Machine it has no clock.
package health

import (
	"time"

	"github.com/swim-go/swim/wire"
)

// Config has the numbers of the protocol that a Local needs.
type Config struct {
	Period   time.Duration // between two probes
	Timeout  time.Duration // of a probe
	MaxScore int           // Lifeguard's S
}

// Local is the local health of a node. Advance and the methods that begin with
// Note or Set change it. The others only read.
type Local struct {
	cfg Config
	now time.Duration

	// score is Lifeguard's local health multiplier: a counter of the signs that
	// this node itself is slow or badly connected.
	score int

	heard    wait     // since the last message from another node
	from     wire.Ref // its sender, or wire.Self if that was no live member
	answered wait     // since the last one that showed that this node is heard

	resumed time.Duration // end of the last pause, or 0
	stuck   time.Duration // see StuckSince

	mute, isolated bool

	// streamAcks is the number of probes in a row that were only answered over
	// a stream, without a packet from any node meanwhile.
	streamAcks int

	congestion congestion
	budget     budget
}

// wait is the time since a message.
type wait struct {
	since  time.Duration
	paused time.Duration // the part in which this process did not run
	muted  time.Duration // the part in which it could not send
}

const (
	// pauseShare is Config.Timeout divided by the delay of a timer that shows
	// that the process was paused.
	pauseShare = 4
	// blockedAfter is the number of streamAcks from which on packets count as
	// blocked.
	blockedAfter = 2
)

// New returns the health of a node that has heard no other one yet.
func New(cfg Config, now time.Duration) Local {
	return Local{cfg: cfg, now: now, answered: wait{since: now}, budget: budget{size: maxBudget, since: now}}
}

// Advance sets the time, which must not decrease. due is the time at which the
// node had its next work. If it runs much later, it was paused.
func (h *Local) Advance(now, due time.Duration) {
	if now-due >= h.cfg.Timeout/pauseShare {
		h.resumed = now
		h.heard.paused += now - max(due, h.now)
		h.answered.paused += now - max(due, h.now)
	}
	if h.mute {
		h.answered.muted += now - h.now
		h.heard.muted += now - h.now
		if h.heard.muted >= h.cfg.Timeout {
			h.stuck = now
		}
	}
	h.now = now
	h.advanceBudget()
}

// NoteMessage records a message from another node. from is wire.Self if that is
// no live member.
func (h *Local) NoteMessage(from wire.Ref, stream bool) {
	h.heard, h.from = wait{since: h.now}, from
	if !stream {
		h.streamAcks = 0
	}
}

// NoteAnswer records a message that shows that another node hears this one.
// Only that is contact, and ends an isolation.
func (h *Local) NoteAnswer() {
	h.answered = wait{since: h.now}
	if h.isolated { // probes without a response said nothing about this node
		h.isolated, h.score = false, 0
	}
}

// NoteAck records a successful probe, a sign that this node is not slow.
func (h *Local) NoteAck() { h.score = max(h.score-1, 0) }

// NoteStreamAck records a probe that only a stream answered, and returns the
// number of those in a row.
func (h *Local) NoteStreamAck() int {
	h.streamAcks++
	return h.streamAcks
}

// NoteSlow records a sign that this node is slow or badly connected.
func (h *Local) NoteSlow() { h.score = min(h.score+1, h.cfg.MaxScore) }

// SetMute records whether the network refuses the packets of this node.
func (h *Local) SetMute(mute bool) { h.mute = mute }

// NoteIsolated records that live members should have answered by now.
func (h *Local) NoteIsolated() { h.isolated = true }

// Score returns the local health multiplier: 0 is good, and MaxScore the worst.
func (h *Local) Score() int { return h.score }

// Mute reports whether the network refuses the packets of this node.
func (h *Local) Mute() bool { return h.mute }

// Isolated reports whether no member has answered since NoteIsolated.
func (h *Local) Isolated() bool { return h.isolated }

// PacketsBlocked reports whether streams reach this node, but no packets.
func (h *Local) PacketsBlocked() bool { return h.streamAcks >= blockedAfter }

// LastHeard returns the time of the last message from another node.
func (h *Local) LastHeard() time.Duration { return h.heard.since }

// LastSender returns the sender of that message, or wire.Self if it was no live
// member.
func (h *Local) LastSender() wire.Ref { return h.from }

// HeardSince reports whether a message arrived after t.
func (h *Local) HeardSince(t time.Duration) bool { return h.heard.since > t }

// AnsweredSince reports whether an answer arrived after t.
func (h *Local) AnsweredSince(t time.Duration) bool { return h.answered.since > t }

// StuckSince reports whether its packets may have waited here after t: it was
// mute, and had not received for a while either. If it does receive, a single
// member may block its transport, and has to be found.
func (h *Local) StuckSince(t time.Duration) bool { return h.stuck > t }

// Lagging reports whether others may have waited for this node: it is
// congested, or was paused or stuck in the last period.
func (h *Local) Lagging() bool {
	last := max(h.resumed, h.stuck)
	return last > 0 && h.now-last < h.cfg.Period || h.Congested()
}

// Silence returns the time without messages from other nodes. The pauses of
// this process do not count, because packets may wait in its socket.
func (h *Local) Silence() time.Duration { return h.now - h.heard.since - h.heard.paused }

// Unanswered returns the time without answers, likewise.
func (h *Local) Unanswered() time.Duration { return h.now - h.answered.since - h.answered.paused }

// Ignored returns the part of that in which this node could send.
func (h *Local) Ignored() time.Duration { return h.Unanswered() - h.answered.muted }

// Scale extends a time by the local health multiplier (Lifeguard IV-A).
func (h *Local) Scale(d time.Duration) time.Duration { return d * time.Duration(h.score+1) }

// Patience extends a probe interval or timeout if this node is slow or
// congested. An isolated node does not wait longer. That would only delay its
// return.
func (h *Local) Patience(d time.Duration) time.Duration {
	switch {
	case h.isolated:
		return d
	case h.Congested():
		return h.Scale(d) + h.congestion.delay
	}
	return h.Scale(d)
}
