package security

import (
	"math"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// arrival is a message that has opened, with the content of its prefix.
type arrival struct {
	id      sessionID
	counter uint64
	time    uint32
	key     *ringKey
	box     box
}

// accept returns nil the first time that a message arrives, and an error if it
// may have arrived before.
func (t *sessions) accept(a *arrival) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.now(t.maxSkew)
	s := t.known[a.id]
	known := s != nil
	if !known {
		var err error
		if s, err = t.admit(a, now); err != nil {
			return err
		}
	}
	stamp := near(s.newest, a.time)
	if stamp <= s.floor || a.counter < s.first && stamp <= s.stale {
		return envelope.ErrSkew
	}
	w := t.window(s, a.key.id, now)
	if (t.behind(s, a) || !w.add(a.counter)) && !(t.rollBack(s, stamp, now) && w.add(a.counter)) {
		return envelope.ErrReplay
	}
	switch {
	case !known:
	case now.mono-s.heard > quietAfter:
		s.woke = now.mono
	default:
		s.key, s.box = a.key, a.box
	}
	s.newest, s.heard, s.agreed = max(s.newest, stamp), now.mono, t.inRange(stamp, now)
	if w.newest == a.counter {
		s.latest = stamp
	}
	own := slices.Contains(t.ours[:], a.id)
	switch {
	case own:
	case s.agreed:
		t.clock.vouched = true
	case w.newest == a.counter:
		t.clock.follow(stamp, false, t.maxSkew)
	}
	t.sweep(now, s.agreed && !own)
	return nil
}

// rollBack forgets the counters of a session if a message with a used one has a later
// time than any before, and reports that. It is no replay then: its sender was rolled
// back to a snapshot. The earlier messages stay out by their times.
func (t *sessions) rollBack(s *session, stamp int64, now reading) bool {
	if stamp <= s.newest || s.newest > now.unix || !t.inRange(stamp, now) { // the floor is never in the future
		return false
	}
	s.floor = max(s.floor, s.newest)
	for i := range s.windows {
		s.windows[i].window = window{}
	}
	return true
}

// admit enters the session of a message if that is recent, by the clock of this
// node or by that of its sender. The session may be one that was forgotten. All
// of its messages that were accepted then are from before the floor, so they do
// not open again.
func (t *sessions) admit(a *arrival, now reading) (*session, error) {
	stamp, floor := near(now.unix, a.time), int64(math.MinInt64)
	if !t.inRange(stamp, now) && t.clock.follow(stamp, true, t.maxSkew) {
		now = t.clock.last
	}
	if !t.inRange(stamp, now) {
		twin := t.known[a.id.twin()]
		if twin == nil || !t.opens(twin) {
			return nil, envelope.ErrSkew
		}
		// As in a known session, the sender's clock may have stepped ahead.
		sendersTime := twin.latest + seconds(now.mono-twin.heard)
		floor = twin.floor
		if stamp < sendersTime-seconds(t.maxSkew) {
			return nil, envelope.ErrSkew
		}
	}
	if floor = max(floor, t.forgotten.floorOf(a.id, stamp)); stamp <= floor {
		return nil, envelope.ErrSkew
	}
	// If the session began long before this node, messages that were
	// recorded long ago stay out too: those of a correct sender do not
	// arrive minutes apart. No such limit is in the future, or an attacker
	// could silence the sender beyond the removal of a leaked key.
	s := &session{id: a.id, newest: stamp, floor: floor, first: a.counter, stale: min(stamp-seconds(t.maxSkew), now.unix) - 1}
	s.heard, s.woke = now.mono, now.mono-leastSilence // it has not returned
	if len(t.known) >= t.max && !t.makeRoom(now) {
		return nil, envelope.ErrSessions
	}
	t.known[s.id] = s
	return s, nil
}

// inRange reports whether the time of an unknown session is acceptable.
func (t *sessions) inRange(stamp int64, now reading) bool {
	skew := seconds(t.maxSkew)
	return now.unix-skew <= stamp && stamp <= now.unix+skew
}

// near returns the time within 68 years of unix that has the given low 32 bits.
func near(unix int64, stamp uint32) int64 { return unix + int64(int32(stamp-uint32(unix))) }

// seconds returns the whole seconds of d.
func seconds(d time.Duration) int64 { return int64(d / time.Second) }
