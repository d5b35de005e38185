package transport

import (
	"context"
	"errors"
	"time"
)

// A firewall that has forgotten a connection drops its data or resets it, while
// new connections work. All connections of a node are lost at once then, those
// to the relays of a probe too, so the packets have to arrive within that probe.
//
// A dialed session therefore keeps its packets until the peer sends any frame.
// After its patience it requests an echo, since not all packets have a response.
// After that time again it opens a spare connection. If the peer's process
// answers there and not here, the spare replaces the session, and carries the
// packets again. A paused process answers on neither, and keeps its session.
// If the session is reset or closed first, a new one carries the packets.

const (
	// minPatience is the minimum time for which a session waits for a frame
	// before each step. Both steps and a handshake have to fit into a probe.
	minPatience = 50 * time.Millisecond
	// maxUnansweredBytes is the maximum size of the packets that are kept.
	// With more, a backlog explains the silence, and nothing is sent again.
	maxUnansweredBytes = sessionQueueBytes / 2
)

// errReplaced: the peer has answered a new connection, but not this one.
var errReplaced = errors.New("swim: replaced a silent connection; a firewall may have forgotten it")

// unanswered is what a session has sent since the last frame of its peer.
type unanswered struct {
	frames  []byte
	packets int // the number of packets, kept or not
	backlog bool
	since   time.Duration // of the first packet
	due     time.Duration // of the next step, or 0
	echoed  bool
	abandon context.CancelFunc // ends the attempt to open a spare, or is nil
}

// patience returns the time before each step. Its caller holds s.mu.
func (s *session) patience() time.Duration { return max(minPatience, 2*s.trip) }

// keepUnanswered notes a packet that was queued. Its caller holds s.mu.
func (s *session) keepUnanswered(p []byte) {
	if s.trip == 0 {
		return
	}
	u := &s.unanswered
	if u.packets++; u.packets == 1 {
		u.since = s.used
		s.scheduleStep()
	}
	if u.backlog = u.backlog || len(u.frames)+frameHeadBytes+len(p) > maxUnansweredBytes; !u.backlog {
		u.frames = appendFrame(u.frames, p)
	}
}

func (s *session) scheduleStep() {
	s.unanswered.due = s.t.now() + s.patience()
	if s.step == nil {
		s.step = time.AfterFunc(s.patience(), s.takeStep)
	} else {
		s.step.Reset(s.patience())
	}
}

// measureTrip learns the round trip from a frame that has just arrived. It
// follows a change in a few steps: the frame may respond to an earlier packet,
// or end a pause. Its caller holds s.mu.
func (s *session) measureTrip(packet bool) {
	var sample time.Duration
	switch {
	case !s.dialed:
		return
	case s.trip == 0:
		s.trip = max(s.heard-s.echoAt, 1)
		return
	case packet && s.unanswered.packets > 0:
		sample = s.heard - s.unanswered.since
	case s.echoAt != 0:
		sample = s.heard - s.echoAt
	default:
		return
	}
	s.trip = max(min(sample, s.patience()), s.trip/2, 1)
}

// forgetUnanswered ends the wait for a frame. Its caller holds s.mu.
func (s *session) forgetUnanswered() {
	u := &s.unanswered
	if u.packets == 0 {
		return
	}
	s.step.Stop()
	if u.abandon != nil {
		u.abandon()
	}
	if len(u.frames) <= sessionKeepBytes/2 { // a burst is over
		u.frames = keep(u.frames)
	}
	*u = unanswered{frames: u.frames[:0]}
}

// takeStep requests an echo, or opens a spare if it has done so before.
func (s *session) takeStep() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch u := &s.unanswered; {
	case u.due == 0 || s.t.now() < u.due || u.backlog: // a frame may have overtaken the timer
	case len(s.t.packets) == cap(s.t.packets): // the frame may wait here
		s.scheduleStep()
	case !u.echoed:
		u.echoed = true
		s.scheduleStep()
		if s.echoAt == 0 {
			s.pending, s.echoAt = appendHead(s.pending, echoRequest), s.t.now()
			s.arm(s.carrier, false)
			s.wakeWriter()
		}
	default:
		ctx, cancel := context.WithTimeout(s.ctx, s.t.config.Timeout)
		u.due, u.abandon = 0, cancel
		go s.trySpare(ctx, u.since)
	}
}

// trySpare ends s if a new connection is answered before ctx ends. The spare
// counts against the limits, and sheds only sessions last used before since.
func (s *session) trySpare(ctx context.Context, since time.Duration) {
	p, host := &s.t.pool, s.addr.Addr()
	p.mu.Lock()
	room := p.outgoing.enter(host) || p.shedDialed(host, since-1)
	p.mu.Unlock()
	if !room {
		return
	}
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.outgoing.leave(host)
	}()
	began := time.Now()
	c, err := s.t.dial(ctx, s.addr, nil)
	if err != nil {
		return
	}
	if c.beginPackets(ctx) != nil || !s.adopt(ctx, c, min(time.Since(began), minPatience)) {
		_ = c.raw.Close()
	}
}

// beginPackets writes the preamble for packets, and waits for the answer.
func (c *carrier) beginPackets(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = c.raw.Close() })
	opening := preamble(forPackets)
	_, err := c.Write(opening[:])
	if err == nil {
		err = readAcceptance(c)
	}
	if !stop() {
		return ctx.Err()
	}
	return err
}

// adopt ends s in favour of a spare, unless a frame arrives within grace: a
// process that resumes answers both connections, in any order.
func (s *session) adopt(ctx context.Context, spare *carrier, grace time.Duration) bool {
	if grace > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(grace):
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() != nil || s.unanswered.backlog {
		return false
	}
	s.successor = spare
	s.end(errReplaced)
	return true
}

// renew starts a session for the unanswered packets of s, which has ended with
// err, and returns their number. They are not kept a second time.
func (s *session) renew(err error) (packets int) {
	p := &s.t.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	u := &s.unanswered
	// If this side has closed a sound connection, the packets have arrived.
	sound := errors.Is(err, errIdle) || errors.Is(err, errShed) || errors.Is(err, errFrame)
	if u.packets == 0 || u.backlog || sound || s.dropped || s.t.closed() {
		return 0
	}
	s.dropped = true // next has its place in the table and in the gate
	next := s.t.newSession(s.addr, true)
	p.dialed[s.addr] = next
	spare := s.successor
	if s.successor = nil; spare == nil {
		next.pending, next.queued = append(next.pending, u.frames...), u.packets
		go next.open()
		return u.packets
	}
	// next has no round trip until the echo, and so is not replaced in turn if
	// the peer is only slow to read.
	next.pending, next.queued = appendHead(append(next.pending[:0], u.frames...), echoRequest), u.packets
	next.heard, next.begun = next.used, true
	s.t.counters.opened.Add(1)
	go next.serve(spare)
	return u.packets
}
