package security

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// maxSessions is the maximum number of known sessions. A peer has one
	// for each start of its process, and another one if it sends large
	// messages over streams. When the table is full, a session that can be
	// forgotten safely makes room; if there is none, new sessions are
	// rejected and counted.
	maxSessions = 1 << 14

	// forgetTries is the maximum number of sessions that are examined to
	// make room, so that a message costs hardly more when the table is full.
	forgetTries = 256

	// sweepEvery is the minimum time between two passes over the table.
	sweepEvery = time.Minute

	// quietAfter is the silence after which a session gives up its box and
	// the bits of its windows. No network reorders messages by that much.
	quietAfter = 5 * time.Minute

	// leastSilence is the silence after which a sender counts as ended in a
	// small cluster. Among 10,000 members, a running one is silent for
	// hours. The table cannot see the members, but it sees senders return
	// after quietAfter: each that did so within leastSilence adds
	// silencePerReturn. Ended processes do not return, so churn adds nothing.
	leastSilence     = time.Hour
	silencePerReturn = 30 * time.Second

	// spareSessions is the number of sessions that stay known although they
	// count as ended. A virtual machine that was paused for days returns
	// with an old time, and only a known session accepts that.
	spareSessions = 128

	// maxTombstones is the maximum number of forgotten sessions that are
	// told apart from new ones, at 8 bytes each.
	maxTombstones = 2048
)

// sweep shrinks the quiet sessions, and forgets those that have ended. It
// forgets none unless a peer has just agreed with the clock: with a wrong clock,
// their senders could not be admitted again.
func (t *sessions) sweep(now reading, agreed bool) {
	if (now.mono - t.swept).Abs() < sweepEvery { // virtual time can be negative
		return
	}
	t.swept = now.mono
	silence := leastSilence
	for _, s := range t.known {
		if now.mono-s.woke < leastSilence {
			silence += silencePerReturn
		}
		if now.mono-s.heard > quietAfter {
			s.key, s.box = nil, nil
			for i := range s.windows {
				s.windows[i].close()
			}
		}
	}
	if agreed && len(t.known) > spareSessions {
		t.forgetEnded(now, silence)
	}
}

// forgetEnded forgets the sessions of senders that have been silent for longer
// than silence, except the spare ones that were heard last. A sender whose clock
// disagreed could not be admitted again, so it stays until the table is full.
func (t *sessions) forgetEnded(now reading, silence time.Duration) {
	var ended []*session
	for _, s := range t.known {
		if now.mono-s.heard <= silence || !t.expired(s, now) {
			continue
		}
		if last := t.lastLane(s); last.agreed && now.mono-last.heard > silence {
			ended = append(ended, s)
		}
	}
	slices.SortFunc(ended, func(a, b *session) int {
		return cmp.Or(cmp.Compare(t.lastLane(a).heard, t.lastLane(b).heard), bytes.Compare(a.id[:], b.id[:]))
	})
	for _, s := range ended[:max(len(ended)-spareSessions, 0)] {
		t.forgotten.add(s)
		t.remove(s)
	}
}

// lastLane returns s or its twin, whichever was heard last.
func (t *sessions) lastLane(s *session) *session {
	if twin := t.known[s.id.twin()]; twin != nil && twin.heard > s.heard {
		return twin
	}
	return s
}

// expired reports whether a session can be forgotten safely. Two conditions
// must hold: no message of it arrived for the maximum skew, and the time in each
// of its messages is so old that it would be rejected now. One of them is not
// enough. If the wall clock was set forward, the second alone would forget peers
// that are sending at this moment. If the clock of a peer is ahead, the first
// alone would forget a session with messages that are still in range, and its
// tombstone would keep the sender out.
func (t *sessions) expired(s *session, now reading) bool {
	return now.mono-s.heard > t.maxSkew && now.unix-s.newest > seconds(t.maxSkew)
}

// makeRoom removes a session from a full table, and reports whether it found
// one. Each call examines others, since a map is visited from a random place.
//
// If all keys of a session have been removed and its times are in the future,
// an attacker has invented it. None of its messages can open, so it needs no
// tombstone.
func (t *sessions) makeRoom(now reading) bool {
	tries := 0
	for _, s := range t.known {
		switch tries++; {
		case tries > forgetTries:
			return false
		case t.expired(s, now):
			t.forgotten.add(s)
		case now.mono-s.heard <= t.maxSkew || s.newest-now.unix <= seconds(t.maxSkew) || t.opens(s):
			continue
		}
		t.remove(s)
		return true
	}
	return false
}

// remove deletes s from the table. A map never shrinks, so it is replaced once
// it has lost more entries than it has.
func (t *sessions) remove(s *session) {
	delete(t.known, s.id)
	if t.deleted++; t.deleted > len(t.known) {
		known := make(map[sessionID]*session, len(t.known))
		maps.Copy(known, t.known)
		t.known, t.deleted = known, 0
	}
}

// tombstones keeps the messages of forgotten sessions from opening again when
// a clock that was set back brings their times into range. One floor for all
// sessions would do that, but it would also reject every new session after
// clocks that were ahead have been corrected. So only the oldest tombstones are
// merged into such a floor.
type tombstones struct {
	last  *[maxTombstones]tombstone // a ring; nil until the first is added
	count uint64                    // the number of tombstones ever added
	floor int64                     // the latest time of those that left the ring
}

// tombstone is the start of a session's ID, which its twin shares, and the
// latest time in its messages.
type tombstone struct {
	id     [4]byte
	newest uint32
}

func (ts *tombstones) add(s *session) {
	if ts.last == nil {
		ts.last = new([maxTombstones]tombstone)
	}
	at := &ts.last[ts.count%maxTombstones]
	if ts.count >= maxTombstones {
		ts.floor = max(ts.floor, near(s.newest, at.newest))
	}
	*at = tombstone{[4]byte(s.id[:]), uint32(s.newest)}
	ts.count++
}

// floorOf returns the time up to which messages of an unknown session may have
// opened before. stamp is the time of the message at hand.
func (ts *tombstones) floorOf(id sessionID, stamp int64) int64 {
	floor := ts.floor
	for i := range min(ts.count, maxTombstones) {
		if at := &ts.last[i]; at.id == [4]byte(id[:]) {
			floor = max(floor, near(stamp, at.newest))
		}
	}
	return floor
}
