package security

import (
	"math"
	"slices"
	"sync"
	"time"
)

// sessionID identifies a session. It does not depend on the key: a sender that
// changes its key keeps its session, so a rotation does not double the table,
// and does not depend on clocks.
type sessionID [saltAt - sessionAt]byte

// twin returns the ID of the sender's session in the other lane. A receiver
// that knows one of the two admits the other without its own clock; see admit.
func (id sessionID) twin() sessionID {
	id[len(id)-1] ^= 1
	return id
}

// session is a session of a peer. It takes about 180 bytes, and 32 for each
// further key. An active one, whose messages arrive within quietAfter of each
// other, adds 576 bytes for a window and, with AES-GCM, 800 for a box.
type session struct {
	id  sessionID
	key *ringKey // of its last message, or nil unless the session is active
	box box      // for that key

	windows []keyWindow
	newest  int64         // latest time in its messages
	heard   time.Duration // monotonic time of the last arrival
	woke    time.Duration // that of the last arrival after quietAfter of silence
	agreed  bool          // the last arrival had a time like this node's
	floor   int64         // messages up to that time may be replays
	latest  int64         // the time in the message with the highest counter
	// Messages before the first one that has arrived are too old up to the time
	// stale. Later ones may have any time, since the sender's clock can be corrected.
	first uint64
	stale int64
}

// keyWindow is the window for the messages that were sealed with one key. An
// attacker with a key can use up the counters of other nodes' sessions with it.
// Those nodes have to be heard again when that key is removed, so each key has
// a window of its own.
type keyWindow struct {
	id keyID
	window
}

// window returns the window for a key. There are no more than a keyring has
// keys: messages that were sealed with a removed key do not open, so its window
// is not needed. If such a key is added again, its messages that are older than
// the maximum skew stay out.
func (t *sessions) window(s *session, id keyID, now reading) *window {
	for i := range s.windows {
		if s.windows[i].id == id {
			return &s.windows[i].window
		}
	}
	if len(s.windows) >= maxKeys {
		s.windows = slices.DeleteFunc(s.windows, func(w keyWindow) bool { return t.retired(w.id) })
		s.floor = max(s.floor, min(s.newest, now.unix)-seconds(t.maxSkew))
	}
	s.windows = append(s.windows, keyWindow{id: id})
	return &s.windows[len(s.windows)-1].window
}

// behind reports whether the sender's counter is past the window of this
// message under another key that is in use. Without this check, a message that
// was withheld before a rotation could be delivered until the old key is
// removed. Removed keys do not count, because an attacker may have used them.
func (t *sessions) behind(s *session, a *arrival) bool {
	for i := range s.windows {
		w := &s.windows[i]
		if w.id != a.key.id && w.passed(a.counter) && !t.retired(w.id) {
			return true
		}
	}
	return false
}

// opens reports whether a message of the session can still open.
func (t *sessions) opens(s *session) bool {
	return slices.ContainsFunc(s.windows, func(w keyWindow) bool { return !t.retired(w.id) })
}

// sessions is the table of the sessions that this node has received messages
// in. Messages of a known session do not depend on clocks, so the table is slow
// to forget one; see sweep.
type sessions struct {
	mu        sync.Mutex
	clock     clock
	maxSkew   time.Duration
	max       int // maxSessions, except in tests
	known     map[sessionID]*session
	ours      [lanes]sessionID
	swept     time.Duration // monotonic time of the last sweep
	deleted   int           // from known, since that map was made
	forgotten tombstones
	retired   func(keyID) bool // reports whether a key is not in the keyring
}

func (t *sessions) init(read func() (int64, time.Duration)) {
	t.clock.read = read
	t.maxSkew, t.max = defaultMaxSkew, maxSessions
	t.known = make(map[sessionID]*session)
	t.forgotten.floor = math.MinInt64
}

// box returns the box that opened the last message of a session, if that was
// sealed with the given key and the session is active. Otherwise it returns nil.
func (t *sessions) box(id sessionID, key *ringKey) box {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.known[id]; s != nil && s.key == key {
		return s.box
	}
	return nil
}

// stamp reads the clock for a message of this node.
func (t *sessions) stamp() reading {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.now(t.maxSkew)
	if t.clock.shows && t.clock.setBack {
		now.unix = t.clock.wall
	}
	t.clock.shows = false
	return now
}

// keepsOldTime implements envelope.KeepsOldTime.
func (t *sessions) keepsOldTime(except bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.clock.shows = t.clock.shows || except
	return t.clock.setBack
}

// own records the sessions of this node. A node receives its own messages, and
// they do not confirm its clock.
func (t *sessions) own(packets, bulk sessionID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ours = [lanes]sessionID{packets, bulk}
}

func (t *sessions) setMaxSkew(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.maxSkew = d
}
