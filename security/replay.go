package security

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/envelope"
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
	if s == nil {
		var err error
		if s, err = t.admit(a, now); err != nil {
			return err
		}
	}
	stamp := near(s.newest, a.time)
	if stamp <= s.floor {
		return envelope.ErrSkew
	}
	if t.behind(s, a) || !t.window(s, a.key.id, now).add(a.counter) {
		return envelope.ErrReplay
	}
	s.newest, s.heard = max(s.newest, stamp), now.mono
	s.key, s.box = a.key, a.box
	if !slices.Contains(t.ours[:], a.id) && t.inRange(stamp, now) {
		t.clock.vouched = true
	}
	return nil
}

// admit enters the session of a message if that is recent, by the clock of this
// node or by that of its sender. The session may be one that was forgotten. All
// of its messages that were accepted then are from before the floor, so they do
// not open again.
func (t *sessions) admit(a *arrival, now reading) (*session, error) {
	stamp, floor := near(now.unix, a.time), t.floor
	if !t.inRange(stamp, now) {
		twin := t.known[a.id.twin()]
		if twin == nil || !t.opens(twin) {
			return nil, envelope.ErrSkew
		}
		// As in a known session, the sender's clock may have stepped ahead.
		sendersTime := twin.newest + seconds(now.mono-twin.heard)
		floor = max(floor, twin.floor)
		if stamp < sendersTime-seconds(t.maxSkew) {
			return nil, envelope.ErrSkew
		}
	}
	if stamp <= floor {
		return nil, envelope.ErrSkew
	}
	// If the session began long before this node, messages that were
	// recorded long ago stay out too: those of a correct sender do not
	// arrive minutes apart. The floor is never in the future, or an attacker
	// could silence the sender beyond the removal of a leaked key.
	floor = max(floor, min(stamp-seconds(t.maxSkew), now.unix)-1)
	s := &session{id: a.id, newest: stamp, floor: floor}
	if !t.enter(s, now) {
		return nil, envelope.ErrSessions
	}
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
